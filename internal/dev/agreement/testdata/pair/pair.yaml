# The test replaces the words in capitals, because a campaign's simulations take no --set.
system: pair
promise: {consistency: linearizable}
nodes: 2
ports: {client: 0, peer: 0}
times: {recover: 15s}
processes:
  pair:
    package: .
    args:
    - -id={{.ID}}
    - -clients={{.Listen "client"}}
    - -peers={{.Listen "peer"}}
    - -primary={{.Addr "peer" .First}}
    - -data={{.Data}}
    - -failure=FAILURE
    - -exit-mark=MARKS/exited
ready: [{tcp: client}]
replicas: {http: GET /state, index: index, hash: hash}
objects:
  register:
    read:
      http: GET /keys/{{.Key}}
      answers: [{status: 200, is: ok, value: .}, {status: 404, is: absent}, {status: 503, is: fail}]
    write:
      http: PUT /keys/{{.Key}}
      body: "{{.Value}}"
      answers: [{status: 200, is: ok}, {status: 503, is: fail}]
