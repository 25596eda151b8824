/* SPDX-License-Identifier: Apache-2.0
 *
 * The patches of deploy/presets, embedded in the program unchanged. A new preset needs its name in
 * PRESET_NAMES, and a row in preset_files.c. */
#pragma once

#define PRESET_NAMES "kafka, opensearch, redis-cluster, redis-sentinel, vault, zookeeper"

struct preset_file {
    const char *name;
    const char *yaml;
};

extern const struct preset_file preset_files[6];
