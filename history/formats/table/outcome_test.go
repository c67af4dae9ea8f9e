package table_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/formats/table"
	"senkei/internal/dev/golden"
)

// The second write may not have happened, so reading the first write's value is not a violation.
func TestOutcomeComesFromAnyColumn(t *testing.T) {
	for _, columns := range []string{
		"http_status,exception|200,|503,", "HTTP Status,exception|200,|503,", "http_code|200|503", "status,exception|200,|503,",
		"exc||ReadTimeout", "code,exc|200,|,ReadTimeout", "code,exc|200,|200,ReadTimeout", "error,exc|,|,ReadTimeout", "error|false|true", "errno|0|110",
		"status|ok|", "status||timeout",
	} {
		parts := strings.Split(columns, "|")
		text := "client,start,end,op,key,value,result," + parts[0] + "\n" +
			"0,1,2,PUT,a,1,," + parts[1] + "\n0,3,4,PUT,a,2,," + parts[2] + "\n1,5,6,GET,a,,1," + parts[1] + "\n"
		want := "0 write of 1 to a\n0 write of 2 to a (outcome unknown)\n1 read of a = 1"
		require.Equal(t, want, describeOps(read(t, text, table.Options{})), columns)
		require.Equal(t, want, describeOps(read(t, text, table.Options{Columns: map[string]string{"key": "key"}})), columns)
	}
}

func TestErrorMakesOutcomeUnknown(t *testing.T) {
	const text = "client,start,end,op,key,value,result,error\n0,1,2,%s,a,1,%s,ReadTimeout\n"
	for row, want := range map[string]string{
		"put,ok":     "0 write of 1 to a (outcome unknown)",
		"append,ok":  "0 append of 1 to a (outcome unknown)",
		"put,fail":   "0 write of 1 to a (failed)",
		"append,yes": "0 append of 1 to a (outcome unknown)",
	} {
		f, result, _ := strings.Cut(row, ",")
		require.Equal(t, want, describeOps(read(t, fmt.Sprintf(text, f, result), table.Options{})), row)
	}
}

func TestTheLevelOfALogIsNoError(t *testing.T) {
	const text = "ts,level,event,client,op,value\n1,info,call,1,put,1\n2,info,return,1,put,1\n"
	require.Equal(t, "1 write of 1", describeOps(read(t, text, table.Options{})))
}

func TestBlankStatusOfWriteIsUnknown(t *testing.T) {
	const text = "client,start,end,op,key,value,result\n0,1,2,PUT,a,1,ok\n0,3,4,PUT,a,2,\n1,5,6,GET,a,,1\n"
	require.Equal(t, "0 write of 1 to a\n0 write of 2 to a (outcome unknown)\n1 read of a = 1", describeOps(read(t, text, table.Options{})))
}

func TestPossibleOutcomeColumnIsNotIgnored(t *testing.T) {
	for _, c := range []struct{ columns, role string }{
		{"remark||ReadTimeout", "status"},
		{"remark||E17", "error"},
		{"remark|fine weather|connection refused", "error"},
		{"level|info|error", "error"},
		{"answered|200|503", "status"},
		{"acked|true|false", "status"},
		{"status,remark|ok,|ok,ReadTimeout", "error"},
	} {
		parts := strings.Split(c.columns, "|")
		text := "client,start,end,op,key,value,result," + parts[0] + "\n" +
			"0,1,2,PUT,a,1,," + parts[1] + "\n0,3,4,PUT,a,2,," + parts[2] + "\n1,5,6,GET,a,,1," + parts[1] + "\n"
		for _, columns := range []map[string]string{nil, {"key": "key"}} {
			_, err := table.Decode(strings.NewReader(text), table.Options{Columns: columns})
			golden.Says(t, fmt.Sprint(c.columns, ": ", err))
		}
		h := read(t, text, table.Options{Columns: map[string]string{c.role: ""}})
		require.Equal(t, "0 write of 1 to a\n0 write of 2 to a\n1 read of a = 1", describeOps(h), c.columns)
	}
}

func TestNotFoundStatus(t *testing.T) {
	const want = "0 write of 1 to a (failed)\n1 read of a = nothing\n1 delete of a"
	for _, columns := range []string{"status|404", "http_status|404", "error|not found", "err|ErrNoKey"} {
		name, outcome, _ := strings.Cut(columns, "|")
		text := "client,start,end,op,key,value,result," + name + "\n0,1,2,PUT,a,1,," + outcome + "\n1,3,4,GET,a,,no such page," + outcome + "\n1,5,6,DELETE,a,,," + outcome + "\n"
		require.Equal(t, want, describeOps(read(t, text, table.Options{})), columns)
	}
	require.Equal(t, want, describeOps(read(t, "client,start,end,op,key,value,result\n0,1,2,PUT,a,1,not found\n1,3,4,GET,a,,not found\n1,5,6,DELETE,a,,not found\n", table.Options{})))
}

func TestUnwrittenMarkerMayMeanNotFound(t *testing.T) {
	const text = "client,op,key,value,start,end,result\n1,get,a,,1,2,%s\n0,put,a,%s,10,20,ok\n"
	for result, want := range map[string]string{
		"ENOENT": "nothing", "<null>": "nothing", "key not found": "nothing", "404": "", "503": "",
	} {
		one := fmt.Sprintf(text, result, "1")
		h, err := table.Decode(strings.NewReader(one), table.Options{})
		if want != "" {
			require.NoError(t, err, result)
			require.Contains(t, h.Ops[0].String(), want, result)
			continue
		}
		golden.Says(t, err)
		require.Equal(t, result, string(read(t, one, table.Options{Columns: map[string]string{"status": ""}}).Ops[0].Out.Value))
	}
	for _, result := range []string{"-", "empty"} {
		_, err := table.Decode(strings.NewReader(fmt.Sprintf(text, result, "1")), table.Options{})
		golden.Says(t, err)
	}
	for _, value := range []string{"-", "404", "empty"} {
		h := read(t, fmt.Sprintf(text, value, value), table.Options{})
		require.Equal(t, h.Ops[1].In.Value, h.Ops[0].Out.Value)
	}
	h := read(t, "client,op,value,start,end,result\n1,read,,30,40,404\n0,add,400,1,2,ok\n0,add,4,3,4,ok\n", table.Options{})
	require.Equal(t, history.Int(404), h.Ops[2].Out.Value)
	h = read(t, "client,op,value,start,end,result\n1,read,,30,40,\"[404,\"\"-\"\"]\"\n", table.Options{})
	require.Equal(t, history.List("404", `"-"`), h.Ops[0].Out.Value)
	h = read(t, "client,op,value,start,end,result\n1,read,,30,40,404\n0,cas,\"[1,404]\",1,2,ok\n", table.Options{})
	require.Equal(t, history.Int(404), h.Ops[1].Out.Value)
}

func TestPossibleKeyColumnIsNotIgnored(t *testing.T) {
	for _, name := range []string{"name", "user", "bucket", "id"} {
		text := "client,op," + name + ",value,start,end\n1,put,a,1,1,2\n1,put,b,2,3,4\n2,get,a,1,5,6\n2,get,b,2,7,8\n"
		_, err := table.Decode(strings.NewReader(text), table.Options{})
		golden.Says(t, err)
	}
}

func TestFalseResultFailsCAS(t *testing.T) {
	h := read(t, "client,op,key,expected,value,start,end,status,result\n1,cas,a,1,2,3,4,ok,false\n", table.Options{})
	require.Equal(t, "1 compare-and-set of a from 1 to 2 (failed)", describeOps(h))
}

func TestCASWithBlankExpectedCreatesKey(t *testing.T) {
	const want = "1 compare-and-set of a from nothing to 1"
	require.Equal(t, want, describeOps(read(t, "client,op,key,expected,value,start,end,result\n1,cas,a,,1,3,4,ok\n", table.Options{})))
	require.Equal(t, want, describeOps(read(t, "client,op,key,expected,value,start,end,result\n1,cas,a,null,1,3,4,ok\n", table.Options{})))
}

func TestBlankResultOfAcquireIsUnknown(t *testing.T) {
	const text = "client,op,lock,start,end,result\n0,acquire,a,1,2,%s\n1,acquire,a,3,4,%s\n"
	for _, got := range []string{"ok", "17", "lease-7f3a"} {
		for _, blank := range []string{"", "null"} {
			h := read(t, fmt.Sprintf(text, got, blank), table.Options{})
			require.Equal(t, history.OK, h.Ops[0].Outcome, got)
			require.Equal(t, history.Unknown, h.Ops[1].Outcome, got)
		}
	}
	h := read(t, fmt.Sprintf(text, "", ""), table.Options{})
	require.Equal(t, history.OK, h.Ops[1].Outcome, "no cell says anything")
}

func TestAcquireTokenDetection(t *testing.T) {
	const text = "client,op,lock,start,end,result\n0,acquire,a,1,2,%s\n0,release,a,3,4,ok\n1,acquire,a,5,6,%s\n"
	for _, result := range []string{"Zeitüberschreitung", "タイムアウト", "no answer", "busy", "denied", "E17", "held by 7", "503", "0"} {
		for _, other := range []string{"ok", "1", result} {
			_, err := table.Decode(strings.NewReader(fmt.Sprintf(text, other, result)), table.Options{})
			golden.Says(t, err)
		}
	}
	for _, tokens := range [][]any{{"33", "34"}, {"7f3a", "9b2c"}, {"lock-1", "lock-2"}} {
		h := read(t, fmt.Sprintf(text, tokens...), table.Options{})
		golden.Says(t, h.Ops[2])
	}
	h := read(t, fmt.Sprintf(text, "anna", "bernd"), table.Options{Columns: map[string]string{"status": ""}})
	require.Equal(t, `acquire of a with token "bernd"`, h.Ops[2].String())
	h = read(t, fmt.Sprintf(text, "ok", "connection reset"), table.Options{})
	require.Equal(t, history.Unknown, h.Ops[2].Outcome)
}

func TestForeignOutcomeColumnIsNotIgnored(t *testing.T) {
	const text = "client,op,lock,start,end,結果\n0,lock,a,1,2,成功\n0,unlock,a,3,4,成功\n1,lock,a,5,6,タイムアウト\n"
	_, err := table.Decode(strings.NewReader(text), table.Options{})
	golden.Says(t, err)
}
