/* SPDX-License-Identifier: Apache-2.0
 *
 * The outages of a release's components in the reports, from the journals that the controller wrote. */
#include "release_scene.h"

#include "audit/render/postmortem/postmortem.h"
#include "journal/extract.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <zlib.h>

static const struct audit_filter core = {.object = "GitLabCore", .name = "gitlab"};
static const char *earlier_journal;

static int64_t now_us(void)
{
    return env_wall_us(lab.scene->world);
}

static void set_ready(const char *workload, int ready)
{
    edit(TEXT("%s/status", workload),
         TEXT("status: {readyReplicas: %d, availableReplicas: %d}", ready, ready));
}

static void begin(const char *version)
{
    earlier_journal = NULL;
    install(version);
}

static void fail_over(void)
{
    kill_program(&lab.scene->program);
    earlier_journal = TEXT("%s", lab.scene->files.path);
    str_replace(&lab.scene->files.path, TEXT("%s.next", earlier_journal));
}

static void open_journals(struct audit *audit)
{
    const char *const paths[] = {lab.scene->files.path, earlier_journal};
    run_for(6); /* notes wait for a commit */
    audit->now_us = now_us();
    assert_int_equal(audit_open(audit, paths, earlier_journal ? 2 : 1, NULL), 0);
}

static const char *whole_page(struct postmortem_request request)
{
    struct audit audit = {0};
    struct buf out = BUF_INIT((size_t)1 << 20);
    open_journals(&audit);
    assert_int_equal(audit_postmortem(&audit, &request, &out, NULL), 0);
    audit_close(&audit);
    return keep_text(buf_take(&out));
}

/* In Markdown. */
static const char *first_screen_of(struct audit_filter filter)
{
    const char *page = whole_page((struct postmortem_request){.filter = filter, .is_markdown = true});
    return TEXT("%.*s", (int)(strstr(page, "This report covers") - page), page);
}

static const char *first_screen(void)
{
    return first_screen_of(core);
}

/* The rows of an SQL query, as CSV without its heading. */
static const char *query(const char *text)
{
    CLEANUP_CLOSE int fd = memfd_create("rows", MFD_CLOEXEC);
    struct out out;
    out_init(&out, fd);
    struct audit audit = {.out = &out, .look = {.format = SHEET_CSV}};
    open_journals(&audit);
    assert_int_equal(audit_sql(&audit, text, NULL, &core, NULL), 0);
    audit_close(&audit);
    out_done(&out);
    char rows[4096] = "";
    assert_true(pread(fd, rows, sizeof rows - 1, 0) > 0);
    struct buf plain = BUF_INIT(sizeof rows);
    for (const char *each = strchr(rows, '\n') + 1; *each; each++)
        if (*each != '"' && *each != '\r')
            buf_add(&plain, each, 1);
    CLEANUP_FREE char *result = buf_take(&plain);
    return TEXT("%s", result);
}

SCENARIO(a_quiet_day_says_what_was_seen)
{
    begin("9.9.1");
    run_for(100);
    assert_contains(first_screen(), "## No outage of a component of gitlab was seen");
    assert_string_equal(query("SELECT count(*) FROM components"), "0\n");
}

SCENARIO(an_outage_counts_only_its_time_without_a_ready_replica_as_such)
{
    begin("9.9.1");
    set_ready(WEBSERVICE, 0);
    run_for(100);
    set_ready(WEBSERVICE, 1);
    run_for(100);
    set_ready(WEBSERVICE, 2);
    run_for(20);
    assert_string_equal(
        query("SELECT component, none_ready_s BETWEEN 65 AND 100, duration_s BETWEEN 165 AND 200, "
              "bound, ended_with, change FROM components"),
        "Deployment/gitlab-webservice,1,1,at_least,recovered,install\n");
    assert_string_equal(
        query("SELECT component, none_ready_s ISNULL, incident IN (SELECT incident FROM components) "
              "FROM incidents"),
        "Deployment/gitlab-webservice,1,1\n");
    assert_string_equal(query("SELECT count(*) FROM outages"), "0\n");
    assert_string_equal(
        query("SELECT event FROM events WHERE event LIKE 'component%' OR message LIKE '%Component%'"),
        "component-down\ncomponent-up\n");
    assert_contains(first_screen(), "## Deployment gitlab-webservice had no Ready replica for at least 1m");
    assert_contains(first_screen(), ", and was short of replicas for at least ");
}

SCENARIO(an_upgrade_that_fails_shows_its_edit_stage_and_cause)
{
    run_volumes();
    begin("9.8.4");
    chart_replace("9.9.1", "- name: gitaly\n          image: app:v18.9.1",
                  "- name: gitaly\n          image: app:none");
    set_version("9.9.1");
    run_for(400);
    const char *screen = first_screen();
    assert_contains(screen, "## StatefulSet gitlab-gitaly had no Ready replica for at least 6m");
    assert_contains(screen, "could not pull the image app:none");
    assert_contains(screen, "9.8.4 → 9.9.1");
    assert_contains(screen, "stage 1 of 8");
    assert_contains(screen, "| StatefulSet/gitlab-gitaly\n");
    assert_contains(screen, "in the upgrade requested by ");
    assert_contains(screen, "| ongoing |");
    assert_string_equal(query("SELECT reason, updating, stage, change, ended ISNULL FROM components"),
                        "ErrImagePull,1,Dependencies,upgrade,1\n");
}

SCENARIO(an_outage_lasts_until_the_last_look_of_a_running_controller)
{
    begin("9.9.1");
    set_ready(GITALY, 0);
    run_for(200);
    assert_string_equal(query("SELECT none_ready_s BETWEEN 160 AND 200 FROM components"), "1\n");
    assert_contains(first_screen(), "s (ongoing)\n");
    kill_program(&lab.scene->program);
    assert_contains(first_screen(), "no end recorded");
    assert_null(strstr(first_screen(), "ongoing"));
}

SCENARIO(a_hop_is_told_by_its_own_versions)
{
    begin("9.7.1");
    set_version("9.9.1");
    await_status("version", "9.8.4");
    const char *page = whole_page((struct postmortem_request){.filter = core, .is_markdown = true});
    assert_contains(page, "The upgrade from 9.7.1 to 9.8.4 was completed");
    assert_contains(page, "9.7.1 → 9.8.4, for the edit of spec.version.version");
}

SCENARIO(a_command_in_a_message_is_code_in_html)
{
    hold_migrations("9.9.1");
    begin_install("9.9.1");
    await_status("conditions.Progressing.reason", "RunningMigrations");
    finish_job(MIGRATIONS, false);
    await_status("phase", "Failed");
    const char *page = whole_page((struct postmortem_request){.filter = core});
    assert_contains(page, "<code>kubectl logs ");
    assert_contains(page, "-f`. Delete the Job to run it again.</title>"); /* SVG has no such element */
}

SCENARIO(an_outage_that_is_no_incident_says_so)
{
    begin("9.9.1");
    edit(CORE, "spec: {suspend: true}");
    run_for(5);
    set_ready(GITALY, 0);
    run_for(100);
    set_ready(GITALY, 1);
    run_for(30);
    assert_contains(first_screen(), ", while suspended\n");
    assert_string_equal(query("SELECT count(*) FROM incidents"), "0\n");
}

SCENARIO(a_failover_is_a_gap_in_one_outage_and_no_edit)
{
    begin("9.9.1");
    run_for(1000);
    set_ready(GITALY, 0);
    set_ready(SIDEKIQ, 0);
    run_for(100);
    fail_over();
    set_ready(SIDEKIQ, 1);
    run_for(100);
    start_controller();
    run_for(100);
    set_ready(GITALY, 1);
    run_for(20);
    assert_string_equal(
        query("SELECT duration_s BETWEEN 265 AND 300, unseen_s > 100, none_ready_s < 200, change "
              "FROM components WHERE component LIKE '%gitaly'"),
        "1,1,1,install\n");
    const char *screen = first_screen();
    assert_contains(screen, "no look is recorded until");
    assert_contains(screen, "ComponentRecovered: Deployment gitlab-sidekiq");
    assert_null(strstr(screen, "| Edits"));
    assert_string_equal(query("SELECT sum(responses) FROM incidents"), "0\n");
    earlier_journal = NULL;
    assert_contains(first_screen(), "short already under an earlier leader");
}

SCENARIO(a_report_on_one_component_opens_with_that)
{
    begin("9.9.1");
    set_ready(GITALY, 0);
    run_for(400);
    set_ready(WEBSERVICE, 0);
    run_for(100);
    assert_contains(first_screen(), "## StatefulSet gitlab-gitaly");
    const struct audit_filter webservice = {.object = "Deployment", .name = "gitlab-webservice"};
    assert_contains(first_screen_of(webservice), "## Deployment gitlab-webservice");
}

SCENARIO(no_write_is_named_across_a_leader_whose_journal_is_missing)
{
    lab.scene->with_lease = true;
    begin("9.9.1");
    fail_over();
    start_controller();
    run_for(100);
    kill_program(&lab.scene->program);
    str_replace(&lab.scene->files.path, TEXT("%s.third", earlier_journal));
    start_controller();
    run_for(100);
    set_ready(GITALY, 0);
    run_for(100);
    assert_string_equal(query("SELECT change ISNULL FROM components"), "1\n");
}

static bool write_bytes(void *fd, const void *bytes, size_t length)
{
    return write(*(int *)fd, bytes, length) == (ssize_t)length;
}

/* Replaces the scene's journal with its extract from this time on. */
static void extract_since(int64_t since_us)
{
    CLEANUP_JOURNAL_READER struct journal_reader *reader = NULL;
    struct extract_scope scope = {0};
    int packed = memfd_create("extract", MFD_CLOEXEC);
    extract_scope_add(&scope, "default", since_us, now_us());
    assert_int_equal(journal_reader_open(lab.scene->files.path, &reader, NULL), 0);
    assert_int_equal(journal_extract(reader, &scope, lab.scene->files.folder, write_bytes, &packed, NULL), 0);
    assert_int_equal(lseek(packed, 0, SEEK_SET), 0);
    str_replace(&lab.scene->files.path, TEXT("%s.extract", lab.scene->files.path));
    CLEANUP_CLOSE int fd = open(lab.scene->files.path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    gzFile in = gzdopen(packed, "rb");
    char bytes[4096];
    for (int length = 0; (length = gzread(in, bytes, sizeof bytes)) > 0;)
        assert_true(write_bytes(&fd, bytes, (size_t)length));
    gzclose(in);
}

SCENARIO(an_extract_keeps_the_notes_and_that_they_are_recorded)
{
    begin("9.9.1");
    run_for(1000);
    int64_t since_us = now_us();
    set_ready(GITALY, 0);
    run_for(100);
    stop_program(lab.scene, &lab.scene->program);
    extract_since(since_us);
    assert_contains(first_screen(), "## StatefulSet gitlab-gitaly had no Ready replica for at least 1m");
    assert_null(strstr(first_screen(), "were not recorded"));
}

SCENARIO(an_outage_after_a_drain_names_the_eviction)
{
    begin("9.9.1");
    create(V1 "/pods",
           TEXT("{metadata: {name: gitlab-gitaly-0, finalizers: [a.io/b], labels: %s, ownerReferences: "
                "[{apiVersion: apps/v1, kind: StatefulSet, name: gitlab-gitaly, uid: %s, controller: "
                "true}]}, spec: {containers: [{name: a, image: a}]}}",
                field(GITALY, "spec.selector.matchLabels"), uid_of(GITALY)));
    delete_object(V1 "/pods/gitlab-gitaly-0");
    run_for(5);
    edit(V1 "/pods/gitlab-gitaly-0/status",
         "status: {conditions: [{type: DisruptionTarget, status: 'True', reason: EvictionByEvictionAPI}]}");
    set_ready(GITALY, 0);
    run_for(100);
    assert_contains(first_screen(),
                    "After the eviction of Pod gitlab-gitaly-0, StatefulSet gitlab-gitaly had 0 of 1");
}

SCENARIO(a_failed_backup_has_a_line_but_is_no_incident)
{
    chart_add_backup("9.9.1");
    begin("9.9.1");
    edit("/apis/batch/v1/namespaces/default/cronjobs/gitlab-toolbox-backup/status",
         "status: {lastScheduleTime: '2026-11-30T01:00:00Z'}");
    run_for(60);
    assert_contains(first_screen(), " or later, GitLabCore/gitlab warned: The last run of CronJob "
                                    "gitlab-toolbox-backup did not succeed.\n");
    assert_string_equal(query("SELECT count(*) FROM incidents"), "0\n");
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        release_test(a_quiet_day_says_what_was_seen),
        release_test(an_outage_counts_only_its_time_without_a_ready_replica_as_such),
        release_test(an_upgrade_that_fails_shows_its_edit_stage_and_cause),
        release_test(an_outage_lasts_until_the_last_look_of_a_running_controller),
        release_test(a_hop_is_told_by_its_own_versions),
        release_test(a_command_in_a_message_is_code_in_html),
        release_test(an_outage_that_is_no_incident_says_so),
        release_test(a_failover_is_a_gap_in_one_outage_and_no_edit),
        release_test(a_report_on_one_component_opens_with_that),
        release_test(no_write_is_named_across_a_leader_whose_journal_is_missing),
        release_test(an_extract_keeps_the_notes_and_that_they_are_recorded),
        release_test(an_outage_after_a_drain_names_the_eviction),
        release_test(a_failed_backup_has_a_line_but_is_no_incident),
    };
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
