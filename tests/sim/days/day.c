/* SPDX-License-Identifier: Apache-2.0
 *
 * Draws a day's settings, and keeps its clock and its log. */
#include "day.h"

#include <stdarg.h>
#include <stdio.h>

/* SplitMix64, so that a seed gives the same day with any C library. */
int day_between(struct day *day, int low, int high)
{
    uint64_t bits = day->draws += 0x9e3779b97f4a7c15;
    bits = (bits ^ bits >> 30) * 0xbf58476d1ce4e5b9;
    bits = (bits ^ bits >> 27) * 0x94d049bb133111eb;
    return low + (int)((bits ^ bits >> 31) % (unsigned)(high - low + 1));
}

bool day_one_in(struct day *day, int count)
{
    return day_between(day, 1, count) == 1;
}

struct day *day_draw(unsigned seed)
{
    static const char *const strategies[] = {"OnDelete", "RollingUpdate", "RollingUpdate", "InPlace",
                                             "Recreate"};
    struct day *day = xmalloc(sizeof(*day));
    *day = (struct day){.seed = seed, .draws = seed, .log = BUF_INIT((size_t)1 << 20)};
    struct settings *settings = &day->settings;
    settings->is_neoset = day_one_in(day, 2);
    settings->replicas = day_between(day, 1, PODS_MAX);
    /* A NeoSet's controller reports a pod that is never Ready as an error. */
    settings->has_standbys = !settings->is_neoset && settings->replicas > 1 && day_one_in(day, 4);
    settings->is_parallel = settings->has_standbys || day_one_in(day, 2);
    settings->strategy =
        strategies[settings->has_standbys ? 0 : day_between(day, 0, settings->is_neoset ? 4 : 2)];
    settings->has_volumes = day_one_in(day, 3);
    settings->startup_s = day_between(day, 3, 14);
    settings->is_healthy = day_one_in(day, 3);
    settings->is_disrupted = day_one_in(day, 3);
    settings->recorders = settings->is_disrupted ? day_between(day, 1, RECORDERS_MAX) : 1;
    settings->start = !settings->is_neoset && day_one_in(day, 4) ? START_LATE : START_FIRST;
    return day;
}

void day_wait(struct day *day, int seconds)
{
    for (int i = 0; i < seconds; i++) {
        recorders_run_second(day);
        pruning_run_second(day);
        cluster_run_second(day);
    }
}

void day_begin(struct day *day)
{
    PRE(day->settings.start == START_FIRST || !day->settings.is_neoset);
    cluster_make(day);
    day->time.since_us = cluster_now_us(day);
    if (day->settings.start == START_FIRST)
        recorders_start_in(day, 0);
    day_wait(day, 20);
}

void day_end(struct day *day)
{
    day->disrupt_us = 0;
    recorders_start_in(day, 0);
    day_wait(day, 120);
    recorders_stop(day);
    pruning_end(day);
    day->time.until_us = cluster_now_us(day);
}

void day_play(struct day *day)
{
    day_begin(day);
    episodes_play(day);
    day_end(day);
}

void day_free(struct day *day)
{
    cluster_free(day);
    for (int i = 0; i < RECORDERS_MAX; i++)
        free(day->journals[i]);
    free(day->programs);
    free(day->gaps);
    free(day->terms);
    free(day->pruned);
    free(day->episodes);
    free(day->failures);
    free(day->truth.levels);
    free(day->truth.absences);
    buf_done(&day->log);
    free(day);
}

struct clock_text day_clock(int64_t at_us)
{
    char full[TIME_TEXT_SIZE];
    time_format_micros(at_us, full);
    struct clock_text clock;
    snprintf(clock.text, sizeof(clock.text), "%.10s", full + strlen("2026-11-30T"));
    return clock;
}

void day_log(struct day *day, const char *format, ...)
{
    char line[200];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    buf_addf(&day->log, "%s %s\n", day_clock(cluster_now_us(day)).text, line);
}

void day_print(const struct day *day)
{
    const struct settings *settings = &day->settings;
    printf("\nday %u: %s, %s, %s%s%s; a pod starts in %d s\n", day->seed,
           settings->is_neoset ? "NeoSet" : "StatefulSet", settings->strategy,
           settings->is_parallel ? "Parallel" : "OrderedReady", settings->has_standbys ? ", standbys" : "",
           settings->has_volumes ? ", volumes" : "", settings->startup_s);
    const char *log = buf_text(&day->log);
    for (size_t i = 1; i < day->truth.count; i++) {
        const struct level *level = &day->truth.levels[i];
        struct clock_text clock = day_clock(level->time.since_us);
        while (*log && strncmp(log, clock.text, strlen(clock.text)) <= 0)
            log += printf("%.*s\n", (int)strcspn(log, "\n"), log);
        printf("%s %40d of %d serve: ", clock.text, pods_count(level->serving), level->desired);
        for (int k = 0; k < PODS_MAX; k++)
            putchar(level->serving & 1U << k ? '0' + k : '.');
        putchar('\n');
    }
    fputs(log, stdout);
}
