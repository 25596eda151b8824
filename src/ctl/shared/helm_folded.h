/* SPDX-License-Identifier: Apache-2.0
 *
 * Undoes what Helm 4 does to folded values (>). With any post-renderer, Helm parses a chart's output and
 * writes it again, both before and after the post-renderer. Its writer ends every unindented line of a folded
 * value with a blank line, even where YAML would not fold that line break:
 *
 *     the chart       Helm's output    repaired
 *     a: >            a: >             a: |
 *       exec db \       exec db \        exec db \
 *         --port 1                         --port 1
 *                         --port 1
 *
 * If the value's first line is indented, it adds none at all, so later lines are joined. Either way the text
 * still has each line of the value, although a parser no longer finds them. Helm leaves a literal value (|)
 * intact. tests/e2e/helm-plugin pins these habits. */
#pragma once

#include "base/buf.h"

/* Helm 4 gives a post-renderer this annotation on each object, in place of the comment "# Source:". */
#define HELM_FILENAME_ANNOTATION "postrenderer.helm.sh/postrender-filename"

/* Changes only the documents that have that annotation, and nothing if the text is not YAML. */
void helm_folded_repair(struct buf *text);
