# shellcheck shell=sh
# Reads the JSON output of a new proposal, and approves it as the sandbox's second officer.
approve() (
  proposal=$(tr -d '", ')
  value() { printf '%s\n' "$proposal" | sed -n "s/^$1://p" | head -n 1; }
  [ -n "$(value proposal_id)" ] || exit 1
  registryctl --context sandbox --as registry-officer-2 control approve \
    --proposal "$(value proposal_id)" --sha256 "$(value content_sha256)"
)
