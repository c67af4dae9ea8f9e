# The scenario of a failure, for `senkei replay FILE` and storetest.Replay.
failure: "durability: missing writes, across a power cut"
before:
  tries: 10
  found: 10
version: fe179104
rules_version: 2
checksum: crc-e803492e
settings:
  clients: 10
  described: true
  direct: true
  keys: 2
  name: gostore-register
  nodes:
  - n1
  op_timeout: 2s
  ops_per_key: 400
  profile: mixed
  promise: gostore promises to be linearizable
  promised: linearizable
  rate: 20
  recover: 1m0s
  runtime: virtual
  set:
  - defect=unsynced
  system: ../../../cmd/senkei/testdata/gostore/gostore.yaml
  time: 9s
  without:
  - cas
  workload: register
scenes:
- name: crash point
  at: 2s
  steps: [1]
faults:
- {after: [2s, 463ms, write], for: 188ms, fault: crash, targets: all, when: after, count: 14, power: true}
