package description

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
	"senkei/internal/dev/golden"
)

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
	require.Regexp(t, `^line \d+ of senkei system show postgresql$`, d.Clients.Answers[0].Is.Where())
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
		_, err := Read([]byte(strings.Replace(declaredtest.VariableDescription, row.from, row.to, 1)), "tiny.yaml", "/", nil)
		message.Add(row.to, err)
	}
	_, err := Read([]byte(declaredtest.VariableDescription), "tiny.yaml", "/", map[string]string{"levle": "weak"})
	message.Add("--set levle=weak", err)
	message.Equal(t, "vars")
}
