//go:build unix

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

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
