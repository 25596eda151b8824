/* SPDX-License-Identifier: Apache-2.0
 *
 * The reader's rows live during a callback only; these copies keep the strings behind the struct, in one
 * allocation. */
#include "audit/load/record.h"

/* Where the strings of a copy go. If `at` is NULL, only the room is summed up. */
struct packer {
    char *at;
    size_t room;
};

static const void *pack_bytes(struct packer *packer, const void *bytes, size_t size)
{
    packer->room += size;
    return packer->at ? memcpy(packer->at + packer->room - size, bytes, size) : bytes;
}

static void pack(struct packer *packer, const char **text)
{
    if (*text)
        *text = pack_bytes(packer, *text, strlen(*text) + 1);
}

static void pack_entry(struct packer *packer, struct journal_entry *row)
{
    pack(packer, &row->action);
    pack(packer, &row->object);
    pack(packer, &row->namespace);
    pack(packer, &row->name);
    pack(packer, &row->uid);
    pack(packer, &row->version);
    pack(packer, &row->audit_id);
    pack(packer, &row->reason);
    pack(packer, &row->detail);
    row->digest = row->digest ? pack_bytes(packer, row->digest, SHA256_SIZE) : NULL;
    row->hash = row->hash ? pack_bytes(packer, row->hash, SHA256_SIZE) : NULL;
}

static void pack_operation(struct packer *packer, struct journal_operation_record *row)
{
    pack(packer, &row->kind);
    pack(packer, &row->object);
    pack(packer, &row->namespace);
    pack(packer, &row->name);
    pack(packer, &row->come_from);
    pack(packer, &row->go_to);
    pack(packer, &row->outcome);
}

static void pack_step(struct packer *packer, struct journal_step_record *row)
{
    pack_entry(packer, &row->intent);
    if (row->has_outcome)
        pack_entry(packer, &row->outcome);
    pack(packer, &row->key);
}

static void pack_wait(struct packer *packer, struct journal_wait_record *row)
{
    pack_entry(packer, &row->begin);
    if (row->has_end)
        pack_entry(packer, &row->end);
    pack(packer, &row->outcome);
}

static void pack_run(struct packer *packer, struct journal_run_record *row)
{
    pack(packer, &row->nonce);
    pack(packer, &row->identity);
    pack(packer, &row->version);
    pack(packer, &row->stop_reason);
}

#define DEFINE_COPY(type, name)                                                                              \
    struct type *record_copy_##name(const struct type *original)                                             \
    {                                                                                                        \
        struct type scratch = *original;                                                                     \
        struct packer measure = {0};                                                                         \
        pack_##name(&measure, &scratch);                                                                     \
        struct type *copy = xmalloc(sizeof *copy + measure.room);                                            \
        *copy = *original;                                                                                   \
        struct packer packer = {.at = (char *)(copy + 1)};                                                   \
        pack_##name(&packer, copy);                                                                          \
        POST(packer.room == measure.room);                                                                   \
        return copy;                                                                                         \
    }

DEFINE_COPY(journal_entry, entry)
DEFINE_COPY(journal_operation_record, operation)
DEFINE_COPY(journal_step_record, step)
DEFINE_COPY(journal_wait_record, wait)
DEFINE_COPY(journal_run_record, run)
