system: badgerkv
about: one key-value server on Badger
# After a kill, the server shows a write that it never synced.
promise: {consistency: linearizable, crash: keeps-acknowledged}
nodes: 1
ports: {client: 8000}
processes:
  badgerkv:
    package: .
    args: ['-http={{.Listen "client"}}', "-data={{.Data}}"]
ready: [{http: GET /ready}]
objects:
  register:
    read:
      http: GET /kv/{{path .Key}}
      answers: [{status: 200, is: ok, value: .}, {status: 404, is: absent}]
    write:
      http: PUT /kv/{{path .Key}}
      body: "{{.Value}}"
      answers: [{status: 200, is: ok}]
