/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/request.h"

#include "journal/history.h"

enum { RESIZES_MAX = 200 };

struct ctl_request ctl_request_read(const cJSON *detail)
{
    struct ctl_request request = {.id = xstrdup_or_null(json_str(detail, HISTORY_REQUEST))};
    JSON_EACH (set, json_get(detail, HISTORY_REQUEST_SETS))
        if (cJSON_IsString(set))
            APPEND(request.resizes, request.resize_count, xstrdup(set->valuestring));
    return request;
}

void ctl_request_write(const struct ctl_request *request, const char *operation_kind, cJSON *detail)
{
    if (request->id)
        json_set_str(detail, HISTORY_REQUEST, request->id);
    if (request->resize_count == 0 || !str_equal(operation_kind, "resize"))
        return;
    cJSON *sets = json_new_array();
    EACH (resize, request->resizes, request->resize_count)
        json_append_str(sets, *resize);
    json_set_item(detail, HISTORY_REQUEST_SETS, sets);
}

void ctl_request_done(struct ctl_request *request)
{
    EACH (resize, request->resizes, request->resize_count)
        free(*resize);
    free(request->resizes);
    free(request->id);
    *request = (struct ctl_request){0};
}

void ctl_request_add_resize(struct ctl_request *request, const char *namespace, const char *name)
{
    if (request->resize_count < RESIZES_MAX)
        APPEND(request->resizes, request->resize_count, xasprintf("%s/%s", namespace, name));
}

bool ctl_request_resizes(const struct ctl_request *request, const char *namespace, const char *name)
{
    CLEANUP_FREE char *key = request->resize_count > 0 ? xasprintf("%s/%s", namespace, name) : NULL;
    return ANY(resize, request->resizes, request->resize_count, str_equal(*resize, key));
}

bool ctl_request_is_same(const struct ctl_request *a, const struct ctl_request *b)
{
    return a->id && str_equal(a->id, b->id);
}
