system: gostore
promise: {consistency: linearizable}
vars: {defect: none, erratic: "false", date: "", recover: 1m}
times: {date: "{{.Vars.date}}", recover: "{{.Vars.recover}}"}
nodes: 1
ports: {http: 0, redis: 0}
processes:
  gostore:
    package: .
    args:
      - -http={{.Listen "http"}}
      - -redis={{.Listen "redis"}}
      - -defect={{.Vars.defect}}
      - -erratic={{.Vars.erratic}}
ready: [{http: GET /}]
objects:
  register:
    read:
      port: redis
      redis: [GET, "{{.Key}}"]
      answers: [{has: ., is: ok, value: ., as: text}, {lacks: ., is: absent}]
    write:
      http: PUT /{{path .Key}}
      body: "{{.Value}}"
      answers: [{status: 200, is: ok}]
