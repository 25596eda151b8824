/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/managed.h"

#include "control/manager/notice.h"

struct drive *managed_resize_start(struct manager *manager, struct drive_options options)
{
    const struct manager_services *services = manager_services(manager);
    options.env = services->env;
    options.client = services->client;
    options.gateway = services->gateway;
    options.journal = services->journal;
    options.manager = manager;
    options.writer = "neoset";
    options.timeout_us = LONG_WRITE_TIMEOUT_US;
    return drive_start(&options);
}

const struct journal_open_operation *managed_resize_find(const struct manager_services *services,
                                                         const char *namespace, const char *name)
{
    return journal_open_operation_find(services->journal, CONVERGE_OPERATION,
                                       kube_resource_id(KUBE_STATEFULSET), namespace, name);
}

void managed_resize_end(const struct manager_services *services, const char *namespace, const char *name,
                        const char *outcome, const char *reason)
{
    if (outcome)
        gateway_end_operation(services->gateway, CONVERGE_OPERATION, KUBE_STATEFULSET, namespace, name,
                              outcome, reason);
    gateway_settle_unwanted(services->gateway, KUBE_STATEFULSET, namespace, name);
    journal_commit(services->journal);
}

void managed_resize_warn_of_retries(struct manager *manager, const struct event_subject *set,
                                    const char *error)
{
    CLEANUP_FREE char *note = xasprintf("Retrying, because %s.", error);
    notice_announce(
        manager,
        &(struct notice){.kind = NOTICE_WARNING, .subject = *set, .reason = "WriteFailing", .message = note});
}
