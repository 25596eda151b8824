/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/owners.h"

#include "kube/discovery.h"
#include "kube/object.h"
#include "kube/response.h"

struct kube_owners {
    struct kube_client *client;
    char *namespace;
    cJSON *owners;
    const cJSON *owner; /* the one being checked */
    int64_t timeout_us;
    struct kube_call *call;
    cJSON *gone;
    kube_owners_done *done;
    void *context;
};

static void owners_free(struct kube_owners *owners)
{
    json_delete(owners->owners);
    json_delete(owners->gone);
    free(owners->namespace);
    free(owners);
}

static void ask_next(struct kube_owners *owners);

static void found(void *context, const struct kube_answer *answer)
{
    struct kube_owners *owners = context;
    owners->call = NULL;
    const char *uid = json_str(owners->owner, "uid");
    if (kube_answer_is_absent(answer) ||
        (answer->outcome == KUBE_OK && !str_equal(kube_object_uid(answer->body), uid)))
        json_append_str(owners->gone, uid);
    ask_next(owners);
}

static void discovered(void *context, const struct kube_answer *answer)
{
    struct kube_owners *owners = context;
    owners->call = NULL;
    enum kube_resource resource;
    if (answer->outcome != KUBE_OK || kube_discovery_find(answer->body, json_str(owners->owner, "apiVersion"),
                                                          json_str(owners->owner, "kind"), &resource) < 0) {
        ask_next(owners);
        return;
    }
    CLEANUP_FREE char *path = kube_path(resource, owners->namespace, json_str(owners->owner, "name"), NULL);
    owners->call = kube_get(owners->client, path, owners->timeout_us, found, owners);
}

static bool can_be_asked_about(const cJSON *owner)
{
    const char *name = json_str(owner, "name");
    return json_str(owner, "uid") && json_str(owner, "apiVersion") && name && *name;
}

static const cJSON *first_from(const cJSON *owner)
{
    while (owner && !can_be_asked_about(owner))
        owner = owner->next;
    return owner;
}

static void ask(struct kube_owners *owners)
{
    CLEANUP_FREE char *root = kube_discovery_path(json_str(owners->owner, "apiVersion"));
    owners->call = kube_get(owners->client, root, owners->timeout_us, discovered, owners);
}

static void ask_next(struct kube_owners *owners)
{
    owners->owner = first_from(owners->owner->next);
    if (owners->owner) {
        ask(owners);
        return;
    }
    owners->done(owners->context, STEAL(owners->gone));
    owners_free(owners);
}

struct kube_owners *kube_owners_ask(struct kube_client *client, const cJSON *object, int64_t timeout_us,
                                    kube_owners_done *done, void *context)
{
    const cJSON *references = json_get(object, "metadata", "ownerReferences");
    if (!references || !first_from(references->child) || !kube_object_namespace(object))
        return NULL;
    struct kube_owners *owners = xcalloc(1, sizeof(*owners));
    *owners = (struct kube_owners){.client = client,
                                   .namespace = xstrdup(kube_object_namespace(object)),
                                   .owners = json_copy(references),
                                   .timeout_us = timeout_us,
                                   .gone = json_new_array(),
                                   .done = done,
                                   .context = context};
    owners->owner = first_from(owners->owners->child);
    ask(owners);
    return owners;
}

void kube_owners_cancel(struct kube_owners **owners)
{
    if (!*owners)
        return;
    kube_call_cancel((*owners)->client, &(*owners)->call);
    owners_free(STEAL(*owners));
}
