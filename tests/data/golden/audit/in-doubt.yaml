- step: 19
  key: "0000000000000000-19"
  state: "in_doubt"
  operation: 18
  run: 10
  action: "update-in-place"
  object: "Pod"
  namespace: "prod"
  name: "clickhouse-0"
  uid: "4b5e1c3a-0000-4000-8000-000000000001"
  version: "1042"
  begun: "2026-11-30T07:01:34.150000Z"
  ended: null
  duration_s: null
  outcome: null
  http: null
  attempts: 1
  reason: "clickhouse-0: image ch:1 -> ch:2"
  outcome_reason: null
  version_after: null
  digest: "ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff"
  age_s: 3505.850000
  journal: "88888888888888888888888888888888"
  whole_operation: 18
