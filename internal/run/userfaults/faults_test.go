//go:build unix

package userfaults

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/owner"
	"senkei/history"
	"senkei/internal/base/redact"
)

// fileFault is a fault that is in force on a node while a file with the node's name exists.
type fileFault struct {
	dir  string
	edit func(*cluster.FaultCommands)
}

func (fileFault) FaultOffers() cluster.Offers { return nil }

func (f fileFault) FaultCommands(_ string, n history.NodeID) (cluster.FaultCommands, error) {
	c := cluster.FaultCommands{Dir: f.dir, Inject: []string{"mkdir", string(n)}, Heal: []string{"rmdir", string(n)}}
	f.edit(&c)
	return c, nil
}

type idleCluster struct{ cluster.Cluster }

func (idleCluster) Close() error { return nil }

func newCommander(t *testing.T, edit func(*cluster.FaultCommands)) (c *commander, dir string) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	dir = t.TempDir()
	return &commander{
		Cluster: idleCluster{}, source: fileFault{dir, edit}, run: "run-1", faults: map[string]*faultState{},
	}, dir
}

func unchanged(*cluster.FaultCommands) {}

var both = []history.NodeID{"n1", "n2"}

func records(t *testing.T) []record {
	all, err := readRecords()
	require.NoError(t, err)
	return all
}

// abandon makes the records look like those of a process that has exited.
func abandon(t *testing.T) {
	for _, r := range records(t) {
		require.NoError(t, r.remove())
		r.Owner += "0" // the same process ID, but another start time
		require.NoError(t, r.write())
	}
}

func healAll(t *testing.T, named bool) (int, error) {
	return Heal(t.Context(), &owner.Reaper{Scope: func(string) bool { return true }, Over: named}, func(string) {})
}

func TestHealCanBeRepeated(t *testing.T) {
	c, dir := newCommander(t, unchanged)
	require.NoError(t, c.InjectDefined(t.Context(), "f", both))
	require.DirExists(t, filepath.Join(dir, "n2"))
	for range 2 {
		require.NoError(t, c.HealDefined(t.Context(), "f", both))
	}
	require.NoDirExists(t, filepath.Join(dir, "n2"))
	require.Empty(t, records(t))
}

func TestEqualCommandsRunOnce(t *testing.T) {
	c, _ := newCommander(t, func(c *cluster.FaultCommands) { c.Inject[1], c.Heal[1] = "all", "all" })
	require.NoError(t, c.InjectDefined(t.Context(), "f", both))
	require.NoError(t, c.HealDefined(t.Context(), "f", both))
}

func TestRecordPrecedesInjection(t *testing.T) {
	c, _ := newCommander(t, func(c *cluster.FaultCommands) {
		c.Inject = []string{"sh", "-c", `grep -q rmdir "$XDG_STATE_HOME"/senkei/faults/*.json`}
	})
	require.NoError(t, c.InjectDefined(t.Context(), "f", both[:1]))
}

func TestNothingIsInjectedWithoutARecord(t *testing.T) {
	c, dir := newCommander(t, unchanged)
	require.NoError(t, os.WriteFile(filepath.Join(os.Getenv("XDG_STATE_HOME"), "senkei"), nil, 0o600))
	require.ErrorContains(t, c.InjectDefined(t.Context(), "f", both), "record how to heal it")
	require.NoDirExists(t, filepath.Join(dir, "n1"))
}

func TestCloseHeals(t *testing.T) {
	c, dir := newCommander(t, unchanged)
	require.NoError(t, c.InjectDefined(t.Context(), "f", both))
	require.NoError(t, c.Close())
	require.NoDirExists(t, filepath.Join(dir, "n1"))
	require.Empty(t, records(t))
	require.Error(t, c.InjectDefined(context.Background(), "f", both))
}

func TestFailedHealIsReported(t *testing.T) {
	c, _ := newCommander(t, func(c *cluster.FaultCommands) { c.Heal = []string{"sh", "-c", "echo no; exit 3", "secret"} })
	require.NoError(t, c.InjectDefined(t.Context(), "f", both))
	require.EqualError(t, c.HealDefined(t.Context(), "f", both), "sh: exit status 3: no")
	require.ErrorContains(t, c.Close(), "f n1 may still be in force")

	abandon(t)
	_, err := healAll(t, false)
	require.ErrorContains(t, err, "senkei heal run-1")
	require.Len(t, records(t), 1)
	_, err = healAll(t, true)
	require.ErrorContains(t, err, "forgotten")
	require.Empty(t, records(t))
}

func TestFailedInjectionDoesNotHoldUpTheRun(t *testing.T) {
	for confirm, remaining := range map[string]int{"": 1, "false": 0} {
		c, _ := newCommander(t, func(c *cluster.FaultCommands) {
			c.Inject = []string{"false"}
			if confirm != "" {
				c.Confirm = []string{confirm}
			}
		})
		require.Error(t, c.InjectDefined(t.Context(), "f", both[:1]))
		require.NoError(t, c.HealDefined(t.Context(), "f", both[:1]))
		require.Len(t, records(t), remaining, "only confirm can tell that nothing is left")
	}
}

func TestConfirmTellsFailureFromAbsence(t *testing.T) {
	for _, c := range []struct {
		script, shows string
		want, fails   bool
	}{
		{"exit 0", "", true, false},
		{"exit 1", "", false, false},
		{"exit 2", "", false, true},
		{"echo paused", "^paused$", true, false},
		{"echo", ".", false, false},
		{"echo paused; exit 1", "paused", false, true},
	} {
		commands := cluster.FaultCommands{Confirm: []string{"sh", "-c", c.script}, Shows: c.shows}
		got, err := runner{}.inForce(t.Context(), commands)
		require.Equal(t, c.want, got, c.script)
		require.Equal(t, c.fails, err != nil, c.script)
	}
}

func TestHealUndoesOnlyTheFaultsOfEndedRuns(t *testing.T) {
	c, dir := newCommander(t, unchanged)
	require.NoError(t, c.InjectDefined(t.Context(), "f", both))
	healed, err := healAll(t, true)
	require.NoError(t, err)
	require.Zero(t, healed)
	require.Empty(t, Abandoned())

	abandon(t)
	require.ElementsMatch(t, []string{"f n1", "f n2"}, Abandoned())
	healed, err = healAll(t, false)
	require.NoError(t, err)
	require.Equal(t, 2, healed)
	require.NoDirExists(t, filepath.Join(dir, "n1"))
}

func TestHealTrustsOnlyPrivateRecords(t *testing.T) {
	spoilers := map[string]func(path string) error{
		"writable file":   func(path string) error { return os.Chmod(path, 0o666) },
		"writable folder": func(path string) error { return os.Chmod(filepath.Dir(path), 0o777) },
		"link": func(path string) error {
			require.NoError(t, os.Rename(path, path+".moved"))
			return os.Symlink(filepath.Base(path)+".moved", path)
		},
	}
	if os.Geteuid() == 0 {
		spoilers["another user's"] = func(path string) error { return os.Chown(path, 65534, 65534) }
	}
	for name, spoil := range spoilers {
		c, dir := newCommander(t, unchanged)
		require.NoError(t, c.InjectDefined(t.Context(), "f", both[:1]))
		abandon(t)
		require.NoError(t, spoil(records(t)[0].path))
		_, err := healAll(t, true)
		require.ErrorContains(t, err, "is not trusted", name)
		require.DirExists(t, filepath.Join(dir, "n1"), name)
	}
}

type systemWithSecret struct{ cluster.System }

func (s systemWithSecret) Secrets() *redact.Redactor {
	return redact.FromEnvironment(s.SecretSources())
}

func (systemWithSecret) SecretSources() []string { return []string{"TOKEN"} }

func TestErrorsMaskSecretsThatCommandsPrint(t *testing.T) {
	t.Setenv("TOKEN", "open  sesame")
	leak := []string{"sh", "-c", `echo "denied: $TOKEN"; exit 3`}
	c, _ := newCommander(t, func(c *cluster.FaultCommands) { c.Inject, c.Heal, c.Confirm = leak, leak, leak })
	c.runner = newRunner(systemWithSecret{})
	injectErr := c.InjectDefined(t.Context(), "f", both)
	_, confirmErr := c.ConfirmDefined(t.Context(), "f", "n1", true)
	for _, err := range []error{injectErr, confirmErr, c.Close()} {
		require.ErrorContains(t, err, "denied: $TOKEN")
		require.NotContains(t, err.Error(), "sesame")
	}
}

func TestHealMasksSecretsThatCommandsPrint(t *testing.T) {
	t.Setenv("TOKEN", "open  sesame")
	c, _ := newCommander(t, func(c *cluster.FaultCommands) {
		c.Heal = []string{"sh", "-c", `echo "denied: $TOKEN"; exit 3`}
	})
	c.runner = newRunner(systemWithSecret{})
	require.NoError(t, c.InjectDefined(t.Context(), "f", both))
	abandon(t)
	stored, err := os.ReadFile(records(t)[0].path)
	require.NoError(t, err)
	require.NotContains(t, string(stored), "sesame")

	_, err = healAll(t, false)
	require.ErrorContains(t, err, "denied: $TOKEN")
	require.NotContains(t, err.Error(), "sesame")
}

func TestAServerThatACommandStartsMayKeepWriting(t *testing.T) {
	dir := t.TempDir()
	const server = "(until [ -e go ]; do sleep 0.05; done; echo log && touch alive) & echo started"
	output, err := runner{}.execute(t.Context(), dir, []string{"sh", "-c", server})
	require.NoError(t, err)
	require.Equal(t, "started\n", output)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go"), nil, 0o600))
	require.Eventually(t, func() bool {
		_, err := os.Stat(filepath.Join(dir, "alive"))
		return err == nil
	}, time.Minute, 10*time.Millisecond)
}
