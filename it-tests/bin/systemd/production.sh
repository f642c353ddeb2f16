# shellcheck shell=bash disable=SC2154  # check-systemd sets the variables
# Executes production.md, and then cuts the power of the active appliance.

# dashboard APPLIANCE TOKEN PATH [OPTION...]
dashboard() {
    curl --silent --show-error --fail-with-body --noproxy '*' --cacert "$work/a/etc/sfo/ca.crt" --oauth2-bearer "$2" \
        "https://${host[$1]}:7802/$3" "${@:4}"
}

# act APPLIANCE TOKEN FIELDS: confirms the action's plan, as the dashboard does
act() {
    local hash post=(--header "X-Operator-Token: $2" --data)
    hash=$(dashboard "$1" "$2" api/v1/actions/plan "${post[@]}" "{$3}" | tee /dev/stderr | grep -o '"hash":"[0-9a-f]*"') &&
        dashboard "$1" "$2" api/v1/actions/run "${post[@]}" "{$3, $hash, \"reason\": \"test\"}"
}

follow_production() {
    local name read_token operator_token
    if steps production.md | grep -E '^[abw]\+|[;&|]'; then fail "expected one command per line in production.md, and no file to edit"; fi
    boot w
    start_services
    open_page production.md
    follow_page 'sfo dashboard set'
    read_token=$(sed -n 's/^Read token: *//p' "$work/output")
    operator_token=$(sed -n 's/^Operator token: *//p' "$work/output")
    follow_page '^client# mount'
    [ "$typed" -le 12 ] || fail "production.md needs $typed commands to a mounted share; expected at most 12"
    on_client 'sh write >write.log 2>&1 &'
    survived "$typed commands lead to a production setup"

    for name in a b; do await "$name serves its metrics over TLS" prints '^sfo_' dashboard $name "$read_token" metrics; done
    await_mirror a b
    await "b is ready" on b sfo check g1
    follow_page 'sfo check'
    close_page
    grep -q '[Tt]est' "$work/webhook.received" || fail "the webhook did not receive the test alert"

    # The containers have no mirror, so this plugin is not installed and apt has nothing to do.
    await "the dashboard accepts a plugin change" act b "$operator_token" '"action": "plugin-remove", "plugin": "IscsiServer"'
    await "the action has ended" prints '"state":"DONE"' dashboard b "$read_token" api/v1/actions

    cut_power a
    await "b takes over by itself" prints '"servedHere":true' on b sfo status --json
    survived "b has taken over by itself"
    for name in b w; do await "$name reports the failure" grep -q "$name: a is down" "$work/webhook.received"; done

    boot a
    await_members
    await_mirror b a
    await "the dashboard starts the undo" act b "$operator_token" '"action": "undo", "group": "g1"'
    await_mirror a b
    await "a serves its dashboard after the reboot" dashboard a "$read_token" api/v1/status
    survived "the failover is undone from the dashboard"
}
