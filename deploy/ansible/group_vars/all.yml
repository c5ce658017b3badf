# Override a folder on the command line, for example: -e registry_packages=/srv/releases/2
registry_home: "{{ playbook_dir | dirname }}"
registry_packages: "{{ registry_home }}/packages"
registry_requests: "{{ registry_home }}/requests"
registry_replies: "{{ registry_home }}/replies"
registry_pki: "{{ registry_home }}/pki"
registry_topology: "{{ registry_home }}/topology.toml"

# The number of checks, two seconds apart, for which an upgrade waits for a node to catch up.
registry_catch_up_retries: 900
# The seconds for which a city's return waits for the CA, for the nodes and for the second operator.
registry_return_timeout: 3600

registry_unit: "registry-node@{{ inventory_hostname }}"
# The folder on each host for packages, signing requests and replies.
registry_transfer: /var/cache/registry
# Makes `registryctl` on the operator's machine use the operator's rendered context.
registry_context:
  REGISTRYCTL_CONFIG: "{{ playbook_dir }}/contexts/operator-{{ registry_operator }}.toml"
registry_context_option: "--context=operator-{{ registry_operator }}"

ansible_pipelining: true
# A terminal would mix a command's diagnostics into its output.
ansible_ssh_use_tty: false

# The playbooks run only the actions `raw` and `script` on the hosts. Ansible's other modules need
# Python there, and ansible-core 2.18 and later refuse the Python 3.7 of openEuler 20.03 and Kylin
# V10. `script` uploads a file and passes it to its `executable`, so with `install` it copies a file.
#
# Every shell command begins with these lines. It prints the line `changed` if it changed the host.
registry_shell: |
  set -eu
  umask 022
  export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
  describe() { if [ -e "$1" ]; then stat -c '%a %U %G' "$1"; sha256sum < "$1"; fi; }
  # replace MODE GROUP SOURCE TARGET: replaces a file atomically, unless it is already correct.
  replace() {
    install -D -m "$1" -g "$2" "$3" "$4.tmp"
    if [ "$(describe "$4.tmp")" = "$(describe "$4")" ]; then rm "$4.tmp"; else mv -f "$4.tmp" "$4"; echo changed; fi
  }
  # await_node SECONDS: waits until the node listens.
  await_node() {
    timeout "$1" bash -c 'until (: < /dev/tcp/127.0.0.1/{{ registry_client_port }}) 2>/dev/null; do sleep 0.5; done' ||
      { echo "The node did not start. Read its log with: journalctl -u {{ registry_unit }}"; exit 1; }
  }

registry_host_files: "{{ playbook_dir }}/hosts/{{ inventory_hostname }}"
registry_firewall_rules: "{{ lookup('file', registry_host_files ~ '/firewall.nft') }}"

# Lists every requirement that a host does not meet, and changes nothing.
registry_host_check: |
  {{ registry_shell }}
  status=0
  refuse() { echo "ERROR: $1"; status=1; }
  # require NAME MINIMUM TEXT: compares the first version number in TEXT with MINIMUM.
  require() {
    found=$(printf '%s\n' "$3" | grep -oE '[0-9]+([.][0-9]+)*' | head -n 1)
    printf '%s\n' "$2" "${found:-0}" | sort --check=quiet --version-sort ||
      refuse "The registry needs $1 $2 or later, but this host has ${found:-none}. Install it, and run the playbook again."
  }
  require Linux 4.18 "$(uname -r)"
  require glibc 2.17 "$(getconf GNU_LIBC_VERSION)"
  require systemd 239 "$(systemctl --version)"
  require nftables 0.9.0 "$(/usr/sbin/nft --version)"
  case $(uname -m) in
    x86_64 | aarch64) ;;
    *) refuse "There are packages for x86_64 and aarch64, but this host's processor is $(uname -m)." ;;
  esac
  [ -d /run/systemd/system ] || refuse "This host was not booted with systemd."
  for program in bash runuser; do
    command -v $program > /dev/null || refuse "The program $program is missing. Install it, and run the playbook again."
  done
  command -v apt-get > /dev/null || command -v rpm > /dev/null || refuse "This host has neither apt-get nor rpm."
  if [ $status = 0 ]; then
    printf '%s\n' {{ registry_firewall_rules | quote }} | /usr/sbin/nft --check --file - ||
      refuse "This host refuses the firewall rules. Check that its kernel has the module nf_tables."
  fi
  if systemctl --quiet is-active firewalld; then
    for port in {{ registry_firewall_rules | regex_findall('tcp dport ([0-9]+)') | join(' ') }}; do
      firewall-cmd --quiet --query-port=$port/tcp ||
        echo "WARNING: firewalld may block port $port. Run: firewall-cmd --permanent --add-port=$port/tcp && firewall-cmd --reload"
    done
  fi
  exit $status
