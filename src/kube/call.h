/* SPDX-License-Identifier: Apache-2.0
 *
 * One request of a kube_client with all its options, including streaming. kube_get(), kube_write() and
 * watches are built on it. Only src/kube includes this. */
#pragma once

#include "kube/response.h"

#define KUBE_ACCEPT_METADATA_LIST                                                                            \
    "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"

/* Everything is borrowed until kube_call_start() returns. */
struct kube_request {
    const char *method;
    const char *path;
    const char *accept;        /* NULL: application/json */
    const char *if_none_match; /* an ETag, or NULL */
    const char *content_type;
    const char *body;
    size_t body_length;
    const char *audit_id;
    enum http_pool pool;
    int64_t timeout_us; /* includes the wait for credentials; 0: none */
    int64_t idle_timeout_us;
    bool write;                /* sent at most once; a read is retried after a 401 */
    bool stores_nothing;       /* a write that is safe to retry, such as a dry run */
    bool keeps_managed_fields; /* in the response to a write; otherwise the parser skips them */
    bool fresh_connection;
    bool (*before_send)(void *context);
    /* With on_data, a 2xx body is streamed and not stored. Both callbacks run only for a 2xx, and may cancel
     * this call. If on_data returns false, the call ends and done is called. */
    void (*on_status)(void *context);
    bool (*on_data)(void *context, const char *bytes, size_t length);
};

/* done is called once from the event loop, unless kube_call_cancel() is called first. */
struct kube_call *kube_call_start(struct kube_client *client, const struct kube_request *request,
                                  kube_done *done, void *context);
