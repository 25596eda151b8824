# SPDX-License-Identifier: Apache-2.0
#
# The conversion of ../kustomization.yaml without its protection from deletion. The same two rules apply.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
configurations: [references.yaml]
patches:
  - target: {group: apps, version: v1, kind: StatefulSet, annotationSelector: apps.neo.io/convert!=false}
    patch: |
      - {op: replace, path: /apiVersion, value: apps.neo.io/v1alpha1}
      - {op: replace, path: /kind, value: NeoSet}
      - {op: add, path: /metadata/annotations/apps.neo.io~1strategy, value: ""}

  # A set without updateStrategy.type gets a StatefulSet's default. A target cannot select by a field of spec, so the type is
  # copied to a temporary annotation. The placeholder creates updateStrategy, without which the copy would fail.
  - target: {annotationSelector: apps.neo.io/strategy}
    patch: |
      {apiVersion: apps.neo.io/v1alpha1, kind: NeoSet, metadata: {name: any}, spec: {updateStrategy: {placeholder: true}}}
  - target: {annotationSelector: apps.neo.io/strategy}
    patch: |
      - {op: remove, path: /spec/updateStrategy/placeholder}
      - {op: copy, from: /spec/updateStrategy/type, path: /metadata/annotations/apps.neo.io~1strategy}
  - target: {annotationSelector: "apps.neo.io/strategy in (null,)"}
    patch: |
      - {op: add, path: /spec/updateStrategy/type, value: RollingUpdate}
  - target: {annotationSelector: apps.neo.io/strategy}
    patch: |
      - {op: remove, path: /metadata/annotations/apps.neo.io~1strategy}

  # Each autoscaler's target kind is copied to a temporary annotation too.
  - target: {kind: HorizontalPodAutoscaler|ScaledObject, annotationSelector: apps.neo.io/convert!=false}
    patch: |
      - {op: copy, from: /spec/scaleTargetRef/kind, path: /metadata/annotations/apps.neo.io~1target}
  - target: {kind: VerticalPodAutoscaler, annotationSelector: apps.neo.io/convert!=false}
    patch: |
      - {op: copy, from: /spec/targetRef/kind, path: /metadata/annotations/apps.neo.io~1target}
  - target: {kind: HorizontalPodAutoscaler|ScaledObject, annotationSelector: apps.neo.io/target=StatefulSet}
    patch: |
      - {op: add, path: /spec/scaleTargetRef/apiVersion, value: apps.neo.io/v1alpha1}
      - {op: add, path: /spec/scaleTargetRef/kind, value: NeoSet}
  - target: {kind: VerticalPodAutoscaler, annotationSelector: apps.neo.io/target=StatefulSet}
    patch: |
      - {op: add, path: /spec/targetRef/apiVersion, value: apps.neo.io/v1alpha1}
      - {op: add, path: /spec/targetRef/kind, value: NeoSet}
  - target: {annotationSelector: apps.neo.io/target}
    patch: |
      - {op: remove, path: /metadata/annotations/apps.neo.io~1target}
