/* SPDX-License-Identifier: Apache-2.0
 *
 * Limits a report to one cluster, because a user's journal has the operations of all. Only neosetctl
 * records its cluster. A controller's is known by the UIDs of its objects.
 *
 * Example: alice resized a NeoSet db in staging and one in production. The controller's journal has the
 * UID that only the second resize wrote to, so the first is left out. */
#include "audit/render/postmortem/review.h"
#include "audit/render/report/rows.h"
#include "journal/history.h"

/* How well an operation shows that its cluster is the one to report on, from least to most. */
enum relevance { CONTRADICTED, UNKNOWN, SHARED, ASKED };

static const cJSON *cluster_of(const struct whole_operation *operation)
{
    return json_get(operation->detail, HISTORY_CLUSTER);
}

static bool is_same_cluster(const cJSON *a, const cJSON *b)
{
    bool has_uids = json_str(a, "uid") && str_equal(json_str(a, "namespace"), json_str(b, "namespace"));
    const char *key = has_uids ? "uid" : "server";
    return str_equal(json_str(a, key), json_str(b, key));
}

struct comparison {
    const struct review *review;
    enum relevance relevance;
};

static bool is_about_target(const struct whole_operation *operation, const struct journal_entry *intent)
{
    const struct journal_operation_record *record = &operation->record;
    return str_equal(record->object, intent->object) && str_equal(record->name, intent->name) &&
           str_equal(record->namespace, intent->namespace);
}

static bool compare_step(void *context, const struct journal_step_record *step)
{
    struct comparison *comparison = context;
    const struct journal_entry *intent = &step->intent;
    if (!intent->uid)
        return true;
    EACH (other, comparison->review->operations, comparison->review->operation_count) {
        const char *identity = json_str(other->detail, HISTORY_IDENTITY);
        bool is_of_controller = identity && !cluster_of(other);
        if (!is_of_controller || !is_about_target(other, intent))
            continue;
        if (str_starts_with(identity, intent->uid)) {
            comparison->relevance = SHARED;
            return false;
        }
        /* A StatefulSet gets a new UID with each resize. */
        if (!str_equal(intent->object, "StatefulSet"))
            comparison->relevance = CONTRADICTED;
    }
    return true;
}

static bool is_known_cluster(const struct whole_operation *operation, const char *known)
{
    return known && (str_equal(known, POSTMORTEM_ANY_CLUSTER) || str_equal(operation->cluster, known) ||
                     str_equal(operation->server, known));
}

/* The most relevant cluster, and among equals that of the newest operation. NULL: none is the controller's. A
 * journal that the user did not name counts only with proof. */
static int choose_cluster(const struct review *review, struct part_ref asked, const char *known,
                          const cJSON **ret, struct error **err)
{
    enum relevance best = UNKNOWN;
    const struct whole_operation *subject = review_find_operation(review, asked);
    EACH (operation, review->operations, review->operation_count) {
        struct comparison comparison = {review, UNKNOWN};
        if (!cluster_of(operation))
            continue;
        int r = journal_read_steps(operation->journal->reader,
                                   &(struct journal_step_filter){.operation = operation->record.id},
                                   compare_step, &comparison, err);
        if (r < 0)
            return r;
        bool is_shared = is_known_cluster(operation, known) ||
                         operation->parts[operation->part_count - 1].journal != operation->journal;
        enum relevance relevance = is_shared ? SHARED : comparison.relevance;
        if (operation == subject)
            relevance = ASKED;
        if (relevance >= best && (relevance >= SHARED || !operation->journal->is_implicit)) {
            best = relevance;
            *ret = cluster_of(operation);
        }
    }
    return 0;
}

static bool is_only_in_own_journals(const struct whole_operation *operation)
{
    return !ANY(part, operation->parts, operation->part_count, !part->journal->is_implicit);
}

int review_keep_one_cluster(struct review *review, struct part_ref asked, const char *known,
                            struct error **err)
{
    const cJSON *chosen = NULL;
    int r = choose_cluster(review, asked, known, &chosen, err);
    if (r < 0)
        return r;
    CLEANUP_FREE char *caveat = NULL;
    size_t kept = 0, foreign = 0;
    EACH_MUTABLE (operation, review->operations, review->operation_count) {
        const char *address = json_str(cluster_of(operation), "server");
        /* Before 0.6, neosetctl recorded no cluster. */
        bool is_unproven = is_only_in_own_journals(operation) &&
                           !(operation->journal == asked.journal && operation->record.id == asked.id);
        if (address ? is_same_cluster(cluster_of(operation), chosen) : !is_unproven) {
            review->operations[kept++] = *operation;
            continue;
        }
        if (!operation->journal->is_implicit) {
            struct phrase id = audit_id_text(review->audit, operation->journal, operation->record.id);
            free(caveat);
            caveat =
                xasprintf("Operations of neosetctl in another cluster are left out (%zu). For a report on "
                          "the newest, at %s, ask for operation %s",
                          ++foreign, address, id.text);
        }
        operation_done(operation);
    }
    review->operation_count = kept;
    if (caveat)
        APPEND(review->caveats, review->caveat_count, arena_copy_text(&review->arena, caveat));
    return 0;
}
