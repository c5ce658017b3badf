# Installs the signed certificates, log.key and the configuration, and starts the members.
# It never restarts a running node. With `--skip-tags start`, it starts no node.
- name: Install the operator's certificate
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Accept the operator's reply
      ansible.builtin.command:
        argv:
          - registryctl
          - pki
          - accept
          - "{{ registry_replies }}/operator-{{ registry_operator }}.reply"
          - --dir={{ registry_pki }}
          - --client-ca={{ registry_pki }}/client-ca.pem
          - --peer-ca={{ registry_pki }}/peer-ca.pem
          - --output=json
      register: registry_reply
      changed_when: registry_reply.rc == 0 and (registry_reply.stdout | from_json).changed

- name: Configure and start the nodes
  hosts: "{{ registry_targets | default('registry_hosts') }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Copy the reply and the expected CA certificates
      ansible.builtin.script:
        cmd: "{{ item | quote }}"
        executable: install -D -m 0600 -t {{ registry_transfer | quote }}
      changed_when: false
      loop:
        - "{{ registry_replies }}/node-{{ inventory_hostname }}.reply"
        - "{{ registry_pki }}/client-ca.pem"
        - "{{ registry_pki }}/peer-ca.pem"

    - name: Install the certificates and log.key
      ansible.builtin.raw: |
        {{ registry_shell }}
        cd {{ registry_transfer | quote }}
        registryctl pki accept node-{{ inventory_hostname | quote }}.reply --dir /etc/registry/tls \
          --client-ca client-ca.pem --peer-ca peer-ca.pem --output json
      register: registry_reply
      changed_when: registry_reply.stdout is search('"changed":.?true')

    - name: Check and install the configuration
      ansible.builtin.import_tasks: tasks/configure.yml

    - name: Start the members
      when: "'registry_members' in group_names"
      tags: [start]
      block:
        - name: Start the node and enable it at boot
          ansible.builtin.raw: |
            {{ registry_shell }}
            unit={{ registry_unit | quote }}
            systemctl --quiet is-enabled "$unit" && systemctl --quiet is-active "$unit" || echo changed
            systemctl --quiet enable --now "$unit"
          register: registry_started
          changed_when: "'changed' in registry_started.stdout_lines"

        - name: Wait until the node listens
          ansible.builtin.raw: |
            {{ registry_shell }}
            await_node 300
          changed_when: false
