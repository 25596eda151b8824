/* SPDX-License-Identifier: Apache-2.0
 *
 * Tells from the name of a pod or a PVC which NeoSet it may belong to, and names the prefetch and hook pods.
 */
#include "neoset/model/cache/object.h"

#include "kube/pod.h"

bool neoset_split_pod_name(const char *pod_name, size_t *ret_set_length, int *ret_ordinal)
{
    return kube_split_ordinal(pod_name, ret_set_length, ret_ordinal);
}

int neoset_pod_ordinal(const char *pod_name)
{
    size_t length = 0;
    int ordinal = 0;
    return neoset_split_pod_name(pod_name, &length, &ordinal) ? ordinal : -1;
}

static bool split_at(const char *pod_name, const char *infix, size_t *ret_set_length)
{
    size_t length = strlen(pod_name), tail = strlen(infix) + NEOSET_PREFETCH_HASH_LENGTH;
    if (length <= tail || strncmp(pod_name + length - tail, infix, strlen(infix)) != 0)
        return false;
    const char *hash = pod_name + length - NEOSET_PREFETCH_HASH_LENGTH;
    if (strspn(hash, NEOSET_PREFETCH_LETTERS) != NEOSET_PREFETCH_HASH_LENGTH)
        return false;
    *ret_set_length = length - tail;
    return true;
}

bool neoset_split_prefetch_name(const char *pod_name, size_t *ret_set_length)
{
    return split_at(pod_name, NEOSET_PREFETCH_INFIX, ret_set_length);
}

bool neoset_split_hook_name(const char *pod_name, size_t *ret_set_length)
{
    return split_at(pod_name, NEOSET_HOOK_INFIX, ret_set_length);
}

bool neoset_split_helper_name(const char *pod_name, size_t *ret_set_length)
{
    return neoset_split_prefetch_name(pod_name, ret_set_length) ||
           neoset_split_hook_name(pod_name, ret_set_length);
}

static bool is_set_name(const char *set_name, const char *text, size_t length)
{
    return length == strlen(set_name) && str_starts_with(text, set_name);
}

bool neoset_is_pod_name_of(const char *set_name, const char *pod_name, int *ret_ordinal)
{
    size_t length = 0;
    int ordinal = 0;
    if (!neoset_split_pod_name(pod_name, &length, &ordinal) || !is_set_name(set_name, pod_name, length))
        return false;
    *ret_ordinal = ordinal;
    return true;
}

bool neoset_is_pod_or_helper_name_of(const char *set_name, const char *pod_name)
{
    size_t length = 0;
    if (neoset_split_helper_name(pod_name, &length))
        return is_set_name(set_name, pod_name, length);
    int ordinal = 0;
    return neoset_is_pod_name_of(set_name, pod_name, &ordinal);
}

char *neoset_helper_name(const char *set_name, const char *infix, const uint8_t *digest)
{
    static const char letters[] = NEOSET_PREFETCH_LETTERS;
    char text[NEOSET_PREFETCH_HASH_LENGTH + 1] = {0};
    for (size_t i = 0; i < NEOSET_PREFETCH_HASH_LENGTH; i++)
        text[i] = letters[digest[i] % strlen(letters)];
    return xasprintf("%s%s%s", set_name, infix, text);
}

char *neoset_claim_next_set(const char *claim_name, size_t *position)
{
    size_t length = 0;
    int ordinal = 0;
    if (!neoset_split_pod_name(claim_name, &length, &ordinal))
        return NULL;
    for (size_t at = *position ? *position : 1; at + 1 < length; at++) {
        if (claim_name[at] != '-')
            continue;
        *position = at + 1;
        return xstrndup(claim_name + at + 1, length - at - 1);
    }
    *position = length;
    return NULL;
}
