package logline

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFatalFindsTheRootCause(t *testing.T) {
	for _, log := range []string{ // the wanted line is between » and «
		"started\n»bad log«",
		"»panic: no vote«\n\ngoroutine 1 [running]:\nmain.(*T).f({0x1, 0x2})\n\tmain.go:7 +0x1d\ncreated by main.g in goroutine 1\n\tm.go:1",
		"»panic: nil«\n[signal SIGSEGV]\n\ngoroutine 1 [running]:\nmain.main()\n\tmain.go:7\nexit status 2",
		"java.lang.RuntimeException: Unable to run\n\tat a.B.c(B.java:1)\n»Caused by: java.io.IOException: No snapshot«\n" +
			"\t... 4 more\nINFO audit is disabled.\nERROR Exiting JVM with code 1",
		"Traceback (most recent call last):\n  File \"a.py\", line 1\n    f()\n»KeyError: 'term'«",
		"»thread 'w' panicked at wal.rs:3:5:\nbad checksum«\nnote: run with `RUST_BACKTRACE=1`",
		"»TypeError: x is null«\n    at f (a.js:1:1)\n\nNode.js v20.1.0",
		"»12:00 \x1b[31mFATAL\x1b[0m torn page«\nmain.open\n\tmain.go:3\nruntime.main\n\tproc.go:1",
		"java.net.ConnectException: refused\n»cannot open the log, exiting«",
		"java.net.ConnectException: refused\n\tat a.B.c(B.java:1)\n»entry 7 is torn«",
		"panic: old\n\tmain.go:7\nstarted\nlistening\nelected\nserving\nidle\n»shutting down«",
	} {
		want := log[strings.Index(log, "»")+len("»") : strings.Index(log, "«")]
		_, got := Fatal(strings.Split(strings.NewReplacer("»", "", "«", "").Replace(log), "\n"))
		require.Equal(t, Plain(strings.ReplaceAll(want, "\n", " ")), got)
	}
}

func TestQuotedUndoesQuoteFatal(t *testing.T) {
	for _, log := range []string{"FATAL torn", "FATAL torn\nexiting"} {
		clause, start := QuoteFatal(func(int) string { return log })
		require.Equal(t, "FATAL torn", start)
		require.Equal(t, start, Quoted("n1 exited; "+clause))
	}
}

func TestAnEmptyLogIsNotQuoted(t *testing.T) {
	clause, start := QuoteFatal(func(int) string { return "" })
	require.Equal(t, "its log is empty", clause)
	require.Empty(t, start)
}
