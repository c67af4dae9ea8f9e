package table_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/formats/table"
	"senkei/history/instant"
	"senkei/internal/dev/golden"
	"senkei/internal/dev/testlevel"
)

// describeOps lists the operations in order, for comparison. It shows each client's operations and
// their overlaps.
func describeOps(h history.History) string {
	var lines []string
	for _, op := range h.Ops {
		lines = append(lines, op.Process.String()+" "+op.String())
	}
	return strings.Join(lines, "\n")
}

func read(t *testing.T, text string, o table.Options) history.History {
	h, err := table.Decode(strings.NewReader(text), o)
	require.NoError(t, err, text)
	return h
}

const normalizeWord = `client,op,key,value,start,end,result
0,put,a,1,10,40,ok
1,get,a,1,20,30,ok
1,get,a,,50,60,ok
`

func TestATableIsReadInAnyForm(t *testing.T) {
	want := read(t, normalizeWord, table.Options{})
	require.Equal(t, "0 write of 1 to a\n1 read of a = 1\n1 read of a = nothing", describeOps(want))
	for name, text := range map[string]string{
		"semicolons": strings.ReplaceAll(normalizeWord, ",", ";"),
		"tabs":       strings.ReplaceAll(normalizeWord, ",", "\t"),
		"windows":    strings.ReplaceAll(normalizeWord, "\n", "\r\n"),
		"old Macs":   strings.ReplaceAll(normalizeWord, "\n", "\r"),
	} {
		require.Equal(t, want.Ops, read(t, text, table.Options{}).Ops, name)
	}
}

func TestObjects(t *testing.T) {
	for _, text := range []string{
		`{"meta":{"nodes":["n1","n2"],"clients":2},"ops":[
{"client":0,"op":"put","key":"a","value":"1","call_us":10,"return_us":40,"ok":true},
{"client":1,"op":"get","key":"a","value":"1","call_us":20,"return_us":30,"ok":true},
{"client":1,"op":"get","key":"a","value":null,"call_us":50,"return_us":60,"ok":true}]}`,
		`{"ClientId":0,"Input":{"Op":1,"Key":"a","Value":"1"},"Call":10,"Output":{"Value":""},"Return":40}
{"ClientId":1,"Input":{"Op":0,"Key":"a","Value":""},"Call":20,"Output":{"Value":"1"},"Return":30}
{"ClientId":1,"Input":{"Op":0,"Key":"a","Value":""},"Call":50,"Output":{"Value":""},"Return":60}
`,
	} {
		h, err := table.DecodeObjects(strings.NewReader(text), table.Options{})
		require.NoError(t, err)
		require.Equal(t, "0 write of \"1\" to a\n1 read of a = \"1\"\n1 read of a = nothing", describeOps(h))
	}
}

func TestARowMayBeAnEvent(t *testing.T) {
	h := read(t, "time,type,process,f,key,value\n10,invoke,0,write,a,1\n20,invoke,1,read,a,\n30,ok,1,read,a,1\n40,ok,0,write,a,1\n", table.Options{})
	require.Equal(t, "0 write of 1 to a\n1 read of a = 1", describeOps(h))
}

func TestEventsOfSeveralLogsAreOrderedByTheirTimes(t *testing.T) {
	const text = "at;event;client;op;key;value\n2024-02-01 10:00:00,1;start;0;put;a;1\n2024-02-01 10:00:00,4;end;0;put;a;1\n2024-02-01 10:00:00,2;start;1;get;a;\n2024-02-01 10:00:00,3;end;1;get;a;\n"
	h := read(t, text, table.Options{})
	require.Less(t, h.Ops[0].Complete, h.Ops[1].Invoke)
	golden.Says(t, strings.Join(h.Notes, " "))
	h = read(t, text, table.Options{Options: history.Options{Order: history.ByTime}})
	require.Greater(t, h.Ops[0].Complete, h.Ops[1].Complete)
	require.Equal(t, 100*time.Millisecond, h.Ops[1].Start)
	require.Equal(t, 300*time.Millisecond, h.Ops[0].End)
}

func TestLongTableIsStreamed(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	var text strings.Builder
	text.WriteString("client,op,key,value,start,end,status\n")
	const rows = 140_000  // more than the streaming window holds
	for i := range rows { // in order of completion
		fmt.Fprintf(&text, "%d,put,k%d,%d,%d,%d,%s\n", i%7, i%10, i, 10*i-9*(i%5), 10*i+5, []string{"ok", "timeout"}[i%1000/999])
	}
	whole := read(t, text.String(), table.Options{})
	var each []history.Op
	o := table.Options{Options: history.Options{Each: func(op *history.Op) error {
		each = append(each, *op)
		return nil
	}}}
	h := read(t, text.String(), o)
	require.Empty(t, h.Ops)
	require.Equal(t, whole.Notes, h.Notes)
	slices.SortFunc(each, func(a, b history.Op) int { return a.ID - b.ID })
	require.Equal(t, whole.Ops, each)

	text.WriteString("0,get,k0,,1,2,ok\n") // this row belongs at the start
	_, err := table.Decode(strings.NewReader(text.String()), o)
	require.ErrorIs(t, err, history.ErrNotStreamed)
}

func TestUnitOption(t *testing.T) {
	const text = "client,op,value,start,end\n0,put,1,10,40\n"
	h := read(t, text, table.Options{Options: history.Options{Unit: instant.Millisecond}})
	require.Equal(t, 30*time.Millisecond, h.Ops[0].End-h.Ops[0].Start)
}

func TestObjectsWithColumnsOption(t *testing.T) {
	const text = `[{"wer":0,"was":"put","wert":1,"von":10,"bis":40},{"wer":1,"was":"get","wert":1,"von":50,"bis":60}]`
	columns := map[string]string{"client": "wer", "function": "was", "value": "wert", "start": "von", "end": "bis"}
	h, err := table.DecodeObjects(strings.NewReader(text), table.Options{Columns: columns})
	require.NoError(t, err)
	require.Equal(t, "0 write of 1\n1 read = 1", describeOps(h))
	_, err = table.DecodeObjects(strings.NewReader(text), table.Options{})
	golden.Says(t, err)
}

func TestATableWithoutResultsSaysSo(t *testing.T) {
	h := read(t, "client,op,key,value,start,end,status\n0,put,a,1,10,40,ok\n1,get,a,,50,60,ok\n", table.Options{})
	golden.Says(t, strings.Join(h.Notes, " "))
	require.Empty(t, read(t, normalizeWord, table.Options{}).Notes)
	require.Empty(t, read(t, "client,op,key,start,end\n0,acquire,a,10,40\n0,release,a,50,60\n", table.Options{}).Notes, "a lock gives nothing to find")
}

func TestAUnitMayFollowASpace(t *testing.T) {
	h := read(t, "client,op,value,start,end\n0,put,1,10.5 ms,2 s\n", table.Options{})
	require.Equal(t, [2]time.Duration{10500 * time.Microsecond, 2 * time.Second}, [2]time.Duration{h.Ops[0].Start, h.Ops[0].End})
}
