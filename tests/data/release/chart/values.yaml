# Values that the GitLab chart also has keep its names. Those for tests are under global.test.
global:
  edition: ee
  hosts:
    domain: example.com
    gitlab:
      name: gitlab.example.com
  test:
    image: "" # of every container; the default is app:APP_VERSION
    podSpec: {} # added to every pod spec, for example nodeName
    hookCommand: [sh, -c, "true"]
    hookDeletePolicy: hook-succeeded,before-hook-creation
    hookTTLSeconds: null
    hookAnnotations: {}
    checksBatchedMigrations: true # false: no such Job, as in GitLab's charts 9.7 to 9.9
    gitlabSecrets: false # render a GitLabSecrets
    password: recorded # in the Secret NAME-random; "": it differs on every render
    settings: {} # more keys of the ConfigMap NAME-settings
    configMaps: 0 # this many more ConfigMaps
    extraObjects: [] # manifests, or strings that are rendered as templates
    fail: "" # fail the render with this message
    endless: false # a template that does not finish

shared-secrets:
  enabled: true
  serviceAccount:
    create: true
    name: ""

gitlab:
  webservice:
    replicas: 2 # null: not rendered
    autoscaler: false
  sidekiq:
    enabled: true
    replicas: 1
  gitaly:
    replicas: 1
    persistence:
      size: 1Gi
      storageClass: ""
  migrations:
    enabled: true
    command: [sh, -c, "true"]
    nameSuffix: "" # the default is the chart version
    annotations: {}
    ttlSecondsAfterFinished: null
    batchedBackgroundMigrationsCheck:
      enabled: false
