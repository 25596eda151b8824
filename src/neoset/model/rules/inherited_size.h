/* SPDX-License-Identifier: Apache-2.0
 *
 * The volumes of an adopted StatefulSet can be larger than its manifest says. New PVCs get that size even if
 * no PVC is left to show it, as they did under the StatefulSet. No I/O. */
#pragma once

/* That size for the claim template `name`, or NULL if its request applies. adopted is the value of
 * EARLIER_ADOPTED_ANNOTATION, and accepted is from status.acceptedStorage. Any may be NULL. The caller frees
 * the result. */
char *inherited_size(const char *adopted, const char *name, const char *request, const char *accepted);
