/* SPDX-License-Identifier: Apache-2.0
 *
 * Splits a List as it arrives. Each element of "items" is passed to a callback as soon as it is complete. The
 * rest (kind, metadata) is kept as the envelope. A page of any size therefore needs only the memory of its
 * largest object. This finds only the boundaries; the caller's parser validates the JSON. */
#pragma once

#include "base/buf.h"

enum {
    /* Bytes of one object. etcd accepts 1.5 MiB per request by default. As JSON that can be twice as large,
     * or five times where the limit was raised. */
    LIST_ITEM_MAX = 8 * 1024 * 1024,
    LIST_ENVELOPE_MAX = 1 * 1024 * 1024, /* bytes of everything else */
};

/* text is the element's JSON, valid during the call. Return false to stop. */
typedef bool list_split_item(void *context, const char *text, size_t length);

struct list_split {
    list_split_item *item;
    void *context;
    struct buf element;
    struct buf envelope;
    char key[8]; /* the current top-level key, truncated; key_length is its full length */
    size_t key_length;
    int depth;
    bool in_string;
    bool escaped;
    bool expects_key;
    bool in_items;
    bool in_element;
    bool after_element; /* a comma must come before the next element */
    bool complete;      /* the document's last brace was seen */
};

void list_split_begin(struct list_split *split, list_split_item *item, void *context);
/* Errors: TOO_LARGE; INVALID if the text is not a List; CANCELLED if the callback returned false. */
int list_split_feed(struct list_split *split, const char *bytes, size_t length);
/* The document without its elements, once complete. */
const char *list_split_envelope(const struct list_split *split, size_t *ret_length);
void list_split_done(struct list_split *split);
