/* SPDX-License-Identifier: Apache-2.0
 *
 * The facts of an entry come from its detail, whatever its reason says. Only older journals are read by their
 * words. */
#include "audit/load/facts.h"
#include "audit/load/glance.h"
#include "audit/tell/wording.h"
#include "journal/history.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void expect_failed_hook(const struct journal_entry *entry)
{
    CLEANUP_JSON cJSON *hooks = facts_of_hooks(entry);
    assert_int_equal(cJSON_GetArraySize(hooks), 1);
    const cJSON *hook = cJSON_GetArrayItem(hooks, 0);
    assert_string_equal(json_str(hook, HISTORY_HOOK), "afterUpdate");
    assert_string_equal(json_str(hook, HISTORY_POD), "db-1");
    assert_string_equal(json_str(hook, HISTORY_RESULT), "failed");
    assert_string_equal(json_str(hook, HISTORY_FAILURE), "it exited with code 3");
    assert_string_equal(json_str(hook, HISTORY_MESSAGE), entry->reason);
    assert_int_equal(json_int64_or(hook, HISTORY_ATTEMPT, 0), 2);
    assert_int_equal(json_int64_or(hook, HISTORY_EXIT_CODE, 0), 3);
}

static void a_reworded_hook_keeps_its_cause(void **state)
{
    (void)state;
    expect_failed_hook(&(struct journal_entry){
        .reason = "the afterUpdate hook for db-1 has failed",
        .detail =
            "{\"hooks\":[{\"hook\":\"afterUpdate\",\"pod\":\"db-1\",\"attempt\":2,\"result\":\"failed\","
            "\"failure\":\"it exited with code 3\",\"exit_code\":3}]}"});
    expect_failed_hook(&(struct journal_entry){
        .reason = "the afterUpdate hook for db-1 failed (attempt 2): it exited with code 3"});
}

static void the_purpose_of_a_write_reads_alike_from_fields_and_from_words(void **state)
{
    (void)state;
    static const struct {
        const char *reason, *detail, *told;
    } writes[] = {
        {"db-0: recreate it (a new env)", "{\"recreates\":\"a new env\"}", ", to recreate it (a new env)"},
        {"db-0: recreate it, attempt 1 of 3 (late)",
         "{\"recreates\":\"late\",\"attempt\":1,\"attempts_max\":3}",
         ", to recreate it, attempt 1 of 3 (late)"},
        {"create db-0 with db:2", "{\"image\":\"db:2\"}", " with db:2"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(writes); i++) {
        CLEANUP_FREE char *older =
            phrase_reason(&(struct journal_entry){.name = "db-0", .reason = writes[i].reason});
        CLEANUP_FREE char *newer = phrase_reason(
            &(struct journal_entry){.name = "db-0", .reason = "reworded", .detail = writes[i].detail});
        assert_string_equal(older, writes[i].told);
        assert_string_equal(newer, writes[i].told);
    }
}

static void a_reworded_outcome_keeps_its_meaning(void **state)
{
    (void)state;
    struct journal_entry outcome = {.reason = "reworded", .detail = "{\"unconfirmed\":true,\"gone\":true}"};
    assert_true(facts_of_outcome(&outcome).is_unconfirmed && facts_of_outcome(&outcome).is_gone);
    outcome.detail = "{\"last_http\":409}";
    assert_true(facts_of_outcome(&outcome).is_conflict);
    assert_false(facts_of_outcome(&outcome).is_unconfirmed);
    outcome = (struct journal_entry){.reason = "409 Conflict: the object has been modified"};
    assert_true(facts_of_outcome(&outcome).is_conflict);
}

static void a_reworded_end_keeps_its_loss_and_its_exit_code(void **state)
{
    (void)state;
    struct journal_entry end = {
        .action = "failed", .reason = "reworded", .detail = "{\"lost\":true,\"exit_code\":4}"};
    assert_true(facts_of_end(&end).has_lost);
    assert_int_equal(facts_of_end(&end).exit_code, 4);
    end.detail = NULL;
    assert_false(facts_of_end(&end).has_lost);
    end.reason = "StatefulSet db was absent during its resize, and it lost 1 of 3 pods";
    assert_true(facts_of_end(&end).has_lost);
}

static void a_glance_sees_only_the_outer_members(void **state)
{
    (void)state;
    const char *detail = "{\"exit\":{\"ready\":true},\"message\":\"say "
                         "\\\"hooks\\\":{\",\"list\":[\"owner\"],\"owner\":\"NeoSet/db\",\"found\":true}";
    assert_false(glance_has(detail, "ready"));
    assert_false(glance_has(detail, "hooks"));
    assert_true(glance_has(detail, "exit"));
    assert_false(glance_is_true(detail, "exit"));
    assert_true(glance_is_true(detail, "found"));
    size_t length = 0;
    assert_null(glance_string(detail, "found", &length));
    assert_memory_equal(glance_string(detail, "owner", &length), "NeoSet/db", strlen("NeoSet/db"));
    assert_int_equal(length, strlen("NeoSet/db"));
    assert_false(glance_has(NULL, "owner"));
    assert_false(glance_has("{\"owner", "owner"));
    assert_false(glance_has("{\"owner\\", "owner"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_reworded_hook_keeps_its_cause),
        cmocka_unit_test(a_glance_sees_only_the_outer_members),
        cmocka_unit_test(the_purpose_of_a_write_reads_alike_from_fields_and_from_words),
        cmocka_unit_test(a_reworded_outcome_keeps_its_meaning),
        cmocka_unit_test(a_reworded_end_keeps_its_loss_and_its_exit_code)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
