/* SPDX-License-Identifier: Apache-2.0
 *
 * Every figure in the history of a generated day is true. README.md says how to choose and keep days. */
#include "checks.h"

#include "base/json_make.h"
#include "journal_fixture.h"
#include "whole_file.h"

#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>

#include <cmocka.h>

static unsigned number_from(const char *variable, unsigned fallback)
{
    const char *text = getenv(variable);
    if (!text)
        return fallback;
    char *end = NULL;
    long number = strtol(text, &end, 10);
    if (*end || number < 1 || number > INT32_MAX)
        fail_msg("%s must be a positive number, not '%s'", variable, text);
    return (unsigned)number;
}

static void copy_into(const char *folder, const char *source)
{
    size_t length = 0;
    CLEANUP_FREE char *bytes = whole_file(source, &length);
    CLEANUP_FREE char *path = xasprintf("%s/%s", folder, basename(source));
    FILE *file = fopen(path, "we");
    if (!file || fwrite(bytes, 1, length, file) != length || fclose(file) != 0)
        fail_msg("cannot write %s: set KEEP to a writable directory", path);
}

static void keep(const struct day *day, const char *parent)
{
    const char *journal = day->journals[0];
    CLEANUP_FREE char *folder = xasprintf("%s/%u", parent, day->seed);
    CLEANUP_FREE char *pattern = xasprintf("%.*s*", (int)(basename(journal) - journal), journal);
    (void)mkdir(parent, 0700);
    (void)mkdir(folder, 0700);
    glob_t files;
    assert_int_equal(glob(pattern, 0, NULL, &files), 0);
    for (size_t i = 0; i < files.gl_pathc; i++)
        copy_into(folder, files.gl_pathv[i]);
    globfree(&files);
    day_print(day);
    printf("its journals and reports are in %s\n\n", folder);
}

static void the_history_of_each_day_is_true(void **state)
{
    (void)state;
    unsigned first = number_from("SEED", 1), count = number_from("DAYS", 12), right = 0;
    const char *folder = getenv("KEEP");
    for (unsigned seed = first; seed < first + count; seed++) {
        struct day *day = day_draw(seed);
        day->settings.has_rare_episodes = day->settings.has_operator_episodes = true;
        day_play(day);
        struct reports reports = reports_read(day);
        bool is_right = check_day(day, &reports, stdout) == 0;
        right += is_right;
        if (folder && (!is_right || count == 1))
            keep(day, folder);
        reports_done(&reports);
        day_free(day);
        fflush(stdout);
    }
    print_message("%u of %u days are right (seeds %u to %u)\n", right, count, first, first + count - 1);
    assert_int_equal(right, count);
}

static void a_day_without_the_readiness_gate_is_true(void **state)
{
    (void)state;
    unsigned first = number_from("SEED", 1), count = number_from("DAYS", 12), wrong = 0;
    for (unsigned seed = first; seed < first + count; seed++) {
        struct day *day = day_draw(seed);
        day->settings.lacks_gate = true;
        if (day->settings.is_neoset) {
            day_play(day);
            struct reports reports = reports_read(day);
            bool is_wrong = check_day(day, &reports, stdout) > 0;
            if (getenv("KEEP") && is_wrong)
                keep(day, getenv("KEEP"));
            wrong += is_wrong;
            reports_done(&reports);
        }
        day_free(day);
    }
    assert_int_equal(wrong, 0);
}

/* Returns the number of faults. */
static int play_day_with_lost_entries(unsigned seed, bool keeps_right_day)
{
    struct day *day = day_draw(seed);
    day->settings.is_disrupted = true;
    day->settings.recorders = RECORDERS_MAX;
    day->settings.journal = seed % 3 == 0 ? JOURNAL_LOST : JOURNAL_RESTORED;
    day_play(day);
    struct reports reports = reports_read(day);
    int faults = check_day(day, &reports, stdout);
    if (getenv("KEEP") && (faults > 0 || keeps_right_day))
        keep(day, getenv("KEEP"));
    reports_done(&reports);
    day_free(day);
    return faults;
}

static void a_day_with_a_restored_or_lost_journal_is_true(void **state)
{
    (void)state;
    unsigned first = number_from("SEED", 1), count = number_from("DAYS", 12), right = 0;
    for (unsigned seed = first; seed < first + count; seed++)
        right += play_day_with_lost_entries(seed, count == 1) == 0;
    assert_int_equal(right, count);
}

static void days_with_a_lost_journal_that_were_once_wrong_are_right(void **state)
{
    (void)state;
    static const unsigned seeds[] = {
        57,  /* the next leader finds a start with standbys, which never ends */
        84,  /* the lost leader scales to 0, and the next one soon scales up */
        183, /* the next leader repeats a count of 0 that is older than its pods */
        261, /* the lost leader alone saw a member's first pod */
        334, /* a desired pod does not exist at the takeover, and the next leader never had it */
    };
    for (size_t i = 0; i < ARRAY_SIZE(seeds); i++)
        assert_int_equal(play_day_with_lost_entries(seeds[i], false), 0);
}

static struct day *draw_day_to_prune(unsigned seed)
{
    struct day *day = day_draw(seed);
    day->settings.recorders = seed % 4 == 0 ? 1 : RECORDERS_MAX;
    day->settings.is_disrupted |= day->settings.recorders > 1 && seed % 5 != 0;
    return day;
}

/* Plays the day twice, and prunes it the second time. Returns the number of faults. */
static int play_pruned_day(unsigned seed, bool keeps_right_day)
{
    struct day *twin = draw_day_to_prune(seed), *day = draw_day_to_prune(seed);
    day_play(twin);
    struct reports whole = reports_read(twin);
    if (seed % 4 == 3) {
        pruning_plan(day, twin, PRUNED_FIRST);
        pruning_plan(day, twin, PRUNED_SECOND);
    } else {
        pruning_plan(day, twin, seed % 4 == 2 ? PRUNED_STANDBY : PRUNED_LEADER);
    }
    int64_t end_us = twin->time.until_us;
    day_free(twin);
    day_play(day);
    struct reports reports = reports_read(day);
    /* Retention's writes can shift the timing, and with it the rest of the day. */
    reports.unpruned = llabs(day->time.until_us - end_us) < EDGE_US / 2 ? &whole : NULL;
    int faults = check_day(day, &reports, stdout);
    for (size_t i = 0; i < day->pruning_count; i++)
        if (!day->prunings[i].is_done)
            faults += printf("day %u: retention removed nothing\n", seed) > 0;
    if (getenv("KEEP") && (faults > 0 || keeps_right_day))
        keep(day, getenv("KEEP"));
    reports_done(&reports);
    reports_done(&whole);
    day_free(day);
    fflush(stdout);
    return faults;
}

static void a_day_with_a_pruned_journal_is_true(void **state)
{
    (void)state;
    unsigned first = number_from("SEED", 1), count = number_from("DAYS", 8), right = 0;
    for (unsigned seed = first; seed < first + count; seed++)
        right += play_pruned_day(seed, count == 1) == 0;
    print_message("%u of %u pruned days are right (seeds %u to %u)\n", right, count, first,
                  first + count - 1);
    assert_int_equal(right, count);
}

static void pruned_days_that_were_once_wrong_are_right(void **state)
{
    (void)state;
    static const unsigned seeds[] = {
        35,  /* the end of an outage is left, and the workload's first note is a scale to 0 */
        36,  /* the cut lies in a rollout, so each pod's first note is a change */
        47,  /* the workload's first note after another journal's term is its deletion */
        92,  /* a restarted recorder finds a pod whose notes are then removed */
        193, /* an incident begins with the last note that a term has left */
        205, /* a new leader repeats a state that it saw in a term whose notes are removed */
        207, /* it notes a flapping pod, and repeats only the last time down */
        283, /* only the part of the installation after a failover is left */
        317, /* only a repeated state shows that an outage has ended */
        325, /* the same in a good release, which must not get the time in between */
        381, /* pods are scaled away between another journal's term and the cut */
        441, /* the same, and they fail to start after it */
        417, /* a repeated state is of a new pod, whose predecessor was down already */
    };
    for (size_t i = 0; i < ARRAY_SIZE(seeds); i++)
        assert_int_equal(play_pruned_day(seeds[i], false), 0);
}

/* The recorder first starts when the day is over. */
static struct day *play_unrecorded_day(unsigned seed)
{
    struct day *day = day_draw(seed);
    struct settings *settings = &day->settings;
    settings->strategy = str_equal(settings->strategy, "OnDelete") ? "OnDelete" : "RollingUpdate";
    settings->is_neoset = settings->is_disrupted = false;
    settings->recorders = 1;
    settings->start = START_AFTER;
    settings->probe_period_s = day_between(day, 1, 5);
    day_play(day);
    return day;
}

static void each_reconstructed_day_keeps_its_bounds(void **state)
{
    (void)state;
    unsigned first = number_from("SEED", 1), count = number_from("DAYS", 40), right = 0, bad = 0, told = 0;
    for (unsigned seed = first; seed < first + count; seed++) {
        struct day *day = play_unrecorded_day(seed);
        struct reports reports = reports_read(day);
        bool is_right = check_past(day, &reports, stdout) == 0;
        right += is_right;
        bad += day->failure_count > 0;
        told += day->failure_count > 0 && reports.incidents->child;
        if (getenv("KEEP") && (!is_right || count == 1))
            keep(day, getenv("KEEP"));
        reports_done(&reports);
        day_free(day);
        fflush(stdout);
    }
    print_message("%u of %u reconstructed days are right; %u of the %u with a failure have an incident\n",
                  right, count, told, bad);
    assert_int_equal(right, count);
    /* Otherwise a reconstruction that says nothing would pass. */
    assert_true(count < 40 || 2 * told > bad);
}

static void reconstructions_that_were_once_wrong_are_right(void **state)
{
    (void)state;
    static const unsigned seeds[] = {
        441,   /* one Event counts the failed probes of a successor's start, and of a later failure */
        50444, /* a failing pod is scaled away for less than a minute */
        50845, /* a muted pod is replaced, and its successor is scaled away */
        51028, /* the probes of a pod that never served have failed */
    };
    for (size_t i = 0; i < ARRAY_SIZE(seeds); i++) {
        struct day *day = play_unrecorded_day(seeds[i]);
        struct reports reports = reports_read(day);
        assert_int_equal(check_past(day, &reports, stdout), 0);
        reports_done(&reports);
        day_free(day);
    }
}

static void a_false_reconstruction_is_detected(void **state)
{
    (void)state;
    enum { SEED_OF_A_SCALE_WHILE_FAILING = 833 };
    static const char *const columns[] = {"duration_s", "below_desired_s", "to", "down"};
    struct day *day = play_unrecorded_day(SEED_OF_A_SCALE_WHILE_FAILING);
    char scaled_away[TIME_TEXT_SIZE];
    time_format_micros(day->truth.absences[day->truth.absence_count - 1].time.since_us, scaled_away);
    for (size_t i = 0; i < ARRAY_SIZE(columns); i++) {
        struct reports reports = reports_read(day);
        const cJSON *const tables[] = {reports.outages, reports.incidents, reports.operations,
                                       reports.outages};
        assert_int_equal(check_past(day, &reports, stdout), 0);
        json_set_item(tables[i]->child, columns[i],
                      i == 3 ? json_new_str(scaled_away) : json_new_int64(100000));
        assert_int_not_equal(check_past(day, &reports, NULL), 0);
        reports_done(&reports);
    }
    day_free(day);
}

/* Replaces the first occurrence of the text. */
static void rewrite(struct reports *reports, const char *text, const char *lie)
{
    CLEANUP_FREE char *page = reports->page;
    const char *found = strstr(page, text);
    ENSURE(found);
    reports->page = xasprintf("%.*s%s%s", (int)(found - page), page, lie, found + strlen(text));
}

static void false_evidence_is_detected(void **state)
{
    (void)state;
    enum { SEED_OF_A_FAILING_POD = 850 };
    struct day *day = play_unrecorded_day(SEED_OF_A_FAILING_POD);
    CLEANUP_FREE char *deletion = xasprintf("Repeats |\n| %.8s | db-0 | was stopped | |",
                                            day_clock(day->time.until_us - 60 * US_PER_S).text);
    const char *const lies[][2] = {{"## db ", "## db was down for 3s, and "},
                                   {"## db ", "## db was degraded for 3s, and "},
                                   {EVIDENCE_HEADING, ""},
                                   {"Ready: to True", "Ready: to False"},
                                   {"Repeats |", deletion}};
    for (size_t i = 0; i < ARRAY_SIZE(lies); i++) {
        struct reports reports = reports_read(day);
        assert_int_equal(check_past(day, &reports, stdout), 0);
        rewrite(&reports, lies[i][0], lies[i][1]);
        assert_int_not_equal(check_past(day, &reports, NULL), 0);
        reports_done(&reports);
    }
    day_free(day);
}

static void a_false_hold_or_recovery_is_detected(void **state)
{
    (void)state;
    static const struct {
        unsigned seed;
        const char *text, *lie;
    } lies[] = {{1, "info | The rollout waited for ", "| The rollout waited for 9h, not "},
                {3, "again, after it was down for ", "after it was down for 1s, not "}};
    for (size_t i = 0; i < ARRAY_SIZE(lies); i++) {
        struct day *day = day_draw(lies[i].seed);
        day->settings.is_disrupted = false;
        day_play(day);
        struct reports reports = reports_read(day);
        assert_int_equal(check_day(day, &reports, stdout), 0);
        while (strstr(reports.page, lies[i].text))
            rewrite(&reports, lies[i].text, lies[i].lie);
        assert_int_not_equal(check_day(day, &reports, NULL), 0);
        reports_done(&reports);
        day_free(day);
    }
}

enum lie {
    NO_INCIDENT,
    INCIDENT,
    OUTAGE,
    DOWNTIME,
    OTHER_OPERATION,
    NO_OUTAGE,
    NEEDLESS_BOUND,
    HEADLINE,
    PICTURE,
    NO_COUNT,
    STARTING,
    AT_ZERO,
    EARLY_END,
    NO_PHASES,
    LONG_PHASE,
    PHASE_TWICE,
    LIE_COUNT
};

static char *find(char *page, const char *text)
{
    char *found = strstr(page, text);
    ENSURE(found);
    return found;
}

static void end_early(cJSON *outage)
{
    int64_t down_us = 0;
    char up[TIME_TEXT_SIZE];
    assert_int_equal(time_parse_rfc3339(json_str(outage, "down"), &down_us, NULL), 0);
    time_format_micros(down_us + 3 * US_PER_S, up);
    json_set_str(outage, "up", up);
    json_set_item(outage, "duration_s", json_new_int64(3));
}

static void falsify(struct reports *reports, enum lie lie)
{
    if (lie == NO_INCIDENT)
        cJSON_DeleteItemFromArray(reports->incidents, 0);
    else if (lie == INCIDENT)
        json_remove(reports->incidents->child, "below_desired_s");
    else if (lie == OUTAGE)
        json_remove(reports->outages->child, "duration_s");
    else if (lie == DOWNTIME)
        json_remove(reports->downtime, "none_ready_s");
    else if (lie == STARTING || lie == AT_ZERO)
        json_set_item(reports->downtime, lie == STARTING ? "starting_s" : "at_zero_s", json_new_int64(5000));
    else if (lie == EARLY_END)
        end_early(reports->outages->child);
    else if (lie == NO_PHASES)
        json_delete(STEAL(reports->phases));
    else if (lie == LONG_PHASE)
        json_set_item(reports->phases->child, "duration_s", json_new_int64(5000));
    else if (lie == PHASE_TWICE)
        json_append_item(reports->phases, json_copy(reports->phases->child));
    else if (lie == OTHER_OPERATION)
        json_set_item(reports->operations->child, "outage_s", json_new_int64(5000));
    else if (lie == NO_OUTAGE)
        cJSON_DeleteItemFromArray(reports->outages, 0);
    else if (lie == NEEDLESS_BOUND)
        json_set_str(reports->downtime, "bound", "at_least");
    else if (lie == HEADLINE)
        find(reports->page, "down for ")[strlen("down for ")] ^= 1;
    else if (lie == NO_COUNT)
        find(reports->page, "| Ready replicas")[2] = '?';
    else
        find(find(reports->page, "```"), "0000000000")[5] = '1';
}

static void a_false_report_is_detected(void **state)
{
    (void)state;
    enum { SEED_OF_A_FULL_OUTAGE = 3 };
    struct day *day = day_draw(SEED_OF_A_FULL_OUTAGE);
    day_play(day);
    for (enum lie lie = 0; lie < LIE_COUNT; lie++) {
        struct reports reports = reports_read(day);
        assert_int_equal(check_day(day, &reports, stdout), 0);
        falsify(&reports, lie);
        assert_int_not_equal(check_day(day, &reports, NULL), 0);
        reports_done(&reports);
    }
    day_free(day);
}

static void a_failover_may_headline_only_over_a_shorter_outage(void **state)
{
    (void)state;
    char page[] = "## db had no primary for 20s";
    for (int64_t down_s = 20; down_s <= 21; down_s++) {
        CLEANUP_JSON cJSON *incidents = json_make(
            "[{bound: exact, no_primary_s: 20}, {bound: exact, no_primary_s: 20}, {none_ready_s: %jd}]",
            down_s);
        const struct reports reports = {.incidents = incidents, .page = page};
        struct check check = {.reports = &reports};
        check_page(&check);
        assert_int_equal(check.faults, down_s - 20);
    }
}

static void assert_detects(unsigned seed, const char *column, const char *lie)
{
    struct day *day = day_draw(seed);
    day_play(day);
    struct reports reports = reports_read(day);
    assert_int_equal(check_day(day, &reports, stdout), 0);
    json_set_str(reports.incidents->child, column, lie);
    assert_int_not_equal(check_day(day, &reports, NULL), 0);
    reports_done(&reports);
    day_free(day);
}

static struct day *play_with_all_episodes(unsigned seed)
{
    struct day *day = day_draw(seed);
    day->settings.has_rare_episodes = day->settings.has_operator_episodes = true;
    day_play(day);
    return day;
}

static bool is_overlong(const struct day *day, const struct reports *reports)
{
    CLEANUP_FREE char *faults = NULL;
    size_t length = 0;
    FILE *file = open_memstream(&faults, &length);
    check_day(day, reports, file);
    fclose(file);
    return strstr(faults, "overlong") != NULL;
}

static void only_a_scale_to_0_soon_after_a_crash_prolongs_its_incident(void **state)
{
    (void)state;
    enum { SEED_OF_A_SCALE_AFTER_45_S = 228, SEED_OF_A_LATER_SCALE = 89 };
    struct day *day = play_with_all_episodes(SEED_OF_A_SCALE_AFTER_45_S);
    struct reports reports = reports_read(day);
    assert_int_equal(check_day(day, &reports, stdout), 0);
    EACH_MUTABLE (episode, day->episodes, day->episode_count)
        episode->has_crash = false;
    assert_true(is_overlong(day, &reports));
    reports_done(&reports);
    day_free(day);

    day = play_with_all_episodes(SEED_OF_A_LATER_SCALE);
    reports = reports_read(day);
    assert_false(is_overlong(day, &reports));
    json_set_str(reports.incidents->child, "ended", "2026-11-30T07:11:05Z");
    assert_true(is_overlong(day, &reports));
    reports_done(&reports);
    day_free(day);
}

static void an_exemption_covers_only_its_case(void **state)
{
    (void)state;
    enum { SEED_OF_A_FAILED_PREFETCH = 273, SEED_OF_A_WAIT_FOR_A_LEADER = 383 };
    assert_detects(SEED_OF_A_FAILED_PREFETCH, "first", "db-0");
    assert_detects(SEED_OF_A_FAILED_PREFETCH, "bound", "at_least");
    assert_detects(SEED_OF_A_WAIT_FOR_A_LEADER, "reason", "NotReady");
    assert_detects(SEED_OF_A_WAIT_FOR_A_LEADER, "begun", "2026-11-30T07:00:40Z");
}

static void a_false_claim_is_detected(void **state)
{
    (void)state;
    enum { SEED_OF_A_LOST_NODE_AND_A_BAD_RELEASE = 228 };
    static const struct {
        const char *verdict, *reason, *bound, *sentence;
    } lies[] = {{.verdict = "served"},

                {.reason = "NotReady"},
                {.bound = "mixed"},
                {.sentence = "OOMKilled"},
                {.sentence = "kubectl scaled"},
                {.sentence = "## db had no outage"}};
    struct day *day = day_draw(SEED_OF_A_LOST_NODE_AND_A_BAD_RELEASE);
    day->settings.has_rare_episodes = true;
    day_play(day);
    for (size_t i = 0; i < ARRAY_SIZE(lies); i++) {
        struct reports reports = reports_read(day);
        assert_int_equal(check_day(day, &reports, stdout), 0);
        cJSON *lost_node = reports.incidents->child->prev;
        assert_string_equal(json_str(lost_node, "reason"), "NodeLost");
        json_set_str(lost_node, "reason", lies[i].reason ?: "NodeLost");
        for (cJSON *row = reports.members->child; lies[i].reason && row; row = row->next)
            json_set_str(row, "reason", lies[i].reason);
        json_set_str(lost_node, "bound", lies[i].bound ?: "at_least");
        for (cJSON *row = reports.operations->child; lies[i].verdict && row; row = row->next)
            json_set_str(row, "verdict", lies[i].verdict);
        CLEANUP_FREE char *page = reports.page;
        reports.page = xasprintf("%s%s", page, lies[i].sentence ?: "");
        assert_int_not_equal(check_day(day, &reports, NULL), 0);
        reports_done(&reports);
    }
    /* The true verdict of the bad release would be false of a good one. */
    struct reports reports = reports_read(day);
    for (size_t i = 0; i < day->deployment_count; i++)
        day->deployments[i].quality = RELEASE_GOOD;
    assert_int_not_equal(check_day(day, &reports, NULL), 0);
    reports_done(&reports);
    day_free(day);
}

/* Its first picture lies so close to a gap that it has no count of Ready pods, but its second has one. */
static void only_the_first_picture_is_read(void **state)
{
    (void)state;
    struct day *day = day_draw(10109);
    day_play(day);
    struct reports reports = reports_read(day);
    assert_true(find(reports.page, "| Ready replicas") > find(reports.page, "\n```\n"));
    assert_int_equal(check_day(day, &reports, stdout), 0);
    reports_done(&reports);
    day_free(day);
}

static void days_that_were_once_wrong_are_right(void **state)
{
    (void)state;
    static const unsigned seeds[] = {
        20090, /* a drain after a crash, in the row of a flapping pod */
        20097, /* a clean stop while a fold is open */
        20203, /* a standby's failure, and a gap much later */
        20232, /* a new leader repeats a new replica's brief first state */
        20642, /* a pod that crashes is created in a gap */
        21347, /* the recorder starts while every pod is being replaced, and finds no Events */
        21389, /* standbys crash with the active pod, and are scaled away later */
        22695, /* a gap has both the installation's end and a drain */
        22871, /* a new replica starts, serves and fails in a gap */
        24292, /* the recorder starts in a handover */
        24829, /* the journal of an outage's start does not get its end */
        50019, /* the recorder starts while the only deleted pod is starting */
    };
    for (size_t i = 0; i < ARRAY_SIZE(seeds); i++) {
        struct day *day = day_draw(seeds[i]);
        day_play(day);
        struct reports reports = reports_read(day);
        assert_int_equal(check_day(day, &reports, stdout), 0);
        reports_done(&reports);
        day_free(day);
    }
}

/* The standbys have outages from the recorder's start, and their StatefulSet is then created again. */
static void a_recreation_leaves_standbys_desired(void **state)
{
    (void)state;
    struct day *day = day_draw(700246);
    day_play(day);
    struct reports reports = reports_read(day);
    assert_non_null(strstr(reports.page, "its pods and PVCs were kept"));
    assert_int_equal(check_day(day, &reports, stdout), 0);
    reports_done(&reports);
    day_free(day);
}

int main(void)
{
    journal_fixture_use_memory();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_false_report_is_detected),
        cmocka_unit_test(a_failover_may_headline_only_over_a_shorter_outage),
        cmocka_unit_test(an_exemption_covers_only_its_case),
        cmocka_unit_test(only_a_scale_to_0_soon_after_a_crash_prolongs_its_incident),
        cmocka_unit_test(a_false_claim_is_detected),
        cmocka_unit_test(only_the_first_picture_is_read),
        cmocka_unit_test(days_that_were_once_wrong_are_right),
        cmocka_unit_test(a_recreation_leaves_standbys_desired),
        cmocka_unit_test(reconstructions_that_were_once_wrong_are_right),
        cmocka_unit_test(a_false_reconstruction_is_detected),
        cmocka_unit_test(false_evidence_is_detected),
        cmocka_unit_test(a_false_hold_or_recovery_is_detected),
        cmocka_unit_test(each_reconstructed_day_keeps_its_bounds),
        cmocka_unit_test(a_day_with_a_restored_or_lost_journal_is_true),
        cmocka_unit_test(days_with_a_lost_journal_that_were_once_wrong_are_right),
        cmocka_unit_test(a_day_with_a_pruned_journal_is_true),
        cmocka_unit_test(pruned_days_that_were_once_wrong_are_right),
        cmocka_unit_test(a_day_without_the_readiness_gate_is_true),
        cmocka_unit_test(the_history_of_each_day_is_true)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
