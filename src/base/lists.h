/* SPDX-License-Identifier: Apache-2.0
 *
 * Loops and searches over arrays, hash tables, and lists of words or arguments. */
#pragma once

#include "base/alloc.h"

/* A loop that declares `item`, which points to each item in turn. The count may change in it, but the array
 * may not move. */
#define EACH(item, items, count) EACH_OF_TYPE(const typeof(*(items)), item, items, count)
#define EACH_MUTABLE(item, items, count) EACH_OF_TYPE(typeof(*(items)), item, items, count)
#define EACH_OF_TYPE(type, item, items, count)                                                               \
    for (type *item = (items), *const item##_first_ = item; item < item##_first_ + (count);                  \
         ENSURE(item##_first_ == (items)), item++)

/* The first item for which the condition holds, or NULL. */
#define FIND(item, items, count, condition)                                                                  \
    FIRST_OF(const typeof(*(items)), item, EACH (item, items, count), condition)
#define ANY(item, items, count, condition) (FIND(item, items, count, condition) != NULL)
#define FIRST_OF(type, item, loop, condition)                                                                \
    ({                                                                                                       \
        type *item##_found_ = NULL;                                                                          \
        loop if (condition)                                                                                  \
        {                                                                                                    \
            item##_found_ = item;                                                                            \
            break;                                                                                           \
        }                                                                                                    \
        (item##_found_);                                                                                     \
    })

/* Keeps the items for which the condition holds, in their order. In the condition, `item` points to each. */
#define KEEP_IF(items, count, item, condition)                                                               \
    do {                                                                                                     \
        size_t kept_ = 0;                                                                                    \
        for (size_t index_ = 0; index_ < (count); index_++) {                                                \
            const typeof(*(items)) *(item) = &(items)[index_];                                               \
            if (condition)                                                                                   \
                (items)[kept_++] = *(item);                                                                  \
        }                                                                                                    \
        (count) = kept_;                                                                                     \
    } while (0)

/* Keeps the first of each run of items that compare as equal. */
#define DROP_REPEATS(items, count, compare)                                                                  \
    KEEP_IF(items, count, item_, kept_ == 0 || (compare)(&(items)[kept_ - 1], item_) != 0)

/* A binary search for the number of items for which the condition holds. Those must come first. */
#define COUNT_LEADING(items, count, item, condition)                                                         \
    ({                                                                                                       \
        size_t low_ = 0;                                                                                     \
        for (size_t high_ = (count); low_ < high_;) {                                                        \
            size_t middle_ = low_ + (high_ - low_) / 2;                                                      \
            const typeof(*(items)) *(item) = &(items)[middle_];                                              \
            if (condition)                                                                                   \
                low_ = middle_ + 1;                                                                          \
            else                                                                                             \
                high_ = middle_;                                                                             \
        }                                                                                                    \
        low_;                                                                                                \
    })

/* Empties a table of uthash, and calls free_item() for each of its items. */
#define FREE_TABLE(table, free_item)                                                                         \
    do {                                                                                                     \
        typeof(table) next_ = (table);                                                                       \
        HASH_CLEAR(hh, table);                                                                               \
        while (next_) {                                                                                      \
            typeof(table) item_ = next_;                                                                     \
            next_ = item_->hh.next;                                                                          \
            (free_item)(item_);                                                                              \
        }                                                                                                    \
    } while (0)

/* The text may be NULL. */
#define IS_ONE_OF(text, ...) str_is_listed((text), (const char *const[]){__VA_ARGS__, NULL})
static inline bool str_is_listed(const char *text, const char *const *list)
{
    while (*list && !str_equal(text, *list))
        list++;
    return *list != NULL;
}

/* In a function with the parameters `format, ...`: their text, which the caller frees. */
#define FORMAT_ARGUMENTS(format)                                                                             \
    ({                                                                                                       \
        va_list arguments_;                                                                                  \
        va_start(arguments_, format);                                                                        \
        char *text_ = xvasprintf(format, arguments_);                                                        \
        va_end(arguments_);                                                                                  \
        text_;                                                                                               \
    })

static inline int compare_int64(const void *a, const void *b)
{
    return COMPARE(*(const int64_t *)a, *(const int64_t *)b);
}
