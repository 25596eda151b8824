/* SPDX-License-Identifier: Apache-2.0
 *
 * tests/sim: draws worlds from seeds, plays them, and says what broke. --help tells how. */
#include "draw.h"
#include "exemptions.h"
#include "life.h"
#include "plants.h"
#include "world.h"

#include "base/time_text.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

enum { PLANT_RUNS_MAX = 2000, JOBS_MAX = 64 };

struct options {
    uint64_t seed;
    bool has_seed;
    int operations; /* of the seed: only the first so many */
    uint64_t keep;  /* of those, the ones whose bit is set */
    int64_t runs;
    double minutes;
    int jobs; /* lives at once */
    bool aloud;
    bool print_hash;
    const char *plant;
    bool planted; /* each plant until it is found */
    bool list, list_operations;
    bool go_on;
    char replay[1024]; /* the options that decide what a seed means, each after a space */
};

/* Distinct states over all runs: open addressing, doubled when half full. */
struct states {
    uint64_t *slots;
    size_t room, count;
};

static struct options options = {.operations = OPERATIONS_MAX, .keep = UINT64_MAX, .jobs = 1};
static struct life lives[JOBS_MAX];
static struct report *report; /* of the first of them */
static int sought;            /* the only invariant that is judged; 0: all */
static struct states states;

static double now_s(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* What this process and the lives that ended have spent of a core. */
static double core_s(void)
{
    double seconds = 0;
    static const int whose[] = {RUSAGE_SELF, RUSAGE_CHILDREN};
    for (size_t i = 0; i < ARRAY_SIZE(whose); i++) {
        struct rusage spent;
        getrusage(whose[i], &spent);
        seconds += (double)(spent.ru_utime.tv_sec + spent.ru_stime.tv_sec) +
                   (double)(spent.ru_utime.tv_usec + spent.ru_stime.tv_usec) / 1e6;
    }
    return seconds;
}

/* --- distinct states ------------------------------------------------------------------------------------ */

static void states_add(uint64_t hash)
{
    if (states.count * 2 >= states.room) {
        struct states old = states;
        states.room = MAX(1 << 16, old.room * 2);
        states.slots = xcalloc(states.room, sizeof(uint64_t));
        states.count = 0;
        for (size_t i = 0; i < old.room; i++)
            if (old.slots[i])
                states_add(old.slots[i]);
        free(old.slots);
    }
    hash = hash ? hash : 1;
    size_t at = hash & (states.room - 1);
    while (states.slots[at] && states.slots[at] != hash)
        at = (at + 1) & (states.room - 1);
    states.count += !states.slots[at];
    states.slots[at] = hash;
}

/* --- one run -------------------------------------------------------------------------------------------- */

static void run(struct world *world, const struct draw *draw, int operations, bool aloud)
{
    if (draw != &lives->draw)
        lives->draw = *draw;
    life_begin(lives, world, operations, sought, aloud);
    life_wait(lives, 1, world);
}

/* --- a seed that fails ---------------------------------------------------------------------------------- */

/* The shortest prefix of the operations that breaks the same invariant. */
static int shortest(struct world *world, const struct draw *draw)
{
    int invariant = report->invariant;
    int most = report->operations;
    for (int count = 0; count < most; count++) {
        run(world, draw, count, false);
        if (report->invariant == invariant)
            return count;
    }
    run(world, draw, most, false);
    return most;
}

/* Of these operations, those without which it does not break; report is of the last run that broke. */
static uint64_t fewest(struct world *world, const struct draw *draw, int count)
{
    int invariant = report->invariant;
    uint64_t bits = count >= 64 ? UINT64_MAX : (1ULL << count) - 1;
    /* The pause before the first operation that is left out counts, so that one stays in the count. */
    for (int i = count; i-- > 0;) {
        struct draw less = *draw;
        draw_keep(&less, (bits & ~(1ULL << i)) | (~0ULL << count));
        int kept = __builtin_popcountll(bits) - 1;
        run(world, &less, kept, false);
        if (report->invariant == invariant)
            bits &= ~(1ULL << i);
    }
    struct draw less = *draw;
    draw_keep(&less, bits | (count >= 64 ? 0 : ~0ULL << count));
    run(world, &less, __builtin_popcountll(bits), false);
    return bits;
}

static void tell_failure(struct world *world, const struct draw *draw)
{
    unsigned long long seed = draw->seed;
    printf("seed %llu breaks invariant %d: %s\n", seed, report->invariant, report->sentence);
    int count = shortest(world, draw);
    printf("the shortest prefix that breaks it has %d operations: sim%s --seed %llu --operations %d\n", count,
           options.replay, seed, count);
    uint64_t bits = fewest(world, draw, count);
    printf("of these it needs %d: sim%s --seed %llu --operations %d --keep 0x%llx\n",
           __builtin_popcountll(bits), options.replay, seed, count, (unsigned long long)bits);
    for (int i = 0; i < count; i++) {
        CLEANUP_FREE char *told = operation_tell(&draw->operations[i]);
        printf("  %c %2d. after %.3f s %s\n", bits >> i & 1 ? '*' : ' ', i + 1,
               (double)draw->operations[i].after_us / 1e6, told);
    }
    printf("the last events:\n");
    report_print_story(report);
    printf("broken: invariant %d: %s\n", report->invariant, report->sentence);
}

/* --- many runs ------------------------------------------------------------------------------------------ */

struct totals {
    uint64_t runs, resize_runs, events, changes, rollouts, remade, failures, idle_turns, idle_writes;
    double seconds, core_seconds;
};

static void add(struct totals *totals, const struct life *life)
{
    const struct report *told = life->report;
    totals->runs++;
    totals->resize_runs += life->draw.is_resize;
    totals->remade += told->remade;
    totals->events += told->events;
    totals->changes += told->changes;
    totals->rollouts += told->rollouts;
    totals->idle_turns += told->idle_turns;
    totals->idle_writes += told->idle_writes;
    totals->failures += told->invariant != 0;
    for (uint32_t i = 0; i < told->state_count; i++)
        states_add(told->states[i]);
}

static void print_totals(const struct totals *totals)
{
    printf(
        "%llu runs, %llu events, %llu changes of the server, %zu distinct states, %llu rollouts in %.1f s; "
        "in each second of a core %.1f runs, %.1f rollouts\n",
        (unsigned long long)totals->runs, (unsigned long long)totals->events,
        (unsigned long long)totals->changes, states.count, (unsigned long long)totals->rollouts,
        totals->seconds, (double)totals->runs / totals->core_seconds,
        (double)totals->rollouts / totals->core_seconds);
    printf("%llu of the runs were of a StatefulSet, which was made again %llu times\n",
           (unsigned long long)totals->resize_runs, (unsigned long long)totals->remade);
    printf("writes in %llu turns in which nothing had changed: %llu\n",
           (unsigned long long)totals->idle_turns, (unsigned long long)totals->idle_writes);
}

struct search {
    struct totals totals;
    double begun_s;
    int told_minutes;
    uint64_t seed;      /* the next */
    int64_t begun;      /* so many lives */
    struct draw broken; /* the first that broke something */
};

static bool wants_more(const struct search *search)
{
    return (options.runs == 0 || search->begun < options.runs) &&
           (options.minutes <= 0 || now_s() - search->begun_s < options.minutes * 60) &&
           (options.go_on || search->totals.failures == 0);
}

static void begin_next(struct search *search, struct life *life, struct world *world)
{
    draw_make(search->seed++, &life->draw);
    search->begun++;
    life_begin(life, world, OPERATIONS_MAX, sought, options.aloud);
}

/* A long search says each minute that it is alive. */
static void tell_progress(struct search *search)
{
    double minutes = (now_s() - search->begun_s) / 60;
    if (minutes < search->told_minutes + 1)
        return;
    search->told_minutes = (int)minutes;
    fprintf(stderr, "after %d min: %llu runs, %llu of them broke something\n", search->told_minutes,
            (unsigned long long)search->totals.runs, (unsigned long long)search->totals.failures);
}

static void take_end(struct search *search, const struct life *life)
{
    add(&search->totals, life);
    tell_progress(search);
    if (!life->report->invariant)
        return;
    if (search->totals.failures == 1)
        search->broken = life->draw;
    printf("seed %llu breaks invariant %d: %s\n", (unsigned long long)life->draw.seed,
           life->report->invariant, life->report->sentence);
    fflush(stdout);
}

static int run_many(struct world *world)
{
    static struct search search;
    double spent = core_s();
    search.begun_s = now_s();
    search.seed = options.has_seed ? options.seed : (uint64_t)time(NULL) * 100000;
    int under_way = 0;
    for (; under_way < options.jobs && wants_more(&search); under_way++)
        begin_next(&search, &lives[under_way], world);
    while (under_way > 0) {
        struct life *life = life_wait(lives, options.jobs, world);
        take_end(&search, life);
        if (wants_more(&search))
            begin_next(&search, life, world);
        else
            under_way--;
    }
    search.totals.seconds = now_s() - search.begun_s;
    search.totals.core_seconds = core_s() - spent;
    if (search.totals.failures && !options.go_on) {
        run(world, &search.broken, OPERATIONS_MAX, false);
        tell_failure(world, &search.broken);
    }
    print_totals(&search.totals);
    return search.totals.failures > 0;
}

static enum world_kind worlds_of(int invariant)
{
    if (invariant == REPLAY)
        return WORLDS_NEOSET;
    if (invariant == ONE_WRITER)
        return WORLDS_ADMISSION;
    if (invariant >= NO_HARM)
        return WORLDS_COUPLED;
    if (invariant == DATABASE_INVARIANT)
        return WORLDS_DATABASE;
    return invariant < RESIZE_INVARIANTS_FIRST ? WORLDS_NEOSET : WORLDS_RESIZE;
}

/* False if the bug would never be switched on in that world. */
static bool draw_for(const struct plant *plant, uint64_t seed, struct draw *ret)
{
    const struct exemption *exemption = exemption_of(plant->name);
    draw_only(exemption && exemption->worlds != WORLDS_ALL ? exemption->worlds : worlds_of(plant->invariant));
    draw_make(seed, ret);
    return !exemption || exemption_is_drawn(exemption, ret);
}

/* Only the bug's own invariant is checked, and the same seed must keep it without the bug. */
static bool detects(struct world *world, const struct plant *plant, const struct draw *draw,
                    char **ret_sentence)
{
    sought = plant->invariant;
    plant_set(plant->name);
    run(world, draw, OPERATIONS_MAX, false);
    if (report->invariant != sought)
        return false;
    *ret_sentence = xstrdup(report->sentence);
    plant_set(NULL);
    run(world, draw, OPERATIONS_MAX, false);
    return report->invariant == 0;
}

/* Tries the seed of --seed, or else searches from seed 1. */
static bool find_plant(struct world *world, const struct plant *plant)
{
    double begun = now_s();
    unsigned long long seed = options.has_seed ? options.seed : 1;
    int runs = options.has_seed ? 1 : PLANT_RUNS_MAX;
    for (int i = 0; i < runs; i++, seed++) {
        CLEANUP_FREE char *sentence = NULL;
        struct draw draw;
        bool is_drawn = draw_for(plant, seed, &draw);
        while (!is_drawn && !options.has_seed)
            is_drawn = draw_for(plant, ++seed, &draw);
        if (!is_drawn || !detects(world, plant, &draw, &sentence))
            continue;
        printf("ok   invariant %2d  %-32s seed %4llu %6.1f s: %s\n", plant->invariant, plant->name, seed,
               now_s() - begun, sentence);
        fflush(stdout);
        return true;
    }
    printf("FAIL invariant %2d  %-32s not detected in %d runs: %s\n", plant->invariant, plant->name, runs,
           plant->sentence);
    return false;
}

static int run_planted(struct world *world)
{
    size_t failed = 0;
    for (size_t i = 0; i < plant_count(); i++)
        if (!options.plant || strcmp(options.plant, plant_at(i)->name) == 0)
            failed += !find_plant(world, plant_at(i));
    printf("%zu passed, %zu failed\n", (options.plant ? 1 : plant_count()) - failed, failed);
    return failed > 0;
}

static int run_seed(struct world *world)
{
    struct draw draw;
    draw_make(options.seed, &draw);
    int operations = MIN(options.operations, draw.count);
    if (options.keep != UINT64_MAX) {
        draw_keep(&draw, options.keep | (operations >= 64 ? 0 : ~0ULL << operations));
        operations = __builtin_popcountll(options.keep & ((1ULL << operations) - 1));
    }
    run(world, &draw, operations, options.aloud);
    if (report->invariant && options.aloud)
        printf("seed %llu breaks invariant %d: %s\n", (unsigned long long)draw.seed, report->invariant,
               report->sentence);
    else if (report->invariant)
        tell_failure(world, &draw);
    printf("seed %llu: %llu events, %llu rollouts, history %016llx\n", (unsigned long long)draw.seed,
           (unsigned long long)report->events,
           (unsigned long long)(draw.is_resize ? report->remade : report->rollouts),
           (unsigned long long)report->hash);
    return report->invariant != 0;
}

/* --- options -------------------------------------------------------------------------------------------- */

static const char help[] =
    "usage: sim [--seed N [--operations K] [--aloud]] [--runs N] [--minutes M] [--avoid OPERATION]...\n"
    "Runs the controller's code in simulated clusters and checks the invariants after every event.\n"
    "  --seed N         run this seed (with --runs or --minutes: start at this seed)\n"
    "  --operations K   run only its first K operations\n"
    "  --aloud          print every event\n"
    "  --runs N         run N seeds; --minutes M: run for M minutes; --jobs J: J seeds at once (1)\n"
    "  --go-on          continue after a failure; print one line for each\n"
    "  --worlds KIND    all, neoset, database (NeoSets with a primary, hooks or a PDB),\n"
    "                   drains (those with the eviction webhook),\n"
    "                   coupled (members that depend on each other), resize (of volumes)\n"
    "                   or admission (slow admission and failovers)\n"
    "  --invariant N    check only this invariant\n"
    "  --avoid NAME     leave out this operation (see --list-operations)\n"
    "  --plain          only NeoSets, without the operations of draw_more.c\n"
    "  --plant NAME     inject this bug (see --list-plants)\n"
    "  --planted        find a seed that detects each bug, or that of --plant; --seed: try only that seed\n"
    "  --with NAME      include this combination, which is known to fail\n";

static bool take_worlds(const char *word)
{
    static const char *const words[] = {[WORLDS_ALL] = "all",         [WORLDS_NEOSET] = "neoset",
                                        [WORLDS_RESIZE] = "resize",   [WORLDS_DATABASE] = "database",
                                        [WORLDS_COUPLED] = "coupled", [WORLDS_ADMISSION] = "admission",
                                        [WORLDS_DRAINS] = "drains"};
    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        if (strcmp(words[i], word) == 0) {
            draw_only((enum world_kind)i);
            return true;
        }
    return false;
}

static void keep_for_replay(const char *word)
{
    size_t used = strlen(options.replay);
    snprintf(options.replay + used, sizeof(options.replay) - used, " %s", word);
}

static bool take_draw_option(const char *name, const char *value)
{
    keep_for_replay(name);
    keep_for_replay(value);
    if (strcmp(name, "--avoid") == 0)
        return draw_avoid(value);
    if (strcmp(name, "--worlds") == 0)
        return take_worlds(value);
    if (strcmp(name, "--invariant") == 0) {
        sought = atoi(value);
        return sought >= 1 && sought <= INVARIANTS;
    }
    if (strcmp(name, "--with") == 0)
        return draw_with(value);
    if (strcmp(name, "--plant") != 0)
        return false;
    options.plant = value;
    return plant_find(value) && plant_set(value);
}

static bool take_option(const char *name, const char *value)
{
    if (strcmp(name, "--seed") == 0) {
        options.seed = strtoull(value, NULL, 0);
        options.has_seed = true;
    } else if (strcmp(name, "--operations") == 0) {
        options.operations = atoi(value);
    } else if (strcmp(name, "--keep") == 0) {
        options.keep = strtoull(value, NULL, 0);
    } else if (strcmp(name, "--runs") == 0) {
        options.runs = atoll(value);
    } else if (strcmp(name, "--minutes") == 0) {
        options.minutes = atof(value);
    } else if (strcmp(name, "--jobs") == 0) {
        options.jobs = atoi(value);
        return options.jobs >= 1 && options.jobs <= JOBS_MAX;
    } else {
        return take_draw_option(name, value);
    }
    return true;
}

/* Worlds as they were first. */
static void be_plain(void)
{
    keep_for_replay("--plain");
    draw_plain();
    draw_avoid("setting");
    draw_only(WORLDS_NEOSET);
}

static bool take_options(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--aloud") == 0)
            options.aloud = true;
        else if (strcmp(argv[i], "--list-plants") == 0)
            options.list = true;
        else if (strcmp(argv[i], "--plain") == 0)
            be_plain();
        else if (strcmp(argv[i], "--list-operations") == 0)
            options.list_operations = true;
        else if (strcmp(argv[i], "--go-on") == 0)
            options.go_on = true;
        else if (strcmp(argv[i], "--planted") == 0)
            options.planted = true;
        else if (i + 1 >= argc || !take_option(argv[i], argv[i + 1]))
            return false;
        else
            i++;
    }
    return true;
}

static void make_base(const struct world *world)
{
    CLEANUP_FREE char *ballast = xasprintf("%s/ballast", world->folder);
    int fd = open(ballast, O_CREAT | O_WRONLY, 0600);
    ENSURE(fd >= 0 && posix_fallocate(fd, 0, 16 << 20) == 0);
    close(fd);
}

/* A life takes and gives back small memory all the time: glibc's quick lists shall hold all of it, and new
 * memory shall come in large pages, for a process that lives so shortly pays for each. What it calls in
 * libraries is looked up once, and not by each life anew. All this is set before a process begins. */
static void begin_prepared(char **argv)
{
    if (getenv("GLIBC_TUNABLES"))
        return;
    setenv("LD_BIND_NOW", "1", 1);
    setenv("GLIBC_TUNABLES", "glibc.malloc.tcache_count=65535:glibc.malloc.hugetlb=1", 1);
    execv("/proc/self/exe", argv);
}

int main(int argc, char **argv)
{
    begin_prepared(argv);
    if (!take_options(argc, argv)) {
        fputs(help, stderr);
        return 2;
    }
    if (options.planted && !plant_set(NULL)) {
        fputs("sim: this build has no planted bugs: make planted\n", stderr);
        return 2;
    }
    for (size_t i = 0; i < plant_count() && options.list; i++)
        printf("%2d %-32s %s\n", plant_at(i)->invariant, plant_at(i)->name, plant_at(i)->sentence);
    for (int kind = 0; kind < OPERATION_KIND_COUNT && options.list_operations; kind++)
        puts(operation_kind_name((enum operation_kind)kind));
    if (options.list || options.list_operations)
        return 0;
    for (int i = 0; i < options.jobs; i++)
        life_prepare(&lives[i], i);
    report = lives->report;
    struct world *world = world_prepare();
    make_base(world);
    world_prepare_journal(world);
    bool one = options.has_seed && options.runs == 0 && options.minutes <= 0;
    int result = options.planted ? run_planted(world) : one ? run_seed(world) : run_many(world);
    life_remove_folder(world->folder);
    return result;
}
