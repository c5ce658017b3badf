- name: Create the node's working directory
  ansible.builtin.file:
    path: /var/lib/registry/{{ inventory_hostname }}
    state: directory
    owner: registry
    group: registry
    mode: "0700"

# The configuration in use is replaced only after the new one has passed the check.
- name: Copy the new configuration
  ansible.builtin.copy:
    src: "{{ playbook_dir }}/hosts/{{ inventory_hostname }}/{{ inventory_hostname }}.toml"
    dest: /etc/registry/{{ inventory_hostname }}.toml.new
    group: registry
    mode: "0640"
  changed_when: false

- name: Check the host and the new configuration
  ansible.builtin.command:
    cmd: >-
      runuser -u registry --
      registry-node check --config /etc/registry/{{ inventory_hostname }}.toml.new --output json
    chdir: /var/lib/registry/{{ inventory_hostname }}
  register: registry_check
  changed_when: false

- name: Show the check's warnings
  ansible.builtin.debug:
    msg: "{{ (registry_check.stdout | from_json).findings }}"
  when: (registry_check.stdout | from_json).result != 'healthy'

- name: Install the configuration
  ansible.builtin.copy:
    src: /etc/registry/{{ inventory_hostname }}.toml.new
    remote_src: true
    dest: /etc/registry/{{ inventory_hostname }}.toml
    group: registry
    mode: "0640"

- name: Install the firewall rules
  ansible.builtin.copy:
    src: "{{ playbook_dir }}/hosts/{{ inventory_hostname }}/firewall.nft"
    dest: /etc/registry/firewall.nft
    mode: "0644"
    validate: /usr/sbin/nft --check --file %s
  register: registry_rules

- name: Install the firewall's service, and make the node depend on it
  ansible.builtin.copy:
    src: "{{ playbook_dir }}/hosts/{{ inventory_hostname }}/{{ item.file }}"
    dest: /etc/systemd/system/{{ item.folder }}
    mode: "0644"
  loop:
    - { file: registry-firewall.service, folder: "" }
    - { file: firewall.conf, folder: "{{ registry_unit }}.service.d/" }
  register: registry_units

# Restarting this service would also restart the node.
- name: Load the firewall rules
  ansible.builtin.systemd:
    name: registry-firewall
    daemon_reload: true
    enabled: true
    state: reloaded
  changed_when: registry_rules.changed or registry_units.changed
