/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/preset_files.h"

static const char kafka[] = {
#embed "../../../deploy/presets/kafka.yaml" suffix(, 0)
};
static const char opensearch[] = {
#embed "../../../deploy/presets/opensearch.yaml" suffix(, 0)
};
static const char redis_cluster[] = {
#embed "../../../deploy/presets/redis-cluster.yaml" suffix(, 0)
};
static const char redis_sentinel[] = {
#embed "../../../deploy/presets/redis-sentinel.yaml" suffix(, 0)
};
static const char vault[] = {
#embed "../../../deploy/presets/vault.yaml" suffix(, 0)
};
static const char zookeeper[] = {
#embed "../../../deploy/presets/zookeeper.yaml" suffix(, 0)
};

const struct preset_file preset_files[] = {
    {"kafka", kafka},
    {"opensearch", opensearch},
    {"redis-cluster", redis_cluster},
    {"redis-sentinel", redis_sentinel},
    {"vault", vault},
    {"zookeeper", zookeeper},
};
