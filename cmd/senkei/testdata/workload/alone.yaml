system: gostore
promise: {consistency: linearizable}
vars: {mode: good}
nodes: 1
ports: {client: 0}
processes:
  server:
    package: ../../../../examples/gostore
    args: ['-listen={{.Listen "client"}}', "-data={{.Data}}"]
ready:
  - tcp: client
logs: {fail: [panic]}
workload: {package: ., args: ["{{.Vars.mode}}", '{{.Addr "client" "n1"}}']}
