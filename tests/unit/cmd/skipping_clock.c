/* SPDX-License-Identifier: Apache-2.0
 *
 * Linked into fake/neosetctl: SIGUSR1 moves every clock but the wall clock a minute ahead. A test can then
 * let
 * --timeout expire once the command has reached a wait, however slow the machine is. */
#include <signal.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { SKIP_SECONDS = 60 };

static volatile sig_atomic_t skipped_seconds;

static void skip(int number)
{
    (void)number;
    skipped_seconds += SKIP_SECONDS;
}

__attribute__((constructor)) static void catch_signal(void)
{
    sigaction(SIGUSR1, &(struct sigaction){.sa_handler = skip, .sa_flags = SA_RESTART}, NULL);
}

/* Replaces the C library's function, also for libuv. */
int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    int result = (int)syscall(SYS_clock_gettime, clock_id, tp);
    if (result == 0 && clock_id != CLOCK_REALTIME && clock_id != CLOCK_REALTIME_COARSE)
        tp->tv_sec += skipped_seconds;
    return result;
}
