/* SPDX-License-Identifier: Apache-2.0
 *
 * Decodes an HTTP status and a Status body into a kube_answer. Sends no request and reads no clock. Only
 * src/kube includes this. */
#pragma once

#include "kube/client.h"

/* A kube_answer and what it owns. */
struct kube_decoded {
    struct kube_answer answer;
    cJSON *tree; /* body */
    char *text;  /* the message, unless that points into tree */
};

enum kube_decode_mode {
    KUBE_DECODE_READ,   /* a 2xx needs its whole body */
    KUBE_DECODE_WRITE,  /* a 2xx is a success even with a truncated body; skips managedFields */
    KUBE_DECODE_ASK,    /* the same with managedFields */
    KUBE_DECODE_STREAM, /* a 2xx body was passed to on_data */
};

/* Fills *ret, which borrows from http and owns the rest until kube_decoded_done. */
void kube_decode(const struct http_answer *http, enum kube_decode_mode mode, struct kube_decoded *ret);
/* Fills *ret for a request that got no response. sentence is copied. */
void kube_decode_none(enum kube_outcome outcome, enum error_code code, const char *sentence,
                      struct kube_decoded *ret);
/* Decodes the Status of a watch's ERROR event. Takes ownership of status. */
void kube_decode_status(cJSON *status, struct kube_decoded *ret);
/* Appends note to the message and rebuilds the summary. note must not contain secrets. */
void kube_decoded_add_note(struct kube_decoded *decoded, const char *note);
void kube_decoded_done(struct kube_decoded *decoded);

/* Whether the message or summary of a 403 is from an admission policy or webhook, not from RBAC. */
bool kube_is_admission_denial(const char *text);
/* Whether the API server could not get a response from an admission webhook. */
bool kube_is_webhook_failure(const struct kube_answer *answer);
/* In the API server's message, the words of the webhook or policy itself, or NULL. They may quote the object,
 * so they must not be stored. */
const char *kube_denial_message(const char *text);
/* A 404 that comes from the API server and is about the object, not about its resource. */
bool kube_answer_is_absent(const struct kube_answer *answer);
/* RBAC refused the request, and not admission or a quota. */
bool kube_lacks_permission(const struct kube_answer *answer);
/* An error message if these first bytes of a body look like a web page, else NULL. */
const char *kube_stranger_of_body(const char *bytes, size_t length);
/* Copies the first line of text as printable UTF-8, with '?' for invalid bytes. Writes at most size - 1 bytes
 * and a NUL, and never splits a character. */
void kube_first_line(const char *text, char *line, size_t size);
