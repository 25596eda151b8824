# Vault with Raft storage, for HashiCorp's chart. A patch for `neosetctl adopt` and `convert`: see docs/preset-vault.md.
# No hook switches over, because Vault labels its active pod, and hands over when that pod is stopped.
spec:
  updateStrategy:
    type: RollingUpdate # the chart has OnDelete, because a StatefulSet cannot update the active pod last
    primary:
      selector: {matchLabels: {vault-active: "true"}}
      count: 1
    podDisruptionBudget: vault # EDIT: the chart names it like the StatefulSet
  hooks:
    # A pod is Ready as soon as it is unsealed, even if the leader cannot reach it.
    afterUpdate:
      fromContainer: vault
      afterReplacement: true
      command:
        - sh
        - -ec
        - | # generated from scripts/vault.sh
          # Like the chart's probe, this sends no token and does not verify the certificate.
          unset VAULT_TOKEN
          ask() { VAULT_CLIENT_TIMEOUT=5 VAULT_MAX_RETRIES=0 vault status -format=table -tls-skip-verify -address="$1"; }
          status() { ask "${VAULT_ADDR%%:*}://$1:8200"; }
          wait_until() { echo "Waiting until $*"; sleep 2; }
          applied() { status "$1" | awk '/^Raft Applied Index/ { last = $NF } END { print last ? last : 0 }'; }

          if status "$NEOSET_POD_IP" | grep '^Storage Type' | grep -v raft; then
            echo "This hook needs server.ha.raft.enabled. Remove it from the preset."
            exit 1
          fi
          # In an idle Vault, even a member that is cut off has the latest index. An open cluster port refuses our handshake.
          until ask "https://$NEOSET_POD_HOST:8201" 2>&1 | grep -q 'remote error: tls'; do
            wait_until "$NEOSET_POD_HOST listens on port 8201"
          done
          highest() { for peer in ${NEOSET_PEERS:-$NEOSET_POD_IP}; do applied "$peer"; done | sort -n | tail -n 1; }
          until goal=$(highest) && [ "$goal" -gt 0 ]; do wait_until "another member is unsealed and answers"; done
          until [ "$(applied "$NEOSET_POD_IP")" -ge "$goal" ]; do wait_until "$NEOSET_POD has applied Raft index $goal"; done
