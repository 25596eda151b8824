/* SPDX-License-Identifier: Apache-2.0
 *
 * A Helm for the simulated world: it replays recorded renders, so tests need no Helm.
 *
 *     struct fake_helm helm = {0};
 *     fake_helm_attach(&helm, env);                    again for each new process
 *     fake_helm_bundle_file(env, "9.9.1", "tests/data/release/renders/9.9.1.yaml");
 *
 * A fake archive is text: Chart.yaml, a line "...", then what `helm template` prints for any values. Bundling
 * a version again changes its archive, so the next pass renders the new text. */
#pragma once

#include "env_sim.h"

#define FAKE_HELM_CHARTS "/charts"

struct fake_helm {
    /* A test may set these: */
    const char *version;      /* NULL: "v4.2.0" */
    const char *verify_error; /* `helm verify` fails with this */
    const char *binary;       /* HELM_BINARY */
    bool has_helm4;
    /* May change the result of `helm template`. The values are spec->input, as JSON. */
    env_sim_child_hook *on_template;
    void *context;
    /* Counts: */
    unsigned runs;
    unsigned templates; /* a new render takes two */
    unsigned verifications;
    /* Private: */
    struct env *env;
    char metadata[256];
};

/* Also sets HELM_CHARTS, turns pulls off, and names a loopback repository for tests that turn them on. */
void fake_helm_attach(struct fake_helm *helm, struct env *env);
/* The text of an archive whose appVersion is v18.0.0; the caller's. */
char *fake_helm_archive(const char *version, const char *render);
/* render NULL: removes the archive. */
void fake_helm_bundle(struct env *env, const char *version, const char *render);
/* path is a real file. */
void fake_helm_bundle_file(struct env *env, const char *version, const char *path);
