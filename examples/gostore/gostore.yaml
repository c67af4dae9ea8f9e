system: gostore
promise: {consistency: linearizable}
nodes: 1
ports: {client: 0}
processes:
  server:
    package: .
    args: ['-listen={{.Listen "client"}}', "-data={{.Data}}"]
ready:
  - tcp: client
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
