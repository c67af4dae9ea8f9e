//go:build unix

package program

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/history"
)

// lateScript holds back its first line until the file "late" has that line. It answers further questions at once.
const lateScript = `read -r line; until [ -s late ]; do sleep 0.01; done; cat late
while read -r line; do echo '{"is": "ok", "value": "warm"}'; done`

// timeOutOnce lets the first operation of a new client time out, closes the client, and returns its program.
func timeOutOnce(t *testing.T, s *script, object history.Object) *Instance {
	c := s.open(object)
	defer c.Close()
	require.NoError(t, c.Start(t.Context()))
	p := c.p
	t.Cleanup(func() { p.kill() })

	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	_, err := read(ctx, c)
	require.Equal(t, history.Unknown, cluster.OutcomeOf(err))
	return p
}

func printLate(t *testing.T, s *script, p *Instance, line string) {
	require.NoError(t, os.WriteFile(filepath.Join(s.dir, "late"), []byte(line+"\n"), 0o644))
	require.Eventually(t, func() bool { return len(p.answers) > 0 }, time.Minute, time.Millisecond)
}

// hasEnded reports whether a program without unread output has been killed.
func hasEnded(p *Instance) bool {
	select {
	case _, isOpen := <-p.answers:
		return !isOpen
	default:
		return false
	}
}

func TestALateFirstAnswerIsDiscardedAndItsProgramKept(t *testing.T) {
	t.Parallel()
	s := newScript(t, lateScript)
	first := timeOutOnce(t, s, history.OnRegister)
	second := timeOutOnce(t, s, history.OnRegister)
	require.True(t, hasEnded(second), "one client leaves only one program")
	printLate(t, s, first, `{"is": "ok", "value": "late"}`)

	c := s.open(history.OnRegister)
	defer c.Close()
	value, err := read(t.Context(), c)
	require.NoError(t, err)
	require.Equal(t, history.Value(`"warm"`), value)
}

func TestALateLineThatIsNoAnswerEndsItsProgram(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"connected", `{"log": "connected"}`, `{"id": 2, "is": "ok"}`} {
		s := newScript(t, lateScript)
		p := timeOutOnce(t, s, history.OnRegister)
		printLate(t, s, p, line)

		require.Nil(t, s.pool.popIdle("n1"), line)
		require.True(t, hasEnded(p), line)
	}
}

func TestALateProgramIsKilledForLocksAndInSimulations(t *testing.T) {
	t.Parallel()
	require.True(t, hasEnded(timeOutOnce(t, newScript(t, lateScript), history.OnLock)))

	simulated := newScript(t, lateScript)
	simulated.Start = startLocalProcess
	require.True(t, hasEnded(timeOutOnce(t, simulated, history.OnRegister)))
}

func TestAWarmingProgramEndsWithTheLastClient(t *testing.T) {
	t.Parallel()
	s := newScript(t, lateScript)
	p := timeOutOnce(t, s, history.OnRegister)
	require.False(t, hasEnded(p))

	s.open(history.OnRegister).Close()
	require.True(t, hasEnded(p))
}

func TestAProbeGetsPastASlowFirstAnswer(t *testing.T) {
	t.Parallel()
	s := newScript(t, `read -r line; sleep 0.6; echo '{"is": "fail"}'
while read -r line; do echo '{"is": "ok"}'; done`)
	probe := NewProbe()

	require.Eventually(t, func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		answer, err := probe.Ask(ctx, cluster.Node{ID: "n1"}, "ready", s.launch)
		return err == nil && answer.ServerError == ""
	}, 2*traits.ProgramStartTimeout, time.Millisecond)
}
