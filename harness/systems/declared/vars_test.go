package declared

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/dev/golden"
)

const variableDescription = `system: tiny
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

func TestVariablesWorkInEveryField(t *testing.T) {
	d := read(t, variableDescription)
	require.Equal(t, "linearizable", d.Promise.Consistency.text)
	require.Equal(t, 2*time.Second, d.Times.Hold.Duration)

	d, err := Read([]byte(variableDescription), "tiny.yaml", "/", map[string]string{"level": "weak", "port": "7"})
	require.NoError(t, err)
	require.Equal(t, "none", d.Promise.Consistency.text)
	sys := New(d, Options{})
	require.Equal(t, []cluster.Port{{Name: "client", Number: 7}}, sys.Ports())
	require.Equal(t, "level weak\n", sys.Launch(cluster.Endpoint{}).Files["conf"])
	r, err := d.Objects[0].Value[0].Value.fill(newAsking("n1", history.Input{Key: "k"}))
	require.NoError(t, err)
	require.Equal(t, "PUT /k?level=weak", r.String())
}

func TestVariableValuesStayText(t *testing.T) {
	for _, value := range []string{"{{.ID}}", `"}} {{.Vars.level`, "a: [b\n# c", "null", "007", `\n$x`, ""} {
		d, err := Read([]byte(variableDescription), "tiny.yaml", "/", map[string]string{"password": value})
		require.NoError(t, err, value)
		require.Equal(t, value, d.Clients.Password.text)
		require.Equal(t, []string{value, "n1=" + value + " n3=" + value + " ", ".Vars.level .Vars.level"},
			New(d, Options{}).Launch(cluster.Endpoint{}).Processes[0].Args)
	}
}

func TestLikeBorrowsWhatIsLeftOut(t *testing.T) {
	d, err := Read([]byte(`like: postgresql
vars: {user: app}
promise: {consistency: sequential}
clients: {database: shop}
form: []
objects:
  register:
    write: {postgres: UPDATE t SET v = 1, answers: [{has: affected, is: ok}]}
`), "mine.yaml", "/", map[string]string{"password": "p"})
	require.NoError(t, err)
	require.Equal(t, "postgresql promises to be sequential", d.Sentence())
	require.NotEmpty(t, d.Promise.Isolation)
	require.Empty(t, d.Form)
	require.Equal(t, []string{"app", "p", "shop"},
		[]string{d.Clients.User.text, d.Clients.Password.text, d.Clients.Database.text})
	require.Equal(t, []history.Func{history.Write}, d.Functions(history.OnRegister))
	require.NotEmpty(t, d.Functions(history.OnSet))
	require.Equal(t, []string{"postgres"}, d.Programs())
	require.Regexp(t, `^line \d+ of senkei system show postgresql$`, d.Clients.Answers[0].Is.where())
}

func TestKnownStoresTakeAnotherPort(t *testing.T) {
	for _, name := range []string{"etcd", "mariadb", "nats", "postgresql", "redis-cluster", "redis-sentinel"} {
		d, err := ReadKnown(name, map[string]string{"port": "4001"})
		require.NoError(t, err)
		require.Equal(t, 4001, New(d, Options{}).Ports()[0].Number, name)
	}
}

func TestMistakesWithVariablesAreExplained(t *testing.T) {
	var message golden.Sentences
	for _, row := range []struct{ from, to string }{
		{"{{.Vars.hold}}", "{{.Vars.hlod}}"},
		{"{{.Vars.hold}}", "{{.Vars.hold}}{{.ID}}"},
		{"{{.Vars.port}}", "{{.Vars.level}}"},
		{"level {{.Vars.level}}", "{{if .Vars.sync}}sync{{end}}"},
		{"hold: 2s", "op-timeout: 2s"},
		{"hold: 2s", `hold: "{{.Vars.port}}s"`},
		{"system: tiny", "like: postgres"},
		{"system: tiny", "like: nats"},
		{"system: tiny", "ready: [{tcp: client, on: every}]"},
		{"system: tiny", "version: '3'\nservices: {}"},
		{"times: {", "times: {colour: red, "},
	} {
		_, err := Read([]byte(strings.Replace(variableDescription, row.from, row.to, 1)), "tiny.yaml", "/", nil)
		message.Add(row.to, err)
	}
	_, err := Read([]byte(variableDescription), "tiny.yaml", "/", map[string]string{"levle": "weak"})
	message.Add("--set levle=weak", err)
	message.Equal(t, "vars")
}
