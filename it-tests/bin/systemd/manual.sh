# shellcheck shell=bash disable=SC2154  # check-systemd sets the variables
# Executes pages of the manual.

# steps PAGE [HEADING]: one line for each command that root types, as "a# COMMAND", and for each block of settings,
# as "a+ TEXT". A block's first line names the appliances: "# On a and b, append to /etc/sfo/sfo.conf".
steps() {
    sed -n "${2:+/^## $2/,/^## /}p" "$manual"/*/"$1" | awk '
        /^```/ {
            if (kind == "hocon") for (i = 1; i <= count; i++) print hosts[i] "+ " text
            kind = substr($0, 4); text = ""; count = 0
            next
        }
        kind == "console" {
            if (text != "") sub(/^ */, "")
            text = text $0
            if (sub(/\\$/, "", text)) next
            if (text ~ /^[a-z]*# /) print text
            text = ""
        }
        kind == "hocon" && count == 0 { sub(/^# On /, ""); sub(/,.*/, ""); count = split($0, hosts, " and "); next }
        kind == "hocon" { text = text $0 "\\n" }'
}

open_page() {
    page_name=$1
    typed=0
    mapfile -t page < <(steps "$1")
}

# follow_page REGEX: performs the page's next steps, up to the first that matches. Only placeholders are replaced.
follow_page() {
    local line command where
    while :; do
        line=${page[typed]:-}
        [ -n "$line" ] || fail "$page_name has no further step that matches: $1"
        typed=$((typed + 1))
        echo "$line"
        where=${line%%[#+]*}
        command=${line#*[#+] }
        command=${command/DISK-A/disk-of-a}
        command=${command/DISK-B/disk-of-b}
        command=${command/SIZE/128M}
        if [[ $command = *TOKEN* ]]; then
            command=${command/TOKEN/${tokens[0]}}
            tokens=("${tokens[@]:1}")
        fi
        command=${command/https:\/\/chat./http://chat.}
        case $line in
        [abw]+*) printf '%b' "$command" >>"$work/$where/etc/sfo/sfo.conf" ;;
        [abw]#*) on "$where" sh -c "$command" ;;
        client#*) on_client "$command" ;;
        *) fail "expected a step for a, b, w or client" ;;
        esac 2>&1 | tee "$work/output" || fail "this step of $page_name failed: $line"
        if grep -q '^ *sfo join ' "$work/output"; then mapfile -t tokens < <(sed -n 's/^ *sfo join //p' "$work/output"); fi
        [[ $command != *'systemctl restart sfo-agent'* ]] || await_members
        [[ ! $line =~ $1 ]] || return 0
    done
}

close_page() { [ "$typed" = ${#page[@]} ] || fail "this step of $page_name was not run: ${page[typed]}"; }

# follow_section APPLIANCE PAGE HEADING
follow_section() { on "$1" bash -exc "$(steps "$2" "$3" | sed 's/^# //')"; }
