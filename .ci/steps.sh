# shellcheck shell=bash
# Runs and times the steps of .ci/run. The caller sets `-e`, so a failed step ends its script.

step_files=$(mktemp -d)
background=
trap '[ -z "$background" ] || kill -- "-$background" 2>/dev/null || true; rm -rf "$step_files"' EXIT

minutes() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }

# step NAME COMMAND...
# The step runs in a subshell, so that its CPU time excludes a background lane that ends meanwhile.
step() (
  start=$SECONDS
  printf '\n== [%s] %s\n' "$(minutes "$start")" "$1"
  "${@:2}"
  # Fields 16 and 17 are the user and system time of the children that have ended, in clock ticks.
  read -ra process <"/proc/$BASHPID/stat"
  cpu=$(((process[15] + process[16]) / $(getconf CLK_TCK)))
  printf '%7s %7s  %s\n' "$(minutes $((SECONDS - start)))" "$(minutes "$cpu")" "$1" >>"$step_files/times"
)

# concurrently FUNCTION FUNCTION
# Runs two lanes of steps at the same time, and fails if either lane fails. Each lane's output is
# printed in one piece. A failed lane is printed last, so that the output ends with the failure.
concurrently() {
  local lane passed=() failed=() status=0
  local -A processes
  for lane in "$@"; do
    "$lane" >"$step_files/$lane" 2>&1 &
    processes[$lane]=$!
  done
  for lane in "$@"; do
    if wait "${processes[$lane]}"; then passed+=("$lane"); else status=$? failed+=("$lane"); fi
  done
  for lane in "${passed[@]}" "${failed[@]}"; do cat "$step_files/$lane"; done
  return "$status"
}

# start_in_background FUNCTION
# Runs a lane of steps at the lowest priority, so that it uses the processor time that other steps
# leave idle. The lane has its own process group, which is stopped if the script ends first.
start_in_background() {
  set -m
  { renice -n 19 -p "$BASHPID" >/dev/null; "$1"; } </dev/null >"$step_files/background" 2>&1 &
  background=$!
  set +m
}

# Waits for the background lane, prints its output, and fails if the lane failed.
finish_background() {
  local status=0
  wait "$background" || status=$?
  background=
  cat "$step_files/background"
  return "$status"
}

print_step_times() {
  printf '\n== [%s] All steps passed. They took:\n' "$(minutes "$SECONDS")"
  printf '%7s %7s  %s\n' Elapsed CPU Step
  cat "$step_files/times"
}
