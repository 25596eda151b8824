/* SPDX-License-Identifier: Apache-2.0
 *
 * The API server makes neosetctl the manager of each field that it changes, so the next server-side apply of
 * the user's own tool would conflict. These functions compute the managedFields that prevent it
 * (deploy/docs/reference/neosetctl.md, "Your next apply"). No I/O. The caller frees each result. NULL
 * means that there is nothing to write. */
#pragma once

#include "base/json.h"

#define CTL_FIELD_MANAGER "neosetctl"

bool managers_spec_is_applied(const cJSON *object);
/* The fieldsV1 of the tool that has applied a workload's whole manifest server-side, or NULL if none has. */
const cJSON *managers_deployed_fields(const cJSON *object);
/* After a patch of an object whose spec is applied server-side: neosetctl manages nothing in spec. */
cJSON *managers_after_patch(const cJSON *object);
/* Each field of the NeoSet gets the managers that it had in the StatefulSet. */
cJSON *managers_after_adopt(const cJSON *neoset, const cJSON *statefulset);
/* Each field of the new StatefulSet gets the managers that it had in the NeoSet, or else in the StatefulSet
 * that was adopted, which may be NULL. */
cJSON *managers_after_undo(const cJSON *statefulset, const cJSON *neoset, const cJSON *adopted);
/* Before an apply: the entry of Helm or kubectl, if it applies the object server-side. NULL also if it shares
 * fields with neosetctl, which has then taken the object over. */
cJSON *managers_other_tool(const cJSON *object);
/* After the apply: that tool has its fields again, and neosetctl keeps only those that it added. */
cJSON *managers_after_apply(const cJSON *object, const cJSON *tool);
