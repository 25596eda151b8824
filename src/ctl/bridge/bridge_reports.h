/* SPDX-License-Identifier: Apache-2.0
 *
 * Bridge's postmortems, from the journals of --journal. Another cluster can have an object of the same name,
 * so a journal that is not this cluster's is refused. */
#pragma once

#include "bridge/server.h"
#include "ctl/shared/server.h"

/* Reads the journals once, and asks the cluster for the UIDs by which they name theirs. The caller frees
 * *ret_cluster. Only files named by --journal must be usable at the start: NEOSET_JOURNAL may be set for
 * other uses. */
int bridge_reports_check(struct ctl_server *server, const struct options *options, cJSON **ret_cluster,
                         struct error **err);
/* Opens the journals for each report, so that it has their newest entries even if a copy was replaced. */
int bridge_reports_write(const struct options *options, const cJSON *cluster, int64_t now_us,
                         const struct bridge_subject *subject, struct buf *html, struct error **err);
