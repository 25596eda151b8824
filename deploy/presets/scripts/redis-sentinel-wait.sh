#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
[ -z "$AUTH" ] || export REDISCLI_AUTH="$AUTH"
sleep 3
while [ "$(timeout 5 redis-cli pubsub numsub neoset-stopping | sed -n 2p)" = 1 ]; do sleep 0.5; done
