//go:build linux && !portable

package vdso_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/internal/vdso"
)

// envPrintTime makes the test binary print the time on request.
const envPrintTime = "SENKEI_TEST_TELLS_TIME"

func TestMain(m *testing.M) {
	if os.Getenv(envPrintTime) != "" {
		printTimeOnRequest()
		return
	}
	os.Exit(m.Run())
}

// printTimeOnRequest answers each input line with the process's wall time and its elapsed running time.
// Meanwhile other goroutines read the clock continuously.
func printTimeOnRequest() {
	began := time.Now()
	for range 2 {
		go func() {
			for time.Since(began) >= 0 {
			}
		}()
	}
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		fmt.Println(time.Now().UnixNano(), int64(time.Since(began)))
	}
}

// program is a child process that answers one line for each line of input.
type program struct {
	t    *testing.T
	pid  int
	in   io.Writer
	out  *bufio.Reader
	line string // the input line to send
}

func start(t *testing.T, line string, cmd *exec.Cmd) program {
	if err := vdso.Available(); err != nil {
		t.Skip(err)
	}
	in, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		require.NoError(t, in.Close())
		require.NoError(t, cmd.Wait(), "it did not survive")
	})
	p := program{t, cmd.Process.Pid, in, bufio.NewReader(out), line}
	p.ask()
	return p
}

// ask returns the answer's numbers.
func (p program) ask() (first, second int64) {
	p.t.Helper()
	_, err := fmt.Fprintln(p.in, p.line)
	require.NoError(p.t, err)
	_, err = fmt.Fscanln(p.out, &first, &second)
	require.NoError(p.t, err)
	return first, second
}

// requireAhead requires that a clock is ahead of the true time by skew. Its reading must lie between the true times before
// and after the call of read, however long that takes.
func requireAhead(t *testing.T, skew time.Duration, read func() time.Time) {
	t.Helper()
	const resolution = 2 * time.Second // Bash prints whole seconds, of a clock that may lag by a tick
	before := time.Now()
	shown := read()
	require.WithinRange(t, shown.Add(-skew), before.Add(-resolution), time.Now().Add(resolution))
}

// wallTime returns the time of a program that runs printTimeOnRequest.
func (p program) wallTime() time.Time {
	wall, _ := p.ask()
	return time.Unix(0, wall)
}

func TestSetSkewsOnlyTheTarget(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	run := func() program {
		cmd := exec.Command(self)
		cmd.Env = append(os.Environ(), envPrintTime+"=1")
		return start(t, "", cmd)
	}
	for range 3 { // each time, threads read the clock while the code is patched
		p, other := run(), run()
		c := vdso.Clock{}
		for _, jump := range []time.Duration{time.Hour, -3 * time.Hour, 2 * time.Hour} {
			c = c.Jump(jump)
			require.NoError(t, vdso.Set(p.pid, c))
			requireAhead(t, c.Read(vdso.TrueTime()).Ahead, p.wallTime)
			requireAhead(t, 0, other.wallTime)
			back, err := vdso.Get(p.pid)
			require.NoError(t, err)
			require.Equal(t, c, back)
		}
		back, err := vdso.Get(other.pid)
		require.NoError(t, err)
		require.Zero(t, back)
	}
}

func TestAClockThatDriftsMeasuresWrongDurations(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	cmd := exec.Command(self)
	cmd.Env = append(os.Environ(), envPrintTime+"=1")
	p := start(t, "", cmd)
	for _, percent := range []int{500, 20} {
		asked := vdso.TrueTime()
		_, before := p.ask()
		began := vdso.TrueTime()
		require.NoError(t, vdso.Set(p.pid, vdso.Clock{}.Speed(began, percent)))
		require.Eventually(t, func() bool {
			return vdso.TrueTime().Steady-began.Steady > 300*time.Millisecond
		}, time.Minute, time.Millisecond)
		low := vdso.TrueTime().Steady - began.Steady
		_, after := p.ask()
		high := vdso.TrueTime().Steady - began.Steady
		passed := time.Duration(after - before)
		require.Greater(t, passed, low*time.Duration(percent)/100-50*time.Millisecond)
		require.Less(t, passed, high*time.Duration(percent)/100+50*time.Millisecond+(began.Steady-asked.Steady))
		require.NoError(t, vdso.Set(p.pid, vdso.Clock{}))
	}
}

func TestSetSkewsCPrograms(t *testing.T) {
	// Bash gets whole seconds from time, and fractional ones from gettimeofday.
	p := start(t, `printf '%(%s)T %s\n' -1 "${EPOCHREALTIME%.*}"`, exec.Command("bash"))
	require.NoError(t, vdso.Set(p.pid, vdso.Clock{}.Jump(time.Hour)))
	requireAhead(t, time.Hour, func() time.Time {
		seconds, _ := p.ask()
		return time.Unix(seconds, 0)
	})
	requireAhead(t, time.Hour, func() time.Time {
		_, precise := p.ask()
		return time.Unix(precise, 0)
	})
}
