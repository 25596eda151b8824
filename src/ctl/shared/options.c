/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/options.h"
#include "base/time_text.h"
#include "cli/sheet.h"
#include "ctl/shared/library_text.h"
#include "ctl/shared/preset_files.h"
#include "ctl/shared/state_path.h"
#include "kube/resource.h"

enum {
    INDEX_GET,
    INDEX_STATUS,
    INDEX_WHY,
    INDEX_HISTORY,
    INDEX_BRIDGE,
    INDEX_SET_IMAGE,
    INDEX_RESTART,
    INDEX_UNDO,
    INDEX_PAUSE,
    INDEX_RESUME,
    INDEX_PLAN,
    INDEX_APPLY,
    INDEX_RESIZE_EXPAND,
    INDEX_RESIZE_PLAN,
    INDEX_RESIZE_CONVERGE,
    INDEX_RESIZE_RECOVER,
    INDEX_RESIZE_JOB,
    INDEX_RESIZE_DECLARED,
    INDEX_RESIZE_SCRIPT,
    INDEX_ADOPT,
    INDEX_CONVERT,
    INDEX_CONTINUE,
    INDEX_REPLACE,
    INDEX_RUN_HOOK,
    INDEX_SKIP_ORDER,
    INDEX_SETTLE,
    INDEX_END,
};
enum { TIMEOUT_MAX_S = 600 };

#define OF(name) (UINT64_C(1) << INDEX_##name)
#define THAT_READ_MANIFESTS                                                                                  \
    (OF(APPLY) | OF(RESIZE_DECLARED) | OF(RESIZE_JOB) | OF(RESIZE_PLAN) | OF(RESIZE_CONVERGE) |              \
     OF(RESIZE_RECOVER) | OF(CONVERT) | OF(PLAN))

static const struct option_command commands[] = {
    [INDEX_GET] =
        {.name = "get",
         .heading = "Inspect",
         .arguments = "[NAME]",
         .help = "list NeoSets",
         .more =
             "With -o short, STATUS says why a pod fails, for the first 50 NeoSets with an unready pod. With "
             "-o table, "
             "CURRENT and TARGET are the images of the current revision and the update revision. With -o "
             "wide, FENCE is the partition: how many pods are held back. STAGE is status.currentPartition: "
             "how many are still queued. In JSON these two are `fence` and `stage`. WANTED is spec.replicas, "
             "which kubectl shows as DESIRED.",
         .arguments_max = 1},
    [INDEX_STATUS] = {.name = "status",
                      .arguments = "NAME",
                      .help = "show a NeoSet, a GitLabCore, or a StatefulSet's volumes",
                      .more =
                          "Exits with 3 if the rollout has failed. With -w, exits as soon as the rollout "
                          "fails or has no more pods to wait for, as at a partition or under OnDelete, and "
                          "with 3 if the template that it began "
                          "with is rolled back, or the release has failed in an earlier NeoSet of its order. "
                          "It does not wait for volume expansion. `rollout status` also exits with 3 while "
                          "OnDelete holds pods back.\nWith "
                          "statefulset/NAME or sts/NAME, shows whether the PVCs have the "
                          "sizes that the StatefulSet declares; -w then waits until they do, and exits with "
                          "3 if they cannot. It waits for no pod: for that, run `kubectl rollout "
                          "status`.\nWith gitlabcore/NAME or glc/NAME, shows a GitLab instance "
                          "instead; -w then waits until it fails or runs the selected version.\nThe column "
                          "IS shows a pod's revision: `stable` is the current revision (the last one that "
                          "was fully rolled out), `target` the update revision, and `other` any other. In "
                          "JSON, `fence` is the partition and `stage` is status.currentPartition.",
                      .arguments_min = 1,
                      .arguments_max = 1},
    [INDEX_WHY] = {.name = "why",
                   .arguments = "NAME",
                   .help = "explain what a rollout waits for, and how to unblock it",
                   .more = "Reads the cluster, and the last lines of a running or failed hook's log. With "
                           "--journal, also shows open steps and waits from the "
                           "controller's journal or a copy of it. Exits with 3 if the rollout has failed. "
                           "With statefulset/NAME or sts/NAME, names a StatefulSet's pods that are down, and "
                           "explains why its PVCs lack the sizes "
                           "that it declares; only the PVCs decide the exit code. With gitlabcore/NAME or "
                           "glc/NAME, explains a GitLab instance.",
                   .arguments_min = 1,
                   .arguments_max = 1},
    [INDEX_HISTORY] =
        {.name = "history",
         .arguments = "NAME",
         .help = "list a NeoSet's revisions and, with --journal, its rollouts",
         .more = "A revision has completed once all pods have run it and were available "
                 "together (status.provenRevisionNames). One that served on only some pods has "
                 "no completion recorded. After an adoption, the StatefulSet's last revision has the same "
                 "template as the NeoSet's first.\nIn a pipe, the column IS takes the place of STATUS: "
                 "`stable` is the current revision, `target` the update revision, `was stable` "
                 "one that completed earlier, and `not seen stable` any other.",
         .arguments_min = 1,
         .arguments_max = 1},
    [INDEX_UNDO] =
        {.name = "undo",
         .arguments = "NAME",
         .help = "roll back to an earlier revision of the pod template",
         .more =
             "Without --to-revision, a rollout that is in progress or has failed rolls back to the current "
             "revision (the last one that was fully rolled out). Otherwise undo picks the newest other "
             "revision that the status records as fully rolled out; see `neosetctl history`. If an undo "
             "is already in progress, nothing is written. After a completed rollback, or while another tool "
             "rolls out an earlier revision, undo needs "
             "--to-revision and exits with 2 without it.\nOnly the pod template is restored. Replicas, "
             "partition, pause and volumes are unchanged, and so are pods that still run that revision. "
             "So are ConfigMaps and Secrets: if only a hash of configuration differs, undo exits with 2 and "
             "names the remedy. "
             "Update the manifest in your repository too, or the next `kubectl apply` rolls forward again.",
         .arguments_min = 1,
         .arguments_max = 1},
    [INDEX_PAUSE] = {.name = "pause",
                     .arguments = "NAME",
                     .help = "pause a rollout; pod updates already in progress finish",
                     .arguments_min = 1,
                     .arguments_max = 1},
    [INDEX_RESUME] = {.name = "resume",
                      .arguments = "NAME",
                      .help = "resume a paused rollout",
                      .arguments_min = 1,
                      .arguments_max = 1},
    [INDEX_SKIP_ORDER] = {.name = "skip-order",
                          .arguments = "NAME",
                          .help = "let one rollout ignore updateStrategy.order",
                          .more =
                              "The NeoSet then waits for no other NeoSet, even if this release has failed "
                              "in one. Its next template follows the order again. Its canary, hooks, "
                              "partition and pause still apply. Your journal, the controller's journal "
                              "and an Event name you.",
                          .arguments_min = 1,
                          .arguments_max = 1},
    [INDEX_RESTART] = {.name = "restart",
                       .arguments = "NAME",
                       .help = "recreate a NeoSet's pods in a rolling update",
                       .more =
                           "Sets the pod template annotation kubectl.kubernetes.io/restartedAt, as `kubectl "
                           "rollout restart` does. The rollout respects partition, maxUnavailable and pause.",
                       .arguments_min = 1,
                       .arguments_max = 1},
    [INDEX_SET_IMAGE] = {.name = "set image",
                         .heading = "Roll out (also as in kubectl: see `neosetctl rollout --help`)",
                         .arguments = "NAME CONTAINER=IMAGE...",
                         .help = "change container images",
                         .more =
                             "CONTAINER is the name of a container or init container, or * for all of them. "
                             "Update your manifest too, or the next apply restores the old image.",
                         .arguments_min = 2,
                         .arguments_max = OPTION_ARGUMENTS_MAX - 2},
    [INDEX_REPLACE] =
        {.name = "replace",
         .arguments = "POD",
         .help = "delete one pod's data and give it new volumes",
         .more =
             "For a dead local disk, another StorageClass or a smaller size. Deletes the pod's PVCs, evicts "
             "the pod, and waits until neoset-controller has recreated both and the pod is available. The "
             "database must copy the data from its other pods. This cannot be undone, so the command shows "
             "what it deletes and asks for the pod's name.\nIt refuses the primary, the only replica, a pod "
             "on a node that is not Ready, and any pod while a rollout is in progress or another pod is "
             "unavailable. If interrupted, rerun the command to resume.",
         .arguments_min = 1,
         .arguments_max = 1},
    [INDEX_RUN_HOOK] =
        {.name = "run-hook",
         .arguments = "NAME HOOK POD",
         .help = "run one hook for one pod now, and show its log",
         .more =
             "HOOK is beforeUpdate, afterUpdate or beforeScaleDown. The hook acts on the real database, so "
             "the command asks first. POD itself is neither updated nor removed. With --patch-file, it runs "
             "a "
             "hook that is not deployed yet; the NeoSet stays as it is.\nIt refuses during a rollout that is "
             "not resting at a partition or under OnDelete, and "
             "while another hook is running or owed. Exits with 1 if the hook fails. Ctrl-C stops the hook.",
         .arguments_min = 3,
         .arguments_max = 3},
    [INDEX_ADOPT] =
        {.name = "adopt",
         .heading = "Migrate and repair",
         .arguments = "statefulset/NAME (or --undo NAME)",
         .help = "turn a StatefulSet into a NeoSet without restarting its pods",
         .more =
             "Checks the conversion with server-side dry runs first. Then creates a paused NeoSet, backs up "
             "the StatefulSet's manifest in the cluster and deletes the StatefulSet with cascade=orphan. "
             "neoset-controller adopts the pods. A StatefulSet that uses a feature NeoSet lacks is refused "
             "before anything is written. If interrupted, rerun the command to resume.\nA patch takes effect "
             "once the NeoSet has the pods. The plan says if it starts a rollout.\n--undo NAME turns any "
             "NeoSet into a StatefulSet with the same template, also without a restart. It needs neither "
             "neoset-controller nor healthy pods, but no rollout or hook may be unfinished. It waits while "
             "the controller works on one, and refuses otherwise.\nIn JSON and CSV, the plan's row `proven` "
             "has the dry runs, `quiet` says whether it can start, and `kept` names the backup.",
         .arguments_min = 1,
         .arguments_max = 1},
    [INDEX_CONVERT] =
        {.name = "convert",
         .arguments = "[NAME...]",
         .help = "turn the StatefulSets in manifests into NeoSets",
         .more =
             "Reads standard input or -f, and prints YAML. Converts the named StatefulSets, or all of them, "
             "and points their autoscalers at the NeoSets. Other objects pass through. Each NeoSet is "
             "annotated so that Helm, Flux and Argo CD do not delete it. The annotation "
             "apps.neo.io/preset on a StatefulSet or its pod template works like --preset, for that set "
             "only.\nIf the StatefulSet is already "
             "running, run `neosetctl adopt` first. Otherwise the NeoSet is refused, or Argo CD prunes the "
             "StatefulSet with all its pods.",
         .arguments_max = OPTION_ARGUMENTS_MAX - 1},
    [INDEX_CONTINUE] =
        {.name = "continue",
         .arguments = "[NAME]",
         .help = "finish or cancel interrupted commands",
         .more = "An interrupted resize is completed. If its StatefulSet was deployed again since, "
                 "it is only listed, unless you give its NAME. NAME and --cancel cover all that "
                 "the same command was asked to do. An interrupted apply, replace or run-hook is "
                 "listed with the command that finishes it. An interrupted adoption must be resumed "
                 "or undone: the commands for both are printed, and the exit code is 1.",
         .arguments_max = 1},
    [INDEX_SETTLE] =
        {.name = "settle",
         .arguments = "KIND/NAME",
         .help = "record the outcome of a journal step that is in doubt",
         .more = "A step is in doubt when the controller cannot tell whether its write reached the API "
                 "server. KIND/NAME is the object of that write. Use `--as applied` if the write took "
                 "effect, or `--as absent` if it did not and never will. This sets the annotation "
                 "apps.neo.io/settle on the object. The controller then journals the outcome with your name "
                 "and reason. With --journal, a step that is unknown or already has an outcome is refused.",
         .arguments_min = 1,
         .arguments_max = 1},
    [INDEX_PLAN] =
        {.name = "plan",
         .help = "show which pods an apply would patch, restart or recreate",
         .more =
             "Compares the manifests in -f with the cluster and writes nothing. For each NeoSet and "
             "StatefulSet, lists what happens to its pods and PVCs, in which order and why, and any setting "
             "that would avoid a recreation. A Deployment or DaemonSet whose pods are replaced has a "
             "rollout. Other kinds get a server-side dry run. Unchanged objects and "
             "Helm hooks are left out. Only images and sizes are printed as values.\nThe actions are create, "
             "patch, resize, restart, recreate, rollout, delete, grow, held and refused. A row is marked "
             "unchecked if "
             "a dry run was not possible, as for a read-only user. With --journal, DOWN is how long a pod "
             "was not Ready after the same action in earlier rollouts."},
    [INDEX_APPLY] =
        {.name = "apply",
         .help = "apply manifests server-side, and journal each write",
         .more =
             "Checks all objects with server-side dry runs first. If the API server rejects one, none is "
             "written. Unchanged objects are skipped. Namespaces and CRDs are applied first (objects that "
             "need them can only be checked after that), then the rest in input order. A StatefulSet with "
             "larger volumeClaimTemplates is resized as by `resize converge`. Nothing is pruned."},
    [INDEX_BRIDGE] =
        {.name = "bridge",
         .help = "serve a local web page of GitLab instances and NeoSets",
         .more = "Listens on 127.0.0.1 and prints a URL with a secret token. The page updates by itself. Its "
                 "only writes are Upgrade and Continue, which change a GitLabCore with your credentials."},
    [INDEX_RESIZE_EXPAND] =
        {.name = "resize expand",
         .heading = "Expand volumes",
         .arguments = "sts/NAME | neo/NAME | pvc/NAME...",
         .help = "expand only the PVCs, without a manifest",
         .more =
             "For a full disk. Checks each PVC with a server-side dry run, and then raises its request. "
             "Writes nothing else, and waits for no Ready pod. If some PVCs cannot be expanded, it expands "
             "the others and exits with 1. If interrupted, rerun the command or run `neosetctl continue`. A "
             "rerun with a smaller size lowers a mistyped request that no volume has yet.\nThe claim "
             "templates keep their sizes, so a new pod's new PVC gets the old size. To update a "
             "StatefulSet's later, run `neosetctl resize converge`.",
         .arguments_min = 1,
         .arguments_max = OPTION_ARGUMENTS_MAX - 2},
    [INDEX_RESIZE_JOB] =
        {.name = "resize job",
         .help = "print a Job that expands volumes before a GitOps apply",
         .more = "For tools such as Flux that dry-run every object before applying any: run this Job before "
                 "the rest is applied. Prints a ServiceAccount, a least-privilege Role, a RoleBinding, a "
                 "NetworkPolicy and the Job, in that order. The Job's name includes a hash of its pod spec, "
                 "so the same input gives the same output and a new size gives a new Job. The kubeconfig is "
                 "not read: pass -n if a StatefulSet has no namespace."},
    [INDEX_RESIZE_DECLARED] = {.name = "resize declared",
                               .help = "print RESIZE_DECLARED, the resize script's input"},
    [INDEX_RESIZE_SCRIPT] = {.name = "resize script",
                             .help = "print the resize script, for sh, kubectl and jq",
                             .more = "The script's header lists its environment variables and exit codes. "
                                     "`neosetctl resize job` prints a Job that runs it."},
    [INDEX_RESIZE_PLAN] =
        {.name = "resize plan",
         .help = "show which PVCs a resize would expand, or what prevents it",
         .more =
             "Uses server-side dry runs and writes nothing. Exits with 2 if the resize would be refused."},
    [INDEX_RESIZE_CONVERGE] =
        {.name = "resize converge",
         .help = "expand a StatefulSet's volumes without restarting its pods",
         .more =
             "Checks the resize with server-side dry runs first. Then expands the PVCs to the sizes in -f, "
             "backs up the StatefulSet's manifest in the cluster, deletes the StatefulSet with "
             "cascade=orphan and recreates it with the new sizes. Any other change to volumeClaimTemplates "
             "is refused before anything is written. If interrupted, rerun the command or run `neosetctl "
             "continue`. The rest of the manifest is not applied: apply it afterwards as usual. With "
             "--dry-run, it does the same as `neosetctl resize plan`."},
    [INDEX_RESIZE_RECOVER] =
        {.name = "resize recover",
         .help = "retry a failed volume expansion with a smaller size",
         .more = "Lowers the request of each PVC whose expansion failed to the size in -f, then recreates "
                 "the StatefulSet with that size. The size must be larger than the current capacity of those "
                 "PVCs. A volume that has already expanded cannot shrink."},
    [INDEX_END] = {0},
};

static const struct option_alias aliases[] = {
    {"rollout", "status", "status", "watch"},
    {"rollout", "history", "history", NULL},
    {"rollout", "undo", "undo", NULL},
    {"rollout", "restart", "restart", NULL},
    {"rollout", "pause", "pause", NULL},
    {"rollout", "resume", "resume", NULL},
    {0},
};

static const struct option_spec specs[] = {
    {.name = "namespace",
     .letter = 'n',
     .value = "NS",
     .help = "namespace to use",
     .fallback_text = "from the kubeconfig context"},
    {.name = "filename",
     .letter = 'f',
     .value = "FILE",
     .help = "manifest file, directory (*.yaml, *.yml, *.json) or - for standard input",
     .commands = THAT_READ_MANIFESTS,
     .repeats = true,
     .is_file = true},
    {.name = "recursive",
     .letter = 'R',
     .help = "also read the subdirectories of a directory in -f",
     .commands = THAT_READ_MANIFESTS},
    {.name = "kustomize",
     .letter = 'k',
     .value = "DIR",
     .help = "not supported; prints the pipe to use",
     .commands = THAT_READ_MANIFESTS,
     .is_hidden = true},
    {.name = "server-side",
     .help = "accepted as in kubectl; every apply is server-side",
     .commands = OF(APPLY)},
    {.name = "all-namespaces",
     .letter = 'A',
     .help = "include all namespaces",
     .commands = OF(GET) | OF(CONTINUE) | OF(BRIDGE)},
    {.name = "port",
     .value = "N",
     .help = "port to listen on",
     .fallback_text = "a free one",
     .commands = OF(BRIDGE)},
    {.name = "output",
     .letter = 'o',
     .value = "FORMAT",
     .help = "output format",
     .fallback_text = "short on a terminal, else table",
     .choices = SHEET_FORMATS,
     .commands = OF(GET) | OF(STATUS) | OF(WHY) | OF(HISTORY) | OF(ADOPT) | OF(CONTINUE) | OF(APPLY) |
                 OF(RESIZE_PLAN) | OF(PLAN)},
    {.name = "fail-on",
     .value = "ACTION,...",
     .help = "exit with 4 if the plan has one of these actions; also takes unchecked and any",
     .commands = OF(PLAN),
     .repeats = true},
    {.name = "watch",
     .letter = 'w',
     .help = "watch until the rollout ends, or a StatefulSet's volumes have their size; redraws on a "
             "terminal, otherwise prints a line for each change",
     .commands = OF(STATUS)},
    {.name = "revision",
     .value = "N",
     .help = "print the pod template of this revision, as YAML or with -o json",
     .commands = OF(HISTORY)},
    {.name = "client", .help = "for `version`, as in kubectl", .commands = OF(END), .is_hidden = true},
    {.name = "to-revision",
     .value = "N",
     .help = "revision number from `neosetctl history`",
     .fallback_text = "the last fully rolled out revision before this one",
     .commands = OF(UNDO)},
    {.name = "config-restored",
     .help = "roll back a hash of configuration, because you have restored its ConfigMap or Secret",
     .commands = OF(UNDO)},
    {.name = "dry-run",
     .help = "show what would be done without writing anything",
     .true_word = "server",
     .false_word = "none",
     .commands = OF(UNDO) | OF(ADOPT) | OF(APPLY) | OF(CONTINUE) | OF(RESTART) | OF(SET_IMAGE) | OF(REPLACE) |
                 OF(RESIZE_EXPAND) | OF(RESIZE_CONVERGE)},
    {.name = "size",
     .value = "[TEMPLATE=]SIZE",
     .help = "the new size, such as 20Gi; with several claim templates, data=20Gi",
     .commands = OF(RESIZE_EXPAND),
     .repeats = true},
    {.name = "cancel",
     .value = "NAME",
     .help = "give up the interrupted command that includes this object; what it has written stays",
     .commands = OF(CONTINUE)},
    {.name = "forget",
     .value = "NAME",
     .help = "give up the unfinished operations on this object in other clusters",
     .commands = OF(CONTINUE)},
    {.name = "recreate",
     .value = "NAME",
     .help = "recreate this StatefulSet from its manifest backup, even if that may be outdated",
     .commands = OF(CONTINUE)},
    {.name = "undo", .help = "turn the NeoSet NAME into a StatefulSet", .commands = OF(ADOPT)},
    {.name = "allow-lookup",
     .help = "adopt although the Helm chart looks up a StatefulSet, and will find none",
     .commands = OF(ADOPT)},
    {.name = "also-in-post-renderer",
     .help = "adopt although Helm would reset the preset or patch, because its post-renderer will get it too",
     .commands = OF(ADOPT)},
    {.name = "preset",
     .value = "NAME",
     .help = "hooks for a public chart, applied before any patch: " PRESET_NAMES,
     .commands = OF(ADOPT) | OF(CONVERT) | OF(RUN_HOOK)},
    {.name = "patch",
     .letter = 'p',
     .value = "PATCH",
     .help = "merge patch for each NeoSet, as YAML or JSON; only in run-hook can it replace a list",
     .commands = OF(ADOPT) | OF(CONVERT) | OF(RUN_HOOK),
     .repeats = true},
    {.name = "patch-file",
     .value = "FILE",
     .help = "file with such a patch; applied before --patch",
     .commands = OF(ADOPT) | OF(CONVERT) | OF(RUN_HOOK),
     .repeats = true,
     .is_file = true},
    {.name = "allow-delete",
     .help = "omit the annotations that keep Helm, Flux and Argo CD from deleting the NeoSets",
     .commands = OF(CONVERT)},
    {.name = "unit",
     .value = "NAME",
     .help = "name of the release or Flux Kustomization, used in the objects' names",
     .fallback_text = "none",
     .commands = OF(RESIZE_JOB)},
    {.name = "image",
     .value = "IMAGE",
     .help = "an image with sh, kubectl and jq",
     .fallback_text = "alpine/k8s, by digest",
     .commands = OF(RESIZE_JOB)},
    {.name = "label",
     .value = "NAME=VALUE",
     .help = "label to add to each object",
     .commands = OF(RESIZE_JOB),
     .repeats = true},
    {.name = "pull-secret",
     .value = "NAME",
     .help = "image pull Secret in the Job's namespace",
     .commands = OF(RESIZE_JOB),
     .repeats = true},
    {.name = "api-port",
     .value = "PORT",
     .help = "another port of the API server for the NetworkPolicy, besides 443 and 6443",
     .commands = OF(RESIZE_JOB)},
    {.name = "assigned-user",
     .help = "leave the user and group IDs to a cluster that assigns them, such as OpenShift",
     .commands = OF(RESIZE_JOB)},
    {.name = "protect-pods",
     .help = "let the Job list and patch the namespace's pods, so that Argo CD does not prune them",
     .fallback_text = "if the pods have its tracking label",
     .commands = OF(RESIZE_JOB)},
    {.name = "yes",
     .help = "do not ask for confirmation",
     .commands = OF(ADOPT) | OF(REPLACE) | OF(RUN_HOOK)},
    {.name = "again",
     .help = "do not resume an unfinished replacement, but delete its new PVCs too",
     .commands = OF(REPLACE)},
    {.name = "others-have-data",
     .help = "replace a pod that is down although another one is too, confirming that the primary and a "
             "majority hold its data",
     .commands = OF(REPLACE)},
    {.name = "timeout",
     .value = "TIME",
     .help = "stop waiting for the new pod after this long; rerun to resume",
     .fallback = "1h",
     .commands = OF(REPLACE)},
    {.name = "timeout",
     .value = "TIME",
     .help = "stop after this long; rerun the command to resume",
     .fallback = "5m",
     .commands = OF(ADOPT) | OF(APPLY) | OF(RESIZE_CONVERGE) | OF(RESIZE_RECOVER) | OF(RESIZE_PLAN) |
                 OF(RESIZE_EXPAND) | OF(CONTINUE)},
    {.name = "timeout",
     .value = "TIME",
     .help = "with -w, exit with 1 if the rollout has not ended after this long",
     .fallback_text = "never",
     .commands = OF(STATUS)},
    {.name = "field-manager",
     .value = "NAME",
     .help = "field manager for server-side apply",
     .fallback_text = "neosetctl; for a resize, the StatefulSet's current field manager",
     .commands = OF(APPLY) | OF(RESIZE_PLAN) | OF(RESIZE_CONVERGE) | OF(RESIZE_RECOVER)},
    {.name = "force-conflicts",
     .help = "take over fields that other field managers own",
     .commands = OF(APPLY) | OF(RESIZE_PLAN) | OF(RESIZE_CONVERGE) | OF(RESIZE_RECOVER)},
    {.name = "allow-degraded",
     .help = "continue after three minutes even if pods are not Ready, as with a full disk",
     .commands = OF(RESIZE_CONVERGE) | OF(RESIZE_RECOVER)},
    {.name = "wait-for-filesystem",
     .help = "wait until every PVC that a pod uses reports its new capacity",
     .commands = OF(RESIZE_EXPAND) | OF(RESIZE_CONVERGE) | OF(RESIZE_RECOVER)},
    {.name = "journal",
     .value = "FILE",
     .help = "the controller's journal, a copy, or a directory of copies, for more detail",
     .variable = "NEOSET_JOURNAL",
     .commands = OF(STATUS) | OF(WHY) | OF(HISTORY) | OF(SETTLE) | OF(BRIDGE) | OF(PLAN),
     .repeats = true,
     .is_file = true},
    {.name = "kubeconfig",
     .value = "FILE",
     .help = "kubeconfig file to use",
     .fallback_text = "$KUBECONFIG, ~/.kube/config, then in-cluster",
     .is_file = true},
    {.name = "context", .value = "NAME", .help = "kubeconfig context", .fallback_text = "current-context"},
    {.name = "step",
     .value = "KEY",
     .help = "step key, from the NeoSet's Stalled condition",
     .commands = OF(SETTLE)},
    {.name = "reason",
     .value = "TEXT",
     .help = "how you determined the outcome; recorded in the journal",
     .commands = OF(SETTLE)},
    {.name = "as", .value = "USER", .help = "user to impersonate", .commands = ~OF(SETTLE)},
    {.name = "as",
     .value = "OUTCOME",
     .help = "outcome of the step: applied or absent",
     .commands = OF(SETTLE)},
    {.name = "request-timeout",
     .value = "TIME",
     .help = "timeout of each API request; 0 means 10m",
     .fallback = "35s"},
    {.name = "color",
     .value = "WHEN",
     .help = "when to use color",
     .fallback = "auto",
     .choices = "auto|always|never"},
    {0},
};

static const struct option_example examples[] = {
    {"get", "List NeoSets in all namespaces", "neosetctl get -A"},
    {"get", "Print one NeoSet's summary as JSON", "neosetctl get mysql -n prod -o json"},
    {"status", "Show rollout progress", "neosetctl status mysql -n prod"},
    {"status", "Watch until the rollout ends", "neosetctl status mysql -n prod -w"},
    {"why", "Explain a stalled rollout", "neosetctl why mysql -n prod"},
    {"why", "Add detail from the controller's journal",
     "neosetctl why mysql -n prod --journal /var/lib/neoset/journal.db"},
    {"why", "Explain a GitLab instance that waits or has failed",
     "neosetctl why gitlabcore/gitlab -n gitlab"},
    {"history", "List revisions", "neosetctl history mysql -n prod"},
    {"history", "Also list rollouts from the controller's journal",
     "neosetctl history mysql --journal /var/lib/neoset/journal.db"},
    {"undo", "Roll back and watch", "neosetctl undo mysql && neosetctl status mysql -w"},
    {"undo", "Preview a rollback to revision 3", "neosetctl undo mysql --to-revision 3 --dry-run"},
    {"pause", "Pause a rollout", "neosetctl pause mysql -n prod"},
    {"resume", "Resume a rollout", "neosetctl resume mysql -n prod"},
    {"skip-order", "Update the primary without waiting for its replicas",
     "neosetctl skip-order shop-primary"},
    {"restart", "Restart the pods and watch", "neosetctl restart mysql && neosetctl status mysql -w"},
    {"set image", "Roll out a new image", "neosetctl set image mysql mysql=mysql:8.4"},
    {"replace", "Show what would be deleted, and check it", "neosetctl replace db-2 -n prod --dry-run"},
    {"replace", "Give two replicas new volumes, one after the other",
     "neosetctl replace db-2 --yes && neosetctl replace db-1 --yes"},
    {"run-hook", "Switch over before a drain", "neosetctl run-hook db beforeUpdate db-0"},
    {"run-hook", "Try a hook before you deploy it",
     "neosetctl run-hook db afterUpdate db-1 --patch-file hooks.yaml"},
    {"adopt", "Preview the steps, then print the NeoSet manifest",
     "neosetctl adopt statefulset/db --dry-run &&" OPTION_NEXT_LINE
     "neosetctl adopt statefulset/db --dry-run -o yaml"},
    {"adopt", "Add the hooks of a preset", "neosetctl adopt statefulset/db --preset redis-sentinel"},
    {"adopt", "Convert a StatefulSet, then restore it",
     "neosetctl adopt statefulset/db && neosetctl adopt --undo db"},
    {"convert", "Convert every StatefulSet of an overlay", "kubectl kustomize prod | neosetctl convert"},
    {"convert", "Convert one StatefulSet, and set a field that only a NeoSet has",
     "neosetctl convert db -f app.yaml" OPTION_NEXT_LINE "--patch 'spec: {updateStrategy: {type: InPlace}}'"},
    {"convert", "As Helm's post-renderer, through the plugin",
     "helm upgrade db ./chart --post-renderer neoset --server-side=true"},
    {"continue", "List interrupted operations and the commands that resume them",
     "neosetctl continue -A --dry-run"},
    {"continue", "Finish the interrupted resizes in a namespace", "neosetctl continue -n prod"},
    {"continue", "Give up a resize to a mistyped size", "neosetctl continue -n prod --cancel db"},
    {"settle", "Record that a write never took effect",
     "neosetctl settle pod/mysql-2 --step 0123456789abcdef-46 --as absent" OPTION_NEXT_LINE
     "--reason \"the node was gone\""},
    {"plan", "Preview a Helm upgrade", "helm template db ./chart | neosetctl plan -n prod -f -"},
    {"plan", "In CI, fail if a pod would be recreated or deleted",
     "neosetctl plan -f deploy/ -n prod --fail-on recreate,delete"},
    {"apply", "Preview the changes", "neosetctl apply -f deploy/ -n prod --dry-run"},
    {"apply", "Apply a rendered Helm chart", "helm template db ./chart | neosetctl apply -n prod -f -"},
    {"bridge", "Show all namespaces", "neosetctl bridge -A"},
    {"bridge", "Show one namespace, on a fixed port", "neosetctl bridge -n gitlab --port 8090"},
    {"bridge", "Link each row to its postmortem", "neosetctl bridge -A --journal journal.db"},
    {"resize expand", "Give a full disk more room", "neosetctl resize expand sts/db --size 20Gi -n prod"},
    {"resize expand", "Expand only one PVC", "neosetctl resize expand pvc/data-db-2 --size 20Gi -n prod"},
    {"resize expand", "Expand the PVCs of two claim templates, and wait for their file systems",
     "neosetctl resize expand sts/db --size data=20Gi --size wal=4Gi" OPTION_NEXT_LINE
     "--wait-for-filesystem"},
    {"resize job", "Generate a Job for Flux to run first",
     "neosetctl resize job -f render.yaml -n prod > pre/resize.yaml"},
    {"resize declared", "Inspect the script's input", "neosetctl resize declared -f render.yaml | jq ."},
    {"resize script", "Run the script from your machine",
     "neosetctl resize script > resize.sh && RESIZE_NAMESPACE=prod" OPTION_NEXT_LINE
     "RESIZE_DECLARED=$(neosetctl resize declared -f render.yaml) sh resize.sh"},
    {"resize plan", "Check a resize", "neosetctl resize plan -f db.yaml -n prod"},
    {"resize converge", "Expand the volumes, then apply the rest of the manifest",
     "neosetctl resize converge -f db.yaml -n prod &&" OPTION_NEXT_LINE "kubectl apply -f db.yaml -n prod"},
    {"resize converge", "Expand the volumes of pods that are not Ready because their disks are full",
     "neosetctl resize converge -f db.yaml -n prod" OPTION_NEXT_LINE
     "--allow-degraded --wait-for-filesystem"},
    {"resize recover", "After lowering the size in db.yaml", "neosetctl resize recover -f db.yaml -n prod"},
    {0},
};

/* A read-only command is never "refused": if it cannot read something, it fails. */
#define THAT_MAY_BE_REFUSED                                                                                  \
    (OF(UNDO) | OF(PAUSE) | OF(RESUME) | OF(RESTART) | OF(SET_IMAGE) | OF(ADOPT) | OF(SETTLE) | OF(APPLY) |  \
     OF(RESIZE_JOB) | OF(RESIZE_DECLARED) | OF(RESIZE_PLAN) | OF(RESIZE_CONVERGE) | OF(RESIZE_RECOVER) |     \
     OF(CONVERT) | OF(PLAN) | OF(REPLACE) | OF(RUN_HOOK) | OF(SKIP_ORDER) | OF(RESIZE_EXPAND))

static const struct option_exit exits[] = {
    {NEOSETCTL_EXIT_DONE, "success", 0},
    {NEOSETCTL_EXIT_FAILED, "failure", 0},
    {NEOSETCTL_EXIT_REFUSED, "refused: nothing was written", THAT_MAY_BE_REFUSED},
    {NEOSETCTL_EXIT_ROLLOUT_FAILED, "status, status -w, why: the rollout has failed", OF(STATUS) | OF(WHY)},
    {NEOSETCTL_EXIT_FAIL_ON, "plan: an action of --fail-on occurs", OF(PLAN)},
    {NEOSETCTL_EXIT_USAGE, "wrong usage", 0},
    {0},
};

static bool is_kind(const char *word)
{
    enum kube_resource resource;
    return kube_resource_by_name(word, &resource) == 0;
}

const struct option_program neosetctl_program = {
    .name = "neosetctl",
    .summary = "inspect NeoSets, control their rollouts and expand volumes",
    .description = "Uses your own credentials. Also runs as `kubectl neoset` when installed as "
                   "kubectl-neoset.\nJournals its writes in $XDG_STATE_HOME/neoset/neosetctl.db (default "
                   "under ~/.local/state).",
    .examples = examples,
    .commands = commands,
    .aliases = aliases,
    .options = specs,
    .exits = exits,
    .usage_exit = NEOSETCTL_EXIT_USAGE,
    .details = library_text,
    .is_kind = is_kind,
    .files = state_path_files,
    .guesses = (const struct option_term[]){{"rollback", "neosetctl undo NAME"},
                                            {"describe", "neosetctl status NAME"},
                                            {"postmortem", "neoset-audit postmortem"},
                                            {0}},
    .see_also = "neoset-controller(1), neoset-audit(1), kubectl(1)",
};

bool neosetctl_may_be_refused(const struct options *options)
{
    return THAT_MAY_BE_REFUSED >> option_command_index(options) & 1;
}

int neosetctl_timeout(const struct options *options, int64_t *ret_us, struct error **err)
{
    const char *text = option_text(options, "request-timeout");
    bool is_number = *text != '\0' && text[strspn(text, "0123456789")] == '\0';
    CLEANUP_FREE char *with_unit = xasprintf("%s%s", text, is_number ? "s" : "");
    int64_t timeout_us = 0;
    int r = duration_parse(with_unit, &timeout_us, err);
    if (r < 0)
        return error_wrap(err, -ERROR_USAGE, "--request-timeout");
    if (timeout_us == 0 || timeout_us > TIMEOUT_MAX_S * US_PER_S)
        timeout_us = TIMEOUT_MAX_S * US_PER_S;
    *ret_us = timeout_us;
    return 0;
}
