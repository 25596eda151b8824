/* SPDX-License-Identifier: Apache-2.0
 *
 * Where the nodes and texts of cJSON trees live. A tree that is read or copied takes a block for each node,
 * with its texts, from a few large chunks; a chunk goes back when the last of its blocks is freed. cJSON
 * itself, whose hooks these are from before main(), gets blocks of their own: trees may be changed and mixed
 * as ever, and cJSON_Delete() frees either kind. No locks: two threads never share a tree. Only json*.c
 * includes this. */
#pragma once

#include "base/alloc.h"

#include <cjson/cJSON.h>

struct json_chunk {
    size_t live; /* blocks that are not freed; the builder counts as one */
    size_t used;
    size_t size; /* of bytes */
    char bytes[];
};

struct json_block {
    struct json_chunk *chunk; /* NULL: allocated alone */
    char bytes[];
};

/* What one builder of a tree takes blocks from; it may free blocks meanwhile. */
struct json_memory {
    struct json_chunk *chunk; /* the newest; held until json_memory_done() */
    size_t next_size;         /* bytes, of the next one */
};

/* expected: bytes that the tree will need, a guess. */
void json_memory_begin(struct json_memory *memory, size_t expected);
/* A node without neighbours and its texts in one block: string has room for key_size bytes and valuestring
 * for text_size, both not cleared, or is NULL for 0. cJSON_Delete() frees it; a container has no text. */
static inline cJSON *json_memory_take_node(struct json_memory *memory, int type, size_t key_size,
                                           size_t text_size);
/* The same in a block of its own. */
cJSON *json_memory_take_lone_node(int type, size_t key_size, size_t text_size);
/* Frees a tree of either kind, and those that follow it, as cJSON_Delete() does, but knows the blocks. */
void json_memory_delete(cJSON *tree);
/* No block is taken any more; those that were taken live on. */
void json_memory_done(struct json_memory *memory);

/* --- inline, because the parser calls it for every node ------------------------------------------------- */

/* Begins a chunk with room for at least so many bytes. */
void json_memory_grow(struct json_memory *memory, size_t needed);

static inline size_t json_block_size(size_t size)
{
    ENSURE(size <= SIZE_MAX / 2);
    return sizeof(struct json_block) + ((size + alignof(cJSON) - 1) & ~(alignof(cJSON) - 1));
}

static inline cJSON *json_begin_node(void *bytes, int type, size_t key_size, size_t text_size)
{
    cJSON *node = bytes;
    char *texts = (char *)(node + 1);
    *node = (cJSON){.type = type};
    /* So marked, cJSON_Delete() does not free them by themselves, and a new key takes the old one's place. */
    if (key_size) {
        node->type |= cJSON_StringIsConst;
        node->string = texts;
    }
    if (text_size) {
        node->type |= cJSON_IsReference;
        node->valuestring = texts + key_size;
    }
    return node;
}

static inline cJSON *json_memory_take_node(struct json_memory *memory, int type, size_t key_size,
                                           size_t text_size)
{
    size_t needed = json_block_size(sizeof(cJSON) + key_size + text_size);
    if (!memory->chunk || memory->chunk->size - memory->chunk->used < needed)
        json_memory_grow(memory, needed);
    struct json_chunk *chunk = memory->chunk;
    struct json_block *block = (struct json_block *)(void *)(chunk->bytes + chunk->used);
    block->chunk = chunk;
    chunk->used += needed;
    chunk->live++;
    return json_begin_node(block->bytes, type, key_size, text_size);
}
