/* SPDX-License-Identifier: Apache-2.0
 *
 * The chart repository's index: one copy for all releases, refreshed when someone asks and it is old. */
#pragma once

#include "gitlab/release/chart/download.h"
#include "gitlab/release/chart/index.h"
#include "gitlab/release/chart/versions.h"

struct repository_contents {
    struct chart_index index;
    struct chart_versions versions;
    char *etag;
};

/* Zero but for shared at first. */
struct repository {
    struct chart_shared *shared;
    /* The outcome of the last refresh: */
    bool known; /* there was one */
    struct error *failure;
    struct repository_contents contents; /* kept while the repository is unreachable */
    int64_t refresh_us;
    /* The refresh under way: */
    bool refreshing;
    int64_t started_us;
    struct download_result download;
    struct repository_contents parsed;
};

/* 0: contents is up to date. Errors as in struct download_result. */
int repository_poll(struct repository *repository, struct error **err);
void repository_done(struct repository *repository);
