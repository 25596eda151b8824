/* SPDX-License-Identifier: Apache-2.0 */
#include "audit/judge/kept_outages.h"

#include <uthash.h>

struct outage_subject {
    const struct audit_journal *journal;
    const char *namespace, *pod, *node, *owner, *reason, *refusal, *revision;
    UT_hash_handle hh;
};

/* The journal's prefix, and then each text. A mark before a text tells NULL from an empty one. */
static void add_key(struct buf *key, const struct pod_outage *outage)
{
    const char *const parts[] = {
        outage->journal->prefix, outage->namespace, outage->pod,          outage->node,
        outage->owner,           outage->reason,    outage->past.refusal, outage->past.revision};
    EACH (part, parts, ARRAY_SIZE(parts)) {
        buf_add_char(key, *part ? '+' : '-');
        if (*part)
            buf_add(key, *part, strlen(*part) + 1);
    }
}

static const struct outage_subject *find_subject(struct outage_texts *texts, const struct pod_outage *outage)
{
    CLEANUP_BUF struct buf key = BUF_INIT(SIZE_MAX);
    add_key(&key, outage);
    struct outage_subject *subject = NULL;
    HASH_FIND(hh, texts->subjects, buf_text(&key), key.length, subject);
    if (subject)
        return subject;
    struct arena *arena = &texts->arena;
    subject = xmalloc(sizeof *subject);
    *subject = (struct outage_subject){.journal = outage->journal,
                                       .namespace = arena_copy_text(arena, outage->namespace),
                                       .pod = arena_copy_text(arena, outage->pod),
                                       .node = arena_copy_text(arena, outage->node),
                                       .owner = arena_copy_text(arena, outage->owner),
                                       .reason = arena_copy_text(arena, outage->reason),
                                       .refusal = arena_copy_text(arena, outage->past.refusal),
                                       .revision = arena_copy_text(arena, outage->past.revision)};
    const void *kept_key = arena_copy(arena, buf_text(&key), key.length);
    HASH_ADD_KEYPTR(hh, texts->subjects, kept_key, key.length, subject);
    return subject;
}

struct kept_outage outage_keep(struct outage_texts *texts, const struct pod_outage *outage)
{
    return (struct kept_outage){.subject = find_subject(texts, outage),
                                .down_us = outage->down_us,
                                .up_us = outage->up_us,
                                .served_us = outage->served_us,
                                .seq = outage->seq,
                                .noted_us = outage->noted_us,
                                .exit_code = outage->exit_code,
                                .ready_down = outage->ready_down,
                                .ready_up = outage->ready_up,
                                .replicas = outage->replicas,
                                .bound = (uint8_t)outage->bound,
                                .is_past = outage->is_past,
                                .is_open = outage->is_open,
                                .is_update = outage->is_update,
                                .is_flapping = outage->is_flapping,
                                .is_removed = outage->is_removed,
                                .has_members = outage->has_members,
                                .lacks_note = outage->lacks_note,
                                .tracks_primary = outage->tracks_primary,
                                .predates = outage->predates,
                                .was_replaced = outage->past.was_replaced,
                                .is_uncounted = outage->past.is_uncounted};
}

struct pod_outage outage_restore(const struct kept_outage *kept, struct part_ref operation)
{
    const struct outage_subject *subject = kept->subject;
    return (struct pod_outage){.operation = operation,
                               .journal = subject->journal,
                               .namespace = subject->namespace,
                               .pod = subject->pod,
                               .node = subject->node,
                               .owner = subject->owner,
                               .reason = subject->reason,
                               .down_us = kept->down_us,
                               .up_us = kept->up_us,
                               .served_us = kept->served_us,
                               .seq = kept->seq,
                               .noted_us = kept->noted_us,
                               .exit_code = kept->exit_code,
                               .ready_down = kept->ready_down,
                               .ready_up = kept->ready_up,
                               .replicas = kept->replicas,
                               .bound = (enum bound)kept->bound,
                               .is_past = kept->is_past,
                               .is_open = kept->is_open,
                               .is_update = kept->is_update,
                               .is_flapping = kept->is_flapping,
                               .is_removed = kept->is_removed,
                               .has_members = kept->has_members,
                               .lacks_note = kept->lacks_note,
                               .tracks_primary = kept->tracks_primary,
                               .predates = kept->predates,
                               .past = {.refusal = subject->refusal,
                                        .revision = subject->revision,
                                        .was_replaced = kept->was_replaced,
                                        .is_uncounted = kept->is_uncounted}};
}

void outage_texts_done(struct outage_texts *texts)
{
    FREE_TABLE(texts->subjects, free);
    arena_done(&texts->arena);
}
