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
	"senkei/harness/cluster/traits"
	"senkei/history"
)

// lateScript holds back its first line until the file "late" has that line. It answers further questions at once.
const lateScript = `read -r line; until [ -s late ]; do sleep 0.01; done; cat late
while read -r line; do echo '{"is": "ok", "value": "warm"}'; done`

// timeOutOnce lets the first operation of a new client time out, closes the client, and returns its program.
func timeOutOnce(t *testing.T, s *System, object history.Object) *programInstance {
	c := openProgram(s, cluster.Node{ID: "n1"}, object)
	defer c.Close()
	require.NoError(t, c.Start(t.Context()))
	p := c.p
	t.Cleanup(func() { p.kill() })

	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	_, err := c.Invoke(ctx, history.Input{F: history.Write, Value: "1"})
	require.Equal(t, history.Unknown, cluster.OutcomeOf(err))
	return p
}

func printLate(t *testing.T, s *System, p *programInstance, line string) {
	require.NoError(t, os.WriteFile(filepath.Join(s.d.folder, "late"), []byte(line+"\n"), 0o644))
	require.Eventually(t, func() bool { return len(p.answers) > 0 }, time.Minute, time.Millisecond)
}

// hasEnded reports whether a program without unread output has been killed.
func hasEnded(p *programInstance) bool {
	select {
	case _, isOpen := <-p.answers:
		return !isOpen
	default:
		return false
	}
}

func TestALateFirstAnswerIsDiscardedAndItsProgramKept(t *testing.T) {
	t.Parallel()
	s := scriptSystem(t, lateScript, Options{})
	first := timeOutOnce(t, s, history.OnRegister)
	second := timeOutOnce(t, s, history.OnRegister)
	require.True(t, hasEnded(second), "one client leaves only one program")
	printLate(t, s, first, `{"is": "ok", "value": "late"}`)

	out, err := invoke(t, s, cluster.Node{ID: "n1"}, history.OnRegister, history.Input{F: history.Read})
	require.NoError(t, err)
	require.Equal(t, history.Value(`"warm"`), out.Value)
}

func TestALateLineThatIsNoAnswerEndsItsProgram(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"connected", `{"log": "connected"}`, `{"id": 2, "is": "ok"}`} {
		s := scriptSystem(t, lateScript, Options{})
		p := timeOutOnce(t, s, history.OnRegister)
		printLate(t, s, p, line)

		require.Nil(t, s.programs.popIdle("n1"), line)
		require.True(t, hasEnded(p), line)
	}
}

func TestALateProgramIsKilledForLocksAndInSimulations(t *testing.T) {
	t.Parallel()
	require.True(t, hasEnded(timeOutOnce(t, scriptSystem(t, lateScript, Options{}), history.OnLock)))

	simulated := scriptSystem(t, lateScript, Options{StartProgram: startLocalProgram})
	require.True(t, hasEnded(timeOutOnce(t, simulated, history.OnRegister)))
}

func TestAWarmingProgramEndsWithTheLastClient(t *testing.T) {
	t.Parallel()
	s := scriptSystem(t, lateScript, Options{})
	p := timeOutOnce(t, s, history.OnRegister)
	require.False(t, hasEnded(p))

	require.NoError(t, s.Open(cluster.Node{ID: "n1"}, history.OnRegister).Close())
	require.True(t, hasEnded(p))
}

func TestAProbeGetsPastASlowFirstAnswer(t *testing.T) {
	t.Parallel()
	s := scriptSystem(t, `read -r line; sleep 0.6; echo '{"is": "fail"}'
while read -r line; do echo '{"is": "ok"}'; done`, Options{})

	require.Eventually(t, func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		answer, err := s.askProgram(ctx, cluster.Node{ID: "n1"}, "ready")
		return err == nil && answer.serverError == ""
	}, 2*traits.ProgramStartTimeout, time.Millisecond)
}
