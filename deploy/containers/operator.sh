# shellcheck shell=bash
# Bash functions for operating the registry on Kubernetes. docs/operation/containers.md explains them.
# Source this file from the repository's root. The functions use kubectl's current context and
# namespace, the certificates in ./pki, and the variables IMAGE and OPERATOR.

# store_files CITY [KEY=]FILE...
# Adds or replaces files in the city's Secret. All other files stay, so that storing a certificate
# cannot drop a revocation list.
store_files() {
  local secret=$1-tls patch
  shift
  patch=$(kubectl create secret generic "$secret" "${@/#/--from-file=}" --dry-run=client -o json) &&
    kubectl patch secret "$secret" --type merge --patch-file /dev/stdin <<<"$patch"
}

# store_node_keys CITY POD NODE
# Stores the certificates and keys of a node for the pod that runs it.
store_node_keys() {
  local file files=()
  for file in client.pem client.key peer.pem peer.key cosigner.key; do
    files+=("$2.$file=pki/nodes/$3/$file")
  done
  store_files "$1" "${files[@]}"
}

# Starts the operator's pod, and copies the operator's certificate and key into its memory.
start_operator_pod() {
  kubectl delete pod "${OPERATOR:?}" --ignore-not-found &&
    sed "s|@OPERATOR@|$OPERATOR|; s|@IMAGE@|${IMAGE:?}|" deploy/containers/operator.yaml |
    kubectl create -f - &&
    kubectl wait --for=condition=Ready "pod/$OPERATOR" --timeout=5m &&
    tar -c -h -C pki client-ca.pem "users/$OPERATOR.pem" "users/$OPERATOR.key" |
    kubectl exec -i "$OPERATOR" -- tar -x
}

# ctl ARGUMENT...
# Runs registryctl in the operator's pod.
ctl() {
  # registryctl asks for confirmation of an irreversible step only if it has a terminal.
  if [ -t 0 ] && [ -t 1 ]; then
    kubectl exec -it "${OPERATOR:?}" -- registryctl "$@"
  else
    kubectl exec "${OPERATOR:?}" -- registryctl "$@"
  fi
}

# retry SECONDS COMMAND...
# Repeats a command until it succeeds. Fails if it has not succeeded after SECONDS.
retry() {
  local deadline=$((SECONDS + $1))
  shift
  until "$@"; do
    [ "$SECONDS" -lt "$deadline" ] || return 1
    sleep 2
  done
}

# restart_pods POD...
# Restarts the pods one at a time. Stops at the first pod that the quorum depends on.
restart_pods() {
  local pod node
  for pod; do
    # After a replacement the pod's name is that of a retired node, so read the id from the pod.
    # can-stop is repeated because the previous node may be ready before it has caught up.
    node=$(kubectl exec "$pod" -- cat "/etc/registry/places/$pod") &&
      retry 60 ctl cluster can-stop "${node%% *}" &&
      kubectl delete pod "$pod" &&
      retry 1800 kubectl wait --for=condition=Ready "pod/$pod" --timeout=60s || {
      printf 'restart_pods: stopped at %s; the pods after it were not restarted\n' "$pod" >&2
      return 1
    }
  done
}
