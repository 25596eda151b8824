/* SPDX-License-Identifier: Apache-2.0
 *
 * Helm's record of a release: one Secret for each revision, with the chart, the values and the rendered
 * manifest. It holds passwords, so no part of it may reach a message or the journal. */
#pragma once

#include "ctl/server.h"

#define HELM_RELEASE_NAME "meta.helm.sh/release-name"
#define HELM_RELEASE_NAMESPACE "meta.helm.sh/release-namespace"
/* Helm begins each document of the manifest with this comment and the name of its template. */
#define HELM_SOURCE_LINE "# Source: "
/* In a document that `adopt` has converted, the set's name and the original in base64 follow this comment. */
#define HELM_ORIGINAL_LINE "# Before neosetctl adopt: "
enum { HELM_RECORD_BYTES_MAX = 64 << 20 };

/* The Secrets of the object's release, or NULL if it has no release or the user may not list them. The caller
 * frees the array. */
cJSON *helm_record_list(struct ctl_server *server, const cJSON *object);
/* The Secret that an upgrade compares with: the newest deployed revision, or else the newest. May be NULL. */
const cJSON *helm_record_current(const cJSON *secrets);
/* The release in the Secret, which has a `manifest`. NULL if it holds something else. The caller frees it. */
cJSON *helm_record_decode(const cJSON *secret);
/* The value of the Secret's data.release. The caller frees it. */
char *helm_record_encode(const cJSON *release);
/* That original of a document, or NULL if it has none. The caller frees it. */
char *helm_record_original(const char *document);
