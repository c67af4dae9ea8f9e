# The scenario of a failure, for `senkei replay FILE` and storetest.Replay.
failure: "linearizability: a refused write took effect"
before:
  tries: 10
  found: 10
  fired: 1.1=10
checksum: crc-f71557eb
settings:
  chosen:
  - --ops-per-key=12
  - --reads=0.1
  clients: 10
  described: true
  dialect: 2
  direct: true
  keys: 2
  name: relay-register
  nodes:
  - n1
  - n2
  - n3
  op_timeout: 2s
  ops_per_key: 12
  promise: relay promises to be linearizable
  promised: linearizable
  rate: 60
  reads: 0.1
  runtime: virtual
  set:
  - defect=refuses-late
  system: ./relay.yaml
  time: 6s
  without:
  - cas
  workload: register
faults:
- {at: 1s, for: 900ms, fault: delay, targets: [n3], delay: 2.8s, jitter: 1.4s}
