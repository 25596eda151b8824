/* SPDX-License-Identifier: Apache-2.0
 *
 * The list of events, and helpers that fill one in.
 *
 * Example: events_tell() with the verb "was deleted" and the target db-1 appends "Pod db-1 was deleted". */
#include "audit/tell/event.h"

const char *event_type_text(enum event_type type)
{
#define X(name, text) text,
    static const char *const texts[] = {EVENT_TYPES(X)};
#undef X
    return texts[type];
}

const char *event_severity_text(enum event_severity severity)
{
    static const char *const texts[] = {"info", "warning", "error"};
    return texts[severity];
}

enum sheet_tone event_severity_tone(enum event_severity severity)
{
    static const enum sheet_tone tones[] = {TONE_NONE, TONE_WARN, TONE_BAD};
    return tones[severity];
}

/* An event outlives the operation that it was read from, so it copies its strings. They share one allocation
 * with the message, because a chronology can have a million events. */
void events_add(struct events *events, struct event event, const char *format, ...)
{
    CLEANUP_FREE char *message = FORMAT_ARGUMENTS(format);
    const char **texts[] = {&event.namespace, &event.owner, &event.kind,   &event.name,
                            &event.actor,     &event.label, &event.detail, &event.cluster,
                            &event.user,      &event.image, &event.fact};
    size_t size = strlen(message) + 1;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        size += *texts[i] ? strlen(*texts[i]) + 1 : 0;
    event.message = xmalloc(size);
    char *next = stpcpy(event.message, message) + 1;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        const char *text = *texts[i];
        if (!text)
            continue;
        *texts[i] = next;
        next = stpcpy(next, text) + 1;
    }
    event.order = events->added++;
    APPEND(events->items, events->count, event);
}

void events_tell(struct events *events, struct event event, const char *details, const char *format, ...)
{
    CLEANUP_FREE char *verb = FORMAT_ARGUMENTS(format);
    events_add(events, event, "%s %s %s%s%s%s", event_kind_text(&event), event.name, verb,
               event.image ? " " : "", event.image ?: "", details ?: "");
}

int events_compare_workloads(const struct event *left, const struct event *right)
{
    return strcmp(left->owner ?: "", right->owner ?: "")
               ?: strcmp(left->namespace ?: "", right->namespace ?: "");
}

void events_done(struct events *events)
{
    EACH (event, events->items, events->count)
        free(event->message);
    free(events->items);
    *events = (struct events){0};
}

struct event event_of_operation(const struct whole_operation *operation, enum event_type type, int64_t at_us)
{
    return (struct event){.type = type,
                          .at_us = at_us,
                          .namespace = operation->record.namespace,
                          .owner = operation->owner,
                          .cluster = operation->cluster,
                          .kind = operation->record.object,
                          .name = operation->record.name,
                          .operation = {operation->journal, operation->record.id}};
}

struct event event_of_entry(const struct whole_operation *operation, enum event_type type,
                            const struct journal_entry *entry)
{
    struct event event = event_of_operation(operation, type, entry->at_us);
    if (entry->object && entry->name) {
        event.kind = entry->object;
        event.name = entry->name;
    }
    return event;
}

void event_set_duration(struct event *event, int64_t duration_us, enum bound bound)
{
    event->has_duration = true;
    event->duration_us = duration_us;
    event->bound = bound;
}

void event_set_problem(struct event *event, enum event_severity severity, const char *label)
{
    event->severity = severity;
    event->label = label;
    event->tone = event_severity_tone(severity);
}
