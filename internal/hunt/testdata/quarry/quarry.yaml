system: quarry
promise: {consistency: linearizable}
vars: {bug: ""}
ports: {client: 8000, peer: 8001}
processes:
  quarry:
    package: .
    args:
      - -id={{.ID}}
      - -data={{.Data}}
      - -bug={{.Vars.bug}}
      - -client={{.Listen "client"}}
      - -peer={{.Listen "peer"}}
      - -members={{range $i, $n := .Nodes}}{{if $i}},{{end}}{{$n}}={{$.Addr "peer" $n}}{{end}}
ready: [{http: POST /ready}]
objects:
  register:
    read:
      http: POST /read/{{.Key}}
      answers: [{status: 200, is: ok, value: .}, {status: 404, is: absent}, {status: 503, is: fail}, {status: 504, is: info}]
    write:
      http: POST /write/{{.Key}}
      body: "{{.Value}}"
      answers: [{status: 200, is: ok}, {status: 503, is: fail}, {status: 504, is: info}]
  lease:
    acquire:
      http: POST /acquire/{{.Key}}
      answers: [{status: 200, is: ok, value: .}, {status: 409, is: fail}, {status: 503, is: fail}, {status: 504, is: info}]
    release:
      http: POST /release/{{.Key}}
      body: "{{.Value}}"
      answers: [{status: 200, is: ok}, {status: 409, is: fail}, {status: 503, is: fail}, {status: 504, is: info}]
