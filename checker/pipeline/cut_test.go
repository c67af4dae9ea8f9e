package pipeline

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
)

func checkText(t *testing.T, text string, req Request) *Result {
	path := filepath.Join(t.TempDir(), "history")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return checkAndClose(t, path, req)
}

// In each history, a read misses the write on the last line, which is legal because the two overlap.
func TestACutEndCausesNoViolation(t *testing.T) {
	const ends, durations = "client,op,value,start,end\n", "client,op,value,start_ms,duration_ms\n"
	for _, c := range []struct{ kept, lost string }{
		{ends + "0,put,1,1,2\n1,get,1,100,110\n0,put,2,5,12", "34"},
		{ends + "0,put,1,1,2\n1,get,1,1210,1220\n0,put,2,1200,12", "34"},
		{ends + "0,put,1,1.0,2.0\n1,get,1,10.53,10.54\n0,put,2,10.1,10.5", "7"},
		{ends + "0,put,1,1700000001.5,1700000002.5\n1,get,1,1700000004.2,1700000004.3\n0,put,2,1700000003.5,1700000004", ".5"},
		{durations + "0,put,1,1,1\n1,get,1,100,10\n0,put,2,5,12", "34"},
	} {
		for _, threshold := range []int64{0, 1} {
			req := Request{Read: ReadOptions{StreamAbove: threshold}}
			whole := checkText(t, c.kept+c.lost+"\n", req)
			require.Equal(t, checker.Valid, whole.Verdict.Status, c.kept)
			require.Empty(t, whole.Reservation, c.kept)
			cut := checkText(t, c.kept, req)
			require.Equal(t, checker.Valid, cut.Verdict.Status, c.kept)
			require.Contains(t, cut.Reservation, "may be cut off", c.kept)
		}
	}
}

func TestAViolationThatNoCutExplainsStands(t *testing.T) {
	for _, rows := range []string{
		"0,put,1,1,2\n0,put,2,3,4\n1,get,1,5,6",
		"1,get,1,5,6\n0,put,1,1,2\n0,put,2,3,4\n",
		"1,get,1,5.5,6.5\n0,put,1,1.5,2.5\n0,put,2,3.5,4.5",
		"1,get,1,1700000005,1700000006\n0,put,1,1700000001,1700000002\n0,put,2,1700000003,1700000004",
	} {
		r := checkText(t, "client,op,value,start,end\n"+rows, Request{})
		require.Equal(t, checker.Invalid, r.Verdict.Status, rows)
		require.Empty(t, r.Account.Ignored, rows)
	}
}
