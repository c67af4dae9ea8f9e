system: memberstore
promise: {consistency: linearizable}
vars: {repeat: 0s, join: start-then-add}
times: {recover: 10s}
ports: {client: 0}
processes:
  memberstore:
    package: .
    args:
      - -id={{.ID}}
      - -listen={{.Listen "client"}}
      - -first={{.Addr "client" .First}}
      - -data={{.Data}}
      - -members={{join "," .Members}}
      - -server={{.Incarnation}}
      - -repeat={{.Vars.repeat}}
ready: [{http: GET /status, answers: [{status: [200, 403, 503], is: ok}]}]
form:
  - {http: POST /init, answers: [{status: 200, is: ok, take: {key: key, token: token}}]}
  - {after: each-start, http: "POST /unseal/{{.Taken.key}}"}
leader: {http: GET /status, leader: leader}
maintenance:
  member:
    targets: follower
    on: leader
    http: DELETE /members/{{.MemberID}}
    undo: {on: leader, http: "PUT /members/{{.Target}}"}
    promote: {on: leader, http: "PUT /voters/{{.Target}}"}
    list: {http: GET /members, members: ., voter: {.: "true"}}
    join: "{{.Vars.join}}"
clients:
  headers: {X-Token: "{{.Taken.token}}"}
  answers: [{status: 503, is: fail}]
objects:
  register:
    read:
      http: GET /kv/{{path .Key}}
      answers: [{status: 200, is: ok, value: .}, {status: 404, is: absent}]
    write:
      http: PUT /kv/{{path .Key}}?value={{query .Value}}
      answers: [{status: 200, is: ok}]
