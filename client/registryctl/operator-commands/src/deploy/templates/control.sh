# shellcheck shell=sh
# Injects and repairs the faults of a drill over SSH. drill-target.toml runs this script with one
# of the arguments kill, stop, start, isolate and heal. The drill sets NODE_NAME and CITY.
set -eu
folder=$(dirname "$0")

# run_on COLUMN VALUE SCRIPT
# Runs SCRIPT as root, concurrently on every host whose name or city is VALUE, or on all hosts.
run_on() {
  jobs=
  while read -r name city user address port; do
    case $name in '#'*) continue ;; esac
    case $1:$2 in "name:$name" | "city:$city" | all:) ;; *) continue ;; esac
    printf '%s\n' "$3" |
      ssh -o BatchMode=yes -o ConnectTimeout=10 -l "$user" -p "$port" "$address" \
        'if [ "$(id -u)" = 0 ]; then sh -e; else sudo -n sh -e; fi' &
    jobs="$jobs $!"
  done < "$folder/hosts.txt"
  [ -n "$jobs" ] || { echo "$folder/hosts.txt has no host with the $1 $2" >&2; return 1; }
  status=0
  for job in $jobs; do wait "$job" || status=1; done
  return $status
}

unit=registry-node@${NODE_NAME:-}
case $1 in
  # The stop cancels the automatic restart of the killed node.
  kill) run_on name "$NODE_NAME" "systemctl kill --signal=KILL $unit; systemctl stop $unit" ;;
  stop) run_on name "$NODE_NAME" "systemctl stop $unit" ;;
  # A spare node that a drill starts becomes a member, so it must also start after a reboot.
  start) run_on name "$NODE_NAME" "systemctl enable --now $unit" ;;
  isolate)
    rules=$(cat "$folder/isolate-${CITY:?}.nft")
    run_on city "$CITY" "/usr/sbin/nft --file - <<'RULES'
$rules
RULES"
    ;;
  heal) run_on all "" "/usr/sbin/nft 'add table inet registry_drill; delete table inet registry_drill'" ;;
  *) echo "unknown action $1: use kill, stop, start, isolate or heal" >&2; exit 2 ;;
esac
