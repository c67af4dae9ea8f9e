//go:build unix

package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/internal/dev/golden"
)

// runUntilCancelled runs a command line, and requires that it exits once ctx has ended.
func runUntilCancelled(t *testing.T, ctx context.Context, args ...string) (code int, stderr string) {
	const hangLimit = 2 * time.Minute

	var out, err bytes.Buffer
	ended := make(chan int, 1)
	go func() { ended <- execute(ctx, args, &out, &err) }()
	<-ctx.Done()
	select {
	case code = <-ended:
	case <-time.After(hangLimit):
		t.Fatal("it does not end")
	}
	return code, err.String()
}

func TestReadingASilentPipeCanBeInterrupted(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, syscall.Mkfifo("pipe", 0o644))
	for _, args := range [][]string{
		{"check", "pipe"}, {"check", "pipe", "--certificate", "c"}, {"verify", "pipe", os.DevNull},
		{"convert", "pipe", "-o", "o"}, {"view", "pipe"},
	} {
		ctx, interrupt := context.WithCancel(t.Context())
		time.AfterFunc(50*time.Millisecond, interrupt)
		code, stderr := runUntilCancelled(t, ctx, args...)
		require.Equal(t, cli.ExitUnknown, code, stderr)
	}
	left, err := os.ReadDir(".")
	require.NoError(t, err)
	require.Len(t, left, 1)
}

func TestCheckTimeIncludesReading(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, syscall.Mkfifo("pipe", 0o644))
	code, _, stderr := senkei("check", "pipe", "--check-time", "50ms")
	require.Equal(t, cli.ExitUnknown, code, stderr)
}

func TestInterruptedCheckKeepsTheEarlierResult(t *testing.T) {
	dir := t.TempDir()
	code, stdout, stderr := senkei("run", "--runtime", "sim", "--time", "2s", "--nemesis", "none", "--seed", "1",
		"--results", dir)
	require.Zero(t, code, stdout+stderr)
	before, err := os.ReadFile(dir + "/latest/result.json")
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	code, stderr = runUntilCancelled(t, ctx, "check", dir+"/latest")
	require.Equal(t, cli.ExitUnknown, code, stderr)
	after, err := os.ReadFile(dir + "/latest/result.json")
	require.NoError(t, err)
	require.Equal(t, string(before), string(after))
}

func TestEveryFileGetsTheReport(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("TMPDIR", t.TempDir())
	require.NoError(t, os.WriteFile("h.jsonl", []byte(stale), 0o644))
	s := newTranscript(t)
	for range 2 { // it replaces its own report
		s.senkei(cli.ExitInvalid, "check", "h.jsonl", "--report", "out.html")
	}
	page, err := os.ReadFile("out.html")
	require.NoError(t, err)
	require.Contains(t, string(page), "h.jsonl")
	require.NotContains(t, string(page), "timeline.html", "a file has nothing beside it")
	code, stdout, stderr := senkei("view", "h.jsonl")
	require.Zero(t, code, stderr)
	_, path, found := strings.Cut(stdout, "Report: ")
	require.True(t, found, stdout)
	require.FileExists(t, strings.TrimSpace(path))
	s.senkei(cli.ExitUsage, "check", "h.jsonl", "--report", "h.jsonl")
}

func TestDamagedResultErrorNamesTheRemedy(t *testing.T) {
	dir, s := harness.Dir(t.TempDir()), newTranscript(t)
	for _, content := range []string{
		"", "{}", "[]", "null", `{"verdict":"fine"}`, `{"verdict":"valid"}`, `{"hello":"world"}`,
	} {
		require.NoError(t, os.WriteFile(string(dir)+"/result.json", []byte(content), 0o644))
		stdout, _ := s.senkei(cli.ExitUsage, "view", string(dir))
		require.Empty(t, stdout)
	}
}

func TestInterruptedSweepPrintsItsTally(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	time.AfterFunc(300*time.Millisecond, interrupt)
	var out, errs bytes.Buffer
	code := execute(ctx, []string{"sim", "--seeds", "1-1000000", "--results", t.TempDir()}, &out, &errs)
	require.Equal(t, cli.ExitUnknown, code, errs.String())
	require.Regexp(t, `\nUNKNOWN: interrupted after \d+ of 1000000 runs\n`, out.String())
	require.Contains(t, out.String(), "under way are neither counted nor kept")
}

func TestSweepWithoutAFinishedRunDoesNotSayThatNoneFailed(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	var out, errs bytes.Buffer
	code := execute(ctx, []string{"sim", "--seeds", "1-1000000", "--results", t.TempDir()}, &out, &errs)
	require.Equal(t, cli.ExitUnknown, code, errs.String())
	require.Contains(t, out.String(), ": none finished\n")
}

func TestInterruptDoesNotWaitForUserNodes(t *testing.T) {
	// Each program hangs from the moment that it creates the file: one at its start, the other at its first request.
	// It wakes before Senkei would time it out, so a command that waits for it leaves a second file.
	for _, when := range []string{"start", "request"} {
		t.Chdir(t.TempDir())
		script := `while read -r event; do case $event in *'"` + when + `"'*) : >hangs; sleep 15 && : >woke;; esac; echo []; done`
		require.NoError(t, os.WriteFile("node.sh", []byte(script), 0o644))
		ctx, interrupt := context.WithCancel(t.Context())
		go func() {
			defer interrupt()
			for _, err := os.Stat("hangs"); err != nil && ctx.Err() == nil; _, err = os.Stat("hangs") {
				time.Sleep(10 * time.Millisecond)
			}
		}()
		code, stderr := runUntilCancelled(t, ctx, "sim", "--node", "sh node.sh", "--nodes", "1", "--profile", "write")
		require.Equal(t, cli.ExitUnknown, code, stderr)
		require.NoFileExists(t, "woke")
		require.NoDirExists(t, "store", "a run that was cut short is no finding")
	}
}

// sweepEndMarker is a standard error that creates the file "swept" once the progress line counts the only run.
type sweepEndMarker struct{}

func (sweepEndMarker) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("] 1 of 1,")) {
		return len(p), os.WriteFile("swept", nil, 0o644)
	}
	return len(p), nil
}

func TestInterruptDoesNotWaitForAUserNodeThatHangsWhileShrinking(t *testing.T) {
	code, stdout := interruptShrinking(t)
	require.Equal(t, cli.ExitInvalid, code, stdout)
}

func TestUnknownStaysUnknownIfShrinkingIsInterrupted(t *testing.T) {
	code, stdout := interruptShrinking(t, "--check-time", "1ns", "--blind")
	require.Equal(t, cli.ExitUnknown, code, stdout)
}

// interruptShrinking simulates a node that gives wrong answers and hangs during shrinking, and interrupts it there.
func interruptShrinking(t *testing.T, flags ...string) (code int, stdout string) {
	needsPython(t)
	t.Chdir(t.TempDir())
	const node = `import json, os, sys, time
for line in sys.stdin:
    if os.path.exists("swept") and not os.path.exists("woke"):
        open("hangs", "w").close()
        time.sleep(15)
        open("woke", "w").close()
    event = json.loads(line)
    print(json.dumps([{"reply": event["id"], "value": -1}] if event["event"] == "request" else []), flush=True)
`
	require.NoError(t, os.WriteFile("node.py", []byte(node), 0o644))
	ctx, interrupt := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	watching.Go(func() {
		defer interrupt()
		for _, err := os.Stat("hangs"); err != nil && ctx.Err() == nil; _, err = os.Stat("hangs") {
			time.Sleep(10 * time.Millisecond)
		}
	})
	var out bytes.Buffer
	args := []string{"sim", "--node", "python3 node.py", "--nodes", "1", "--profile", "write", "--seeds", "1"}
	code = execute(ctx, append(args, flags...), &out, sweepEndMarker{})
	interrupt()
	watching.Wait()
	require.FileExists(t, "hangs")
	require.NoFileExists(t, "woke")
	require.Contains(t, out.String(), "Shrinking was interrupted")
	return code, out.String()
}

func TestInterruptedCommandsPrintASummary(t *testing.T) {
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t,
		os.WriteFile(dir+"/c.yaml", []byte("name: many\nsimulations: [{profile: calm, seeds: 1-1000000}]\n"), 0o644))
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()
	t.Chdir(root)
	for _, args := range [][]string{
		{"bugs", "find"},
		{"campaign", "run", dir + "/c.yaml", "--results", dir + "/out"},
		{"faults", "try", "--runtime", "sim"},
		{"matrix", "--runtime", "sim", "--results", dir},
	} {
		var out, errs bytes.Buffer
		require.Equal(t, cli.ExitUnknown, execute(interrupted, args, &out, &errs), "%v: %s", args, errs.String())
		golden.Says(t, fmt.Sprint(args[0], ": ", regexp.MustCompile(`of \d+`).ReplaceAllString(out.String(), "of all")))
	}
}

func TestInterruptedCommandRemovesItsNodes(t *testing.T) {
	try := exec.Command(builtSenkei(t), "faults", "try", "--runtime", "local", "--nemesis", "pause")
	require.NoError(t, try.Start())
	require.Eventually(t, func() bool { return len(leftovers(t, try.Process.Pid, false)) > 3 }, time.Minute,
		50*time.Millisecond, "nodes start")
	require.NoError(t, try.Process.Signal(os.Interrupt))
	_ = try.Wait()
	require.Equal(t, cli.ExitUnknown, try.ProcessState.ExitCode())
	require.Empty(t, leftovers(t, try.Process.Pid, false))
}

func TestFaultsAreHealedHoweverACommandIsCutOff(t *testing.T) {
	binary := builtSenkei(t)
	commands := map[string][]string{
		"run":        {"run", "--system", "live.yaml", "--schedule", "faults.yaml", "--time", "10m", "--rate", "20"},
		"faults try": {"faults", "try", "--system", "live.yaml"},
		"matrix":     {"matrix", "matrix.yaml"},
	}
	// A terminal signals the whole process group, and may repeat the hang-up.
	endings := map[string]func(group int, output *os.File){
		"Ctrl-C": func(group int, _ *os.File) { _ = syscall.Kill(-group, syscall.SIGINT) },
		"timeout": func(group int, _ *os.File) {
			_ = syscall.Kill(group, syscall.SIGTERM)
			time.Sleep(5 * time.Millisecond) // or the kernel merges the two
			_ = syscall.Kill(-group, syscall.SIGTERM)
		},
		"closed terminal": func(group int, output *os.File) {
			_ = output.Close()
			_ = syscall.Kill(-group, syscall.SIGHUP)
			_ = syscall.Kill(-group, syscall.SIGHUP)
		},
		"closed pipe": func(_ int, output *os.File) { _ = output.Close() },
	}
	for command, args := range commands {
		for ending, cutOff := range endings {
			t.Run(command+", "+ending, func(t *testing.T) {
				// Healing takes longer than exitGrace.
				s := startRunningStore(t, `times: {hold: 5s, interval: 100ms}
faults:
  refuse:
    inject: [sh, -c, 'touch a injected; sleep 1']
    heal: [sh, -c, 'sleep 1; rm -f a']
    confirm: [test, -e, a]
`)
				for name, text := range map[string]string{
					"faults.yaml": "- {at: 0s, for: 9m, fault: refuse}",
					"matrix.yaml": "{name: m, systems: [live.yaml], faults: [refuse], time: 8s, arguments: [--rate=20]}",
				} {
					require.NoError(t, os.WriteFile(s.path(name), []byte(text), 0o644))
				}
				output, input, err := os.Pipe()
				require.NoError(t, err)
				defer output.Close()
				cmd := exec.Command(binary, args...)
				cmd.Dir, cmd.Stdout, cmd.Stderr = s.folder, input, input
				cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
				require.NoError(t, cmd.Start())
				require.NoError(t, input.Close())
				t.Cleanup(func() { _ = cmd.Process.Kill() })
				require.Eventually(t, func() bool {
					_, err := os.Stat(s.path("injected"))
					return err == nil
				}, time.Minute, 20*time.Millisecond)

				cutOff(cmd.Process.Pid, output)
				_ = cmd.Wait()
				require.True(t, cmd.ProcessState.Exited(), cmd.ProcessState)
				require.NoFileExists(t, s.path("a"))
				records, err := filepath.Glob(filepath.Join(os.Getenv("XDG_STATE_HOME"), "senkei", "faults", "*"))
				require.NoError(t, err)
				require.Empty(t, records)
			})
		}
	}
}
