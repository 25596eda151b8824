/* SPDX-License-Identifier: Apache-2.0 */
#include "env/blame.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

enum { HANDLER_STACK_BYTES = 128 * 1024, EXIT_SIGNAL = 128 };

/* These are globals because a signal handler has no context. */
static thread_local char *volatile current;
static const char *crash_path, *crash_version;
static struct sigaction earlier_actions[NSIG];

char *blame_enter(char *object)
{
    char *outer = current;
    current = object;
    errno = 0; /* for is_bug() */
    return outer;
}

void blame_leave(char **outer)
{
    char *object = current;
    current = *outer;
    free(object);
}

char *blame_copy(void)
{
    return xstrdup_or_null(current);
}

/* --- the signal handler, which must neither allocate nor lock --- */

static bool is_from_kernel(const siginfo_t *info)
{
    return info->si_code > 0;
}

static bool is_bug(const siginfo_t *info)
{
    /* A write to a mapped file on a full disk, such as SQLite's index of the write-ahead log, raises this
     * SIGBUS. No object is to blame for that. */
    if (info->si_signo == SIGBUS && info->si_code == BUS_ADRERR)
        return false;
    return errno != ENOMEM && errno != ENOSPC && errno != EDQUOT &&
           (is_from_kernel(info) || info->si_pid == getpid());
}

static void put(int fd, const char *text)
{
    (void)!write(fd, text, strlen(text));
}

static void record(const char *object)
{
    int fd = open(crash_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd >= 0) {
        put(fd, crash_version);
        put(fd, "\n");
        put(fd, object);
        close(fd);
    }
    put(STDERR_FILENO, "neoset: crashed while working on ");
    put(STDERR_FILENO, object);
    put(STDERR_FILENO, "; after two such crashes in a row, the controller skips that object\n");
}

static void on_fatal_signal(int number, siginfo_t *info, void *)
{
    /* The earlier action is restored, so that the signal still ends in a core dump or a sanitizer's
     * report. */
    sigaction(number, &earlier_actions[number], NULL);
    if (current && is_bug(info))
        record(current);
    if (is_from_kernel(info) && number != SIGTRAP)
        return; /* the instruction faults again */
    raise(number);
    _exit(EXIT_SIGNAL + number); /* PID 1 ignores a signal that it does not handle */
}

void blame_record_crashes(const char *path, const char *version)
{
    static const int numbers[] = {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP};
    PRE(!crash_path);
    crash_path = xstrdup(path);
    crash_version = version;
    const struct sigaction action = {.sa_sigaction = on_fatal_signal,
                                     .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER};
    for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
        ENSURE(sigaction(numbers[i], &action, &earlier_actions[numbers[i]]) == 0);
}

void blame_run_thread(void (*run)(void *context), void *context)
{
    CLEANUP_FREE void *memory = xmalloc(HANDLER_STACK_BYTES);
    const stack_t stack = {.ss_sp = memory, .ss_size = HANDLER_STACK_BYTES};
    stack_t earlier;
    bool is_set = sigaltstack(&stack, &earlier) == 0;
    run(context);
    if (is_set)
        sigaltstack(&earlier, NULL);
}
