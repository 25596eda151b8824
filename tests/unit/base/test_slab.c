/* SPDX-License-Identifier: Apache-2.0 */
#include "base/slab.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { COUNT = 200 };

static struct slabs slabs;

static uint8_t *take_and_fill(size_t size, uint8_t value)
{
    uint8_t *block = slab_alloc(&slabs, size);
    assert_int_equal((uintptr_t)block % alignof(int64_t), 0);
    for (size_t i = 0; i < size; i++)
        assert_int_equal(block[i], 0);
    return memset(block, value, size);
}

static void check_and_free(uint8_t *block, size_t size, uint8_t value)
{
    for (size_t i = 0; i < size; i++)
        assert_int_equal(block[i], value);
    slab_free(block);
}

static void blocks_are_zeroed_and_do_not_overlap(void **state)
{
    (void)state;
    static const size_t sizes[] = {0, 1, 8, 9, 500, 2024, 2025, 5000};
    for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
        uint8_t *blocks[COUNT];
        for (size_t j = 0; j < COUNT; j++)
            blocks[j] = take_and_fill(sizes[i], (uint8_t)(j + 1));
        for (size_t j = 0; j < COUNT; j += 3)
            check_and_free(blocks[j], sizes[i], (uint8_t)(j + 1));
        for (size_t j = 0; j < COUNT; j += 3)
            blocks[j] = take_and_fill(sizes[i], (uint8_t)(j + 1));
        for (size_t j = 0; j < COUNT; j++)
            check_and_free(blocks[j], sizes[i], (uint8_t)(j + 1));
    }
    slab_free(NULL);
}

static void a_hole_is_filled_before_new_memory_is_taken(void **state)
{
    (void)state;
    if (MEMORY_IS_SANITIZED)
        skip();
    void *blocks[256];
    for (size_t i = 0; i < ARRAY_SIZE(blocks); i++)
        blocks[i] = slab_alloc(&slabs, 100);
    uintptr_t hole = (uintptr_t)blocks[40];
    slab_free(blocks[40]);
    blocks[40] = slab_alloc(&slabs, 100);
    assert_int_equal((uintptr_t)blocks[40], hole);
    for (size_t i = 0; i < ARRAY_SIZE(blocks); i++)
        slab_free(blocks[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(blocks_are_zeroed_and_do_not_overlap),
        cmocka_unit_test(a_hole_is_filled_before_new_memory_is_taken),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
