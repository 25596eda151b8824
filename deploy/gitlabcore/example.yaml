# SPDX-License-Identifier: Apache-2.0
#
# GitLab with external PostgreSQL, Redis and object storage. Create the three Secrets first.
apiVersion: apps.gitlab.com/v2alpha1
kind: GitLabCore
metadata:
  name: gitlab
spec:
  hostname: gitlab.example.com
  version:
    type: Static
    version: 9.9.1 # the chart version
  postgresql:
    host: postgresql.example.com
    passwordSecretRef: {name: gitlab-postgresql, key: password}
  redis:
    host: redis.example.com
    passwordSecretRef: {name: gitlab-redis, key: password}
  objectStorage:
    connectionSecretRef: {name: gitlab-object-storage, key: connection}
  chart:
    values:
      global:
        ingress:
          class: nginx # one from `kubectl get ingressclass`; no Ingress controller is installed for you
      prometheus:
        install: false # it needs RBAC objects, which the controller never applies
      gitlab:
        toolbox:
          backups:
            objectStorage:
              config: {secret: gitlab-object-storage, key: s3cfg}
        gitaly:
          persistence:
            size: 50Gi # raise it later to expand the volumes without restarting Gitaly
