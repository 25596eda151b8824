{{- if and .Values.enabled (include "neoset.recordsUsers" .) }}
# Notes on a NeoSet or GitLabCore which authenticated user made each of its last eight generations, one a line:
#
#   apps.neo.io/edited-by: "7 alice@example.com\n8 system:serviceaccount:ci:deployer"
#
# What a client sends for this annotation is discarded.
apiVersion: {{ include "neoset.mutatingPolicyVersion" . }}
kind: MutatingAdmissionPolicy
metadata:
  name: neoset-edited-by
spec:
  failurePolicy: Ignore
  # A later webhook may change the spec.
  reinvocationPolicy: IfNeeded
  matchConstraints:
    resourceRules:
      - {apiGroups: [apps.neo.io], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [neosets]}
      - {apiGroups: [apps.gitlab.com], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [gitlabcores]}
  variables:
    - name: before
      expression: >-
        (oldObject == null ? '' : string(oldObject.metadata.?annotations[?'apps.neo.io/edited-by'].orValue('')))
          .split('\n').filter(line, line != '')
    # A dry run adds nothing, so that no diff shows the annotation.
    - name: text
      expression: >-
        (request.dryRun || oldObject != null && object.spec == oldObject.spec ? variables.before :
          variables.before.transformList(i, line, i >= size(variables.before) - 7, line) +
          [string(oldObject == null ? 1 : oldObject.metadata.generation + 1) + ' ' + request.userInfo.username.replace('\n', ' ')]).join('\n')
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          variables.text == object.metadata.?annotations[?'apps.neo.io/edited-by'].orValue('') ? [] :
          (has(object.metadata.annotations) ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}]) +
          [JSONPatch{op: variables.text == '' ? 'remove' : 'add', path: '/metadata/annotations/apps.neo.io~1edited-by', value: variables.text}]
---
apiVersion: {{ include "neoset.mutatingPolicyVersion" . }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: neoset-edited-by
spec:
  policyName: neoset-edited-by
  {{- with .Values.watchNamespace }}
  matchResources:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote . }}}}
  {{- end }}
{{- end }}
