/* SPDX-License-Identifier: Apache-2.0
 *
 * Proves by UIDs that a journaled operation belongs to the cluster that a command talks to. A URL or a
 * context name is no proof: a tunnel gives many clusters one URL, and one cluster can have several. */
#pragma once

#include "ctl/shared/server.h"
#include "journal/reader.h"

/* The value of HISTORY_CLUSTER: the UID of kube-system, or else of this namespace, if the user may get
 * either. namespace may be NULL. The caller frees the result. */
cJSON *ctl_cluster_identify(struct ctl_server *server, const char *namespace);
/* HISTORY_CLUSTER from the detail of a `begin` entry, or NULL. The caller frees it. */
cJSON *ctl_cluster_of_detail(const char *detail);

/* What a journal knows of an operation's cluster. */
struct ctl_evidence {
    cJSON *detail;  /* of its `begin` entry, or NULL */
    cJSON *cluster; /* NULL before release 0.6 */
    cJSON *uids;    /* API path -> a text with the UIDs that the object had */
    bool has_open_step, has_applied_step;
    int64_t last_run; /* the newest run that began the operation or one of its steps */
};
/* Call ctl_evidence_done() even if this fails. */
int ctl_evidence_read(struct journal_reader *reader, const struct journal_operation_record *operation,
                      struct ctl_evidence *ret, struct error **err);
void ctl_evidence_done(struct ctl_evidence *evidence);
/* Returns 1 if the evidence shows this cluster, 0 if not, or an error if the API server does not respond. */
int ctl_cluster_matches(struct ctl_server *server, const struct ctl_evidence *evidence, struct error **err);
