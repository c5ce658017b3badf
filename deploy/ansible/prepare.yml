# Installs the packages, creates the keys where they are used, and collects the signing requests.
# Running it again keeps all keys and installed packages.
- name: Prepare the hosts
  hosts: registry_hosts
  become: true
  gather_facts: false
  tasks:
    - name: Look for an installed node
      ansible.builtin.stat:
        path: /usr/bin/registry-node
        get_checksum: false
      register: registry_program

    - name: Install the packages on a new host
      ansible.builtin.include_tasks: tasks/install-packages.yml
      when: not registry_program.stat.exists

    - name: Create the node's keys and signing request
      ansible.builtin.command:
        argv:
          - registryctl
          - pki
          - request
          - --dir=/etc/registry/tls
          - --role=node
          - --name={{ inventory_hostname }}
          - --id={{ registry_id }}
          - --out={{ registry_transfer }}
          - --output=json
      register: registry_request
      changed_when: registry_request.rc == 0 and (registry_request.stdout | from_json).changed

    - name: Fetch the signing request
      ansible.builtin.fetch:
        src: "{{ registry_transfer }}/node-{{ inventory_hostname }}.request"
        dest: "{{ registry_requests }}/"
        flat: true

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
