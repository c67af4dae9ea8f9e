system: liststore
promise: {consistency: linearizable}
vars: {timeout: 300ms}
ports: {client: peer+1, peer: [8010, 8020, 8030]}
processes:
  server:
    package: .
    args: ["-id={{.Number}}", "-timeout={{.Vars.timeout}}", '-peers={{range .Nodes}}localhost:{{$.AnnouncedPort "peer" .}},{{end}}']
ready: [{tcp: client}]
objects:
  register:
    read:
      http: GET /{{.Key}}
      answers: [{status: 200, match: "^$", is: absent}, {status: 200, is: ok, value: .}]
    write:
      http: PUT /{{.Key}}?value={{.Value}}&client={{.Client}}&serial={{.Serial}}
      answers: [{status: 200, is: ok}]
clients:
  answers: [{status: 502, is: info}]
