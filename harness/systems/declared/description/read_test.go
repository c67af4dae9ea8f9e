package description

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/internal/dev/golden"
)

func read(t *testing.T, text string) *Description {
	d, err := Read([]byte(text), "tiny.yaml", "/folder", nil)
	require.NoError(t, err)
	return d
}

func TestADescriptionIsReadAsWindowsSavesIt(t *testing.T) {
	want := read(t, declaredtest.TinyDescription)
	for _, text := range []string{"\ufeff" + declaredtest.TinyDescription, strings.ReplaceAll(declaredtest.TinyDescription, "\n", "\r\n")} {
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
		text := strings.Replace(declaredtest.TinyDescription, row.from, row.to, 1)
		require.NotEqual(t, declaredtest.TinyDescription, text, row.from)
		_, err := Read([]byte(text), "tiny.yaml", "/", nil)
		message.Add(fmt.Sprintf("%q for %q", row.to, row.from), err)
	}
	message.Equal(t, "mistakes")
}
