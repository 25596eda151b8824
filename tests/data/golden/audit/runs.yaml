- run: 10
  begun: "2026-11-30T07:00:24.020000Z"
  last: "2026-11-30T07:01:34.150000Z"
  duration_s: 70.130000
  end: "died"
  stop_reason: null
  identity: "tester"
  version: "1.0"
  pid: PID
  nonce: "0000000000000000"
  epoch: 0
  last_seq: 19
  open_steps: 1
  journal: "88888888888888888888888888888888"
- run: 1
  begun: "2026-11-30T07:00:00.000000Z"
  last: "2026-11-30T07:00:18.120000Z"
  duration_s: 18.120000
  end: "died"
  stop_reason: null
  identity: "tester"
  version: "1.0"
  pid: PID
  nonce: "0000000000000000"
  epoch: 0
  last_seq: 9
  open_steps: 0
  journal: "88888888888888888888888888888888"
