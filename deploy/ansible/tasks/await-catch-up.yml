- name: Query the cluster from the operator's machine
  delegate_to: localhost
  become: false
  environment: "{{ registry_context }}"
  block:
    - name: Note how far the log has been applied
      ansible.builtin.command:
        argv: [registryctl, "{{ registry_context_option }}", cluster, status, --output=json]
      register: registry_before
      until: registry_before.rc == 0
      retries: 30
      delay: 2
      changed_when: false

    # The status command fails if the cluster does not serve, or if the nodes' digests differ.
    - name: Wait until the node has applied the log that far
      vars:
        registry_target_index: >-
          {{ (registry_before.stdout | from_json).nodes | map(attribute='applied_log_index')
             | select | max }}
      ansible.builtin.command:
        argv: [registryctl, "{{ registry_context_option }}", cluster, status, --output=json]
      register: registry_after
      until: >-
        registry_after.rc == 0
        and (registry_after.stdout | from_json).nodes
            | selectattr('node_name', 'eq', inventory_hostname)
            | map(attribute='applied_log_index') | select
            | select('ge', registry_target_index | int) | list | length > 0
      retries: "{{ registry_catch_up_retries }}"
      delay: 2
      changed_when: false
