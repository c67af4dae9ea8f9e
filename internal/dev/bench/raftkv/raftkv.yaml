system: raftkv
about: a small key-value server on hashicorp/raft and BoltDB
promise: {consistency: linearizable, available: majority}
# fast_heartbeat=false avoids hashicorp/raft's issue 695. Issue 697 needs a log that is cut behind its snapshots, so
# trailing_logs=1000000 avoids it.
vars: {fast_heartbeat: "true", trailing_logs: 20}
ports: {client: 8000, peer: 7000}
processes:
  raftkv:
    package: .
    args:
      - -id={{.ID}}
      - -data={{.Data}}
      - -http={{.Listen "client"}}
      - -raft={{.Listen "peer"}}
      - -peers={{range $i, $n := .Nodes}}{{if $i}},{{end}}{{$n}}={{$.Addr "peer" $n}}{{end}}
      - -join={{.Joining}}
      - -fast-heartbeat={{.Vars.fast_heartbeat}}
      - -trailing-logs={{.Vars.trailing_logs}}
ready: [{http: GET /status}]
leader: {http: GET /status, leader: leader, term: term}
replicas: {http: GET /hash, index: index, hash: hash}
maintenance:
  transfer: {to: target, on: leader, http: 'POST /transfer/{{.Target}}?address={{.Announced "peer" .Target}}'}
  snapshot: {http: POST /snapshot}
  member:
    http: POST /remove/{{.Target}}
    on: leader
    list: {http: GET /members, members: Servers, name: ID, voter: {Suffrage: 0}}
    join: start-then-add
    undo: {http: 'POST /add/{{.Target}}?address={{.Announced "peer" .Target}}', on: leader}
# An election takes up to 3 s, and a leader waits up to 10 s before it tries a silent follower again.
times: {hold: 4s, interval: 4s, recover: 30s}
clients:
  of: leader
  answers: [{status: 421, is: fail}]  # not the leader: the command is in no log
objects:
  register:
    read:
      http: GET /kv/{{path .Key}}
      answers:
        - {status: 200, has: value, is: ok, value: value, as: text}
        - {status: 200, has: changed, is: absent}
    write:
      http: PUT /kv/{{path .Key}}
      body: "{{.Value}}"
      answers: [{status: 200, where: {changed: "true"}, is: ok}]
    cas:
      http: POST /kv/{{path .Key}}?expect={{query .Expect}}
      body: "{{.Value}}"
      answers:
        - {status: 200, where: {changed: "true"}, is: ok}
        - {status: 200, has: value, is: refused, value: value, as: text}
        - {status: 200, has: changed, is: absent}
