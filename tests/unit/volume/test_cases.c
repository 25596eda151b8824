/* SPDX-License-Identifier: Apache-2.0
 *
 * The table of cases (tests/unit/volume/cases, see its README) through volume_decide, a NeoSet's planner and
 * the survey of a GitLabCore. */
#include "base/json_make.h"
#include "gitlab/release/plan/volumes.h"
#include "neoset/client/forecast.h"
#include "volume/decide/decide.h"
#include "volume/expansion.h"
#include "whole_file.h"

#include <dirent.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define CASES "tests/unit/volume/cases"

enum { CASES_MIN = 60 };

static cJSON *fixture;

static cJSON *read_json(const char *name)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", CASES, name);
    size_t length = 0;
    CLEANUP_FREE char *text = whole_file(path, &length);
    cJSON *tree = NULL;
    CLEANUP_ERROR struct error *err = NULL;
    if (json_parse(text, length, &tree, &err) < 0)
        fail_msg("%s: %s", path, error_text(err));
    return tree;
}

/* --- a case's objects ----------------------------------------------------------------------------------- */

/* The case's own member, or the fixture's. */
static const cJSON *member(const cJSON *test, const char *key)
{
    const cJSON *own = json_get(test, key);
    return own ? own : json_get(fixture, key);
}

static cJSON *make_set(const cJSON *test, const cJSON *own, const cJSON *status)
{
    cJSON *set = json_new_object();
    cJSON *metadata = json_add_object(set, "metadata");
    json_add_str(metadata, "name", member(test, "set")->valuestring);
    if (cJSON_IsString(member(test, "namespace")))
        json_add_str(metadata, "namespace", member(test, "namespace")->valuestring);
    cJSON *spec = json_copy(member(test, "spec"));
    const cJSON *part;
    cJSON_ArrayForEach (part, own)
        json_set_item(spec, part->string, json_copy(part));
    json_add_item(set, "spec", spec);
    if (status)
        json_add_item(set, "status", json_copy(status));
    return set;
}

static const cJSON *null_is_none(const cJSON *node)
{
    return cJSON_IsNull(node) ? NULL : node;
}

static cJSON *make_claims(const cJSON *test)
{
    cJSON *claims = json_copy(member(test, "claims")), *claim;
    cJSON_ArrayForEach (claim, claims)
        if (!json_path(claim, "metadata", "labels", NULL))
            json_add_item(json_get(claim, "metadata"), "labels",
                          json_copy(json_path(fixture, "spec", "selector", "matchLabels", NULL)));
    return claims;
}

static void decide(const cJSON *test, struct volume_decision *ret)
{
    const cJSON *live_own = null_is_none(member(test, "live"));
    CLEANUP_JSON cJSON *desired = make_set(test, member(test, "declared"), NULL);
    CLEANUP_JSON cJSON *live = live_own ? make_set(test, live_own, member(test, "liveStatus")) : NULL;
    CLEANUP_JSON cJSON *claims = make_claims(test);
    CLEANUP_FREE char *before = json_print(claims);
    volume_decide(&(struct volume_input){.desired = desired,
                                         .live = live,
                                         .claims = claims,
                                         .others = member(test, "others"),
                                         .pods = member(test, "pods"),
                                         .classes = null_is_none(member(test, "classes"))},
                  ret);
    CLEANUP_FREE char *after = json_print(claims);
    assert_string_equal(before, after);
}

/* --- what is expected ----------------------------------------------------------------------------------- */

/* A member that the case gives must be there, spelled so. */
static bool is_as_wanted(const cJSON *want, const char *key, const char *got)
{
    const cJSON *node = json_get(want, key);
    return !node || (cJSON_IsNull(node) ? got == NULL : str_equal(node->valuestring, got));
}

static size_t check_items(const char *what, const cJSON *wanted, const struct volume_items *got)
{
    if (!wanted)
        return 0;
    size_t wrong = (size_t)cJSON_GetArraySize(wanted) != got->count;
    const cJSON *want;
    size_t i = 0;
    cJSON_ArrayForEach (want, wanted) {
        if (i == got->count)
            break;
        const struct volume_item *item = &got->items[i++];
        if (!is_as_wanted(want, "name", item->name) || !is_as_wanted(want, "from", item->from) ||
            !is_as_wanted(want, "to", item->to) || !is_as_wanted(want, "field", item->field))
            wrong++;
    }
    if (wrong)
        print_error("  other %s than expected\n", what);
    return wrong;
}

static size_t check_text(const cJSON *wanted, const struct volume_decision *decision)
{
    CLEANUP_FREE char *text = volume_decision_text(decision);
    size_t wrong = 0;
    assert_null(strchr(text, '\n'));
    const cJSON *part;
    cJSON_ArrayForEach (part, wanted)
        if (!strstr(text, part->valuestring)) {
            print_error("  does not say \"%s\"\n", part->valuestring);
            wrong++;
        }
    /* A refusal names every offending item. */
    for (size_t i = 0; i < decision->refused.count; i++)
        wrong += strstr(text, decision->refused.items[i].name) == NULL;
    return wrong;
}

static int exit_of(const struct volume_decision *decision)
{
    if (volume_outcome_is_refused(decision->outcome))
        return 2;
    return decision->outcome == VOLUME_NOTHING || decision->outcome == VOLUME_GROW ? 0 : 1;
}

/* What the script is to do follows from the outcome, unless the case says why not. */
static size_t check_exit(const cJSON *expect, const struct volume_decision *decision)
{
    int64_t wanted = json_int64_or(expect, "exit", -1);
    bool differs = wanted != exit_of(decision);
    bool explained = json_str(expect, "difference") != NULL;
    if (differs != explained)
        print_error("  exit %d, %s\n", exit_of(decision), explained ? "no difference" : "not explained");
    return differs != explained;
}

/* --- a NeoSet and a GitLabCore --- */

/* As the API server lists them. */
static cJSON *listed_claims(const cJSON *test)
{
    CLEANUP_JSON cJSON *all = make_claims(test);
    cJSON *claims = json_new_array(), *claim;
    cJSON_ArrayForEach (claim, all) {
        const char *namespace = kube_object_namespace(claim);
        if (namespace && !str_equal(namespace, json_str(fixture, "namespace")))
            continue;
        json_set_str(json_get(claim, "metadata"), "namespace", json_str(fixture, "namespace"));
        json_set_str(json_get(claim, "metadata"), "uid", kube_object_name(claim));
        json_set_str(json_get(claim, "metadata"), "resourceVersion", "1");
        json_append_item(claims, json_copy(claim));
    }
    return claims;
}

/* The API server expands a PVC only if its class allows that. */
static bool dry_run(void *test, const struct unjournaled_request *request, kube_done *done, void *context)
{
    const char *class = volume_class_of(kube_object_find(member(test, "claims"), request->name));
    const cJSON *classes = null_is_none(member(test, "classes"));
    bool is_allowed =
        !classes || json_bool_or(kube_object_find(classes, class), "allowVolumeExpansion", false);
    done(context, &(struct kube_answer){.outcome = is_allowed ? KUBE_OK : KUBE_REFUSED, .summary = "403"});
    return true;
}

static void forecast_as_neoset(const cJSON *test, struct forecast *ret)
{
    CLEANUP_JSON cJSON *accepted = json_new_object(), *claims = listed_claims(test);
    const cJSON *template;
    cJSON_ArrayForEach (template, json_get(member(test, "live"), "volumeClaimTemplates"))
        if (kube_object_name(template) && growth_request(template))
            json_set_str(accepted, kube_object_name(template), growth_request(template));
    CLEANUP_JSON cJSON *status = json_make("{acceptedStorage: %p}", STEAL(accepted));
    CLEANUP_JSON cJSON *set = make_set(test, member(test, "declared"), status);
    json_set_str(json_get(set, "metadata"), "uid", "set");
    json_set_str(json_get(set, "metadata"), "resourceVersion", "1");
    forecast_neoset_volumes(
        &(struct forecast_input){
            .object = set, .claims = claims, .dry_run = dry_run, .context = (void *)test},
        ret);
}

static bool names(const struct volume_items *items, const char *name)
{
    for (size_t i = 0; i < items->count; i++)
        if (str_equal(items->items[i].name, name))
            return true;
    return false;
}

static bool neoset_agrees(const struct forecast *forecast, const struct volume_decision *decision)
{
    size_t expanded = 0, refused = 0, foreign = 0;
    for (size_t i = 0; i < forecast->count; i++) {
        const struct forecast_row *row = &forecast->rows[i];
        bool is_expanded = row->action == FORECAST_GROW;
        expanded += is_expanded;
        refused += !is_expanded;
        if (decision->refused.count == 0)
            foreign += !names(&decision->claims, row->target) && !names(&decision->lagging, row->target);
        else if (decision->outcome != VOLUME_SHRINK)
            foreign += is_expanded == names(&decision->refused, row->target);
    }
    if (decision->outcome == VOLUME_BAD_INPUT)
        return expanded == 0;
    if (decision->refused.count > 0)
        return refused > 0 && foreign == 0;
    return refused == 0 && foreign == 0 && expanded == decision->claims.count + decision->lagging.count;
}

static size_t check_neoset(const cJSON *test, const struct volume_decision *decision)
{
    const char *difference = json_path_str(test, "expect", "neoset", NULL);
    if (decision->outcome == VOLUME_TEMPLATE_CHANGED || !cJSON_IsString(member(test, "namespace")) ||
        member(test, "others")->child || member(test, "pods")->child)
        return difference != NULL;
    CLEANUP_FORECAST struct forecast forecast = {0};
    forecast_as_neoset(test, &forecast);
    if (neoset_agrees(&forecast, decision) == !difference)
        return 0;
    print_error("  a NeoSet %s\n", difference ? "does not differ" : "differs");
    for (size_t i = 0; i < forecast.count; i++)
        print_error("    %s %s: %s\n", forecast_action_text(forecast.rows[i].action), forecast.rows[i].target,
                    forecast.rows[i].why);
    return 1;
}

/* A GitLabCore resizes with volume_decide. Its status must miss no PVC that is too small, and invent none. */
static size_t check_gitlabcore(const cJSON *test, const struct volume_decision *decision)
{
    if (decision->refused.count > 0 || decision->skipped.count > 0 || member(test, "others")->child ||
        json_path(test, "expect", "difference", NULL))
        return 0;
    CLEANUP_JSON cJSON *set = make_set(test, member(test, "declared"), NULL), *claims = listed_claims(test);
    CLEANUP_OBJECT_SET struct object_set *plan = object_set_make();
    object_set_add(plan, release_object_make(KUBE_STATEFULSET, ROLE_PLAIN, set, false));
    CLEANUP_VOLUME_SURVEY struct volume_survey survey = {0};
    volume_survey_add(&survey, plan, plan->items[0], claims);
    bool differs = (survey.too_small != NULL) != (decision->claims.count + decision->lagging.count > 0);
    if (differs)
        print_error("  a GitLabCore differs: %s\n",
                    survey.too_small ? survey.too_small : "no PVC is too small");
    return differs;
}

static size_t check(const cJSON *test)
{
    const cJSON *expect = json_get(test, "expect");
    struct volume_decision decision;
    decide(test, &decision);
    const char *word = volume_outcome_word(decision.outcome);
    bool plan = decision.refused.count == 0;
    size_t wrong = !str_equal(word, json_str(expect, "outcome"));
    if (wrong)
        print_error("  outcome %s\n", word);
    wrong += check_items("items", json_get(expect, "items"), plan ? &decision.claims : &decision.refused);
    wrong += check_items("grown", json_get(expect, "grown"), &decision.grown);
    wrong += check_items("lagging", json_get(expect, "lagging"), &decision.lagging);
    wrong += check_items("terminating", json_get(expect, "terminating"), &decision.terminating);
    wrong += check_items("skipped", json_get(expect, "skipped"), &decision.skipped);
    wrong += check_items("protected", json_get(expect, "protected"), &decision.unprotected);
    wrong += check_text(json_get(expect, "says"), &decision);
    wrong += check_exit(expect, &decision);
    wrong += check_neoset(test, &decision) + check_gitlabcore(test, &decision);
    wrong += decision.recreate != (decision.outcome == VOLUME_GROW);
    wrong += json_bool_or(expect, "recoverable", false) != decision.recoverable;
    if (wrong) {
        CLEANUP_JSON cJSON *json = volume_decision_json(&decision);
        CLEANUP_FREE char *text = json_print(json);
        print_error("FAIL %s: %s\n", json_str(test, "name"), text);
    }
    volume_decision_done(&decision);
    return wrong != 0;
}

/* --- the files ------------------------------------------------------------------------------------------ */

static int is_table(const struct dirent *entry)
{
    return str_ends_with(entry->d_name, ".json") && strcmp(entry->d_name, "fixture.json") != 0;
}

static bool is_known(const char *key, const char *const *keys)
{
    for (; *keys; keys++)
        if (strcmp(key, *keys) == 0)
            return true;
    return false;
}

/* A member that nobody reads would be a rule that nobody checks. */
static size_t check_members(const cJSON *test)
{
    static const char *const keys[] = {"name",   "note",       "namespace", "set",    "spec",
                                       "live",   "liveStatus", "declared",  "claims", "classes",
                                       "others", "pods",       "expect",    NULL};
    static const char *const expected[] = {"outcome",   "items",  "grown",      "lagging",     "terminating",
                                           "says",      "exit",   "difference", "recoverable", "skipped",
                                           "protected", "neoset", NULL};
    size_t wrong = !json_str(test, "name") || !json_get(json_get(test, "expect"), "items") ||
                   !json_get(json_get(test, "expect"), "exit");
    const cJSON *part;
    cJSON_ArrayForEach (part, test)
        wrong += !is_known(part->string, keys);
    cJSON_ArrayForEach (part, json_get(test, "expect"))
        wrong += !is_known(part->string, expected);
    if (wrong)
        print_error("FAIL %s: a member is unknown or missing\n", json_str(test, "name"));
    return wrong;
}

static void every_case_is_decided_as_it_says(void **state)
{
    (void)state;
    struct dirent **entries = NULL;
    int files = scandir(CASES, &entries, is_table, alphasort);
    assert_true(files > 0);
    size_t count = 0, failed = 0;
    for (int i = 0; i < files; i++) {
        CLEANUP_JSON cJSON *tests = read_json(entries[i]->d_name);
        const cJSON *test;
        cJSON_ArrayForEach (test, tests) {
            count++;
            failed += check_members(test) + check(test) > 0;
        }
        free(entries[i]);
    }
    free(entries);
    print_message("%zu cases\n", count);
    assert_int_equal(failed, 0);
    assert_true(count >= CASES_MIN);
}

static int read_fixture(void **state)
{
    (void)state;
    fixture = read_json("fixture.json");
    return 0;
}

static int free_fixture(void **state)
{
    (void)state;
    json_delete(fixture);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_case_is_decided_as_it_says)};
    return cmocka_run_group_tests(tests, read_fixture, free_fixture);
}
