/* SPDX-License-Identifier: Apache-2.0
 *
 * Makes fake/neoset-controller crash in the middle of a reconciler's work. The linker wraps these functions,
 * so nothing here tells the product which object it was. The file $NEOSET_CRASH_FILE holds "PLACE NAME HOW",
 * where NAME is a glob. It is read each time, so that a test can remove the bug. */
#include "control/gateway/response.h"
#include "kube/object.h"
#include "neoset/model/cache/cache.h"
#include "neoset/plan/plan.h"
#include "observer/internal.h"
#include "volume/converge/converge.h"

#include <fnmatch.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,misc-no-recursion,readability-identifier-naming)
 */
static size_t recurse(size_t depth)
{
    volatile size_t frame[64] = {depth};
    return depth == SIZE_MAX ? 0 : recurse(depth + 1) + frame[0];
}

static void write_to_mapping(int protection)
{
    *(volatile char *)mmap(NULL, 1, protection, MAP_SHARED, memfd_create("empty", 0), 0) = 0;
}

static void crash(const char *how)
{
    if (str_equal(how, "segfault"))
        write_to_mapping(PROT_NONE);
    if (str_equal(how, "full-disk"))
        write_to_mapping(PROT_WRITE); /* no block backs the page */
    if (str_equal(how, "stack-overflow"))
        recurse(0);
    if (str_equal(how, "out-of-memory"))
        free(xmalloc(SIZE_MAX / 2));
    if (str_equal(how, "hang")) {
        fputs("hanging\n", stderr);
        for (;;)
            pause();
    }
    UNREACHABLE();
}

static void reach(const char *place, const char *name)
{
    char wanted[64], pattern[64], how[64];
    FILE *file = fopen(getenv("NEOSET_CRASH_FILE") ?: "", "re");
    if (!file)
        return;
    int count = fscanf(file, "%63s %63s %63s", wanted, pattern, how);
    fclose(file);
    if (count == 3 && str_equal(wanted, place) && fnmatch(pattern, name ?: "", 0) == 0)
        crash(how);
}

/* tools/make/tests.mk finds these lines. */
#define WRAP(function) typeof(function) __real_##function, __wrap_##function

WRAP(neoset_plan);
void __wrap_neoset_plan(const struct neoset_snapshot *snapshot, struct neoset_decision *ret)
{
    reach("plan", snapshot->set->name);
    __real_neoset_plan(snapshot, ret);
}

WRAP(neoset_as_peer);
void __wrap_neoset_as_peer(const struct neoset_snapshot *snapshot, struct peer *peer)
{
    reach("peer", snapshot->set->name);
    __real_neoset_as_peer(snapshot, peer);
}

WRAP(cache_take);
void __wrap_cache_take(struct neoset_cache *cache, enum kube_resource resource, const cJSON *object,
                       uint32_t mark, int64_t wall_us, int64_t boot_us)
{
    reach(kube_resource_id(resource), kube_object_name(object));
    __real_cache_take(cache, resource, object, mark, wall_us, boot_us);
}

WRAP(response_classify);
enum response_class __wrap_response_classify(enum step_kind kind, const struct response_target *target,
                                             const struct kube_answer *answer)
{
    reach("response", target->name);
    return __real_response_classify(kind, target, answer);
}

WRAP(response_is_target);
bool __wrap_response_is_target(const cJSON *body, const struct response_target *target)
{
    reach("response", target->name);
    return __real_response_is_target(body, target);
}

WRAP(subject_note);
int64_t __wrap_subject_note(const struct observer *observer, const struct subject *subject,
                            const char *action, cJSON *detail)
{
    reach("note", subject->workload->name);
    return __real_subject_note(observer, subject, action, detail);
}

WRAP(converge_next);
void __wrap_converge_next(struct converge *converge, struct converge_action *ret)
{
    reach("resize", NULL);
    __real_converge_next(converge, ret);
}

#if NEOSET_BRIDGE
#include "gitlab/release/chart/render.h"
#include "gitlab/secrets/fill.h"

WRAP(chart_object_tree);
cJSON *__wrap_chart_object_tree(const struct chart_object *object)
{
    reach("release", NULL);
    return __real_chart_object_tree(object);
}

WRAP(chart_render_parse);
int __wrap_chart_render_parse(const char *text, size_t length, const char *namespace,
                              struct chart_render **ret, struct error **err)
{
    reach("render", NULL);
    return __real_chart_render_parse(text, length, namespace, ret, err);
}

WRAP(secrets_fill_run);
void __wrap_secrets_fill_run(struct secrets_fill *fill)
{
    reach("generate", NULL);
    __real_secrets_fill_run(fill);
}
#endif
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,misc-no-recursion,readability-identifier-naming)
 */
