# Three real servers that run raft.py:
#
#     senkei run raft.yaml
#
# Copy this file next to your own program, and change the name of the program below.
system: my-raft
about: a program that passed senkei sim --node
promise: {consistency: linearizable}
nodes: 3
ports: {node: 0}
processes:
  node:
    binary: senkei
    args:
      - host
      - --node=python3 {{.Folder}}/raft.py   # your program
      - --id={{.ID}}
      - --listen={{.Listen "node"}}
      - --data={{.Data}}
      - --peers={{range $i, $n := .Nodes}}{{if $i}},{{end}}{{$n}}={{$.Addr "node" $n}}{{end}}
ready:
  - http: GET /status
leader: {http: GET /status, leader: leader, term: term, commit: commit, applied: commit, last: last, state: state}
clients:
  of: leader
  answers:
    - {status: 503, is: fail}   # refused, so it has no effect and never will
objects:
  register:
    read:
      http: POST /
      body: '{"f": "read", "key": "{{.Key}}"}'
      answers:
        - {status: 200, has: value, is: ok, value: value}
        - {status: 200, is: absent}
    write:
      http: POST /
      body: '{"f": "write", "key": "{{.Key}}", "value": {{.Value}}}'
      answers: [{status: 200, is: ok}]
    cas:
      http: POST /
      body: '{"f": "cas", "key": "{{.Key}}", "value": {{.Value}}, "expect": {{or .Expect "null"}}}'
      answers:
        - {status: 200, has: swapped, is: ok}
        - {status: 200, has: value, is: refused, value: value}
        - {status: 200, is: absent}
