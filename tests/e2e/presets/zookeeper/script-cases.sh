#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The cases of ../scripts for ZooKeeper. A stub responds for every member that it is a follower.
# shellcheck disable=SC2034 # the variables of ../scripts

case_zookeeper_settings() {
    preset=zookeeper
    export PRESET_ZOOKEEPER_PORT=2281
    waits_for '127 to serve in the ensemble on port 2281.*refused' 1
    on_exit end_process members 0
    start_process members python3 -c 'import socketserver
socketserver.TCPServer(("", 2281), lambda peer, *_: peer.recv(9) and peer.send(b"Mode: follower\n")).serve_forever()'
    ends 75 'db-1 leads' 1 NEOSET_MAY_POSTPONE=true
    ends 0 'serves as follower' 1 NEOSET_HOOK=afterUpdate
    ends 1 serviceName 1 NEOSET_PEERS= NEOSET_POD_HOST=
}
