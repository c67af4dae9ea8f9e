package declared

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/dev/golden"
)

// tinyDescription is a minimal description.
const tinyDescription = `system: tiny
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

func read(t *testing.T, text string) *Description {
	d, err := Read([]byte(text), "tiny.yaml", "/folder", nil)
	require.NoError(t, err)
	return d
}

func TestADescriptionSaysHowEachNodeIsStarted(t *testing.T) {
	sys := New(read(t, tinyDescription), Options{})
	require.Equal(t, "tiny", sys.Name())
	require.Equal(t, []cluster.Port{{Name: "client"}, {Name: "peer", Number: 2380}}, sys.Ports())
	require.Equal(t, []history.Func{history.Read, history.Write, history.CAS}, sys.Functions(history.OnRegister))
	require.Empty(t, sys.Functions(history.OnQueue))
	_, err := cluster.SystemAs[cluster.LeaderView](sys)
	require.Error(t, err, "nothing says who leads")

	l := sys.Launch(cluster.Endpoint{
		ID: "a", Nodes: []history.NodeID{"a", "b", "c"}, DataDir: "/d",
		Listen: cluster.Ports{"client": "127.0.0.1:1", "peer": "127.0.0.1:2"},
		Peers: map[history.NodeID]cluster.Ports{
			"a": {"client": "x:1", "peer": "x:2"}, "b": {"client": "x:3", "peer": "x:4"},
			"c": {"client": "x:5", "peer": "x:6"},
		},
	})
	require.NoError(t, l.Validate())
	require.Equal(t, []cluster.Process{{
		Name: "server", Binary: "/bin/true", Args: []string{"--listen=127.0.0.1:1", "--peers=x:4 x:6 "},
		Env: []string{"NAME=a"}, Folder: "/folder",
	}}, l.Processes)
	require.Equal(t, map[string]string{"tiny.conf": "port 1\n"}, l.Files)
	require.NoError(t, sys.Launch(cluster.Endpoint{}).Validate(), "the empty endpoint will do")
}

func TestDirectAddress(t *testing.T) {
	d := read(t, strings.Replace(tinyDescription, `--listen={{.Listen \"client\"}}`,
		`--sst={{.Direct \"peer\"}}{{range .Others}},{{$.Direct \"peer\" .}}{{end}}`, 1))
	peers := map[history.NodeID]cluster.Ports{
		"a": {"client": "10.0.0.2:1", "peer": "10.0.0.2:2380"},
		"b": {"client": "10.0.0.3:1", "peer": "10.0.0.3:2380"},
	}
	for want, direct := range map[string]map[history.NodeID]cluster.Ports{
		// Containers have their own addresses.
		"10.0.0.2:2380,10.0.0.3:2380": nil,
		// Local processes are behind proxies.
		"127.0.0.1:2381,127.0.0.1:2382": {"a": {"peer": "127.0.0.1:2381"}, "b": {"peer": "127.0.0.1:2382"}},
	} {
		l := New(d, Options{}).Launch(cluster.Endpoint{
			ID:     "a",
			Nodes:  []history.NodeID{"a", "b"},
			Listen: peers["a"],
			Peers:  peers,
			Direct: direct,
		})
		require.Equal(t, "--sst="+want, l.Processes[0].Args[0])
	}
}

func TestBinaryOptionOverridesImage(t *testing.T) {
	d := read(t, strings.Replace(tinyDescription, "binary: /bin/true",
		"image: tiny:1\n    binary: bin/tiny\n    image-args: [tinyd]", 1))
	first := func(o Options) cluster.Process { return New(d, o).Launch(cluster.Endpoint{}).Processes[0] }
	require.Equal(t, "tiny:1", first(Options{}).Image)
	require.Equal(t, "tinyd", first(Options{}).Args[0])
	require.Equal(t, "/folder/bin/tiny", first(Options{Processes: true}).Binary)
	require.Equal(t, "/b", first(Options{Binaries: map[string]string{"server": "/b"}}).Binary)
	require.NotContains(t, first(Options{Processes: true}).Args, "tinyd")
}

func TestADescriptionIsReadAsWindowsSavesIt(t *testing.T) {
	want := read(t, tinyDescription)
	for _, text := range []string{"\ufeff" + tinyDescription, strings.ReplaceAll(tinyDescription, "\n", "\r\n")} {
		require.Equal(t, want.Sentence(), read(t, text).Sentence())
	}
	_, err := Read([]byte("# later\n"), "tiny.yaml", "/", nil)
	golden.Says(t, err)
}

func TestUnreachableRuleIsRejected(t *testing.T) {
	const store = `system: tiny
promise: {consistency: none}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
`
	var message golden.Sentences
	for _, operation := range []string{
		`read: {http: GET /, answers: [{status: 2xx, is: ok, value: .}, {status: 200, lacks: value, is: absent}]}`,
		`read: {http: GET /, answers: [{is: ok, value: .}, {status: 404, is: absent}]}`,
		`read: {http: GET /, answers: [{match: "v=(.*)", is: ok, value: match.2}]}`,
		`read: {http: GET /, answers: [{match: "v=(?P<v>.*)", is: ok, value: match.w}]}`,
		`read: {http: GET /, answers: [{has: a, lacks: a, is: ok, value: a}]}`,
		`write: {http: PUT /, answers: [{status: 404, is: absent}]}`,
		`write: {http: PUT /, answers: [{status: 404, is: fail}]}`,
		`write: {http: PUT /}`,
		`write: {steps: [{http: GET /, answers: [{status: 200, is: ok}]}, {http: PUT /, answers: [{status: 200, is: ok}]}]}`,
		`write: {nats: k, answers: [{error: wrong last sequence, is: fail}, {is: ok}]}`,
		`write: {postgres: "UPDATE kv SET v = 1", answers: [{where: {count: "1"}, is: ok}]}`,
		`read: {postgres: "SELECT v FROM kv", answers: [{is: ok, value: v}]}`,
	} {
		_, err := Read([]byte(store+"objects:\n  register:\n    "+operation+"\n"), "tiny.yaml", "/", nil)
		message.Add(operation, err)
	}
	for _, part := range []string{
		"ready: [{http: GET /, answers: [{status: 200, is: info}]}]",
		"clients: {answers: [{error: x, is: fail}]}",
		"program: {run: [], objects: {register: [read]}}",
		"program: {run: [''], objects: {register: [read]}}",
		"program: {run: [x], objects: {register: []}}",
	} {
		_, err := Read([]byte(store+part+"\nobjects: {register: {write: {http: PUT /, answers: [{status: 200, "+
			"is: ok}]}}}\n"), "tiny.yaml", "/", nil)

		message.Add(part, err)
	}
	message.Equal(t, "never")
}

func TestErrorsGivePositionAndFix(t *testing.T) {
	var message golden.Sentences
	for _, row := range []struct{ from, to string }{
		{"about:", "abuot:"},
		{"answers:", "anwsers:"},
		{"ports:", "node: 1\nports:"},
		{"system: tiny\n", ""},
		{"linearizable", "linear"},
		{"binary: /bin/true", "pack: [x]"},
		{`.Listen \"client\"`, `.Listen \"cleint\"`},
		{"{{range .Others}}", "{{rage .Others}}"},
		{"GET /", "GET "},
		{
			"{{path .Key}}\n      answers:\n        - {status: 200, is: ok, v",
			"{{path .Kye}}\n      answers:\n        - {status: 200, is: ok, v",
		},
		{"is: absent", "is: missing"},
		{"is: absent", "is: refused"},
		{"is: ok, value: v, revision: rev", "is: ok"},
		{"status: 404", "status: 4000"},
		{"register:", "registers:"},
		{"write:", "put:"},
		{"http: PUT /{{path .Key}}", "tcp: client"},
		{"http: PUT /{{path .Key}}", "{}: 1"},
		{`match: "no leader"`, `match: "("`},
		{"system: tiny", "system: &x tiny"},
		{"system: tiny", "system: tiny\nsystem: tiny"},
		{"system: tiny", "system: [tiny]"},
		{"about: a register over HTTP", "times: {hold: soon}"},
	} {
		text := strings.Replace(tinyDescription, row.from, row.to, 1)
		require.NotEqual(t, tinyDescription, text, row.from)
		_, err := Read([]byte(text), "tiny.yaml", "/", nil)
		message.Add(fmt.Sprintf("%q for %q", row.to, row.from), err)
	}
	message.Equal(t, "mistakes")
}
