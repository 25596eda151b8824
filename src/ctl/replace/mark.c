/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/replace/mark.h"

#include "base/json_make.h"
#include "ctl/shared/write.h"
#include "kube/object.h"
#include "neoset/model/cache/object.h"

#define KEY_PREFIX "apps.neo.io/replacing-"

/* NULL if that is not the name of a NeoSet's pod. */
static char *key_of(const char *pod)
{
    size_t length = 0;
    int ordinal = -1;
    return neoset_split_pod_name(pod, &length, &ordinal) ? xasprintf(KEY_PREFIX "%d", ordinal) : NULL;
}

bool replace_uids_list(const char *uids, const cJSON *object)
{
    CLEANUP_FREE char *word = xasprintf(" %s ", kube_object_uid(object) ? kube_object_uid(object) : "-");
    CLEANUP_FREE char *words = xasprintf("%s ", uids);
    return strstr(words, word) != NULL;
}

cJSON *replace_mark_read(const cJSON *neoset, const char *pod)
{
    CLEANUP_FREE char *key = key_of(pod);
    const char *text = key ? kube_object_annotation(neoset, key) : NULL;
    CLEANUP_JSON cJSON *mark = NULL;
    if (!text || json_parse(text, strlen(text), &mark, NULL) < 0)
        return NULL;
    return replace_uids_list(json_str(mark, MARK_UIDS) ?: "", neoset) ? STEAL(mark) : NULL;
}

cJSON *replace_marked_pods(const cJSON *neoset, const char *name)
{
    cJSON *pods = json_new_array();
    JSON_EACH (annotation, json_get(neoset, "metadata", "annotations")) {
        if (!str_starts_with(annotation->string, KEY_PREFIX))
            continue;
        CLEANUP_FREE char *pod =
            xasprintf("%s-%s", kube_object_name(neoset), annotation->string + strlen(KEY_PREFIX));
        bool is_named = !name || str_equal(name, kube_object_name(neoset)) || str_equal(name, pod);
        CLEANUP_JSON cJSON *mark = is_named ? replace_mark_read(neoset, pod) : NULL;
        if (mark)
            json_append_str(pods, pod);
    }
    return pods;
}

cJSON *replace_mark_patch(const char *pod, const cJSON *mark)
{
    CLEANUP_FREE char *key = key_of(pod), *text = mark ? json_print(mark) : NULL;
    PRE(key);
    return json_make("{metadata: {annotations: {%s: %p}}}", key,
                     text ? json_new_str(text) : cJSON_CreateNull());
}

static bool is_unmarked(void *pod, const cJSON *neoset)
{
    CLEANUP_JSON cJSON *mark = replace_mark_read(neoset, pod);
    return !mark;
}

static int fill_cancel(void *context, const cJSON *, struct step_request *request, struct error **)
{
    const char *pod = context;
    request->body = replace_mark_patch(pod, NULL);
    request->fingerprint = xasprintf("unmark/%s", pod);
    request->go_to = xasprintf("give up the replacement of %s", pod);
    request->reason = xasprintf("%s: %s", request->name, request->go_to);
    return 0;
}

int replace_mark_cancel(struct ctl_server *server, const char *neoset, const char *pod, struct error **err)
{
    struct ctl_change change = {
        .kind = "settings", .is_done = is_unmarked, .fill = fill_cancel, .context = (void *)pod};
    enum ctl_written written = CTL_ALREADY;
    return ctl_write(server, neoset, &change, &written, err);
}
