# Vault with Raft storage, for HashiCorp's chart. A patch for `neosetctl adopt` and `convert`: see docs/reference/presets.md.
# No hook switches over, because Vault labels its active pod, and hands over when that pod is stopped.
spec:
  updateStrategy:
    type: RollingUpdate # the chart has OnDelete, because a StatefulSet cannot update the active pod last
    primary:
      selector: {matchLabels: {vault-active: "true"}}
      count: 1
    podDisruptionBudget: vault # The chart's default. --preset finds the name by itself.
  hooks:
    # A pod is Ready as soon as it is unsealed, even if the leader cannot reach it.
    afterUpdate:
      fromContainer: vault
      afterReplacement: true
      command:
        - sh
        - -ec
        - | # generated from scripts/vault.sh
          port=${PRESET_VAULT_PORT:-8200} cluster_port=${PRESET_VAULT_CLUSTER_PORT:-8201} scheme=${VAULT_ADDR:-https}
          case $NEOSET_POD_IP in *:*) pod="[$NEOSET_POD_IP]" ;; *) pod=$NEOSET_POD_IP ;; esac

          # Like the chart's probe, this sends no token and does not verify the certificate. The client would still open these files,
          # and a hook inherits none from a CSI volume or an init container.
          unset VAULT_TOKEN VAULT_CACERT VAULT_CAPATH
          [ -r "$VAULT_CLIENT_CERT" ] || unset VAULT_CLIENT_CERT VAULT_CLIENT_KEY
          export VAULT_CLIENT_TIMEOUT=5 VAULT_MAX_RETRIES=0 NO_PROXY='*'

          ask() { response=$(vault status -format=table -tls-skip-verify -address="$1" 2>&1); } # URL
          field() { echo "$response" | sed -n "s/^$1  *//p"; }
          wait_until() { echo "Waiting until $*"; sleep 2; }

          # Sets $index to the last Raft entry that the member has applied.
          read_index() { # HOST
            ask "${scheme%%:*}://$1:$port" || { echo "$1: $response"; return 1; }
            [ "$(field 'Storage Type')" = raft ] || { echo "This hook needs server.ha.raft.enabled. Remove it with a second --patch."; exit 1; }
            index=$(field 'Raft Applied Index')
            [ -n "$index" ]
          }
          find_goal() {
            goal=0
            for peer in ${NEOSET_PEERS:-"$pod"}; do
              if read_index "$peer" && [ "$index" -gt "$goal" ]; then goal=$index; fi
            done
            [ "$goal" -gt 0 ]
          }

          [ -n "$NEOSET_POD_HOST" ] || { echo "The hook cannot find the members. Set spec.serviceName."; exit 1; }
          until find_goal; do wait_until "another member is unsealed and answers"; done
          # In an idle Vault, even a member that is cut off has the latest index. An open cluster port refuses our handshake.
          until ask "https://$NEOSET_POD_HOST:$cluster_port"; echo "$response" | grep -q 'remote error: tls'; do
            wait_until "$NEOSET_POD_HOST listens on port $cluster_port: $response"
          done
          until read_index "$pod" && [ "$index" -ge "$goal" ]; do wait_until "$NEOSET_POD has applied Raft index $goal"; done
