# Installs the packages, creates the keys where they are used, and collects the signing requests.
# Running it again keeps all keys and installed packages.
- name: Check all hosts before anything is changed
  hosts: "{{ registry_targets | default('registry_hosts') }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the host's system
      ansible.builtin.raw: "{{ registry_host_check }}"
      register: registry_system
      changed_when: false

    - name: Show the warnings about the host's system
      ansible.builtin.debug:
        msg: "{{ registry_system.stdout_lines | select('match', 'WARNING') | list }}"
      when: "'WARNING' in registry_system.stdout"

- name: Prepare the hosts
  hosts: "{{ registry_targets | default('registry_hosts') }}"
  become: true
  gather_facts: false
  tasks:
    - name: Look for an installed node
      ansible.builtin.raw: if [ -e /usr/bin/registry-node ]; then echo installed; fi
      register: registry_program
      changed_when: false

    - name: Install the packages on a new host
      ansible.builtin.include_tasks: tasks/install-packages.yml
      when: "'installed' not in registry_program.stdout_lines"

    - name: Create the node's keys and signing request
      ansible.builtin.raw: |
        {{ registry_shell }}
        registryctl pki request --dir /etc/registry/tls --role node --name {{ inventory_hostname | quote }} \
          --id {{ registry_id }} --out {{ registry_transfer | quote }} --output json
      register: registry_request
      changed_when: registry_request.stdout is search('"changed":.?true')

    - name: Read the signing request
      ansible.builtin.raw: base64 --wrap 0 {{ registry_transfer | quote }}/node-{{ inventory_hostname | quote }}.request
      register: registry_encoded_request
      changed_when: false

    - name: Create the folder of the signing requests  # noqa: run-once[task]
      delegate_to: localhost
      become: false
      run_once: true
      ansible.builtin.file:
        path: "{{ registry_requests }}"
        state: directory
        mode: u+rwx

    - name: Store the signing request on the operator's machine
      delegate_to: localhost
      become: false
      ansible.builtin.copy:
        content: "{{ registry_encoded_request.stdout_lines | last | b64decode | string }}"
        dest: "{{ registry_requests }}/node-{{ inventory_hostname }}.request"
        mode: "0644"

- name: Prepare the operator's machine
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Create the operator's key and signing request
      ansible.builtin.command:
        argv:
          - registryctl
          - pki
          - request
          - --dir={{ registry_pki }}
          - --role=operator
          - --name={{ registry_operator }}
          - --out={{ registry_requests }}
          - --output=json
      register: registry_request
      changed_when: registry_request.rc == 0 and (registry_request.stdout | from_json).changed
