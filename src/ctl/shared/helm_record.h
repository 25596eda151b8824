/* SPDX-License-Identifier: Apache-2.0
 *
 * Helm's record of a release: one Secret for each revision, with the chart, the values and the rendered
 * manifest. neosetctl only reads it. It holds passwords, so no part of it may reach a message or the journal.
 */
#pragma once

#include "ctl/shared/server.h"

#define HELM_RELEASE_NAME "meta.helm.sh/release-name"
#define HELM_RELEASE_NAMESPACE "meta.helm.sh/release-namespace"
/* Helm begins each document of the manifest with this comment and the name of its template. */
#define HELM_SOURCE_LINE "# Source: "
/* Flux labels each object of a release with its HelmRelease. */
#define HELM_FLUX_NAME "helm.toolkit.fluxcd.io/name"
#define HELM_FLUX_NAMESPACE "helm.toolkit.fluxcd.io/namespace"
enum { HELM_RECORD_BYTES_MAX = 64 << 20 };

/* The Secrets of the object's release, or NULL if there is none that the user may list. The caller
 * frees the array. */
cJSON *helm_record_list(struct ctl_server *server, const cJSON *object);
/* The Secret that an upgrade compares with: the newest deployed revision, or else the newest. May be NULL. */
const cJSON *helm_record_current(const cJSON *secrets);
/* Whether a command of Helm is running, or was killed. Helm then refuses every upgrade. */
bool helm_record_is_pending(const cJSON *secrets);
long helm_record_revision(const cJSON *secret);
/* The release in the Secret, which has a `manifest`. NULL if it holds something else. The caller frees it. */
cJSON *helm_record_decode(const cJSON *secret);
