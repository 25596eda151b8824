- step: 3
  key: "0000000000000000-3"
  state: "closed"
  operation: 2
  run: 1
  action: "update-in-place"
  object: "Pod"
  namespace: "prod"
  name: "mysql-4"
  uid: "4b5e1c3a-0000-4000-8000-000000000001"
  version: "1042"
  begun: "2026-11-30T07:00:00.000000Z"
  ended: "2026-11-30T07:00:00.120000Z"
  duration_s: 0.120000
  outcome: "applied"
  http: 200
  attempts: 1
  reason: "mysql-4: image mysql:8.0 -> mysql:8.1"
  outcome_reason: null
  version_after: "1043"
  digest: "ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff"
  age_s: null
  journal: "88888888888888888888888888888888"
  whole_operation: 2
- step: 9
  key: "0000000000000000-9"
  state: "closed"
  operation: 2
  run: 1
  action: "update-in-place"
  object: "Pod"
  namespace: "prod"
  name: "mysql-3"
  uid: "4b5e1c3a-0000-4000-8000-000000000001"
  version: "1042"
  begun: "2026-11-30T07:00:18.120000Z"
  ended: "2026-11-30T07:00:24.100000Z"
  duration_s: 5.980000
  outcome: "applied"
  http: 200
  attempts: 2
  reason: "mysql-3: image mysql:8.0 -> mysql:8.1"
  outcome_reason: null
  version_after: "1043"
  digest: "ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff"
  age_s: null
  journal: "88888888888888888888888888888888"
  whole_operation: 2
- step: 15
  key: "0000000000000000-15"
  state: "closed"
  operation: 14
  run: 10
  action: "create-pod"
  object: "Pod"
  namespace: "prod"
  name: "=cmd|calc-3"
  uid: "4b5e1c3a-0000-4000-8000-000000000001"
  version: "1042"
  begun: "2026-11-30T07:01:24.120000Z"
  ended: "2026-11-30T07:01:24.150000Z"
  duration_s: 0.030000
  outcome: "rejected"
  http: 422
  attempts: 1
  reason: "ordinal 3"
  outcome_reason: "Invalid: \"spec\"\u001b[31m,\r\nDROP\ufffd\u202e.exe"
  version_after: null
  digest: "ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff"
  age_s: null
  journal: "88888888888888888888888888888888"
  whole_operation: 14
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
