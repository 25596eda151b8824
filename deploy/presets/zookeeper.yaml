# A patch for `neosetctl adopt` and `neosetctl convert`: ZooKeeper, from CloudPirates' chart "zookeeper".
# See docs/reference/presets.md.
spec:
  updateStrategy:
    podDisruptionBudget: zookeeper # The chart's default. --preset finds the name by itself.
  hooks:
    beforeUpdate:
      fromContainer: zookeeper
      postponeExitCode: 75
      command: &script
        - bash
        - -c
        - | # generated from scripts/zookeeper.sh
          set -eu
          shopt -s lastpipe # A here-string can need a writable /tmp.
          echo "$NEOSET_PEERS" | read -ra peers
          [ -n "$NEOSET_POD_HOST" ] || { echo "The hooks cannot find the members. Set spec.serviceName."; exit 1; }
          port=${PRESET_ZOOKEEPER_PORT:-$(sed -n 's/^clientPort=//p' /conf/zoo.cfg | tail -n 1)}
          if [ -z "$port" ]; then
            echo "/conf/zoo.cfg has no clientPort. The hooks cannot use secureClientPort, so set clientPort too, or PRESET_ZOOKEEPER_PORT."
            exit 1
          fi

          # Sets $mode. A member reports one only when it is in a quorum and has the leader's data. srvr needs no password.
          serves() {
            response=$(timeout 5 bash -c "exec 3<>/dev/tcp/$1/$port && echo srvr >&3 && cat <&3" 2>&1) || true
            mode=$(echo "$response" | sed -n 's/^Mode: //p')
            case $mode in
              leader | follower | observer) return 0 ;;
              standalone) ((${#peers[@]})) || return 0 ;;
            esac
            echo "Waiting for ${1%%.*} to serve in the ensemble on port $port: ${mode:-${response:-no response}}"
            return 1
          }

          others_serve() {
            leader=$NEOSET_POD
            for peer in "${peers[@]}"; do
              serves "$peer" || return 1
              [ "$mode" != leader ] || leader=${peer%%.*}
            done
          }

          if [ "$NEOSET_HOOK" = afterUpdate ]; then
            until serves "$NEOSET_POD_HOST"; do sleep 1; done
            echo "$NEOSET_POD serves as $mode."
          elif ((${#peers[@]} < 2)); then
            echo "With fewer than three members, ZooKeeper does not serve while $NEOSET_POD restarts."
          else
            out_since=$SECONDS
            until others_serve; do
              # Two broken members must not hold back each other's repair. An election is over sooner than this.
              if serves "$NEOSET_POD_HOST" >/dev/null || [[ $response != *'not currently serving'* ]]; then out_since=$SECONDS; fi
              ((SECONDS - out_since < 30)) || { echo "$NEOSET_POD does not serve either, so it can restart."; exit 0; }
              # A running hook holds back drains and an undo.
              ((SECONDS < 120)) || { echo "Giving up until the next attempt."; exit 1; }
              sleep 1
            done
            echo "The other members serve, and $leader leads."
            # A leader cannot step down, so only the order saves elections.
            if [ "$leader" = "$NEOSET_POD" ] && [ "$NEOSET_MAY_POSTPONE" = true ]; then exit 75; fi
          fi
    afterUpdate:
      fromContainer: zookeeper
      afterReplacement: true
      command: *script
