/* SPDX-License-Identifier: Apache-2.0
 *
 * A report on one operation, or on objects or namespaces over a time range
 * (deploy/docs/reference/postmortem.md). */
#pragma once

#include "audit/audit.h"

/* All that the HTML report needs: no scripts and no requests. */
#define POSTMORTEM_CONTENT_POLICY                                                                            \
    "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'"

#define POSTMORTEM_ANY_CLUSTER "*"

struct postmortem_request {
    const char *operation;      /* as for audit_find_operation; NULL to use the filter */
    struct audit_filter filter; /* the objects, namespace, since_us and until_us */
    bool is_for_all;            /* a filter without object or namespace is meant */
    /* For the operations in a journal from audit_add_own_journal(): the UID or the address of the cluster to
     * report on, or POSTMORTEM_ANY_CLUSTER. Otherwise the UID of an object must prove their cluster. */
    const char *cluster;
    bool is_markdown;
    bool is_terminal;     /* only the first screen, as plain text within audit->look.columns */
    const char *command;  /* for a terminal: as the user typed it, to show how to get the rest */
    const char *download; /* optional, for HTML: the URL of a link that saves the report */
    bool quotes_logs;
    bool is_csv; /* only the events, to audit->out */
    /* Optional: NAME.csv for the sheet, or else a directory for all tables, which is created if it is
     * missing. audit->look must be CSV. */
    const char *csv_target;
};

/* Appends the report to out. -ERROR_USAGE unless the request names
 * exactly one subject, -ERROR_NOT_FOUND if no journal knows it. */
int audit_postmortem(struct audit *audit, const struct postmortem_request *request, struct buf *out,
                     struct error **err);
