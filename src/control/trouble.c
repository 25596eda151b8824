/* SPDX-License-Identifier: Apache-2.0 */
#include "control/trouble.h"

#include "journal/history.h"
#include "journal/write/notes.h"

#include <uthash.h>

enum { REASON_MAX = 64 };

/* What was already noted about one object. It holds only hashes, so that the memory stays small even if every
 * pod of a cluster fails. */
struct troubled {
    UT_hash_handle hh;
    uint64_t key;
    int64_t operation; /* of the first trouble in this scope that had one */
    uint32_t scope;
    uint32_t count;
    uint32_t seen[TROUBLES_PER_OBJECT];
};

struct trouble_log {
    struct journal *journal;
    struct troubled *objects; /* oldest first */
};

static uint64_t hash_of(const char *first, const char *second, const char *third)
{
    CLEANUP_FREE char *text = xasprintf("%s/%s/%s", first ?: "", second ?: "", third ?: "");
    uint8_t digest[SHA256_SIZE];
    sha256_once(text, strlen(text), digest);
    uint64_t hash = 0;
    memcpy(&hash, digest, sizeof(hash));
    return hash;
}

static struct troubled *find(const struct trouble_log *log, uint64_t key)
{
    struct troubled *object = NULL;
    HASH_FIND(hh, log->objects, &key, sizeof(key), object);
    return object;
}

static void drop(struct trouble_log *log, struct troubled *object)
{
    HASH_DEL(log->objects, object);
    free(object);
}

/* False when the note repeats an earlier one, or its object has reached the limit. A failure stays with the
 * operation in which it began, so an undo is not blamed for it. */
static bool remember(struct trouble_log *log, struct journal_entry *note, const cJSON *detail)
{
    uint64_t key = hash_of(note->object, note->namespace, note->name);
    struct troubled *object = find(log, key);
    if (!object) {
        if (HASH_COUNT(log->objects) == TROUBLE_OBJECTS_MAX)
            drop(log, log->objects);
        object = xcalloc(1, sizeof(*object));
        object->key = key;
        HASH_ADD(hh, log->objects, key, sizeof(key), object);
    }
    uint32_t scope = (uint32_t)hash_of(note->uid, json_str(detail, HISTORY_SCOPE), NULL);
    if (object->scope != scope)
        object->count = 0;
    /* Later troubles of a pod belong to the operation of its first one. Unschedulable does not count as that
     * first one: a new pod often waits for its volume or node, and a crash once it runs is a separate
     * failure. */
    if (object->count == 0 || !object->operation)
        object->operation = str_equal(note->reason, "Unschedulable") ? 0 : note->operation;
    object->scope = scope;
    uint32_t hash = (uint32_t)hash_of(note->reason, json_str(detail, HISTORY_CONTAINER), NULL) ^
                    (uint32_t)json_int64_or(detail, HISTORY_EXIT_CODE, 0);
    if (object->count == TROUBLES_PER_OBJECT || ANY(seen, object->seen, object->count, *seen == hash))
        return false;
    object->seen[object->count++] = hash;
    note->operation = object->operation ?: note->operation;
    return true;
}

static void restore(void *context, const struct journal_entry *note)
{
    struct journal_entry copy = *note;
    CLEANUP_JSON cJSON *detail = NULL;
    if (str_equal(note->action, HISTORY_NOTE_TROUBLE) &&
        json_parse(note->detail, strlen(note->detail), &detail, NULL) == 0)
        (void)remember(context, &copy, detail);
}

struct trouble_log *trouble_log_make(struct journal *journal)
{
    struct trouble_log *log = xcalloc(1, sizeof(*log));
    log->journal = journal;
    journal_recent_notes_each(journal, restore, log);
    return log;
}

void trouble_log_free(struct trouble_log *log)
{
    if (!log)
        return;
    FREE_TABLE(log->objects, free);
    free(log);
}

static bool is_word(const char *text)
{
    size_t length = text ? strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz-") : 0;
    return length > 0 && length <= REASON_MAX && !text[length];
}

void trouble_record(struct trouble_log *log, const struct trouble *trouble)
{
    if (journal_health(log->journal) != JOURNAL_WELL)
        return;
    struct journal_entry note = {.operation = trouble->operation,
                                 .action = HISTORY_NOTE_TROUBLE,
                                 .object = trouble->object,
                                 .namespace = trouble->namespace,
                                 .name = trouble->name,
                                 .uid = trouble->uid,
                                 .reason = is_word(trouble->reason) ? trouble->reason : "Unknown"};
    CLEANUP_JSON cJSON *detail = json_new_object();
    json_add_str(detail, HISTORY_OWNER, trouble->owner);
    json_add_str(detail, HISTORY_REASON, note.reason);
    if (trouble->container)
        json_add_str(detail, HISTORY_CONTAINER, trouble->container);
    if (trouble->node)
        json_add_str(detail, HISTORY_NODE, trouble->node);
    if (trouble->message)
        json_add_str(detail, HISTORY_MESSAGE, trouble->message);
    if (trouble->predates)
        json_add_int64(detail, HISTORY_PREDATES, trouble->predates);
    if (trouble->release)
        json_add_item(detail, HISTORY_RELEASE, json_copy(trouble->release));
    if (trouble->has_exit_code)
        json_add_int64(detail, HISTORY_EXIT_CODE, trouble->exit_code);
    if (trouble->scope)
        json_add_str(detail, HISTORY_SCOPE, trouble->scope);
    if (remember(log, &note, detail))
        journal_note(log->journal, note, detail);
}

int64_t trouble_operation(const struct trouble_log *log, const char *object, const char *namespace,
                          const char *name)
{
    const struct troubled *found = find(log, hash_of(object, namespace, name));
    return found ? found->operation : 0;
}

void trouble_forget(struct trouble_log *log, const char *object, const char *namespace, const char *name)
{
    struct troubled *found = log->objects ? find(log, hash_of(object, namespace, name)) : NULL;
    if (found)
        drop(log, found);
}
