# The table appends the field leader for the cells that have one.
system: chameleon
vars: {design: forward, defect: none, election: 300ms, clients_of: own}
promise:
  consistency: linearizable
  available: '{{if ne .Vars.design "fixed"}}majority{{end}}'
nodes: 3
ports: {client: 0, peer: 0}
processes:
  server:
    package: .
    args:
      - -self={{sum .Number -1}}
      - -client={{.Listen "client"}}
      - -peer={{.Listen "peer"}}
      - -peers={{join "," (.Addrs "peer")}}
      - -design={{.Vars.design}}
      - -defect={{.Vars.defect}}
      - -election={{.Vars.election}}
ready: [{redis: [STATUS]}]
clients:
  of: "{{.Vars.clients_of}}"
  answers:
    - {error: ^REDIRECT, is: not-leader}
    - {error: ^REFUSED, is: fail}
    - {error: ^UNKNOWN, is: info}
objects:
  register:
    read:
      redis: [GET, "{{.Key}}"]
      answers:
        - {match: "^VALUE (.*)", is: ok, value: match.1}
        - {match: ^ABSENT, is: absent}
    write:
      redis: [SET, "{{.Key}}", "{{.Value}}"]
      answers: [{match: ^OK, is: ok}]
    cas:
      redis: [CAS, "{{.Key}}", "{{.Value}}", "{{.Expect}}"]
      answers:
        - {match: ^OK, is: ok}
        - {match: "^VALUE (.*)", is: refused, value: match.1}
        - {match: ^ABSENT, is: absent}
    delete:
      redis: [DEL, "{{.Key}}"]
      answers: [{match: ^OK, is: ok}]
