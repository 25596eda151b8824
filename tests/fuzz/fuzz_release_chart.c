/* SPDX-License-Identifier: Apache-2.0
 *
 * What a chart repository or a chart can send us. FUZZ_MODE (index, semver, provenance, render) picks the
 * reader. Each input is read as it is, and spliced into a valid sample, so that short runs reach deep. */
#include "modes.h"

#include "gitlab/release/chart/index.h"
#include "gitlab/release/chart/provenance.h"
#include "gitlab/release/chart/quote.h"
#include "gitlab/release/chart/render.h"
#include "gitlab/release/chart/versions.h"

static struct semver version_of(const char *text)
{
    struct semver version;
    ENSURE(semver_parse(text, &version));
    return version;
}

static void fuzz_index(const char *text, size_t length)
{
    struct chart_index index;
    if (chart_index_parse(text, length, "gitlab", &index, NULL) < 0)
        return;
    struct chart_versions versions = {0};
    for (size_t i = 0; i < index.count; i++) {
        ENSURE(chart_index_url(&index, &index.entries[i].version));
        chart_versions_add(&versions, &index.entries[i].version);
    }
    for (size_t i = 1; i < versions.count; i++) {
        struct semver hop;
        ENSURE(semver_compare(&versions.items[i - 1], &versions.items[i]) > 0);
        if (chart_versions_next_hop(&versions, &versions.items[i], &versions.items[0], &hop, NULL) == 0)
            ENSURE(semver_compare(&hop, &versions.items[i]) > 0 &&
                   semver_compare(&hop, &versions.items[0]) <= 0);
    }
    chart_versions_done(&versions);
    chart_index_done(&index);
}

static void fuzz_semver(const char *text, size_t length)
{
    (void)length;
    struct semver version;
    if (!semver_parse(text, &version))
        return;
    struct semver again = version_of(version.text);
    struct semver other = version_of("9.9.1-rc.10.a");
    ENSURE(semver_compare(&version, &again) == 0 && !strpbrk(version.text, "/_ "));
    ENSURE((semver_compare(&version, &other) < 0) == (semver_compare(&other, &version) > 0));
}

static void fuzz_provenance(const char *text, size_t length)
{
    struct semver version = version_of("9.9.1");
    CLEANUP_FREE char *name = NULL;
    if (chart_provenance_check(text, length, &version, "ab", &name, NULL) == 0)
        ENSURE(str_equal(name, "gitlab-9.9.1.tgz") || str_equal(name, "gitlab-v9.9.1.tgz"));
    CLEANUP_FREE char *armored =
        xasprintf("-----BEGIN PGP PUBLIC KEY BLOCK-----\n%s\n-----END PGP PUBLIC KEY BLOCK-----", text);
    CLEANUP_BUF struct buf keyring = BUF_INIT(1 << 20);
    if (chart_keyring_decode(armored, strlen(armored), &keyring, NULL) == 0)
        ENSURE(keyring.length > 0 && keyring.length <= length);
}

static void fuzz_render(const char *text, size_t length)
{
    struct chart_render *render = NULL;
    if (chart_render_parse(text, length, "default", &render, NULL) < 0)
        return;
    for (size_t i = 0; i < render->count; i++) {
        CLEANUP_JSON cJSON *tree = chart_object_tree(&render->objects[i]);
        ENSURE(str_equal(json_str(tree, "kind"), render->objects[i].kind));
        CLEANUP_FREE char *line = chart_quote(length % 2 ? text : NULL, text);
        ENSURE(strlen(line) <= 3072 && !str_has_control_character(line));
    }
    chart_render_unref(render);
}

static const char *const names[] = {"index", "semver", "provenance", "render"};
static const struct {
    void (*read)(const char *text, size_t length);
    const char *sample;
} modes[] = {
    {fuzz_index, "apiVersion: v1\nentries:\n  gitlab:\n  - {version: 9.11.1, urls: [a]}\n  - version: "
                 "10.0.0\n    urls:\n    - b\n  - {version: 9.10.0, urls: [c]}\n"},
    {fuzz_semver, "v9.9.1-rc.10+b"},
    {fuzz_provenance,
     "-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA512\n\nname: gitlab\nversion: 9.9.1\n\n...\nfiles:\n  "
     "gitlab-9.9.1.tgz: sha256:ab\n-----BEGIN PGP SIGNATURE-----\n\nAAAA\n-----END PGP SIGNATURE-----"},
    {fuzz_render, "---\n# Source: gitlab/templates/a\napiVersion: v1\nkind: PodList\nitems:\n- metadata: "
                  "{name: first}\n  containers: [{env: [a, a]}]\n- metadata: {name: b}\n"},
};
static size_t mode;

int LLVMFuzzerInitialize(int *count, char ***arguments)
{
    (void)count;
    (void)arguments;
    mode = fuzz_mode_of(names, ARRAY_SIZE(names));
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    CLEANUP_FREE char *text = xmemdup0(bytes, length);
    modes[mode].read(text, length);
    if (length < 2)
        return 0;
    /* The first two bytes say which part of the sample the others replace. */
    const char *sample = modes[mode].sample;
    size_t from = bytes[0] % (strlen(sample) + 1);
    size_t to = MIN(from + bytes[1] % 16, strlen(sample));
    CLEANUP_FREE char *spliced = xasprintf("%.*s%s%s", (int)from, sample, text + 2, sample + to);
    modes[mode].read(spliced, strlen(spliced));
    return 0;
}
