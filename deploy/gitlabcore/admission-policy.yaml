# SPDX-License-Identifier: Apache-2.0
#
# Chart values can run any image with any Secret of the namespace mounted. This policy limits GitLabCore and
# GitLabSecrets to users who could already do that themselves. It needs Kubernetes 1.30 or later.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: neoset-gitlabcore-writers
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [apps.gitlab.com]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [gitlabcores, gitlabsecrets]
  matchConditions:
    # The controller must be able to report and clean up in a namespace where its RoleBinding is missing.
    - name: not-the-controller
      expression: request.userInfo.username != 'system:serviceaccount:neoset-system:neoset-controller'
    # The garbage collector changes only finalizers and owner references.
    - name: changes-what-the-controller-reads
      expression: >-
        oldObject == null || object.spec != oldObject.spec ||
        object.metadata.?labels != oldObject.metadata.?labels ||
        object.metadata.?annotations != oldObject.metadata.?annotations
  validations:
    - expression: authorizer.group('apps').resource('deployments').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: writing this resource requires permission to create deployments.apps in its namespace
    - expression: authorizer.group('').resource('secrets').namespace(request.namespace).check('get').allowed()
      reason: Forbidden
      message: writing this resource requires permission to get secrets in its namespace
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: neoset-gitlabcore-writers
spec:
  policyName: neoset-gitlabcore-writers
  validationActions: [Deny]
