# The oracle of the tests: every write of the controller, and of the person who uses neosetctl, that the server saw, with
# its Audit-ID.
# Status writes carry their body, so that a write which claims to decide nothing can be checked.
apiVersion: audit.k8s.io/v1
kind: Policy
# One line a request: the answer says what became of it.
omitStages: [RequestReceived]
omitManagedFields: true
rules:
# Where volumes grow: who deletes what holds data or runs, whoever it is; the body says how.
- level: Request
  namespaces: [shop]
  verbs: [delete, deletecollection]
  resources: [{group: "", resources: [pods, persistentvolumeclaims]}, {group: apps, resources: [statefulsets]}]
- level: Request
  users: [neoset-controller, person, "system:serviceaccount:neoset-system:neoset-controller"]
  verbs: [create, update, patch, delete, deletecollection]
  resources: # older API servers refuse `group: "*"`
  - {group: "", resources: ["*/status"]}
  - {group: apps, resources: ["*/status"]}
  - {group: batch, resources: ["*/status"]}
  - {group: apps.neo.io, resources: ["*/status"]}
  - {group: apps.gitlab.com, resources: ["*/status"]}
- level: Metadata
  users: [neoset-controller, person]
  verbs: [create, update, patch, delete, deletecollection]
# The GitLabCore tests use the shipped ServiceAccount, and also count its reads.
- level: Metadata
  users: ["system:serviceaccount:neoset-system:neoset-controller"]
- level: None
