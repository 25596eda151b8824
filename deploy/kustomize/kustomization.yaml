# SPDX-License-Identifier: Apache-2.0
#
# Turns StatefulSets into NeoSets that Helm, Flux and Argo CD do not delete. See docs/reference/convert.md.
#
# * Adopt a running StatefulSet first, with `neosetctl adopt`.
# * Use this in an outermost kustomization that has only `resources` and `components`. A patch that runs after it
#   replaces the whole list of containers, with their volume mounts.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components: [allow-delete]
resources: [sync-options.yaml]
patches:
  - target: {group: apps.neo.io, kind: NeoSet}
    patch: |
      apiVersion: apps.neo.io/v1alpha1
      kind: NeoSet
      metadata:
        name: any
        annotations:
          helm.sh/resource-policy: keep
          kustomize.toolkit.fluxcd.io/prune: disabled
replacements:
  # Index -1 prepends, so the set's other sync options stay.
  - source: {kind: ArgoSyncOptions, fieldPath: value}
    targets:
      - select: {group: apps.neo.io, kind: NeoSet, annotationSelector: argocd.argoproj.io/sync-options}
        fieldPaths: &path ["metadata.annotations.[argocd.argoproj.io/sync-options]"]
        options: {delimiter: ",", index: -1}
      - select: {group: apps.neo.io, kind: NeoSet, annotationSelector: "!argocd.argoproj.io/sync-options"}
        fieldPaths: *path
        options: {create: true}
# Transformers run after replacements. A source left in place would collide with that of another converted application.
transformers:
  - |
    apiVersion: builtin
    kind: PatchTransformer
    metadata: {name: remove-sync-options}
    target: {kind: ArgoSyncOptions}
    patch: |
      {$patch: delete, apiVersion: apps.neo.io/v1alpha1, kind: ArgoSyncOptions, metadata: {name: sync-options}}
