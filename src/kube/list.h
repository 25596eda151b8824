/* SPDX-License-Identifier: Apache-2.0
 *
 * Lists a collection once, page by page, and returns all its items. To watch it, use watch.h. The only retry
 * is for an expired continue token (410), which restarts the list a few times. */
#pragma once

#include "kube/client.h"

struct kube_list;

/* items is an array of all objects, moved out of answer->body; the callback frees it. If it is NULL, answer
 * says why. KUBE_OK then means that the response was not a list. */
typedef void kube_list_done(void *context, cJSON *items, const struct kube_answer *answer);

/* A NULL namespace means all namespaces. selector is a label selector, or NULL. timeout_us applies to each
 * page. done is called once, unless the list is cancelled. */
struct kube_list *kube_list_start(struct kube_client *client, enum kube_resource resource,
                                  const char *namespace, const char *selector, int64_t timeout_us,
                                  kube_list_done *done, void *context);
/* The same with only the metadata of each object, managedFields included. Do not rely on an item's kind. */
struct kube_list *kube_list_metadata_start(struct kube_client *client, enum kube_resource resource,
                                           const char *namespace, const char *selector, int64_t timeout_us,
                                           kube_list_done *done, void *context);

typedef bool kube_list_keeps(const cJSON *item, const void *context);
struct kube_list_filter {
    kube_list_keeps *keeps;
    const void *context; /* borrowed until the list ends */
};
/* For a choice that no label selector can express. It reads the whole collection in small pages, and holds
 * only the items that the filter keeps. */
struct kube_list *kube_list_filtered_start(struct kube_client *client, enum kube_resource resource,
                                           const char *namespace, struct kube_list_filter filter,
                                           int64_t timeout_us, kube_list_done *done, void *context);

/* Clears *list, which may be NULL. */
void kube_list_cancel(struct kube_list **list);
