/* SPDX-License-Identifier: Apache-2.0
 *
 * The names that the GitLabCore reconciler stores in a cluster. */
#pragma once

#define RELEASE_FIELD_MANAGER "gitlabcore-controller"
/* Holds spec.replicas from when the chart stops rendering it until an autoscaler takes it. */
#define RELEASE_REPLICAS_MANAGER "gitlabcore-controller-replicas"

/* Followed by "INPUTS:MANAGER". Holds what that manager added before additions were removed
 * (plan/additions.h). */
#define RELEASE_KEPT_MANAGER "gitlabcore-kept:"
/* The MANAGER of a kept field whose author Kubernetes did not record. */
#define RELEASE_UNKNOWN_AUTHOR "an-earlier-change"

#define RELEASE_FINALIZER "gitlabcore.apps.gitlab.com/finalizer"
/* Keeps a hook Job or Pod until its result is in the GitLabCore's status. */
#define RELEASE_HOOK_FINALIZER "gitlabcore.apps.gitlab.com/hook"

/* The Secret that holds the objects with generated values. Its name starts with the GitLabCore's. */
#define RELEASE_BACKUP_SUFFIX "-render-backup"
#define RELEASE_BACKUP_TYPE "operator.gitlab.com/render-backup"

#define RELEASE_NAME_LABEL "operator.gitlab.com/release-name"
#define RELEASE_NAMESPACE_LABEL "operator.gitlab.com/release-namespace"
#define RELEASE_UID_LABEL "operator.gitlab.com/release-uid"
/* On the pods of a Job that changes the database schema: the name of the release. */
#define RELEASE_MIGRATION_LABEL "operator.gitlab.com/migration-of"
/* On the Job that changes the schema of the registry's database: the name of the release. */
#define RELEASE_REGISTRY_MIGRATION_LABEL "operator.gitlab.com/registry-migration-of"
/* "true" on a ConfigMap that a versionRef may read. */
#define RELEASE_SOURCE_LABEL "operator.gitlab.com/config-source"

/* On the chart-info ConfigMap: its version's entry of status.chartDefaults, as JSON. */
#define RELEASE_DEFAULTS_ANNOTATION "operator.gitlab.com/chart-defaults"
/* On that ConfigMap, in the stages of a hop that can be held: the chart version that GitLab still runs. */
#define RELEASE_UPGRADE_FROM_ANNOTATION "operator.gitlab.com/upgrade-from"
#define RELEASE_HOOK_RUN_ANNOTATION "operator.gitlab.com/hook-run"
/* On the pods of a Job that belongs to one upgrade hop: the chart version. */
#define RELEASE_HOP_ANNOTATION "operator.gitlab.com/upgrade-to"
/* A person sets it on the GitLabCore, to the value of status.uncheckedVersion, to continue an upgrade. */
#define RELEASE_CONFIRM_ANNOTATION "operator.gitlab.com/batched-migrations-finished"
