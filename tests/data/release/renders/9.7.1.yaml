---
# Source: gitlab/charts/gitlab/charts/webservice/templates/pdb.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gitlab-webservice
  namespace: default
  labels:
    app: webservice
    release: gitlab
    chart: webservice-9.7.1
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: webservice
      release: gitlab
---
# Source: gitlab/templates/settings.yaml
apiVersion: v1
kind: Secret
metadata:
  name: gitlab-random
  namespace: default
  labels:
    app: gitlab
    release: gitlab
    chart: gitlab-9.7.1
stringData:
  password: random-recorded
---
# Source: gitlab/templates/chart-info.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitlab-chart-info
  namespace: default
  labels:
    app: gitlab
    release: gitlab
    chart: gitlab-9.7.1
data:
  gitlabVersion: "v18.7.1"
  gitlabChartVersion: "9.7.1"
---
# Source: gitlab/templates/settings.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitlab-settings
  namespace: default
  labels:
    app: gitlab
    release: gitlab
    chart: gitlab-9.7.1
data:
  host: gitlab.example.com
  domain: example.com
  edition: ee
---
# Source: gitlab/templates/never-applied.yaml
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: widgets.test.example.com
spec:
  group: test.example.com
  scope: Namespaced
  names: {plural: widgets, kind: Widget}
  versions:
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
---
# Source: gitlab/templates/never-applied.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitlab-metrics
rules:
  - {apiGroups: [""], resources: [pods], verbs: [list]}
---
# Source: gitlab/charts/gitlab/charts/gitaly/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: gitlab-gitaly
  namespace: default
  labels:
    app: gitaly
    release: gitlab
    chart: gitaly-9.7.1
spec:
  selector:
    app: gitaly
    release: gitlab
  ports:
    - {name: http, port: 8080}
  clusterIP: None
---
# Source: gitlab/charts/gitlab/charts/webservice/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: gitlab-webservice
  namespace: default
  labels:
    app: webservice
    release: gitlab
    chart: webservice-9.7.1
spec:
  selector:
    app: webservice
    release: gitlab
  ports:
    - {name: http, port: 8080}
---
# Source: gitlab/charts/gitlab/charts/sidekiq/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gitlab-sidekiq
  namespace: default
  labels:
    app: sidekiq
    release: gitlab
    chart: sidekiq-9.7.1
  annotations:
spec:
  replicas: 1
  selector:
    matchLabels:
      app: sidekiq
      release: gitlab
  template:
    metadata:
      labels:
        app: sidekiq
        release: gitlab
    spec:
      terminationGracePeriodSeconds: 1
      initContainers:
        - name: dependencies
          image: app:v18.7.1
          command: [sh, -c, "true"]
      containers:
        - name: sidekiq
          image: app:v18.7.1
          env:
            - {name: GITLAB_VERSION, value: v18.7.1}
---
# Source: gitlab/charts/gitlab/charts/webservice/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gitlab-webservice
  namespace: default
  labels:
    app: webservice
    release: gitlab
    chart: webservice-9.7.1
  annotations:
spec:
  replicas: 2
  selector:
    matchLabels:
      app: webservice
      release: gitlab
  template:
    metadata:
      labels:
        app: webservice
        release: gitlab
    spec:
      terminationGracePeriodSeconds: 1
      initContainers:
        - name: dependencies
          image: app:v18.7.1
          command: [sh, -c, "true"]
      containers:
        - name: webservice
          image: app:v18.7.1
          env:
            - {name: GITLAB_VERSION, value: v18.7.1}
---
# Source: gitlab/charts/gitlab/charts/gitaly/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: gitlab-gitaly
  namespace: default
  labels:
    app: gitaly
    release: gitlab
    chart: gitaly-9.7.1
spec:
  replicas: 1
  serviceName: gitlab-gitaly
  selector:
    matchLabels:
      app: gitaly
      release: gitlab
  template:
    metadata:
      labels:
        app: gitaly
        release: gitlab
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: gitaly
          image: app:v18.7.1
          volumeMounts:
            - {name: repo-data, mountPath: /data}
  volumeClaimTemplates:
    - metadata:
        name: repo-data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
---
# Source: gitlab/charts/gitlab/charts/migrations/templates/job.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: gitlab-migrations-9-7-1
  namespace: default
  labels:
    app: migrations
    release: gitlab
    chart: migrations-9.7.1
  annotations: {}
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        app: migrations
        release: gitlab
    spec:
      terminationGracePeriodSeconds: 1
      restartPolicy: Never
      containers:
        - name: migrations
          image: app:v18.7.1
          command: ["sh","-c","true"]
---
# Source: gitlab/charts/gitlab/charts/migrations/templates/wait-job.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: gitlab-migrations-wait-9-7-1
  namespace: default
  labels:
    app: migrations
    release: gitlab
    chart: migrations-9.7.1
    gitlab.com/batched-background-migrations-check: "true"
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        app: migrations
        release: gitlab
    spec:
      terminationGracePeriodSeconds: 1
      restartPolicy: Never
      containers:
        - name: wait
          image: app:v18.7.1
          command: [sh, -c, "true"]
---
# Source: gitlab/templates/never-applied.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitlab-upgrade-check
  namespace: default
  labels:
    app: gitlab
    release: gitlab
    chart: gitlab-9.7.1
  annotations:
    helm.sh/hook: pre-upgrade
---
# Source: gitlab/templates/shared-secrets.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitlab-shared-secrets
  namespace: default
  labels:
    app: gitlab
    release: gitlab
    chart: gitlab-9.7.1
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-3"
    helm.sh/hook-delete-policy: hook-succeeded,before-hook-creation
data:
  RELEASE: gitlab
---
# Source: gitlab/templates/shared-secrets.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitlab-hook
  namespace: default
  labels:
    app: gitlab
    release: gitlab
    chart: gitlab-9.7.1
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-5"
    helm.sh/hook-delete-policy: hook-succeeded,before-hook-creation
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [get, create]}
---
# Source: gitlab/templates/shared-secrets.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitlab-hook
  namespace: default
  labels:
    app: gitlab
    release: gitlab
    chart: gitlab-9.7.1
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-5"
    helm.sh/hook-delete-policy: hook-succeeded,before-hook-creation
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: gitlab-hook}
subjects:
  - {kind: ServiceAccount, name: gitlab-shared-secrets}
---
# Source: gitlab/templates/shared-secrets.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: gitlab-shared-secrets
  namespace: default
  labels:
    app: gitlab
    release: gitlab
    chart: gitlab-9.7.1
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "0"
    helm.sh/hook-delete-policy: hook-succeeded,before-hook-creation
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        app: gitlab
        release: gitlab
    spec:
      terminationGracePeriodSeconds: 1
      restartPolicy: Never
      serviceAccountName: gitlab-shared-secrets
      containers:
        - name: shared-secrets
          image: app:v18.7.1
          command: ["sh","-c","true"]
          envFrom:
            - configMapRef: {name: gitlab-shared-secrets}
