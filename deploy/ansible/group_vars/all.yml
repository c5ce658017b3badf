# Override a folder on the command line, for example: -e registry_packages=/srv/releases/2
registry_home: "{{ playbook_dir | dirname }}"
registry_packages: "{{ registry_home }}/packages"
registry_requests: "{{ registry_home }}/requests"
registry_replies: "{{ registry_home }}/replies"
registry_pki: "{{ registry_home }}/pki"

# The number of checks, two seconds apart, for which an upgrade waits for a node to catch up.
registry_catch_up_retries: 900

registry_unit: "registry-node@{{ inventory_hostname }}"
# The folder on each host for packages, signing requests and replies.
registry_transfer: /var/cache/registry
# Makes `registryctl` on the operator's machine use the operator's rendered context.
registry_context:
  REGISTRYCTL_CONFIG: "{{ playbook_dir }}/contexts/operator-{{ registry_operator }}.toml"
registry_context_option: "--context=operator-{{ registry_operator }}"

ansible_pipelining: true
