# Keeps a group, the alert channels and the remote dashboard as defined here. See ../operate/group-files.md.
# The hosts of the inventory group "storage" have the package, and were connected with sfo init and sfo join.
- name: Configure simple-failover
  hosts: storage
  # Any one member is enough: its agent passes the changes on.
  run_once: true
  become: true
  gather_facts: false
  vars:
    sfo_group_file: g1.conf
    sfo_directory: /etc/sfo
    sfo_webhooks:
      - https://chat.example.com/hook
    sfo_dashboard_port: 7802
  tasks:
    - name: Copy the group file
      ansible.builtin.copy:
        src: "{{ sfo_group_file }}"
        dest: "{{ sfo_directory }}/group.conf"
        mode: "0644"

    - name: Apply the group file
      ansible.builtin.command:
        argv: [sfo, apply, "{{ sfo_directory }}/group.conf", --yes, --json, --reason, Ansible]
      register: sfo_apply
      changed_when: (sfo_apply.stdout | from_json).body.changed | default(false)

    - name: Store the webhook URLs
      ansible.builtin.copy:
        content: "{{ sfo_webhooks | join('\n') }}\n"
        dest: "{{ sfo_directory }}/webhooks"
        mode: "0600"
      no_log: true

    - name: Set the alert channels
      ansible.builtin.command:
        argv: [sfo, alert, set, --webhook-file, "{{ sfo_directory }}/webhooks", --json]
      register: sfo_alerts
      changed_when: (sfo_alerts.stdout | from_json).body.changed | default(false)

    - name: Turn the remote dashboard on
      ansible.builtin.command:
        argv: [sfo, dashboard, set, --remote, "on", --port, "{{ sfo_dashboard_port }}", --json]
      register: sfo_dashboard
      changed_when: (sfo_dashboard.stdout | from_json).body.changed | default(false)

    - name: Show the read token, which exists only in the first run
      ansible.builtin.debug:
        msg: "{{ (sfo_dashboard.stdout | from_json).body.readToken }}"
      when: "'readToken' in (sfo_dashboard.stdout | from_json).body"
