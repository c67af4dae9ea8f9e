system: orderstore
promise: {consistency: linearizable}
vars: {mode: commits}
nodes: 1
ports: {http: 0}
processes:
  orderstore:
    package: .
    args: ['-listen={{.Listen "http"}}', "-data={{.Data}}", "-mode={{.Vars.mode}}"]
ready: [{http: GET /}]
objects:
  register:
    read:
      http: GET /{{path .Key}}
      answers: [{status: 200, is: ok, value: .}, {status: 404, is: absent}]
    write:
      http: PUT /{{path .Key}}
      body: "{{.Value}}"
      answers: [{status: 200, is: ok}]
