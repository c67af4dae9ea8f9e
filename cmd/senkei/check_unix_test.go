//go:build unix

package main

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// writeHopelessQueue writes a history of a hundred clients on a FIFO queue of zeros and ones. Operations take
// effect in turn while nearly all are open. Near the end, a dequeue returns the wrong value. The queue has too
// many possible states to rule them all out.
func writeHopelessQueue(t *testing.T, path string) {
	const clients, operations = 100, 20_000
	f, err := os.Create(path)
	require.NoError(t, err)
	w := bufio.NewWriter(f)
	r := rand.New(rand.NewPCG(1, 2))
	var queue []string
	asked := make([]string, clients) // the event that ends the open operation, or empty
	for n := 0; n < operations; {
		p := r.IntN(clients)
		if asked[p] != "" {
			fmt.Fprintln(w, asked[p])
			asked[p] = ""
			continue
		}
		n++
		if r.IntN(2) == 0 {
			v := fmt.Sprint(r.IntN(2))
			queue = append(queue, v)
			fmt.Fprintf(w, `{"process":%d,"type":"invoke","f":"enqueue","value":%s}`+"\n", p, v)
			asked[p] = fmt.Sprintf(`{"process":%d,"type":"ok","f":"enqueue","value":%s}`, p, v)
			continue
		}
		got := "null"
		if len(queue) > 0 {
			got, queue = queue[0], queue[1:]
		}
		if n == operations*9/10 {
			got = "2"
		}
		fmt.Fprintf(w, `{"process":%d,"type":"invoke","f":"dequeue"}`+"\n", p)
		asked[p] = fmt.Sprintf(`{"process":%d,"type":"ok","f":"dequeue","value":%s}`, p, got)
	}
	for _, end := range asked {
		if end != "" {
			fmt.Fprintln(w, end)
		}
	}
	require.NoError(t, w.Flush())
	require.NoError(t, f.Close())
}

// Without its limits the search would not end in any useful time, so the verdict shows that they were applied.
func TestIntractableHistoryIsUnknownWithinItsLimits(t *testing.T) {
	const limit = 5 * time.Second
	const residentMax = 400 << 20
	binary, file := builtSenkei(t), filepath.Join(t.TempDir(), "queue.jsonl")
	writeHopelessQueue(t, file)

	// On Linux, a child inherits the peak memory of its parent, which earlier tests may have raised. This resets it.
	debug.FreeOSMemory()
	_ = os.WriteFile("/proc/self/clear_refs", []byte("5"), 0) // other systems lack the file

	command := exec.CommandContext(t.Context(), binary, "check", file, "--model", "fifo-queue", "--memory", "256",
		"--check-time", limit.String())
	command.Env = append(command.Environ(), "GOGC=100") // as a user has it; make raises it
	out, err := command.CombinedOutput()
	var exit *exec.ExitError
	require.ErrorAs(t, err, &exit, "%s", out)
	require.Equal(t, 2, exit.ExitCode(), "%s", out)
	require.Regexp(t,
		`key "": 20000 operations .*\(the .* search got furthest: past the ends of \d+ of 20000\)\n  Raise --`, string(out))
	resident := exit.SysUsage().(*syscall.Rusage).Maxrss << 10
	require.Less(t, resident, int64(residentMax))
	t.Logf("%d MiB resident: %s", resident>>20, out)
}

func TestUntimedTransactionsFromAPipeGetAReport(t *testing.T) {
	pipe, page := filepath.Join(t.TempDir(), "pipe"), filepath.Join(t.TempDir(), "page.html")
	require.NoError(t, syscall.Mkfifo(pipe, 0o600))
	for _, text := range []string{doctors, "w(9,1,0,1)\nr(9,1,1,1)\nr(9,0,1,1)\n"} {
		wrote := make(chan error, 1)
		go func() { wrote <- os.WriteFile(pipe, []byte(text), 0) }()
		code, stdout, stderr := senkei("check", pipe, "--report", page)
		require.Equal(t, 1, code, "%s%s", stdout, stderr)
		require.NoError(t, <-wrote)
		html, err := os.ReadFile(page)
		require.NoError(t, err)
		require.Contains(t, string(html), "<svg")
	}
}
