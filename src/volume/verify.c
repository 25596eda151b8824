/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/verify.h"

#include "base/json_make.h"
#include "kube/object.h"

enum { TEXT_MAX = 1 << 16 };

static int64_t restarts_of(const cJSON *pod)
{
    int64_t restarts = 0;
    JSON_EACH (status, json_get(pod, "status", "containerStatuses"))
        restarts += json_int64_or(status, "restartCount", 0);
    return restarts;
}

cJSON *verify_snapshot(const cJSON *pods)
{
    cJSON *pod_snapshot = json_new_object();
    JSON_EACH (pod, pods) {
        if (!kube_object_name(pod) || !kube_object_uid(pod) || kube_object_is_deleting(pod))
            continue;
        json_set_item(pod_snapshot, kube_object_name(pod),
                      json_make("{uid: %s, restarts: %jd}", kube_object_uid(pod), restarts_of(pod)));
    }
    return pod_snapshot;
}

char *verify_compare(const cJSON *pod_snapshot, const cJSON *pods)
{
    int same = 0;
    CLEANUP_BUF struct buf others = BUF_INIT(TEXT_MAX);
    JSON_EACH (pod, pods) {
        const char *name = kube_object_name(pod);
        const cJSON *seen = json_get(pod_snapshot, name);
        if (!seen)
            continue;
        if (!str_equal(json_str(seen, "uid"), kube_object_uid(pod)))
            buf_addf(&others, "; %s was recreated meanwhile", name);
        else if (restarts_of(pod) != json_int64_or(seen, "restarts", 0))
            buf_addf(&others, "; a container of %s restarted meanwhile", name);
        else
            same++;
    }
    JSON_EACH (seen, pod_snapshot)
        if (!kube_object_find(pods, seen->string))
            buf_addf(&others, "; %s is gone", seen->string);
    return pod_snapshot && others.length == 0
               ? xasprintf("the same %d pods, none restarted", same)
               : xasprintf("%d pods%s", cJSON_GetArraySize(pods), buf_text(&others));
}

const cJSON *verify_find_dead_owner(const cJSON *pods, const char *kind, const char *name, const char *uid,
                                    const char **ret_uid)
{
    JSON_EACH (pod, pods) {
        if (kube_object_is_deleting(pod) || !kube_object_name(pod))
            continue;
        JSON_EACH (owner, json_get(pod, "metadata", "ownerReferences")) {
            if (!str_equal(json_str(owner, "kind"), kind) ||
                !(uid ? str_equal(json_str(owner, "uid"), uid) : str_equal(json_str(owner, "name"), name)))
                continue;
            *ret_uid = json_str(owner, "uid");
            return pod;
        }
    }
    return NULL;
}

cJSON *verify_release_patch(const char *owner_uid)
{
    return json_make("{metadata: {ownerReferences: [{$patch: delete, uid: %s}]}}", owner_uid);
}
