# SPDX-License-Identifier: Apache-2.0
#
# GitLabCore and GitLabSecrets, apps.gitlab.com/v2alpha1. Every list and string that a CEL rule reads has a maximum
# size: the API server estimates a rule's cost from those, and rejects a CRD whose estimate is too high.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gitlabcores.apps.gitlab.com
  annotations:
    # Deleting a CRD deletes its objects, and all that they own.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: apps.gitlab.com
  scope: Namespaced
  names:
    plural: gitlabcores
    singular: gitlabcore
    kind: GitLabCore
    listKind: GitLabCoreList
    shortNames: [glc]
  versions:
    - name: v2alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Status, type: string, jsonPath: .status.phase}
        - {name: Version, type: string, jsonPath: .status.version}
        - {name: GitLab, type: string, jsonPath: .status.gitlabVersion}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
      schema:
        openAPIV3Schema:
          description: A GitLab instance. The controller renders the GitLab chart and keeps its objects applied.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: size(self.metadata.name) <= 31
              message: metadata.name must have at most 31 characters, because the chart derives Job names from it
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: The desired state. Its fields become values of the GitLab chart.
              type: object
              required: [hostname, version]
              properties:
                hostname:
                  description: The DNS name of GitLab. Other hosts of the chart go under its parent domain.
                  type: string
                  maxLength: 253
                  pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)+$'
                edition:
                  description: Enterprise Edition (ee) or Community Edition (ce).
                  type: string
                  enum: [ee, ce]
                  default: ee
                version:
                  description: The chart version to run. These are chart versions, not GitLab versions.
                  type: object
                  x-kubernetes-validations:
                    - rule: self.type != 'Static' || has(self.version) != has(self.versionRef)
                      message: type Static needs exactly one of version and versionRef
                    - rule: self.type == 'Static' || !(has(self.version) || has(self.versionRef))
                      message: version and versionRef are allowed only with type Static
                    - rule: has(self.minor) == (self.type == 'Patch')
                      message: minor is required with type Patch and allowed with no other type
                    - rule: has(self.major) == (self.type != 'Static' && self.type != 'Patch')
                      message: major is required with types Latest, Previous and OldestSupported and allowed with no other type
                  properties:
                    type:
                      description: >-
                        Static runs one version. The other types upgrade unattended. Patch follows the patches of
                        one minor. Latest, Previous and OldestSupported stay zero, one and two minors behind the
                        newest, within one major.
                      type: string
                      maxLength: 15
                      enum: [Static, Patch, Latest, Previous, OldestSupported]
                      default: Static
                    version:
                      description: A full chart version, such as 9.9.1.
                      type: string
                      maxLength: 64
                      pattern: '^v?(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$'
                    versionRef:
                      description: >-
                        A ConfigMap key in this namespace that holds the chart version. The ConfigMap needs the
                        label operator.gitlab.com/config-source=true.
                      type: object
                      required: [name, key]
                      properties:
                        kind: {description: Only ConfigMap is supported., type: string, enum: [ConfigMap], default: ConfigMap}
                        name:
                          description: The name of the ConfigMap.
                          type: string
                          maxLength: 253
                          pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'
                        key:
                          description: The key in the ConfigMap's data.
                          type: string
                          maxLength: 253
                          pattern: '^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$'
                    minor:
                      description: The minor to follow, as a quoted string, such as "9.9".
                      type: string
                      maxLength: 19
                      pattern: '^(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)$'
                    major:
                      description: The major to stay in, such as 9.
                      type: integer
                      minimum: 0
                      maximum: 9999
                license:
                  description: The license of the Enterprise Edition.
                  type: object
                  required: [secretRef]
                  properties:
                    secretRef:
                      description: The Secret key that holds the GitLab license.
                      type: object
                      required: [name, key]
                      properties:
                        name: {description: The name of a Secret in this namespace., type: string, minLength: 1, maxLength: 253}
                        key: {description: The key in the Secret's data., type: string, minLength: 1, maxLength: 253}
                postgresql:
                  description: An external PostgreSQL server. Turns the bundled one off.
                  type: object
                  required: [host, passwordSecretRef]
                  properties:
                    host: {description: The DNS name or address of the server., type: string, minLength: 1, maxLength: 253}
                    passwordSecretRef:
                      description: The Secret key that holds the database user's password.
                      type: object
                      required: [name, key]
                      properties:
                        name: {description: The name of a Secret in this namespace., type: string, minLength: 1, maxLength: 253}
                        key: {description: The key in the Secret's data., type: string, minLength: 1, maxLength: 253}
                redis:
                  description: An external Redis server. Turns the bundled one off.
                  type: object
                  required: [host]
                  properties:
                    host: {description: The DNS name or address of the server., type: string, minLength: 1, maxLength: 253}
                    passwordSecretRef:
                      description: >-
                        The Secret key that holds the password. Without it, no password is used, unless the Secret
                        NAME-redis-secret exists.
                      type: object
                      required: [name, key]
                      properties:
                        name: {description: The name of a Secret in this namespace., type: string, minLength: 1, maxLength: 253}
                        key: {description: The key in the Secret's data., type: string, minLength: 1, maxLength: 253}
                objectStorage:
                  description: External object storage. Turns the bundled MinIO off.
                  type: object
                  required: [connectionSecretRef]
                  properties:
                    connectionSecretRef:
                      description: The Secret key that holds GitLab's connection settings for the object storage.
                      type: object
                      required: [name, key]
                      properties:
                        name: {description: The name of a Secret in this namespace., type: string, minLength: 1, maxLength: 253}
                        key: {description: The key in the Secret's data., type: string, minLength: 1, maxLength: 253}
                chart:
                  description: Settings of the GitLab chart that no other field covers.
                  type: object
                  properties:
                    values:
                      description: Helm values. They override the values derived from the other fields.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                suspend:
                  description: Stop applying, repairing and upgrading, for maintenance. Changing this field runs no hook.
                  type: boolean
                upgrade:
                  description: How the instance moves to a newer version.
                  type: object
                  properties:
                    skipBatchedMigrationCheck:
                      description: Continue an upgrade without waiting for batched background migrations.
                      type: boolean
            status:
              description: The observed state. Only the controller writes it, and it resumes hooks and upgrades from it.
              type: object
              # Without it, kstatus takes a GitLabCore that no controller has seen for ready.
              default: {observedGeneration: 0}
              properties:
                observedGeneration:
                  description: The metadata.generation that this status describes, or 0 until a controller has seen the GitLabCore.
                  type: integer
                  format: int64
                phase:
                  description: >-
                    A summary of the conditions. Preparing covers the install and later changes of the spec. With Failed,
                    the condition Stalled has the cause.
                  type: string
                  enum: [Preparing, Upgrading, Running, Failed, Suspended]
                conditions:
                  description: >-
                    Initialized, Available, Progressing, Upgradeable, UpgradeVersionsListed, ReferencesResolved,
                    VolumesConverged, AdditionsKept, WebserviceRouted, IssuersConfigured, UpgradeKeepsObjects,
                    JobsSucceeded and Serving. Ready, Reconciling and Stalled sum them up for kstatus.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: {description: The name of the condition., type: string, maxLength: 316}
                      status: {description: Whether the condition holds., type: string, enum: ["True", "False", Unknown]}
                      reason: {description: "The cause, as one word for programs to read.", type: string, maxLength: 1024}
                      message:
                        description: The cause, for people. Its wording may change between versions.
                        type: string
                        maxLength: 32768
                      observedGeneration:
                        description: The metadata.generation for which the condition was set.
                        type: integer
                        format: int64
                      lastTransitionTime: {description: When the condition's status last changed., type: string, format: date-time}
                version: {type: string, description: The chart version that is applied.}
                gitlabVersion: {type: string, description: The GitLab version that the applied chart deploys.}
                targetVersion: {type: string, description: "The chart version that the instance is moving to. While an upgrade is on hold, the running version."}
                availableVersion: {type: string, description: The chart version that spec.version selects now.}
                rejectedVersion: {type: string, description: A chart version that failed the dry run of an unattended upgrade.}
                uncheckedVersion: {type: string, description: A chart version whose batched background migrations could not be checked.}
                failedMigration: {type: string, description: "The migration Job that has failed. It stays during a hold and a suspension."}
                valuesDigest: {type: string, description: A digest of the Helm values that were applied.}
                chartDefaults:
                  description: The default values that were chosen for this instance. spec.chart.values wins over them.
                  type: array
                  items:
                    type: object
                    properties:
                      version: {description: The chart version that has them., type: string}
                      values: {description: Switches by their dotted path. Those under `issuer.` say where the chart's issuer applies., type: object, additionalProperties: {type: boolean}}
                      withoutHelm4: {description: "The controller had no helm4, so helm keeps rendering this version.", type: boolean}
                lastJobFailure:
                  description: The last failed container of a migration or hook. Kubernetes may have deleted its pod.
                  type: object
                  properties:
                    job: {description: The name of the Job., type: string}
                    uid: {description: The UID of the Job., type: string}
                    container: {description: The name of the container., type: string}
                    exitCode: {description: Its exit code., type: integer}
                cronJobs:
                  description: The instance's CronJobs, such as the backup. A time is empty until it has come.
                  type: array
                  items:
                    type: object
                    properties:
                      name: {description: The name of the CronJob., type: string}
                      lastScheduleTime: {description: When its last run was scheduled., type: string}
                      lastSuccessfulTime: {description: When a run last succeeded., type: string}
                      failed: {description: "The last run that has ended did not succeed, or one was missed.", type: boolean}
                      missedRun: {description: "Why a run that was due did not begin: FailedCreate or JobAlreadyActive.", type: string}
                      overlapping: {description: "It has failed, and several of its runs are active.", type: boolean}
                outages:
                  description: The components that lack Ready replicas, which the condition Serving describes.
                  type: array
                  items:
                    type: object
                    properties:
                      kind: {description: "Deployment, StatefulSet or DaemonSet.", type: string}
                      name: {description: "Its name, or NAMESPACE/NAME in another namespace.", type: string}
                      since: {description: When the controller first saw the outage., type: string}
                      incident: {description: The outage is an incident., type: boolean}
                removesAdditions:
                  description: Fields added with kubectl or Helm are removed. Those that an older controller left are marked as kept.
                  type: boolean
                specChange:
                  description: The last change of the spec, not counting spec.suspend.
                  type: object
                  properties:
                    digest: {description: A digest of the spec without suspend., type: string}
                    generation: {description: The first generation that had this digest., type: integer, format: int64}
                renderBackup:
                  description: Digests of the renders in the Secret NAME-render-backup. Any other content is not applied.
                  type: object
                  properties:
                    stored: {description: The renders that the Secret holds., type: array, items: {type: string}}
                    next: {type: array, items: {type: string}, description: The renders that are being written.}
                upgradeVersions:
                  description: The chart versions to upgrade to, newest first. One per minor, its newest patch.
                  type: array
                  items: {type: string}
                renderedKinds:
                  description: The kinds that cleanup searches for objects that are no longer rendered.
                  type: array
                  items: {type: string}
                finishedJobs:
                  description: Rendered Jobs that finished. They are not run again after their TTL deletes them.
                  type: array
                  items: {type: string}
                hooks:
                  description: The latest run of the pre-install hooks.
                  type: object
                  properties:
                    generation: {description: The generation of the spec that the run belongs to., type: integer, format: int64}
                    version: {description: The chart version that the run belongs to., type: string}
                    state:
                      description: The state of the run. A failed run is retried.
                      type: string
                      enum: [Running, Succeeded, Failed]
                    attempt: {description: The number of the attempt., type: integer}
                    completed: {description: How many hooks have succeeded., type: integer}
                    message: {description: Why the attempt failed., type: string}
                    failedAt: {description: When the attempt failed. The delay before the next one counts from here., type: string}
                upgrade:
                  description: The upgrade hop in progress.
                  type: object
                  properties:
                    version: {description: The chart version that this hop moves to., type: string}
                    stage:
                      description: >-
                        In order: Dependencies, PreMigrations, Sidekiq, Webservice, PostMigrations, Restart,
                        BatchedMigrations and Finish.
                      type: string
                    stageGeneration:
                      description: >-
                        The generation of the spec when the stage began. A later change of the spec retries the stage's
                        failed Jobs.
                      type: integer
                      format: int64
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gitlabsecrets.apps.gitlab.com
  annotations:
    # Deleting a CRD deletes its objects, and all that they own.
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: apps.gitlab.com
  scope: Namespaced
  names:
    plural: gitlabsecrets
    singular: gitlabsecrets
    kind: GitLabSecrets
    listKind: GitLabSecretsList
  versions:
    - name: v2alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: Secrets to generate. Missing keys are added, and a key that is present keeps its value.
          type: object
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: The Secrets and certificates that must exist. They are kept when this object is deleted.
              type: object
              properties:
                secrets:
                  description: Secrets in this namespace. Entries with the same name fill the same Secret.
                  type: array
                  maxItems: 128
                  items:
                    type: object
                    required: [name, generators]
                    properties:
                      name:
                        description: The name of the Secret.
                        type: string
                        maxLength: 253
                        pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'
                      type:
                        description: The type of a new Secret, Opaque by default. An existing Secret keeps its type.
                        type: string
                        maxLength: 253
                      generators:
                        description: Each generator fills one or more keys of the Secret.
                        type: array
                        minItems: 1
                        maxItems: 32
                        items:
                          type: object
                          required: [type]
                          x-kubernetes-validations:
                            - rule: self.type == 'x509' || self.type == 'sshHostKeys' || has(self.key)
                              message: key is required, except with types x509 and sshHostKeys
                            - rule: (self.type != 'random' && self.type != 'bytes') || has(self.length)
                              message: types random and bytes need length
                            - rule: self.type != 'x509' || (has(self.commonName) && has(self.certKey) && has(self.keyKey))
                              message: type x509 needs commonName, certKey and keyKey
                            - rule: self.type != 'railsSecrets' || has(self.fields)
                              message: type railsSecrets needs fields
                          properties:
                            type:
                              description: >-
                                random: text. bytes: random bytes. static: a fixed value. rsa: a private key. x509: an RSA
                                key and its self-signed certificate. sshHostKeys: RSA, ECDSA and Ed25519 host keys with
                                their .pub files. railsSecrets: a Rails secrets.yml.
                              type: string
                              maxLength: 12
                              enum: [random, bytes, static, rsa, x509, sshHostKeys, railsSecrets]
                            persistent:
                              description: Stored data depends on the value. If it is lost, report that and do not generate another.
                              type: boolean
                            key:
                              description: The key to fill. Types x509 and sshHostKeys do not use it.
                              type: string
                              maxLength: 253
                              pattern: '^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$'
                            length: {type: integer, minimum: 1, maximum: 8192, description: Characters or bytes before encoding.}
                            charset:
                              description: The characters of type random. Unset means alphanumeric.
                              type: string
                              enum: [alphanumeric, hex, lowerAlphanumeric]
                            encoding:
                              description: With base64, the result of type random or bytes is encoded. With none, raw or unset, it is not.
                              type: string
                              enum: [none, raw, base64]
                            wrap:
                              description: >-
                                With jsonArray, the text of type random is stored as a JSON array of one string. Unset
                                means none.
                              type: string
                              enum: [none, jsonArray]
                            value: {type: string, maxLength: 8192, description: The value of type static. It may be empty.}
                            bits:
                              description: The key size of types rsa and x509. Unset means 4096.
                              type: integer
                              minimum: 2048
                              maximum: 8192
                              multipleOf: 2
                            commonName:
                              description: The common name in the certificate of type x509.
                              type: string
                              minLength: 1
                              maxLength: 64
                            days:
                              description: How many days the certificate of type x509 is valid. Unset means 3650.
                              type: integer
                              minimum: 1
                              maximum: 36500
                            certKey:
                              description: The key that gets the certificate of type x509.
                              type: string
                              maxLength: 253
                              pattern: '^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$'
                            keyKey:
                              description: The key that gets the private key of type x509.
                              type: string
                              maxLength: 253
                              pattern: '^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$'
                            env:
                              description: The Rails environment of type railsSecrets. Unset means production.
                              type: string
                              maxLength: 63
                              pattern: '^[a-zA-Z_][-_a-zA-Z0-9]*$'
                            fields:
                              description: The fields of secrets.yml under env.
                              type: array
                              minItems: 1
                              maxItems: 32
                              items:
                                type: object
                                required: [path]
                                properties:
                                  path:
                                    description: The name of the field, with dots for nesting.
                                    type: string
                                    maxLength: 128
                                    pattern: '^[a-zA-Z_][-_a-zA-Z0-9]*(\.[a-zA-Z_][-_a-zA-Z0-9]*){0,7}$'
                                  shape:
                                    description: >-
                                      scalar is random text, list is a list of one such text, and pem is an RSA key. Unset
                                      means scalar.
                                    type: string
                                    enum: [scalar, pem, list]
                                  charset:
                                    description: The characters of random text. Unset means alphanumeric.
                                    type: string
                                    enum: [alphanumeric, hex, lowerAlphanumeric]
                                  length:
                                    description: The length of random text. Unset means 128.
                                    type: integer
                                    minimum: 1
                                    maximum: 8192
                                  bits:
                                    description: The key size of shape pem. Unset means 2048.
                                    type: integer
                                    minimum: 2048
                                    maximum: 8192
                                    multipleOf: 2
                certificates:
                  description: Wildcard certificates, each signed by a new certificate authority. They are never reissued.
                  type: array
                  maxItems: 8
                  items:
                    type: object
                    required: [domain, tlsSecret, caSecret, caKey, chainSecret, chainKey]
                    properties:
                      authority:
                        description: The certificate authority (CA). Its private key is discarded after signing.
                        type: object
                        properties:
                          commonName: {description: The common name in the CA's subject. Unset means GitLab CA., type: string, maxLength: 64}
                          organization: {description: The organization in the CA's subject., type: string, maxLength: 64}
                          organizationalUnit:
                            description: The organizational unit in the CA's subject.
                            type: string
                            maxLength: 64
                          algorithm:
                            description: The algorithm of the keys.
                            type: string
                            maxLength: 5
                            enum: [rsa, ecdsa]
                            default: rsa
                          keySize:
                            description: The key size in bits. Unset means 4096 for rsa and 256 for ecdsa.
                            type: integer
                            minimum: 256
                            maximum: 8192
                        x-kubernetes-validations:
                          - rule: "!has(self.keySize) || (self.algorithm == 'ecdsa' ? self.keySize in [256, 384, 521] : self.keySize >= 2048 && self.keySize % 2 == 0)"
                            message: keySize must be 256, 384 or 521 for ecdsa, and an even number from 2048 to 8192 for rsa
                      domain:
                        description: The certificate covers this domain and *.domain.
                        type: string
                        maxLength: 253
                        pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'
                      caDays:
                        description: How many days the CA certificate is valid. Unset means 3650.
                        type: integer
                        minimum: 1
                        maximum: 36500
                      certDays:
                        description: How many days the certificate is valid. Unset means 3650.
                        type: integer
                        minimum: 1
                        maximum: 36500
                      tlsSecret:
                        description: The Secret that gets tls.key, tls.crt and ca.crt.
                        type: string
                        maxLength: 253
                        pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'
                      caSecret:
                        description: The Secret that gets the CA certificate.
                        type: string
                        maxLength: 253
                        pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'
                      caKey:
                        description: The key in caSecret for the CA certificate. It holds no private key.
                        type: string
                        maxLength: 253
                        pattern: '^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$'
                      chainSecret:
                        description: The Secret that gets the CA certificate followed by tls.crt.
                        type: string
                        maxLength: 253
                        pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'
                      chainKey:
                        description: The key in chainSecret for the two certificates.
                        type: string
                        maxLength: 253
                        pattern: '^\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$'
            status:
              description: The observed state. Only the controller writes it. It names Secrets and keys, never values.
              type: object
              properties:
                observedGeneration:
                  description: The metadata.generation that this status describes.
                  type: integer
                  format: int64
                conditions:
                  description: Only Ready, which reports the first problem.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type: {description: The name of the condition., type: string, maxLength: 316}
                      status: {description: Whether the condition holds., type: string, enum: ["True", "False", Unknown]}
                      reason: {description: "The cause, as one word for programs to read.", type: string, maxLength: 1024}
                      message:
                        description: The cause, for people. Its wording may change between versions.
                        type: string
                        maxLength: 32768
                      observedGeneration:
                        description: The metadata.generation for which the condition was set.
                        type: integer
                        format: int64
                      lastTransitionTime: {description: When the condition's status last changed., type: string, format: date-time}
                secrets:
                  description: One entry for each Secret.
                  type: array
                  items:
                    type: object
                    required: [name, ready]
                    properties:
                      name: {description: The name of the Secret., type: string}
                      ready: {description: Whether every key is present. Present values are not validated., type: boolean}
                      message: {type: string, description: Why the Secret is not ready.}
                      readyUnits:
                        description: Names of the values that stored data may depend on. These are never generated a second time.
                        type: array
                        items: {type: string}
