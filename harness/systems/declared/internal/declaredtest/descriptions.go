// Package declaredtest holds the descriptions that the tests of package declared and its subpackages share.
package declaredtest

import "strings"

// RunningDescription describes a cluster that is already running; see [WithEndpoints].
const RunningDescription = `system: live
promise: {consistency: linearizable}
vars: {at: ""}
endpoints: "{{.Vars.at}}"
objects:
  register:
    write: {http: "PUT /{{.Key}}", body: "{{.Value}}", answers: [{status: 200, is: ok}]}
  store:
    txn: {http: POST /txn, body: "{{.Value}}", answers: [{status: 200, is: ok, value: .}]}
`

// WithEndpoints returns [RunningDescription] with the given endpoints section.
func WithEndpoints(endpoints string) string {
	return strings.Replace(RunningDescription, `"{{.Vars.at}}"`, endpoints, 1)
}

// ReadOnlyRegister is an objects section with a single operation.
const ReadOnlyRegister = `objects: {register: {read: {http: GET /, answers: [{is: ok, value: .}]}}}
`

// OneMachine begins a description whose ports and processes a test adds.
const OneMachine = `system: tiny
promise: {consistency: linearizable}
program: {run: [client], objects: {register: [read]}}
`

// OneServer is a processes section with a single Go package.
const OneServer = "\nprocesses: {server: {package: .}}"

// ProgramWithRoles describes a store with roles and a client program.
const ProgramWithRoles = `system: chain
promise: {consistency: linearizable}
roles:
  node: {count: 2, ports: {client: 0}, processes: {server: {package: ./server}}}
  boss: {count: 1, ports: {admin: 0}, processes: {boss: {package: ./boss}}}
clients: {role: node}
program:
  package: ./client
  tags: [fast]
  args: ['{{.Number}}', '{{join "," (.Addrs "client")}}', '{{.Addr "admin" "boss1"}}']
  objects: {register: [read, write]}
`

// TinyDescription is a minimal description.
const TinyDescription = `system: tiny
about: a register over HTTP
promise: {consistency: linearizable}
ports: {client: 0, peer: 2380}
processes:
  server:
    binary: /bin/true
    args: ["--listen={{.Listen \"client\"}}", "--peers={{range .Others}}{{$.Addr \"peer\" .}} {{end}}"]
    env: {NAME: "{{.ID}}"}
    files: {tiny.conf: "port {{.Port \"client\"}}\n"}
objects:
  register:
    read:
      http: GET /{{path .Key}}
      answers:
        - {status: 200, is: ok, value: v, revision: rev}
        - {status: 404, is: absent}
    write:
      http: PUT /{{path .Key}}
      body: '{"v": {{.Value}}}'
      answers: [{status: 2xx, is: ok}]
    cas:
      http: POST /{{path .Key}}
      body: '{"v": {{.Value}}, "expect": {{or .Expect "null"}}}'
      answers:
        - {status: 200, where: {swapped: "true"}, is: ok}
        - {status: 200, is: refused, value: found}
clients:
  answers:
    - {status: 410, is: gone}
    - {status: [503, 429], match: "no leader", is: fail}
`

// TieredDescription describes a store with several roles.
const TieredDescription = `system: tiered
promise: {consistency: linearizable}
roles:
  meta: {like: etcd, vars: {port: 4001}, form: [], quorum: true}
  s3:
    count: 2
    ports: {api: 80}
    processes:
      gateway:
        binary: /bin/true
        args: ['{{join "," (.Addrs "client" "meta")}}', '{{.Number}} of {{.Nodes}}', '{{.NodesOf "meta"}}']
    ready: [{http: GET /health}]
form: [{http: PUT /bucket}]
leader: {claims: {http: GET /primary}}
clients: {role: s3, of: leader}
objects:
  register:
    write: {http: "PUT /{{.Key}}?copies={{.Size}}", answers: [{status: 200, is: ok}]}
`

// SecretDescription takes a token from the environment variable TEST_TOKEN.
const SecretDescription = `system: guarded
promise: {consistency: linearizable}
vars: {token: "env:TEST_TOKEN", extra: "env:TEST_EXTRA?"}
ports: {client: 0}
processes: {server: {binary: sh}}
clients: {headers: {Authorization: "Bearer {{.Vars.token}}{{.Vars.extra}}"}}
ready: [{http: "GET /?token={{query .Vars.token}}"}]
leader: {http: "GET /?token={{query .Vars.token}}", leader: leader}
objects:
  register:
    write:
      http: PUT /{{.Key}}?token={{query .Vars.token}}
      body: '{{base64 (print "user:" .Vars.token)}}'
      answers: [{status: 200, is: ok}, {status: 403, is: fail}]
`

// DescribeNodes returns a description with the given ports, and arguments for its one process.
func DescribeNodes(ports, args string) string {
	return "system: s\npromise: {consistency: linearizable}\n" + ReadOnlyRegister +
		"ports: " + ports + "\nprocesses: {server: {binary: /bin/true, args: ['" + args + "']}}\n"
}

// DescribeRoles returns a description with one role for each line such as "node: count: 2,". The last serves clients.
func DescribeRoles(lines ...string) string {
	text := "system: s\npromise: {consistency: linearizable}\n" + ReadOnlyRegister + "roles:\n"
	var name, fields string
	for _, line := range lines {
		name, fields, _ = strings.Cut(line, ":")
		text += "  " + name + ": {" + fields + " ports: {client: 0}, ready: [{tcp: client}], " +
			"processes: {p: {binary: /bin/true, args: ['{{.NumberOf .ID}}']}}}\n"
	}
	return text + "clients: {role: " + name + "}\n"
}

// TinyWith returns TinyDescription with more fields under clients.
func TinyWith(clients string) string {
	return strings.Replace(TinyDescription, "clients:\n", "clients:\n  "+clients+"\n", 1)
}

// FakeStoreDescription describes a register over HTTP, on nodes that name their leader.
const FakeStoreDescription = `system: shelf
promise: {consistency: linearizable}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
leader: {http: "GET /status?{{.Node}}", leader: leader}
times: {recover: 300ms}
objects:
  register:
    read:
      http: GET /{{.Key}}
      answers:
        - {status: 200, is: ok, value: v}
        - {status: 404, is: absent}
    write: {http: "PUT /{{.Key}}", body: '{"v": {{.Value}}}', answers: [{status: 200, is: ok}]}
    cas:
      http: POST /{{.Key}}
      body: '{"v": {{.Value}}, "expect": {{or .Expect "null"}}}'
      answers:
        - {where: {swapped: "true"}, is: ok}
        - {where: {swapped: "false"}, is: refused, value: found}
    delete: {http: "DELETE /{{.Key}}", answers: [{status: 200, is: ok}, {status: 404, is: absent}]}
`

// TxnDescriptionHeader begins a description whose objects a test adds.
const TxnDescriptionHeader = `system: ledger
promise: {consistency: linearizable}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
`

// VariableDescription uses variables in many kinds of field.
const VariableDescription = `system: tiny
vars: {level: strong, port: 4001, hold: 2s, password: "", sync: "false"}
promise: {consistency: '{{if eq .Vars.level "strong"}}linearizable{{else}}none{{end}}'}
ports: {client: "{{.Vars.port}}"}
processes:
  server:
    binary: /bin/true
    args: ["{{.Vars.password}}", "{{range .Others}}{{.}}={{$.Vars.password}} {{end}}", '.Vars.level {{".Vars.level"}}']
    files:
      conf: |
        level {{.Vars.level}}
times: {hold: "{{.Vars.hold}}"}
clients: {password: "{{.Vars.password}}"}
objects:
  register:
    write: {http: "PUT /{{.Key}}?level={{.Vars.level}}", answers: [{status: 200, is: ok}]}
`
