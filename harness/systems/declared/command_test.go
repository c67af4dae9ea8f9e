//go:build unix

package declared

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/declaredtest"
)

// systemWith returns the system of TinyDescription with more fields, in a folder of its own.
func systemWith(t *testing.T, fields string) (sys cluster.System, folder string) {
	folder = t.TempDir()
	d, err := description.Read([]byte(declaredtest.TinyDescription+fields), "tiny.yaml", folder, nil)
	require.NoError(t, err)
	return New(d, Options{}), folder
}

var askedNode = cluster.Node{ID: "n1", Ports: cluster.Ports{"client": "127.0.0.1:4001"}}

func TestCommandAnswersReadyFormAndLeader(t *testing.T) {
	sys, folder := systemWith(t, `
ready: [{command: [cat, "{{.Node}}-{{.Port \"client\"}}"]}]
form: [{command: [touch, "{{.Addr \"client\"}}; touch other"]}]
leader: {command: [echo, '{"leader": "n1", "term": 4}'], leader: leader, term: term}
`)
	err := sys.Ready(t.Context(), askedNode)
	require.Regexp(t, `^ready in line \d+ of .*: it answered exit status 1: .*n1-4001`, err.Error())
	require.NotErrorIs(t, err, cluster.ErrPermanent)
	require.NoError(t, os.WriteFile(filepath.Join(folder, "n1-4001"), nil, 0o644))
	require.NoError(t, sys.Ready(t.Context(), askedNode))

	require.NoError(t, sys.(cluster.Former).Form(t.Context(), []cluster.Node{askedNode}))
	require.FileExists(t, filepath.Join(folder, "127.0.0.1:4001; touch other"), "no shell reads an argument")

	status, err := sys.(cluster.LeaderView).Status(t.Context(), askedNode)
	require.NoError(t, err)
	require.Equal(t, cluster.Status{Node: "n1", Leader: "n1", Term: 4, IsLeader: true}, status)
}

func TestMissingCommandIsNotWaitedFor(t *testing.T) {
	sys, _ := systemWith(t, "ready: [{command: [./absent]}]\n")
	require.ErrorIs(t, sys.Ready(t.Context(), askedNode), cluster.ErrPermanent)
}

func TestCommandIsKilledAtTheDeadline(t *testing.T) {
	sys, _ := systemWith(t, "ready: [{command: [sleep, 600]}]\n")
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	require.ErrorIs(t, sys.Ready(ctx, askedNode), context.DeadlineExceeded)
}

func TestClientProgramAnswersReadyAndLeader(t *testing.T) {
	sys, folder := systemWith(t, `
program: {run: [sh, client.sh]}
ready: [{program: ready}]
leader: {program: leader, leader: leader}
`)
	// The client reads nothing until the file "go" exists, and fails its first request.
	require.NoError(t, os.WriteFile(filepath.Join(folder, "client.sh"), []byte(`echo >> starts
until [ -e go ]; do sleep 0.01; done
while read -r question; do
  case $question in
    *'"id":1,'*) echo '{"is": "fail", "error": "still loading"}';;
    *'"f":"ready"'*) echo '{"is": "ok"}';;
    *'"node":"n1"'*'"f":"leader"'*) echo '{"is": "ok", "leader": "n1"}';;
  esac
done`), 0o644))
	brief, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	require.ErrorIs(t, sys.Ready(brief, askedNode), context.DeadlineExceeded)
	require.NoError(t, os.WriteFile(filepath.Join(folder, "go"), nil, 0o644))

	require.ErrorContains(t, sys.Ready(t.Context(), askedNode), "still loading")
	require.NoError(t, sys.Ready(t.Context(), askedNode))
	status, err := sys.(cluster.LeaderView).Status(t.Context(), askedNode)
	require.NoError(t, err)
	require.True(t, status.IsLeader)
	starts, err := os.ReadFile(filepath.Join(folder, "starts"))
	require.NoError(t, err)
	require.Equal(t, "\n", string(starts), "a program that is slow to start is not started again")
}
