/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/skip_order.h"

#include "base/json_make.h"
#include "cli/hint.h"
#include "ctl/shared/undo_rules.h"
#include "ctl/shared/write.h"
#include "neoset/client/view.h"

struct skip {
    const char *mark;
    const char *user;
};

static bool is_skipped(void *context, const cJSON *set)
{
    const struct skip *skip = context;
    const char *value = kube_object_annotation(set, NEOSET_SKIP_ORDER_ANNOTATION);
    return value && strcspn(value, " ") == strlen(skip->mark) && str_starts_with(value, skip->mark);
}

/* The mark, "REVISION/NUMBER", names one rollout, and the controller ignores it for any other. So if the
 * template has changed since choose_mark(), the annotation skips nothing, and the NeoSet need not be checked
 * again before this write. */
static int fill_skip(void *context, const cJSON *, struct step_request *request, struct error **)
{
    const struct skip *skip = context;
    CLEANUP_FREE char *value =
        xasprintf("%s%s%s", skip->mark, skip->user ? " " : "", skip->user ? skip->user : "");
    request->body = json_make("{metadata: {annotations: {%s: %s}}}", NEOSET_SKIP_ORDER_ANNOTATION, value);
    request->fingerprint = xasprintf("skip-order=%s", skip->mark);
    request->go_to = xasprintf("skip the order for %.*s", (int)strcspn(skip->mark, "/"), skip->mark);
    request->reason = xasprintf("%s: %s", request->name, request->go_to);
    return 0;
}

/* The caller frees *ret. */
static int choose_mark(struct ctl_server *server, const struct set_view *set, char **ret, struct error **err)
{
    CLEANUP_JSON cJSON *revisions = NULL;
    CLEANUP_JSON cJSON *group =
        order_group(json_get(set->object, "spec", "updateStrategy", "order"), set->name);
    if (!group)
        return error_set(err, ERROR_REFUSED,
                         "NeoSet %s has no spec.updateStrategy.order that names it. If it waits, see: "
                         "neosetctl why %s -n %s",
                         set->name, set->name, set->namespace);
    if (set_view_is_observed(set) && !set->template_waits && !json_get(set->status, "turn"))
        return error_set(err, ERROR_REFUSED,
                         "NeoSet %s has no rollout: deploy the template first, then skip its order",
                         set->name);
    int r = ctl_list_revisions(server, &revisions, err);
    if (r < 0)
        return r;
    *ret = ctl_mark_of_template(set->object, revisions);
    return *ret ? 0
                : error_set(err, ERROR_REFUSED,
                            "the template of NeoSet %s has no revision yet: try again, or see: neosetctl why "
                            "%s -n %s",
                            set->name, set->name, set->namespace);
}

int ctl_skip_order(struct ctl_server *server, const char *name, struct out *out, struct error **err)
{
    CLEANUP_JSON cJSON *object = NULL;
    CLEANUP_FREE char *mark = NULL;
    int r = ctl_get_set(server, name, &object, err);
    if (r < 0)
        return r;
    struct set_view set;
    set_view_make(object, &set);
    r = choose_mark(server, &set, &mark, err);
    if (r < 0)
        return r;
    struct skip skip = {.mark = mark};
    const struct ctl_change change = {
        .kind = "settings", .is_done = is_skipped, .fill = fill_skip, .context = &skip, .user = &skip.user};
    enum ctl_written written = CTL_ALREADY;
    r = ctl_write(server, name, &change, &written, err);
    if (r < 0)
        return r;
    hint_add_line(&out->text,
                  "neoset/%s %sskips its order for revision %.*s; the next template follows the order again",
                  name, written == CTL_ALREADY ? "already " : "", (int)strcspn(mark, "/"), mark);
    ctl_add_hint_after_write(&out->text, name, server->namespace, set.is_paused);
    return 0;
}
