//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/gosim/launch"
)

// recordLostWrite goes to a new checkout of the Go store, and records a run that fails on every seed. n1 is down from
// 2 s to 3 s.
func recordLostWrite(t *testing.T) simulator {
	s := newSimulator(t)
	source, err := filepath.Abs("../..")
	require.NoError(t, err)
	t.Setenv("SENKEI_SOURCE", source)
	t.Chdir(copyGoStore(t, source))
	require.NoError(t, os.WriteFile("power.yaml", []byte("- {at: 2s, for: 1s, fault: power, targets: all}\n"), 0o644))
	s.run(1, "run", "gostore.yaml", "--runtime=sim", "--schedule=power.yaml", "--time=6s", "--ops-per-key=10", "--seed=1",
		"--set=defect=forget")
	return s
}

func TestSeedsConfirmOnlyARealFix(t *testing.T) {
	s := recordLostWrite(t)
	failed := s.latest()
	const fix = "--set=defect=none"
	require.Contains(t, s.run(2, "replay", failed, fix, "--seeds", "2"), "rate of the failing build is not known")
	require.Contains(t, s.run(1, "replay", "--seeds", "1-5", failed), "came back in 4 of 4", "seed 1 is the recorded one")
	require.Equal(t, failed, s.latest())
	require.Contains(t, s.run(1, "replay", failed, "--set=erratic=true", "--seeds"), "not fixed")
	require.Contains(t, s.run(2, "replay", failed, fix, "--seeds=2"), "takes 10 passes")
	require.Contains(t, s.run(0, "replay", failed, fix, "--seeds=10"), "4 of 4 failed before, 0 of 10 now")
	require.Contains(t, s.run(0, "replay", failed, fix), "proves no fix")

	s.run(254, "replay", failed, "--save=gostore.yaml")
	s.run(0, "replay", failed, "--save=lost.yaml")
	fixed := t.TempDir()
	require.NoError(t, os.CopyFS(fixed, os.DirFS(".")))
	source := strings.Replace(s.read(fixed, "main.go"), ` && *defect != "forget"`, "", 1)
	require.NoError(t, os.WriteFile(filepath.Join(fixed, "main.go"), []byte(source), 0o644))
	s.run(1, "replay", "lost.yaml")
	s.run(0, "replay", filepath.Join(fixed, "lost.yaml"), "--seeds=10")
}

func TestDelveLeavesARunUnchanged(t *testing.T) {
	s := recordLostWrite(t)
	if _, err := launch.FindDelve(t.Context()); err != nil {
		t.Skip(err)
	}
	t.Setenv("TERM", "dumb") // no colours
	debug := func(at string, commands ...string) string {
		require.NoError(t, os.WriteFile("input", []byte(strings.Join(commands, "\n")+"\n"), 0o644))
		input, err := os.Open("input")
		require.NoError(t, err)
		defer input.Close()
		defer func(stdin *os.File) { os.Stdin = stdin }(os.Stdin)
		os.Stdin = input
		return s.run(0, "replay", s.latest(), "--debug=n1", "--at", at)
	}
	out := debug("1s", "break main.(*store).put", "continue", "next", "args", "frame 2 list", "list bufio.NewReader", "quit", "n")
	for _, want := range []string{"s.mu.Lock()", `key = "k`, "f(w, r)", "NewReaderSize(rd", "The run repeated exactly"} {
		require.Contains(t, out, want)
	}
	out = debug("2.5s", "break main.open", "continue", "clearall", "continue", "quit")
	for _, want := range []string{"when it next runs", "func open()", "The run repeated exactly"} {
		require.Contains(t, out, want)
	}
	require.Contains(t, s.run(254, "replay", s.latest(), "--debug=n1", "--at=1h"), "the run has ended")
	require.Contains(t, s.run(254, "replay", s.latest(), "--debug=n1/other"), "n1/gostore")
}
