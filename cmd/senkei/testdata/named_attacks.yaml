# A store with every kind of attack that takes its name from the description. It is only planned, never started.
system: named-attacks
promise: {consistency: linearizable}
ports: {client: 8000, peer: 8001}
processes:
  node:
    package: ../../senkei-node
    args: ['{{.Listen "client"}}', '{{.Listen "peer"}}', "{{.Data}}"]
ready: [{http: GET /status}]
leader: {http: GET /status, leader: leader}
objects:
  register:
    read:
      http: GET /kv/{{.Key}}
      answers: [{status: 200, is: ok, value: .}, {status: 404, is: absent}]
    write:
      http: PUT /kv/{{.Key}}
      body: "{{.Value}}"
      answers: [{status: 200, is: ok}]
maintenance:
  compact: {http: POST /compact}
  evict:
    targets: follower
    http: DELETE /members/{{.Target}}
    undo: {http: "PUT /members/{{.Target}}"}
faults:
  hiccup: {inject: ["true"]}
