package table_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/formats/table"
)

func TestAMissIsAnObservation(t *testing.T) {
	const want = "0 write of 7 to a\n1 read of a = 7\n1 read of a = nothing"
	for _, c := range []struct {
		name, put, hit, miss string
		columns              map[string]string
	}{
		{"found", "false", "true", "false", nil},
		{"found", "", "1", "0", nil},
		{"Output.Found", "false", "true", "false", map[string]string{"status": "Output.Found"}},
		{"not_found", "false", "false", "true", nil},
		{"missing", "false", "false", "true", map[string]string{"found": "missing"}},
		{"ok", "", "true", "false", map[string]string{"found": "ok"}},
		{"status", "stored", "found", "not_found", nil},
		{"status", "ok", "hit", "miss", nil},
	} {
		text := "client,op,key,value,start,end," + c.name + "\n0,put,a,7,1,2," + c.put +
			"\n1,get,a,7,3,4," + c.hit + "\n1,get,a,0,5,6," + c.miss + "\n"
		h := read(t, text, table.Options{Columns: c.columns})
		require.Equal(t, want, describeOps(h), text)
		require.Empty(t, h.Ignored, text)
	}
}

func TestAColumnFoundMayHoldTheResults(t *testing.T) {
	h := read(t, "client,op,value,found,start,end\n0,put,1,,1,2\n1,get,,1,3,4\n", table.Options{})
	require.Equal(t, "0 write of 1\n1 read = 1", describeOps(h))
}

func TestADoubtfulFlagIsReported(t *testing.T) {
	for row, remedy := range map[string]string{
		"found\n0,get,7,1,2,false":         "--ignore found",
		"found\n0,cas,\"[1,2]\",1,2,false": "--ignore found",
		"ok\n0,get,,1,2,false":             "--columns found=ok",
		"ok\n0,put,1,1,2,false":            "--columns found=ok",
		"ok\n0,enqueue,1,1,2,true\n0,dequeue,1,3,4,true\n0,dequeue,0,5,6,false": "--columns found=ok",
		"result\n0,get,,1,2,false": "--columns found=result",
	} {
		h := read(t, "client,op,value,start,end,"+row+"\n", table.Options{})
		require.Len(t, h.Ignored, 1, row)
		require.True(t, h.Ignored[0].Decisive, row)
		require.Contains(t, h.Ignored[0].Remedy, remedy)
	}
}

func TestValuesMayBeStatusWords(t *testing.T) {
	for _, values := range [][2]string{{`"open"`, `"closed"`}, {"true", "false"}, {`"done"`, `"pending"`}} {
		text := strings.NewReplacer("A", values[0], "B", values[1]).Replace(`
			{"client":0,"op":"put","input":A,"start":1,"end":2}
			{"client":0,"op":"put","input":B,"start":3,"end":4}
			{"client":1,"op":"get","output":A,"start":5,"end":6}
			{"client":1,"op":"get","output":B,"start":7,"end":8}
			{"client":1,"op":"get","output":"timeout","start":9,"end":10}`)
		_, err := table.DecodeObjects(strings.NewReader(text), table.Options{})
		require.ErrorContains(t, err, "--columns status=")
		h, err := table.DecodeObjects(strings.NewReader(text), table.Options{Columns: map[string]string{"status": ""}})
		require.NoError(t, err)
		want := strings.NewReplacer("A", values[0], "B", values[1]).Replace(
			"0 write of A\n0 write of B\n1 read = A\n1 read = B\n1 read (outcome unknown)")
		require.Equal(t, want, describeOps(h))
	}
}

func TestAnEmptyQueueIsAnObservation(t *testing.T) {
	for _, f := range [][2]string{{"enqueue", "dequeue"}, {"push", "pop"}} {
		text := "client,op,value,start,end,found\n0," + f[0] + ",7,1,2,false\n1," + f[1] + ",7,3,4,true\n1," +
			f[1] + ",0,5,6,false\n"
		h := read(t, text, table.Options{})
		require.Len(t, h.Ops, 3)
		for _, op := range h.Ops {
			require.Equal(t, history.OK, op.Outcome, text)
		}
		require.Equal(t, history.Absent, h.Ops[2].Out.Value, text)
	}
}

func TestAStoreThatFindsNothingIsObserved(t *testing.T) {
	h := read(t, "client,op,value,start,end,found\n0,put,0,1,2,false\n1,get,,3,4,false\n", table.Options{})
	require.Equal(t, "0 write of 0\n1 read = nothing", describeOps(h))
}

func TestAnUpdateThatFoundItsKeyIsUnclear(t *testing.T) {
	for _, row := range []string{"0,put,1,1,2,exists", `0,cas,"[1,2]",1,2,found`} {
		_, err := table.Decode(strings.NewReader("client,op,value,start,end,status\n"+row+"\n"), table.Options{})
		require.ErrorContains(t, err, "write ok, fail", row)
	}
}

func TestASequenceOfAcquiresMayHoldTheirTokens(t *testing.T) {
	h := read(t, "client,op,sequence,start,end\n0,acquire,5,1,2\n1,acquire,3,3,4\n", table.Options{})
	require.Len(t, h.Ignored, 1)
	require.True(t, h.Ignored[0].Decisive)
}
