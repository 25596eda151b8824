/* SPDX-License-Identifier: Apache-2.0
 *
 * Parses one line of a watch stream. No I/O. Only src/kube and tests include this. */
#pragma once

#include "base/json.h"

enum kube_event_type {
    KUBE_EVENT_ADDED,
    KUBE_EVENT_MODIFIED,
    KUBE_EVENT_DELETED,
    KUBE_EVENT_BOOKMARK,
    KUBE_EVENT_ERROR, /* object is a Status */
};

struct kube_event {
    enum kube_event_type type;
    cJSON *tree;
    cJSON *object;       /* in tree */
    const char *version; /* the object's resourceVersion, in tree; NULL for an error */
};

/* Parses only the metadata, without managedFields, of the object in an ADDED or MODIFIED event. That is much
 * faster than a full parse, and ignores the rest of the line. Returns NULL for any other line, which needs
 * kube_event_parse(). The caller frees the object. */
cJSON *kube_event_peek(const char *line, size_t length);
/* Guesses the object's resourceVersion by searching the text for that key. No string value can match, because
 * quotes inside strings are escaped. False if there is none, or if it does not fit in `room` bytes. */
bool kube_event_guess_version(const char *line, size_t length, char *version, size_t room);
/* Returns -ERROR_INVALID with a message that does not quote the line. Free *ret with kube_event_done(). */
int kube_event_parse(const char *line, size_t length, bool keeps_managed_fields, struct kube_event *ret,
                     struct error **err);
void kube_event_done(struct kube_event *event);
