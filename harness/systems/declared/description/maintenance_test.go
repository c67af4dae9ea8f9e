package description

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
)

func TestOwnClientsInheritNoRequestWithAnUndo(t *testing.T) {
	require.Contains(t, read(t, "like: etcd").Maintenance.Names(), "auth")
	for _, own := range []string{"clients: {answers: [{status: 429, is: fail}]}", "ready: [{http: GET /health}]"} {
		names := read(t, "like: etcd\n"+own).Maintenance.Names()
		require.Contains(t, names, "compact")
		require.NotContains(t, names, "auth")
	}
}

func TestMistakesInMaintenanceAndChoicesAreExplained(t *testing.T) {
	for text, want := range map[string]string{
		"maintenance: {kill: {http: POST /}}":                                  "built-in fault",
		"maintenance: {a: {http: POST /}}\nfaults: {a: {inject: [x]}}":         "also one of the faults",
		"maintenance: {a: {targets: leader}}":                                  "exactly one of",
		"maintenance: {a: {http: POST /, undo: {tcp: client}}}":                "does nothing",
		"maintenance: {a: {http: POST /, steps: [{http: POST /}]}}":            "not both",
		"maintenance: {a: {http: POST /, on: all}}":                            "choose one of target, leader",
		"maintenance: {a: {http: 'POST /{{.Taken.id}}'}}":                      "id",
		"maintenance: {a: {http: POST /, answers: [{status: 200, is: next}]}}": "has to say ok",
		"choices: {a: [1]}":                                     "no variable",
		"vars: {a: 1}\nchoices: {a: []}":                        "no values",
		"vars: {a: 1}\nchoices: {a: [3]}\nnodes: '{{.Vars.a}}'": "the same for all seeds",
	} {
		_, err := Read([]byte(declaredtest.FakeStoreDescription+text), "shelf.yaml", ".", nil)
		require.ErrorContains(t, err, want, text)
	}
}

func TestAChoiceThatWouldChangeTheBuildIsNotDrawn(t *testing.T) {
	for text, field := range map[string]string{
		"processes: {kv: {package: './{{.Vars.a}}'}}":                           "package",
		"processes: {kv: {package: ., tags: ['{{.Vars.a}}']}}":                  "tags",
		"roles: {data: {processes: {kv: {package: ., tags: ['{{.Vars.a}}']}}}}": "tags",
		"roles: {data: {count: '{{.Vars.a}}'}}":                                 "count",
	} {
		body, err := parseTree([]byte("system: kv\nvars: {a: 1, b: 1}\nchoices: {a: [3], b: [3]}\n" + text))
		require.NoError(t, err)
		var d Description
		require.NoError(t, decodeWithBase(body, nil, &d), text)
		require.Equal(t, []string{"b"}, d.Choices.Names())

		warnings := d.VersionWarnings(nil)
		require.Len(t, warnings, 1)
		require.Contains(t, warnings[0], field+", which is the same for all seeds")
	}
}

func TestARunningClusterBorrowsNoMaintenance(t *testing.T) {
	require.Contains(t, read(t, "like: etcd").Maintenance.Names(), "compact")
	for _, text := range []string{"endpoints: [127.0.0.1:1]", "maintenance: {}", "faults: {compact: {inject: [x]}}"} {
		require.NotContains(t, read(t, "like: etcd\n"+text).Maintenance.Names(), "compact", text)
	}
}

func TestAVariableOfYourOwnBorrowsNoChoices(t *testing.T) {
	require.Contains(t, read(t, "like: etcd").Choices.Names(), "snapshot_count")
	require.NotContains(t, read(t, "like: etcd\nvars: {snapshot_count: 7}").Choices.Names(), "snapshot_count")
}
