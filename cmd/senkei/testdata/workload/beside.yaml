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
program: {package: ., args: [client]}
maintenance: {ask-client: {program: step, targets: one}}
objects:
  register:
    read:
      http: GET /{{.Key}}
      answers:
        - {status: 200, is: ok, value: .}
        - {status: 404, is: absent}
    write:
      http: PUT /{{.Key}}
      body: "{{.Value}}"
      answers:
        - {status: 200, is: ok}
