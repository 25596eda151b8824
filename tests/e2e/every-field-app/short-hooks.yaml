# The fields that exclude `template`. They replace it in each hook of set.yaml.
fromContainer: db
command: ["hook:done"]
env:
  - {name: SETTING, valueFrom: {configMapKeyRef: {name: config, key: setting, optional: true}}}
  - {name: PASSWORD, valueFrom: {secretKeyRef: {name: password, key: password, optional: true}}}
labels: {job: hook}
annotations: {example.com/mesh: enabled}
resources: {limits: {cpu: 50m, memory: 32Mi}}
