/* SPDX-License-Identifier: Apache-2.0
 *
 * The status fields that a reconciler reads back to decide. Only a journaled step may write them. */
#pragma once

#include "kube/resource.h"

bool status_field_decides(enum kube_resource resource, const char *field);
