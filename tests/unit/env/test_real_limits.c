/* SPDX-License-Identifier: Apache-2.0 */
/* Children with limits, directories, and the background worker of the real environment. */
#include "env/env.h"

#include <errno.h>
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#define UNUSED __attribute__((unused))

static struct env *env;
static char *report; /* "EXIT-CODE|STDOUT|START-OF-ERRORS-HEAD|PROBLEM" */

static int make_env(UNUSED void **state)
{
    env = env_real_make();
    return 0;
}

static int free_env(UNUSED void **state)
{
    env_free(env);
    free(STEAL(report));
    return 0;
}

static void on_child(UNUSED void *context, const struct child_result *result)
{
    free(report);
    report =
        xasprintf("%d|%s|%.5s|%s", result->exit_code, result->output,
                  result->errors_head ? result->errors_head : "", result->problem ? result->problem : "");
    env_stop(env);
}

static const char *run_limited(const char *const *argv)
{
    const struct child_spec spec = {.argv = argv,
                                    .environment = (const char *[]){"ONLY=this", NULL},
                                    .output_max = 1 << 20,
                                    .timeout_us = 120000000,
                                    .limits = &(struct child_limits){.data_bytes = 64 << 20, .cpu_s = 7}};
    env_child_start(env, &spec, on_child, NULL);
    env_run(env);
    return report;
}

static void test_limits_and_environment(UNUSED void **state)
{
    assert_string_equal(run_limited((const char *[]){"env", NULL}), "0|ONLY=this\n||");
    assert_string_equal(run_limited((const char *[]){"sh", "-c", "ulimit -Hd; ulimit -Ht; ulimit -Hc", NULL}),
                        "0|65536\n7\n0\n||");
    assert_string_equal(
        run_limited((const char *[]){"sh", "-c", "printf 'first%9000s' last >&2; exit 3", NULL}),
        "3||first|");
    assert_true(str_starts_with(run_limited((const char *[]){"no-such-program", NULL}),
                                "-1|||no-such-program could not be started"));
}

static void test_a_limited_child_dies_with_its_parent(UNUSED void **state)
{
    if (prctl(PR_SET_CHILD_SUBREAPER, 1) < 0) {
        assert_int_equal(errno, EINVAL);
        skip(); /* qemu's user mode lacks the call */
    }
    env_free(STEAL(env)); /* no threads across fork */
    if (fork() == 0) {
        env = env_real_make();
        run_limited((const char *[]){"sh", "-c", "kill -KILL $PPID; exec sleep 30", NULL});
        _exit(1);
    }
    for (int i = 0; i < 2; i++) {
        int status = 0;
        assert_true(wait(&status) > 0);
        assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
    }
}

static void add_name(void *context, const char *name)
{
    buf_add_text(context, name);
}

static void test_directories(UNUSED void **state)
{
    char top[] = "/tmp/neoset-test-XXXXXX";
    assert_non_null(mkdtemp(top));
    CLEANUP_FREE char *parent = xasprintf("%s/a", top);
    CLEANUP_FREE char *directory = xasprintf("%s/./b/", parent);
    CLEANUP_FREE char *absolute = NULL;
    assert_int_equal(env_make_directory(env, directory, &absolute, NULL), 0);
    assert_true(str_ends_with(absolute, "/a/b"));
    CLEANUP_FREE char *file = xasprintf("%s/file", absolute);
    struct file_status status[2];
    for (size_t i = 0; i < ARRAY_SIZE(status); i++) {
        assert_int_equal(env_write_file(env, file, 0600, "abc", 3, NULL), 0);
        assert_int_equal(env_stat_file(env, file, &status[i], NULL), 0);
        assert_int_equal(status[i].size, 3);
    }
    assert_int_not_equal(status[0].stamp, status[1].stamp);
    assert_true(env_make_directory(env, file, NULL, NULL) < 0);
    assert_true(env_remove_file(env, directory, NULL) < 0);
    CLEANUP_BUF struct buf names = BUF_INIT(100);
    assert_int_equal(env_list_directory(env, directory, add_name, &names, NULL), 0);
    assert_string_equal(buf_text(&names), "file");
    const char *const paths[] = {file, file, directory, parent, top};
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
        assert_int_equal(env_remove_file(env, paths[i], NULL), 0);
    assert_int_equal(env_list_directory(env, top, add_name, &names, NULL), -ERROR_NOT_FOUND);
}

static void wait_for_other_worker(void *context)
{
    const struct timespec limit = {.tv_sec = time(NULL) + 60};
    report = xstrdup(sem_timedwait(context, &limit) == 0 ? "overtaken" : "blocked");
}

static void post(void *context)
{
    ENSURE(sem_post(context) == 0);
}

static void stop(UNUSED void *context)
{
    env_stop(env);
}

static void test_background_work_does_not_block_the_journal(UNUSED void **state)
{
    static sem_t semaphore;
    assert_int_equal(sem_init(&semaphore, 0, 0), 0);
    env_background(env, wait_for_other_worker, stop, NULL, &semaphore);
    env_work(env, post, NULL, &semaphore);
    env_run(env);
    assert_string_equal(report, "overtaken");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_limits_and_environment, make_env, free_env),
        cmocka_unit_test_setup_teardown(test_a_limited_child_dies_with_its_parent, make_env, free_env),
        cmocka_unit_test_setup_teardown(test_directories, make_env, free_env),
        cmocka_unit_test_setup_teardown(test_background_work_does_not_block_the_journal, make_env, free_env),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
