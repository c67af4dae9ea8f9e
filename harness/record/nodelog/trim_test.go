package nodelog

import (
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/rundir"
	"senkei/history"
)

// floodedLog is the log of the node n1, with small limits.
type floodedLog struct {
	t       *testing.T
	dir     rundir.Dir
	file    *os.File
	trimmer *Trimmer
}

var smallLimits = trimLimits{head: 1000, excess: 8000, evidence: 2000, block: 200, tail: 300, searched: 1 << 20}

func newFloodedLog(t *testing.T) floodedLog {
	dir := rundir.Dir(t.TempDir())
	require.NoError(t, os.Mkdir(dir.NodeLogs(), 0o755))
	file, err := os.OpenFile(dir.NodeLog("n1"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	require.NoError(t, err)
	t.Cleanup(func() { _ = file.Close() })
	return floodedLog{t, dir, file, &Trimmer{path: file.Name(), limits: smallLimits}}
}

// add appends text, trims the log, and returns it.
func (l floodedLog) add(text string) string {
	_, err := io.WriteString(l.file, text)
	require.NoError(l.t, err)
	require.NoError(l.t, l.trimmer.Trim(l.t.Context()))

	log, err := os.ReadFile(l.file.Name())
	require.NoError(l.t, err)
	require.LessOrEqual(l.t, int64(len(log)), smallLimits.head+smallLimits.excess)
	return string(log)
}

func (l floodedLog) hasFatalLine() bool {
	found, _, err := HasFatal(l.dir, "n1", 0, nil)
	require.NoError(l.t, err)
	return found
}

var flood = strings.Repeat("cannot reach a peer\n", 1000)

func TestAShortLogIsNotTrimmed(t *testing.T) {
	text := flood[:smallLimits.head+smallLimits.excess]
	require.Equal(t, text, newFloodedLog(t).add(text))
}

func TestATrimmedLogKeepsItsEndsAndItsEvidence(t *testing.T) {
	const crash = "panic: no vote\n\ngoroutine 1 [running]:\nmain.vote()\n"
	l := newFloodedLog(t)
	l.add("started\n" + flood + crash + flood)
	l.add(flood)
	log := l.add(flood + "last ")
	require.True(t, strings.HasPrefix(log, "started\n"))
	require.Contains(t, log, crash)
	require.True(t, l.hasFatalLine())

	l.add("words\n")
	require.Equal(t, []string{"the last line of n1's log: last words"}, LastLines(l.dir, []history.NodeID{"n1"}))
}

func TestFloodsOfEvidenceAndEndlessLinesAreTrimmedToo(t *testing.T) {
	for _, unit := range []string{"panic: again\n", "x"} {
		l := newFloodedLog(t)
		for range 30 {
			l.add(strings.Repeat(unit, 20_000/len(unit)))
		}
	}
}

func TestTrimmingMakesNoCrashOfHalfALine(t *testing.T) {
	const line = "recovered from panic: bad request\n"
	for shift := range len(line) {
		l := newFloodedLog(t)
		l.add(strings.Repeat("\n", shift) + strings.Repeat(line, 500) + strings.Repeat("\n", shift))
		require.False(t, l.hasFatalLine())
	}
}

func TestMarksOfTrimmedLinesAreForgotten(t *testing.T) {
	dir := rundir.Dir(t.TempDir())
	marks := []mark{
		{"n1", 100, time.Second}, {"n1", TrimmedFrom + 10, 2 * time.Second}, {"n1", TrimmedFrom + 900, 3 * time.Second},
		{"n1", TrimmedFrom + 50, 4 * time.Second},
	}
	require.NoError(t, rundir.WriteLines(dir.LogTimes(), marks))
	require.Equal(t, []mark{marks[0], {"n1", TrimmedFrom, 2 * time.Second}, marks[3]}, Logs{Dir: dir}.readMarks()["n1"])
}

func TestBlocksHoldWholeLinesOrTheStartOfALongOne(t *testing.T) {
	const blockBytes = 16
	long := strings.Repeat("x", 40)
	for shift := range blockBytes {
		first := strings.Repeat("a", shift)
		for _, end := range []string{"", "\n"} {
			log := first + "\n" + long + "\nb\n\n" + long + "\nc" + end
			var lines []string
			require.NoError(t, eachBlock(strings.NewReader(log), 0, blockBytes, func(block string, offset int64) bool {
				return eachLineIn(block, offset, func(line string, offset int64) bool {
					require.True(t, strings.HasPrefix(log[offset:], line))
					lines = append(lines, line)
					return true
				})
			}))
			require.Equal(t, []string{first, long[:blockBytes], "b", "", long[:blockBytes], "c"}, lines)
		}
	}
}
