system: racestore
promise: {consistency: linearizable}
vars: {logger: none, level: info}
nodes: 1
ports: {http: 0}
processes:
  racestore:
    package: .
    args: ['-http={{.Listen "http"}}', "-logger={{.Vars.logger}}", "-level={{.Vars.level}}"]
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
