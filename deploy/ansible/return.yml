# Brings a lost city back on its own machines, with new nodes and a new sealed override.
# It needs -e city=NAME -e document=REFERENCE. After an interruption, run it again.
- name: Give the city's machines new node ids
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Require the city and the document
      ansible.builtin.assert:
        that: city is defined and document is defined
        fail_msg: Name the city and the written decision, for example with -e city=shanghai -e document=2026-12
        quiet: true

    - name: Replace the retired nodes in the topology file
      ansible.builtin.command:
        argv:
          - registryctl
          - "{{ registry_context_option }}"
          - deploy
          - renumber
          - "{{ registry_topology }}"
          - --city={{ city }}
          - --output=json
      environment: "{{ registry_context }}"
      register: registry_renumbered
      changed_when: registry_renumbered.rc == 0 and (registry_renumbered.stdout | from_json).changed

    - name: Render the files
      ansible.builtin.command:
        argv: [registryctl, deploy, render, "{{ registry_topology }}", "--out={{ playbook_dir }}", --output=json]
      register: registry_rendered
      changed_when: registry_rendered.rc == 0 and (registry_rendered.stdout | from_json).files | length > 0

    - name: Read the new inventory
      ansible.builtin.meta: refresh_inventory

    - name: Note the new nodes
      ansible.builtin.set_fact:
        registry_return: "{{ registry_renumbered.stdout | from_json }}"

    - name: Group the new nodes
      ansible.builtin.add_host:
        name: "{{ item }}"
        groups: registry_returning
      loop: "{{ registry_return.nodes | map(attribute='node_name') | list }}"
      changed_when: false

    # `pki sign` refuses a folder with the request of a node that is no longer in the topology.
    - name: Remove the signing requests of the retired nodes
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: "{{ query('fileglob', registry_requests ~ '/node-*.request') }}"
      when: item | basename | regex_replace('^node-|[.]request$', '') not in groups.registry_hosts

- name: Shut down the retired nodes
  hosts: registry_returning
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    # The data stays on the disk, because it may have writes that the failover lost. The
    # configuration is moved last, so that a repetition finishes an interrupted run.
    - name: Disable the retired node, and set its keys aside
      ansible.builtin.raw: |
        {{ registry_shell }}
        for configuration in /etc/registry/*.toml; do
          [ -e "$configuration" ] || continue
          id=$(sed -n '/^[[]node[]]/,/^[[]/s/^id *= *\([0-9]*\).*/\1/p' "$configuration")
          case " {{ hostvars.localhost.registry_return.retired_node_ids | join(' ') }} " in
            *" ${id:-none} "*) ;;
            *) continue ;;
          esac
          name=$(basename "$configuration" .toml)
          systemctl --quiet disable --now "registry-node@$name"
          install -d -m 0700 "/etc/registry/retired/$name"
          cd /etc/registry/tls
          for file in client.key client.pem peer.key peer.pem cosigner.key delivery.key *.next.key; do
            [ ! -e "$file" ] || mv "$file" "/etc/registry/retired/$name"
          done
          mv "$configuration" "/etc/registry/retired/$name"
          echo changed
        done
      register: registry_retired
      changed_when: "'changed' in registry_retired.stdout_lines"

- name: Create the new keys
  ansible.builtin.import_playbook: prepare.yml
  vars:
    registry_targets: registry_returning

- name: Wait for the certificates
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Wait until registryctl pki sign has signed the requests of the new nodes
      ansible.builtin.wait_for:
        path: "{{ registry_replies }}/node-{{ item }}.reply"
        timeout: "{{ registry_return_timeout }}"
        msg: The request of {{ item }} is not signed yet. Run `registryctl pki sign`, and then this playbook again.
      loop: "{{ groups.registry_returning }}"

- name: Start the new nodes
  ansible.builtin.import_playbook: start.yml
  vars:
    registry_targets: registry_returning

# The firewalls must admit a machine with a new address. No running node is restarted.
- name: List the new members in the other nodes' configurations
  hosts: registry_members:!registry_returning
  become: true
  gather_facts: false
  tasks:
    - name: Check and install the configuration
      ansible.builtin.import_tasks: tasks/configure.yml

- name: Bring the city back into the quorum
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Wait for the second operator to run registryctl failover approve-rebuild
      ansible.builtin.command:
        argv:
          - registryctl
          - "{{ registry_context_option }}"
          - failover
          - rebuild
          - --city={{ city }}
          - --document={{ document }}
          - --nodes={{ registry_return.nodes | map(attribute='client_address') | join(',') }}
          - --out={{ registry_home }}/override-{{ registry_return.recovery_epoch }}.json
          - --timeout={{ registry_return_timeout }}
      environment: "{{ registry_context }}"
      register: registry_rebuilt
      changed_when: true

    - name: Show the result
      ansible.builtin.debug:
        msg: "{{ registry_rebuilt.stdout_lines }}"
