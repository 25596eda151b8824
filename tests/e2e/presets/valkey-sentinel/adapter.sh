#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The Sentinel preset on Valkey 9, which has a coordinated failover. The upgrade comes from Redis.
# shellcheck disable=SC2034 # the variables of ../lib.sh

# shellcheck source=../redis-sentinel/adapter.sh
. tests/e2e/presets/redis-sentinel/adapter.sh
image=valkey:9.1.0 next_image=valkey:9.1.0-next old_image=redis:7.4 driver=tests/e2e/presets/redis-sentinel/driver.py
preset_flag() { echo --preset=redis-sentinel; }
