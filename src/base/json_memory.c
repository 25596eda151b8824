/* SPDX-License-Identifier: Apache-2.0 */
#include "base/json_memory.h"

enum { CHUNK_MIN = 512, CHUNK_MAX = 32 * 1024 };

static_assert(sizeof(struct json_chunk) % alignof(cJSON) == 0, "blocks are aligned for nodes");
static_assert(sizeof(struct json_block) % alignof(cJSON) == 0, "what is in them too");

static inline void chunk_release(struct json_chunk *chunk)
{
    ENSURE(chunk->live > 0);
    if (--chunk->live == 0)
        free(chunk);
}

static struct json_chunk *chunk_make(size_t size)
{
    struct json_chunk *chunk = xmalloc(sizeof(*chunk) + size);
    *chunk = (struct json_chunk){.live = 1, .size = size};
    return chunk;
}

void json_memory_begin(struct json_memory *memory, size_t expected)
{
    *memory = (struct json_memory){.next_size = MIN(MAX(expected, (size_t)CHUNK_MIN), (size_t)CHUNK_MAX)};
}

void json_memory_grow(struct json_memory *memory, size_t needed)
{
    json_memory_done(memory);
    memory->chunk = chunk_make(MEMORY_IS_SANITIZED ? needed : MAX(memory->next_size, needed));
    memory->next_size = MIN(2 * memory->next_size, (size_t)CHUNK_MAX);
}

void json_memory_done(struct json_memory *memory)
{
    if (memory->chunk)
        chunk_release(STEAL(memory->chunk));
}

/* --- cJSON's hooks -------------------------------------------------------------------------------------- */

/* Each reconcile builds and frees hundreds of small nodes, and malloc keeps only seven of a size at hand. So
 * each thread keeps some blocks of one size. Instead of a chunk, they point to `small_block`. A
 * thread that ends loses its spares, but ours last as long as the process. */
enum { SMALL_SIZE = 128, SPARES_MAX = 512 };
static struct json_chunk small_block;
static thread_local struct {
    struct json_block *blocks[SPARES_MAX];
    size_t count;
} spares;

static void *take_alone(size_t size)
{
    bool is_small = size <= SMALL_SIZE && !MEMORY_IS_SANITIZED;
    if (is_small && spares.count)
        return spares.blocks[--spares.count]->bytes;
    struct json_block *block = xmalloc(json_block_size(is_small ? SMALL_SIZE : size));
    block->chunk = is_small ? &small_block : NULL;
    return block->bytes;
}

static inline void give_back(void *bytes)
{
    if (!bytes)
        return;
    struct json_block *block =
        (struct json_block *)(void *)((char *)bytes - offsetof(struct json_block, bytes));
    if (block->chunk == &small_block && spares.count < SPARES_MAX)
        spares.blocks[spares.count++] = block;
    else if (block->chunk && block->chunk != &small_block)
        chunk_release(block->chunk);
    else
        free(block);
}

cJSON *json_memory_take_lone_node(int type, size_t key_size, size_t text_size)
{
    return json_begin_node(take_alone(sizeof(cJSON) + key_size + text_size), type, key_size, text_size);
}

void json_memory_delete(cJSON *tree)
{
    for (cJSON *node = tree, *next; node; node = next) {
        next = node->next;
        if (!(node->type & cJSON_IsReference)) {
            if (node->child)
                json_memory_delete(node->child);
            give_back(node->valuestring);
        }
        if (!(node->type & cJSON_StringIsConst))
            give_back(node->string);
        give_back(node);
    }
}

/* Runs before main(), and so before any tree exists. A block from cJSON's default allocator lacks our header,
 * and give_back() could not free it. */
__attribute__((constructor)) static void give_hooks(void)
{
    cJSON_InitHooks(&(cJSON_Hooks){.malloc_fn = take_alone, .free_fn = give_back});
}
