- name: Detect the package manager and the processor
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", pkg_mgr, platform]

- name: Install both packages
  vars:
    registry_is_debian: "{{ ansible_facts.pkg_mgr == 'apt' }}"
    registry_debian_processors: { x86_64: amd64, aarch64: arm64 }
    registry_pattern: >-
      {{ '_*_' ~ registry_debian_processors[ansible_facts.architecture] ~ '.deb' if registry_is_debian
         else '-*.' ~ ansible_facts.architecture ~ '.rpm' }}
    registry_node_files: "{{ query('fileglob', registry_packages ~ '/registry-node' ~ registry_pattern) }}"
    registry_client_files: "{{ query('fileglob', registry_packages ~ '/registryctl' ~ registry_pattern) }}"
    registry_files: "{{ registry_node_files + registry_client_files }}"
    # Ansible's package modules skip a package whose version number is already installed.
    registry_installer: >-
      {{ ['apt-get', 'install', '--yes', '--reinstall'] if registry_is_debian
         else ['rpm', '--upgrade', '--replacepkgs', '--replacefiles'] }}
  block:
    - name: Find exactly one release
      ansible.builtin.assert:
        that: registry_node_files | length == 1 and registry_client_files | length == 1
        fail_msg: >-
          The folder {{ registry_packages }} must contain exactly one file registry-node{{ registry_pattern }}
          and one file registryctl{{ registry_pattern }}, but it has {{ registry_files | map('basename') | list }}.
        quiet: true

    - name: Copy the packages
      ansible.builtin.copy:
        src: "{{ item }}"
        dest: "{{ registry_transfer }}/packages/"
        mode: "0644"
      loop: "{{ registry_files }}"

    - name: Install the packages
      ansible.builtin.command:
        argv: "{{ registry_installer + registry_files | map('basename') | map('regex_replace', '^', './') | list }}"
        chdir: "{{ registry_transfer }}/packages"
      environment: { DEBIAN_FRONTEND: noninteractive }
      changed_when: true

    - name: Delete the copied packages
      ansible.builtin.file:
        path: "{{ registry_transfer }}/packages"
        state: absent
