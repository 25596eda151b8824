/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/undo.h"

#include "cli/escape.h"
#include "cli/hint.h"
#include "ctl/shared/other_tools/other_tools.h"
#include "ctl/shared/undo_rules.h"
#include "ctl/shared/write.h"
#include "ctl/status/leader.h"
#include "kube/object.h"
#include "neoset/client/recreation.h"
#include "neoset/client/standing.h"
#include "neoset/client/view.h"
#include "neoset/model/bodies/body.h"
#include "neoset/model/observed/admission.h"
#include "neoset/model/rules/template.h"
#include "neoset/model/rules/turn.h"

#include <inttypes.h>

/* --- what will hold the rollback ------------------------------------------------------------------------ */

/* NULL if the NeoSet names none, or the user may not read it. */
static struct budget *read_budget(struct ctl_server *server, const char *name)
{
    if (!name || !*name)
        return NULL;
    CLEANUP_FREE char *path = kube_path(KUBE_BUDGET, server->namespace, name, NULL);
    CLEANUP_JSON cJSON *object = NULL;
    if (ctl_get(server, path, "the PodDisruptionBudget", &object, NULL) == -ERROR_NOT_FOUND)
        return budget_make(name, NULL, 404, "not found", 0);
    return object ? budget_make(name, object, 0, NULL, 0) : NULL;
}

static bool changes_pod(const struct forecast *forecast, const char *pod)
{
    return ANY(row, forecast->rows, forecast->count, str_equal(row->target, pod));
}

/* Names a pod that will hold up the rollback by using up maxUnavailable, or returns NULL. The forecast misses
 * these: it assumes that every pod becomes available, but the rollback repairs only those that it changes. */
static char *find_unavailable_pod(const struct set_view *set, const struct standings *standings,
                                  const struct forecast *forecast)
{
    CLEANUP_FREE char *example = NULL;
    int unavailable = 0;
    bool needs_room = false;
    EACH (standing, standings->items, standings->count) {
        CLEANUP_FREE char *pod = xasprintf("%s-%d", set->name, standing->ordinal);
        if (changes_pod(forecast, pod))
            needs_room |= standing->is_healthy;
        else if (standing->unavailable && unavailable++ == 0)
            example = xasprintf("%s %s, and counts against maxUnavailable", pod, standing->unavailable);
    }
    return needs_room && unavailable >= set->max_unavailable ? STEAL(example) : NULL;
}

static void warn_of_starting_pod(struct ctl_server *server, const struct set_view *set,
                                 const struct standings *standings, const struct forecast *forecast)
{
    EACH (standing, standings->items, standings->count) {
        if (!standing->is_starting || !changes_pod(forecast, standing->pod->name))
            continue;
        warnings_printf(&server->warnings,
                        "%s is still starting, and may be upgrading its data; " NEOSET_UNDO_WARNING
                        ". Read its log: kubectl logs --all-containers %s -n %s",
                        standing->pod->name, standing->pod->name, set->namespace);
        return;
    }
}

static void warn_of_outage(struct ctl_server *server, const struct set_view *set)
{
    warnings_printf(
        &server->warnings,
        "no pod is Ready, so the rollback restarts running pods 20 s apart, without beforeUpdate. "
        "It spares the last one, and halts if a restarted pod fails. If the release is not the "
        "cause, stop it: neosetctl pause %s -n %s",
        set->name, set->namespace);
}

/* The first obstacle that the planner expects, or NULL. */
static char *find_obstacle(struct ctl_server *server, const struct set_view *set, struct forecast_input input,
                           const struct ctl_undo *undo)
{
    CLEANUP_STANDINGS struct standings standings;
    standings_make(set->object, input.pods, input.revisions, input.wall_us, &standings);
    /* A rollback that is under way uses up maxUnavailable and the PodDisruptionBudget itself, so they are not
     * reported as obstacles. */
    bool is_under_way = undo->is_there && standings.is_updating && !set->is_stalled;
    struct budget *budget = is_under_way ? NULL : read_budget(server, set->budget);
    input.budget = budget;
    CLEANUP_FORECAST struct forecast forecast = {0};
    forecast_neoset_pods(&input, &forecast);
    budget_free(budget);
    if (forecast.stops_running_pods)
        warn_of_outage(server, set);
    warn_of_starting_pod(server, set, &standings, &forecast);
    EACH (row, forecast.rows, forecast.count)
        if (row->action == FORECAST_HELD || row->action == FORECAST_REFUSED || row->waits)
            return xasprintf("%s: %s", row->target ? row->target : set->name, row->why);
    return is_under_way ? NULL : find_unavailable_pod(set, &standings, &forecast);
}

static void warn_of_obstacle(struct ctl_server *server, const struct forecast_input *input,
                             const struct ctl_undo *undo)
{
    struct set_view set;
    set_view_make(input->live, &set);
    struct ctl_leader leader;
    ctl_leader_read(server, &leader);
    CLEANUP_FREE char *obstacle = NULL;
    if (leader.away)
        obstacle = xasprintf("no neoset-controller is active: %s", leader.away);
    else if (input->pods)
        obstacle = find_obstacle(server, &set, *input, undo);
    ctl_leader_done(&leader);
    if (!obstacle)
        return;
    warnings_printf(&server->warnings, "the rollback will wait: %s. See `neosetctl why %s -n %s`", obstacle,
                    set.name, set.namespace);
}

/* Asks the planner what the rollback will do: warns of what will hold it, and sets undo->recreation. A user
 * who may not list the pods can still roll back. */
static void forecast_rollback(struct ctl_server *server, const cJSON *set, const cJSON *revisions,
                              struct ctl_undo *undo)
{
    CLEANUP_FREE char *selector = set_view_selector(set);
    CLEANUP_JSON cJSON *pods = NULL, *undone = json_copy(set);
    if (selector)
        (void)ctl_list(server, KUBE_POD, server->namespace, selector, "pods", &pods, NULL);
    json_set_item(json_get(undone, "spec"), "template", body_parse(undo->template_text));
    if (!undo->is_there)
        ctl_undo_mark(undo, undone);
    const struct forecast_input input = {.object = undone,
                                         .live = set,
                                         .pods = pods,
                                         .revisions = revisions,
                                         .has_defaults = true,
                                         .server_minor = ctl_server_minor(server),
                                         .wall_us = kube_client_server_us(server->client)};
    warn_of_obstacle(server, &input, undo);
    struct recreation recreation = recreation_forecast(&input);
    if (recreation.pod_count > 0)
        undo->recreation = STEAL(recreation.text);
    free(recreation.text);
}

/* Helm and Kustomize prune a ConfigMap or Secret once a release has replaced it with one of another name. */
static void warn_of_pruned_config(struct ctl_server *server, const cJSON *set, const struct ctl_undo *undo)
{
    CLEANUP_FREE char *present = json_print(json_get(set, "spec", "template"));
    CLEANUP_JSON cJSON *known = template_required_config(present);
    CLEANUP_JSON cJSON *needed = template_required_config(undo->template_text);
    CLEANUP_FREE char *tool_undo = undo_command_of_tool(set);
    JSON_EACH (config, needed) {
        const char *text = config->valuestring, *name = strchr(text, '/') + 1;
        if (json_has_str(known, text))
            continue;
        bool is_secret = str_starts_with(text, "secret/");
        if (ctl_check_exists(server, is_secret ? KUBE_SECRET : KUBE_CONFIGMAP, server->namespace, name) !=
            -ERROR_NOT_FOUND)
            continue;
        CLEANUP_FREE char *remedy = tool_undo ? xasprintf("To restore both, run: %s", tool_undo)
                                              : xstrdup("Create it again, or deploy the earlier manifests");
        warnings_printf(&server->warnings,
                        "revision %" PRId64 " needs %s, which does not exist, so its pods cannot start. %s",
                        undo->number, text, remedy);
    }
}

/* The undo goes ahead, because whoever is on call may not have Helm. */
static void warn_of_helm(struct ctl_server *server, const struct undo_advice *advice)
{
    if (!advice->uses_helm)
        return;
    warnings_printf(
        &server->warnings,
        "Helm does not learn of an undo. It can record the bad release as deployed, and roll back "
        "to it later. So run `%s` afterwards%s",
        advice->command, advice->caveat);
}

static int check_configuration(struct ctl_server *server, const struct ctl_undo *undo, struct error **err)
{
    const struct undo_advice *advice = &undo->advice;
    if (advice->is_only_hash)
        return error_set(
            err, ERROR_REFUSED,
            "revision %" PRId64 " differs only in a hash of configuration (%s), and undo restores no "
            "ConfigMap or Secret, so the pods would restart with the same settings; nothing was "
            "written. Restore the configuration with `%s`%s. If you have restored it by hand, add "
            "--config-restored",
            undo->number, advice->hash, advice->command, advice->caveat);
    if (!advice->hash)
        return 0;
    warnings_printf(&server->warnings,
                    "undo restores the annotation %s, but not the ConfigMap or Secret behind "
                    "it. Restore that with `%s`",
                    advice->hash, advice->command);
    return 0;
}

/* --- the other NeoSets of its order --------------------------------------------------------------------- */

/* Whether the NeoSet's template has one of these images, in the container of that name. */
static bool has_any_image(const cJSON *set, const cJSON *images)
{
    const cJSON *template = json_get(set, "spec", "template");
    CLEANUP_JSON cJSON *own = admission_images(template, template);
    return JSON_ANY(image, images, str_equal(image->valuestring, json_str(own, image->string)));
}

/* The images that the undo takes out of the template, by container. */
static cJSON *images_left(const cJSON *set, const struct ctl_undo *undo)
{
    const cJSON *from = json_get(set, "spec", "template");
    CLEANUP_JSON cJSON *to = body_parse(undo->template_text), *kept = admission_images(to, to);
    cJSON *left = admission_images(from, from);
    JSON_EACH (image, kept)
        if (str_equal(image->valuestring, json_str(left, image->string)))
            json_remove(left, image->string);
    return left;
}

/* Whether the NeoSet seems to have a release that could be rolled back: its template has not completed a
 * rollout yet, or is the newest of several that have. */
static bool has_gone_forward(const cJSON *set)
{
    const cJSON *completed = json_get(set, "status", "completedRevisionNames");
    const char *revision = json_str(set, "status", "updateRevisionName");
    int count = cJSON_GetArraySize(completed);
    return !revision || !json_has_str(completed, revision) ||
           (count > 1 && str_equal(revision, cJSON_GetStringValue(cJSON_GetArrayItem(completed, count - 1))));
}

/* Whether the NeoSet already has the template that an undo would choose. Its status cannot tell, because the
 * controller may not have seen that undo yet. */
static bool is_rolling_back(const cJSON *set, const cJSON *revisions)
{
    struct ctl_undo undo;
    bool is_there = ctl_undo_choose(set, revisions, 0, &undo, NULL) == 0 && undo.is_there;
    ctl_undo_done(&undo);
    return is_there;
}

static bool runs_its_template(const cJSON *set)
{
    const cJSON *status = json_get(set, "status");
    return json_int64_or(status, "updatedReplicas", 0) > 0 &&
           json_int64_or(status, "observedGeneration", 0) ==
               json_int64_or(json_get(set, "metadata"), "generation", 0);
}

/* One release may span the NeoSets of an order. Refuses if a later one already runs it, and warns of each
 * that still has it. That is certain only if the other has an image that this undo removes, or if its status
 * shows that it has waited for this NeoSet. */
static int check_group(struct ctl_server *server, const cJSON *set, const cJSON *revisions,
                       const struct ctl_undo *undo, bool is_named, struct error **err)
{
    const char *own = kube_object_name(set);
    CLEANUP_JSON cJSON *group = order_group(json_get(set, "spec", "updateStrategy", "order"), own);
    CLEANUP_JSON cJSON *left = images_left(set, undo);
    bool is_later = false;
    JSON_EACH (entry, group) {
        const char *name = entry->valuestring;
        is_later |= str_equal(name, own);
        CLEANUP_JSON cJSON *other = NULL;
        if (str_equal(name, own) || ctl_get_set(server, name, &other, NULL) < 0)
            continue;
        bool has_image = has_any_image(other, left);
        if (has_image && is_later && !is_named && runs_its_template(other))
            return error_set(
                err, ERROR_REFUSED,
                "NeoSet %s runs this release too, and a rollback goes from last to first. Begin with: "
                "neosetctl undo %s -n %s. To roll back only %s, add --to-revision %" PRId64,
                name, name, server->namespace, own, undo->number);
        if (!has_image && is_rolling_back(other, revisions))
            continue;
        bool is_certain = has_image || json_get(other, "status", "turn", "awaited", own);
        if (!is_certain && (left->child || !has_gone_forward(other)))
            continue;
        warnings_printf(&server->warnings,
                        "NeoSet %s %s this release. To roll it back too: neosetctl undo %s -n %s%s", name,
                        is_certain ? "still has" : "may still have", name, server->namespace,
                        is_certain ? "" : " (try --dry-run first)");
    }
    return 0;
}

/* --- the command ---------------------------------------------------------------------------------------- */

static int choose_revision(struct ctl_server *server, const char *name, const struct options *options,
                           struct ctl_undo *ret, struct error **err)
{
    CLEANUP_JSON cJSON *set = NULL, *revisions = NULL;
    int64_t number = 0;
    int r = option_number(options, "to-revision", INT64_MAX, &number, err);
    if (r == 0)
        r = ctl_get_set(server, name, &set, err);
    if (r == 0)
        r = ctl_list_revisions(server, &revisions, err);
    if (r == 0)
        r = ctl_undo_choose(set, revisions, number, ret, err);
    if (r == 0 && !option_flag(options, "config-restored"))
        r = check_configuration(server, ret, err);
    if (r == 0 && !ret->is_there) {
        other_tools_warn_of_gitops(server, set);
        warn_of_helm(server, &ret->advice);
        warn_of_pruned_config(server, set, ret);
        r = check_group(server, set, revisions, ret, number > 0, err);
    }
    if (r == 0)
        forecast_rollback(server, set, revisions, ret);
    return r;
}

static void tell_undo(struct buf *text, const char *name, const char *namespace, const struct ctl_undo *undo,
                      bool is_dry)
{
    CLEANUP_FREE char *from = undo->from_number > 0 ? xasprintf(" from revision %" PRId64, undo->from_number)
                                                    : xstrdup(" from a template that has no revision");
    CLEANUP_FREE char *done = xasprintf("neoset/%s %s revision %" PRId64 " (%s, %s)%s: %s", name,
                                        is_dry ? "would roll back to" : "is rolling back to", undo->number,
                                        undo->name, undo->choice, from, undo->change);
    escape_plain(text, done);
    buf_add_char(text, '\n');
    if (undo->recreation) {
        escape_plain(text, undo->recreation);
        buf_add_char(text, '\n');
    }
    if (undo->is_unproven)
        buf_addf(text,
                 "revision %" PRId64
                 " is not recorded as fully rolled out, with all pods updated and available\n",
                 undo->number);
    if (is_dry) {
        buf_add_text(text, "nothing was written (--dry-run)\n");
        return;
    }
    ctl_add_hint_after_write(text, name, namespace, undo->is_paused);
    if (undo->from_number > 0)
        hint_add_line(text, "to revert this rollback: neosetctl undo %s -n %s --to-revision %" PRId64, name,
                      namespace, undo->from_number);
}

int ctl_roll_back(struct ctl_server *server, const char *name, const struct options *options, struct out *out,
                  struct error **err)
{
    struct ctl_undo undo = {0};
    enum ctl_written written = CTL_ALREADY;
    bool is_dry = option_flag(options, "dry-run");
    int r = choose_revision(server, name, options, &undo, err);
    if (r == 0 && !is_dry)
        r = ctl_write_undo(server, name, &undo, &written, err);
    if (r == 0 && ((is_dry && !undo.is_there) || written == CTL_WRITTEN)) {
        tell_undo(&out->text, name, server->namespace, &undo, is_dry);
    } else if (r == 0) {
        buf_addf(&out->text,
                 "neoset/%s already has the template of revision %" PRId64 " (%s): nothing was written\n",
                 name, undo.number, undo.name);
        if (!option_text(options, "to-revision"))
            hint_add_line(&out->text,
                          "to choose another revision: neosetctl undo %s -n %s --to-revision NUMBER", name,
                          server->namespace);
    }
    ctl_undo_done(&undo);
    return r;
}
