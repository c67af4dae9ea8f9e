system: liststore
promise: {consistency: linearizable}
vars: {gossip: "false", strict: 0s, lossy: 0s}
ports: {client: peer+1, peer: 0}
processes:
  server:
    package: .
    args:
      - -id={{.NumberOf .ID}}
      - -peers={{join "," (.Addrs "peer")}}
      - -gossip={{.Vars.gossip}}
      - -strict={{.Vars.strict}}
      - -lossy={{.Vars.lossy}}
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
