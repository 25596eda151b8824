# SPDX-License-Identifier: Apache-2.0
#
# Chart values can make the controller write any object that the roles neoset-gitlabcore-base and -addons allow. These
# policies admit only users who could already do that themselves. They need Kubernetes 1.30 or later.
# If the controller runs in another namespace, writers need the addons role until you replace every neoset-system below.
# The last policy only protects the CRDs.
#
# CEL's cost limits allow 2 permission checks in an expression and 28 in a policy, so the roles take four policies.
# tests/unit/release/test_admission_policy.c keeps them in step with rbac.yaml.
#
# This first policy covers GitLabSecrets too, and the annotation that continues an upgrade.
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
  variables:
    # The controller creates and extends the Secrets that a GitLabSecrets names, and copies its labels to them.
    - name: writesSecrets
      expression: >-
        request.resource.resource == 'gitlabsecrets' &&
        (oldObject == null || object.spec != oldObject.spec || object.metadata.?labels != oldObject.metadata.?labels)
  validations:
    - expression: authorizer.group('apps').resource('deployments').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: writing this resource requires permission to create deployments.apps in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('secrets').namespace(request.namespace).check('get').allowed()
      reason: Forbidden
      message: writing this resource requires permission to get secrets in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: >-
        !variables.writesSecrets || authorizer.group('').resource('secrets').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: writing this resource requires permission to create secrets in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: >-
        !variables.writesSecrets || authorizer.group('').resource('secrets').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: writing this resource requires permission to patch secrets in its namespace; bind ClusterRole neoset-gitlabcore-base
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: neoset-gitlabcore-writers
spec:
  policyName: neoset-gitlabcore-writers
  validationActions: [Deny]
---
# The base role's permissions for configuration, storage and networking.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: neoset-gitlabcore-writers-config
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [apps.gitlab.com], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [gitlabcores]}
  matchConditions:
    - name: sets-the-spec
      expression: oldObject == null || object.spec != oldObject.spec
  validations:
    - expression: authorizer.group('').resource('secrets').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create secrets in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('secrets').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch secrets in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('persistentvolumeclaims').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create persistentvolumeclaims in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('persistentvolumeclaims').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch persistentvolumeclaims in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('configmaps').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create configmaps in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('configmaps').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch configmaps in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('configmaps').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete configmaps in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('services').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create services in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('services').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch services in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('services').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete services in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('serviceaccounts').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create serviceaccounts in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('serviceaccounts').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch serviceaccounts in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('serviceaccounts').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete serviceaccounts in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('networking.k8s.io').resource('ingresses').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create ingresses.networking.k8s.io in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('networking.k8s.io').resource('ingresses').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch ingresses.networking.k8s.io in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('networking.k8s.io').resource('ingresses').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete ingresses.networking.k8s.io in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('networking.k8s.io').resource('networkpolicies').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create networkpolicies.networking.k8s.io in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('networking.k8s.io').resource('networkpolicies').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch networkpolicies.networking.k8s.io in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('networking.k8s.io').resource('networkpolicies').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete networkpolicies.networking.k8s.io in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('apps.gitlab.com').resource('gitlabsecrets').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create gitlabsecrets.apps.gitlab.com in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('apps.gitlab.com').resource('gitlabsecrets').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch gitlabsecrets.apps.gitlab.com in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('apps.gitlab.com').resource('gitlabsecrets').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete gitlabsecrets.apps.gitlab.com in its namespace; bind ClusterRole neoset-gitlabcore-base
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: neoset-gitlabcore-writers-config
spec:
  policyName: neoset-gitlabcore-writers-config
  validationActions: [Deny]
---
# The base role's permissions for workloads.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: neoset-gitlabcore-writers-workloads
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [apps.gitlab.com], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [gitlabcores]}
  matchConditions:
    - name: sets-the-spec
      expression: oldObject == null || object.spec != oldObject.spec
  validations:
    - expression: authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create pods in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('pods').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch pods in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('').resource('pods').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete pods in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('apps').resource('deployments').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create deployments.apps in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('apps').resource('deployments').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch deployments.apps in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('apps').resource('deployments').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete deployments.apps in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('apps').resource('statefulsets').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create statefulsets.apps in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('apps').resource('statefulsets').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch statefulsets.apps in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('apps').resource('statefulsets').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete statefulsets.apps in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('apps').resource('daemonsets').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create daemonsets.apps in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('apps').resource('daemonsets').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch daemonsets.apps in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('apps').resource('daemonsets').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete daemonsets.apps in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('batch').resource('jobs').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create jobs.batch in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('batch').resource('jobs').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch jobs.batch in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('batch').resource('jobs').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete jobs.batch in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('batch').resource('cronjobs').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create cronjobs.batch in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('batch').resource('cronjobs').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch cronjobs.batch in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('batch').resource('cronjobs').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete cronjobs.batch in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('autoscaling').resource('horizontalpodautoscalers').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create horizontalpodautoscalers.autoscaling in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('autoscaling').resource('horizontalpodautoscalers').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch horizontalpodautoscalers.autoscaling in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('autoscaling').resource('horizontalpodautoscalers').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete horizontalpodautoscalers.autoscaling in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('policy').resource('poddisruptionbudgets').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create poddisruptionbudgets.policy in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('policy').resource('poddisruptionbudgets').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch poddisruptionbudgets.policy in its namespace; bind ClusterRole neoset-gitlabcore-base
    - expression: authorizer.group('policy').resource('poddisruptionbudgets').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete poddisruptionbudgets.policy in its namespace; bind ClusterRole neoset-gitlabcore-base
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: neoset-gitlabcore-writers-workloads
spec:
  policyName: neoset-gitlabcore-writers-workloads
  validationActions: [Deny]
---
# The addons role's permissions for the Gateway API. A writer needs only those that the controller has in the namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: neoset-gitlabcore-writers-addons
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [apps.gitlab.com], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [gitlabcores]}
  matchConditions:
    - name: sets-the-spec
      expression: oldObject == null || object.spec != oldObject.spec
  variables:
    # If the controller runs as another ServiceAccount, its permissions are unknown, so a writer needs them all.
    - name: isTheController
      expression: >-
        authorizer.serviceAccount('neoset-system', 'neoset-controller').group('apps.gitlab.com').resource('gitlabcores').subresource('status').namespace(request.namespace).check('patch').allowed()
  validations:
    - expression: >-
        authorizer.group('gateway.networking.k8s.io').resource('gateways').namespace(request.namespace).check('create').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('gateway.networking.k8s.io').resource('gateways').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create gateways here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('gateway.networking.k8s.io').resource('gateways').namespace(request.namespace).check('patch').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('gateway.networking.k8s.io').resource('gateways').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch gateways here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('gateway.networking.k8s.io').resource('gateways').namespace(request.namespace).check('delete').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('gateway.networking.k8s.io').resource('gateways').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete gateways here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('gateway.networking.k8s.io').resource('httproutes').namespace(request.namespace).check('create').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('gateway.networking.k8s.io').resource('httproutes').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create httproutes here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('gateway.networking.k8s.io').resource('httproutes').namespace(request.namespace).check('patch').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('gateway.networking.k8s.io').resource('httproutes').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch httproutes here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('gateway.networking.k8s.io').resource('httproutes').namespace(request.namespace).check('delete').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('gateway.networking.k8s.io').resource('httproutes').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete httproutes here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('gateway.networking.k8s.io').resource('tcproutes').namespace(request.namespace).check('create').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('gateway.networking.k8s.io').resource('tcproutes').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create tcproutes here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('gateway.networking.k8s.io').resource('tcproutes').namespace(request.namespace).check('patch').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('gateway.networking.k8s.io').resource('tcproutes').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch tcproutes here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('gateway.networking.k8s.io').resource('tcproutes').namespace(request.namespace).check('delete').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('gateway.networking.k8s.io').resource('tcproutes').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete tcproutes here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: neoset-gitlabcore-writers-addons
spec:
  policyName: neoset-gitlabcore-writers-addons
  validationActions: [Deny]
---
# The same for the Prometheus Operator.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: neoset-gitlabcore-writers-monitoring
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [apps.gitlab.com], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [gitlabcores]}
  matchConditions:
    - name: sets-the-spec
      expression: oldObject == null || object.spec != oldObject.spec
  variables:
    # If the controller runs as another ServiceAccount, its permissions are unknown, so a writer needs them all.
    - name: isTheController
      expression: >-
        authorizer.serviceAccount('neoset-system', 'neoset-controller').group('apps.gitlab.com').resource('gitlabcores').subresource('status').namespace(request.namespace).check('patch').allowed()
  validations:
    - expression: >-
        authorizer.group('monitoring.coreos.com').resource('servicemonitors').namespace(request.namespace).check('create').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('monitoring.coreos.com').resource('servicemonitors').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create servicemonitors here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('monitoring.coreos.com').resource('servicemonitors').namespace(request.namespace).check('patch').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('monitoring.coreos.com').resource('servicemonitors').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch servicemonitors here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('monitoring.coreos.com').resource('servicemonitors').namespace(request.namespace).check('delete').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('monitoring.coreos.com').resource('servicemonitors').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete servicemonitors here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('monitoring.coreos.com').resource('podmonitors').namespace(request.namespace).check('create').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('monitoring.coreos.com').resource('podmonitors').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create podmonitors here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('monitoring.coreos.com').resource('podmonitors').namespace(request.namespace).check('patch').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('monitoring.coreos.com').resource('podmonitors').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch podmonitors here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('monitoring.coreos.com').resource('podmonitors').namespace(request.namespace).check('delete').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('monitoring.coreos.com').resource('podmonitors').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete podmonitors here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('monitoring.coreos.com').resource('prometheusrules').namespace(request.namespace).check('create').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('monitoring.coreos.com').resource('prometheusrules').namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: setting this spec requires permission to create prometheusrules here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('monitoring.coreos.com').resource('prometheusrules').namespace(request.namespace).check('patch').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('monitoring.coreos.com').resource('prometheusrules').namespace(request.namespace).check('patch').allowed()
      reason: Forbidden
      message: setting this spec requires permission to patch prometheusrules here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
    - expression: >-
        authorizer.group('monitoring.coreos.com').resource('prometheusrules').namespace(request.namespace).check('delete').allowed() ||
        variables.isTheController &&
        !authorizer.serviceAccount('neoset-system', 'neoset-controller').group('monitoring.coreos.com').resource('prometheusrules').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      message: setting this spec requires permission to delete prometheusrules here, because the controller has it; bind ClusterRole neoset-gitlabcore-addons
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: neoset-gitlabcore-writers-monitoring
spec:
  policyName: neoset-gitlabcore-writers-monitoring
  validationActions: [Deny]
---
# Deleting a CRD deletes its objects. The uninstall recipe removes this policy in an earlier command.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: neoset-gitlabcore-keep-crds
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      # Not by resourceNames, because a request to delete a collection has no name.
      - {apiGroups: [apiextensions.k8s.io], apiVersions: [v1], operations: [DELETE], resources: [customresourcedefinitions]}
  validations:
    - expression: "!(oldObject.metadata.name in ['gitlabcores.apps.gitlab.com', 'gitlabsecrets.apps.gitlab.com'])"
      reason: Forbidden
      message: >-
        Deleting GitLab's CRDs would delete every GitLabCore with its workloads. To remove them, follow "Uninstall" in
        reference/gitlabcore.md of neoset's manual
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: neoset-gitlabcore-keep-crds
spec:
  policyName: neoset-gitlabcore-keep-crds
  validationActions: [Deny]
