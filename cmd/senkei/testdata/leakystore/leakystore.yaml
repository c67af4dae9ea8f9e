# Each value that begins with "zq7" is a made-up credential.
# password: zq7-comment
system: leakystore
promise: {consistency: linearizable}
vars: {password: "", login: "", pin_token: "", dsn: "", api_key: zq7-default, token: "env:LEAKY_TOKEN", mode: plain}
times: {recover: 3s}
nodes: 1
ports: {http: 0}
processes:
  leakystore:
    package: .
    args: ['{{.Listen "http"}}', "{{.Folder}}/settings.env", --secret, zq7-argument, "--mode={{.Vars.mode}}", "{{.Vars.dsn}}"]
    env:
      ADMIN_PASSWORD: zq7-environment
      A: "{{.Vars.password}} {{.Vars.api_key}} {{.Vars.token}}"
      PIN_TOKEN: "{{.Vars.pin_token}}"
    files: {given.conf: requirepass zq7-given-file}
ready: [{http: POST /login, body: '{"password": "zq7-body"}'}]
clients:
  headers: {Authorization: Bearer zq7-header, Cookie: session=zq7-cookie, X-Api-Key: "{{.Vars.login}}"}
  answers: [{status: 503, is: fail}]
objects:
  register:
    read:
      http: GET /{{.Key}}?token=zq7-query
      answers: [{status: 200, is: ok, value: .}, {status: 404, is: absent}]
    write:
      http: PUT /{{.Key}}
      headers: {X-Auth-Token: zq7-request-header}
      body: "{{.Value}}"
      answers: [{status: 200, is: ok}]
