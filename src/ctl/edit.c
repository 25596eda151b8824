/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/edit.h"

#include "base/json_make.h"
#include "base/redact.h"
#include "base/sha256.h"
#include "base/time_text.h"
#include "cli/escape.h"
#include "cli/hint.h"
#include "control/change.h"
#include "ctl/shared/other_tools/other_tools.h"
#include "ctl/shared/write.h"
#include "kube/object.h"
#include "kube/spec_lists.h"
#include "neoset/model/rules/turn.h"

enum { TEXT_MAX = 1 << 16, ARGUMENT_BYTES_MAX = 1000 };

static const char *const container_lists[] = {"containers", "initContainers"};

struct edit {
    const cJSON *images; /* container name or "*" to image; NULL for a restart */
    char restarted_at[TIME_TEXT_SIZE];
    const char *action; /* for the journal */
    const char *result; /* for the user */
};

static const cJSON *containers_of(const cJSON *set, const char *list)
{
    return json_get(set, "spec", "template", "spec", list);
}

static int check_container(const cJSON *set, const char *wanted, struct error **err)
{
    CLEANUP_BUF struct buf names = BUF_INIT(TEXT_MAX);
    JSON_EACH_OF_TWO (container, containers_of(set, "containers"), containers_of(set, "initContainers")) {
        const char *name = json_str(container, "name");
        if (str_equal(wanted, name) || str_equal(wanted, "*"))
            return 0;
        buf_addf(&names, "%s%s", names.length > 0 ? ", " : "", name ? name : "?");
    }
    return error_set(err, ERROR_REFUSED, "NeoSet %s has no container %s: choose from %s",
                     kube_object_name(set), wanted, buf_text(&names));
}

static int check(const struct edit *edit, const cJSON *set, struct error **err)
{
    const char *name = kube_object_name(set);
    if (kube_object_is_deleting(set))
        return error_set(err, ERROR_REFUSED, "NeoSet %s is being deleted", name);
    if (kube_object_annotation(set, NEOSET_ADOPTS_ANNOTATION))
        return error_set(err, ERROR_REFUSED,
                         "the adoption of %s is unfinished: run `neosetctl adopt statefulset/%s -n %s` first",
                         name, name, kube_object_namespace(set));
    JSON_EACH (image, edit->images) {
        int r = check_container(set, image->string, err);
        if (r < 0)
            return r;
    }
    return 0;
}

/* NULL if the edit does not name this container. */
static const char *wanted_image(const struct edit *edit, const cJSON *container)
{
    return json_str(edit->images, json_str(container, "name")) ?: json_str(edit->images, "*");
}

/* A merge patch of the pod template, empty if nothing changes. It replaces a list as a whole. */
static cJSON *template_patch(const struct edit *edit, const cJSON *set)
{
    cJSON *patch = json_new_object();
    const char *restarted_at = kube_object_annotation(json_get(set, "spec", "template"), EDIT_RESTARTED_AT);
    if (!edit->images && !str_equal(restarted_at, edit->restarted_at))
        json_add_str(json_add_object(json_add_object(patch, "metadata"), "annotations"), EDIT_RESTARTED_AT,
                     edit->restarted_at);
    EACH (list, container_lists, ARRAY_SIZE(container_lists)) {
        const cJSON *live = containers_of(set, *list);
        if (!live)
            continue;
        CLEANUP_JSON cJSON *containers = json_copy(live);
        JSON_EACH_MUTABLE (container, containers) {
            const char *image = wanted_image(edit, container);
            if (image)
                json_set_str(container, "image", image);
        }
        if (!json_equal(live, containers))
            json_add_item(json_ensure_object(patch, "spec"), *list, STEAL(containers));
    }
    return patch;
}

static bool is_edited(void *context, const cJSON *set)
{
    CLEANUP_JSON cJSON *patch = template_patch(context, set);
    return !patch->child && check(context, set, NULL) == 0;
}

static void add_image_changes(cJSON *detail, const struct edit *edit, const cJSON *set)
{
    EACH (list, container_lists, ARRAY_SIZE(container_lists)) {
        JSON_EACH (container, containers_of(set, *list)) {
            const char *image = wanted_image(edit, container), *old = json_str(container, "image");
            if (!image || str_equal(image, old))
                continue;
            CLEANUP_FREE char *path =
                xasprintf("spec.template.spec.%s[%s].image", *list, json_str(container, "name"));
            change_add_path(detail, path, old, image);
        }
    }
}

static int fill_edit(void *context, const cJSON *set, struct step_request *request, struct error **err)
{
    const struct edit *edit = context;
    int r = check(edit, set, err);
    if (r < 0)
        return r;
    uint8_t digest[SHA256_SIZE];
    sha256_once(edit->action, strlen(edit->action), digest);
    request->fingerprint = hex_encode(digest, sizeof digest);
    request->reason = xasprintf("%s: %s", request->name, edit->action);
    request->go_to = xstrdup(edit->action);
    request->body = json_make("{spec: {template: %p}}", template_patch(edit, set));
    request->operation_detail = json_new_object();
    add_image_changes(request->operation_detail, edit, set);
    return 0;
}

static void tell_next(const struct ctl_server *server, const char *name, const cJSON *set, struct buf *text)
{
    CLEANUP_INTERN struct intern *pool = intern_make();
    CLEANUP_CACHED_SET struct cached_set *fact = cached_set_make(pool, set);
    if (fact && fact->spec.strategy == NEOSET_ON_DELETE)
        buf_add_text(text, "the update strategy is OnDelete: delete each pod to update it\n");
    else if (fact && fact->spec.partition > 0)
        buf_addf(text, "pods below partition %d are not updated\n", fact->spec.partition);
    const cJSON *turn = json_get(set, "status", "turn");
    if (turn_rule_rejects_release(turn_rule_of(json_str(turn, "rule"))))
        hint_add_line(text,
                      "the template has a release that the order was holding back: a failing pod gets it, "
                      "and the others may still wait. See: neosetctl why %s -n %s",
                      name, server->namespace);
    bool is_paused = json_bool_or(json_get(set, "spec", "updateStrategy"), "pause", false);
    ctl_add_hint_after_write(text, name, server->namespace, is_paused);
}

static int run(struct ctl_server *server, const char *name, struct edit *edit, bool is_dry, struct out *out,
               struct error **err)
{
    CLEANUP_JSON cJSON *set = NULL;
    int r = ctl_get_set(server, name, &set, err);
    if (r == 0)
        r = check(edit, set, err);
    if (r < 0)
        return r;
    enum ctl_written written = is_edited(edit, set) ? CTL_ALREADY : CTL_WRITTEN;
    struct ctl_change change = {.kind = "settings", .is_done = is_edited, .fill = fill_edit, .context = edit};
    r = is_dry ? 0 : ctl_write(server, name, &change, &written, err);
    if (r < 0)
        return r;
    if (written == CTL_WRITTEN && edit->images)
        other_tools_warn_of_gitops(server, set);
    buf_add_text(&out->text, "neoset/");
    escape_plain(&out->text, name);
    buf_addf(&out->text, " %s%s\n", written == CTL_WRITTEN ? edit->result : "unchanged",
             is_dry ? " (dry run: nothing was written)" : "");
    if (written == CTL_WRITTEN && !is_dry)
        tell_next(server, name, set, &out->text);
    return 0;
}

int ctl_restart(struct ctl_server *server, const char *name, const struct options *options, struct out *out,
                struct error **err)
{
    struct edit edit = {.result = "restarted"};
    time_format_micros(env_wall_us(server->env), edit.restarted_at);
    CLEANUP_FREE char *action = xasprintf("restart at %s", edit.restarted_at);
    edit.action = action;
    return run(server, name, &edit, option_flag(options, "dry-run"), out, err);
}

int ctl_set_image(struct ctl_server *server, const char *name, const struct options *options, struct out *out,
                  struct error **err)
{
    CLEANUP_JSON cJSON *images = json_new_object();
    CLEANUP_BUF struct buf action = BUF_INIT(TEXT_MAX);
    buf_add_text(&action, "set image");
    for (int i = 1; i < option_argument_count(options); i++) {
        const char *pair = option_argument(options, i), *equals = strchr(pair, '=');
        bool is_printable = !ANY(byte, pair, strlen(pair), *byte <= ' ' || *byte > '~');
        if (!equals || equals == pair || !equals[1] || !is_printable || strlen(pair) > ARGUMENT_BYTES_MAX)
            return error_set(err, ERROR_USAGE,
                             "expected CONTAINER=IMAGE, such as db=mysql:8.4, in at most %d characters "
                             "without spaces, not \"%.80s\"",
                             ARGUMENT_BYTES_MAX, pair);
        CLEANUP_FREE char *container = xstrndup(pair, (size_t)(equals - pair));
        json_set_str(images, container, equals + 1);
        CLEANUP_FREE char *image = redact_image(equals + 1);
        buf_addf(&action, " %s=%s", container, image);
    }
    struct edit edit = {.images = images, .action = buf_text(&action), .result = "image updated"};
    return run(server, name, &edit, option_flag(options, "dry-run"), out, err);
}
