/* SPDX-License-Identifier: Apache-2.0
 *
 * Gets the messages of `convert` to the user when it runs as deploy/helm-plugin. Helm 4 discards a
 * post-renderer's stderr, and says only that the plugin "exited with error".
 *
 * So stderr goes to the terminal if there is one. Without one, as in CI, a refusal takes the only way on
 * which Helm repeats a post-renderer's words: output that it cannot parse. Helm then fails at the same point,
 * before it has changed anything. Outside the plugin, these functions do nothing. */
#pragma once

/* Redirects stderr. Call it before the first message. */
void helm_plugin_begin(void);
/* Returns the code to exit with, which is 0 if it has put the messages of a failure on stdout. */
int helm_plugin_end(int exit_code);
