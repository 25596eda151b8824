/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the API server's version when a plan needs it. */
#include "neoset/controller/internal.h"

#include "kube/discovery.h"

#define TIMEOUT_US (10 * US_PER_S)
/* A cluster may be upgraded while the controller runs. */
#define TRUSTED_US (600 * US_PER_S)

static void answered(void *context, const struct kube_answer *response)
{
    struct controller *controller = context;
    controller->server_version.call = NULL;
    int minor = response->outcome == KUBE_OK ? kube_version_minor(response->body) : 0;
    /* An unknown version recreates pods, so a failed request must not make a known one unknown. */
    if (minor == 0 || minor == controller->server_version.minor)
        return;
    controller->server_version.minor = minor;
    controller_enqueue_all(controller);
}

bool controller_server_version_is_recent(const struct controller *controller)
{
    const struct server_version *version = &controller->server_version;
    return !version->call && env_boot_us(controller->env) < version->again_boot_us;
}

void follow_server_version(struct controller *controller, const struct neoset_decision *decision)
{
    struct server_version *version = &controller->server_version;
    int64_t now_us = env_boot_us(controller->env);
    if (!decision->needs_server_version || version->call || now_us < version->again_boot_us)
        return;
    version->again_boot_us = now_us + TRUSTED_US;
    version->call = kube_get(controller->client, "/version", TIMEOUT_US, answered, controller);
}
