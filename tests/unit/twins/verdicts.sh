#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The parts of tests/e2e/twins that need no cluster, and its list of intended differences against the manual's.
set -euo pipefail
cd "$(dirname "$0")/../../.."
PYTHONPATH=tests/e2e/twins exec python3 -B tests/unit/twins/verdicts.py
