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

func TestResultColumnIsNotTakenForEndTimes(t *testing.T) {
	for _, name := range []string{"response", "return", "reply", "res", "ret"} {
		h := read(t, "client,op,value,start_ms,latency_ms,status,"+name+"\n0,write,100,1,2,ok,\n0,write,200,5,2,ok,\n0,read,,10,2,ok,100\n", table.Options{})
		require.Equal(t, "0 write of 100\n0 write of 200\n0 read = 100", describeOps(h), name)
	}
	h := read(t, "client,op,value,request,response,latency_ms\n0,write,1,1.5,2.5,1000\n0,read,1,3.5,4.5,1000\n", table.Options{})
	require.Equal(t, "0 write of 1\n0 read = 1", describeOps(h))
}

func TestObservedValueOfRefusedCAS(t *testing.T) {
	const text = "client,op,value,start,end,status,result\n0,write,1,1,2,ok,\n0,cas,\"[5,2]\",3,4,fail,%s\n0,cas,\"[6,2]\",5,6,fail,%s\n"
	for _, nothing := range []string{"null", `""`, "nil", "", "false", "not equal: conflict error"} {
		h := read(t, fmt.Sprintf(text, nothing, nothing), table.Options{})
		require.Equal(t, history.Failed, h.Ops[1].Outcome, nothing)
	}
	h := read(t, fmt.Sprintf(text, "null", "1"), table.Options{})
	require.Equal(t, "compare-and-set from 5 to 2 (refused: found nothing)", h.Ops[1].String())
	require.Equal(t, "compare-and-set from 6 to 2 (refused: found 1)", h.Ops[2].String())
}

func TestPlaceholderEndTimeMeansNoEnd(t *testing.T) {
	for _, end := range []string{"0", "0.0", "-1"} {
		h := read(t, "client,op,value,start,end\n0,write,1,1,2\n0,write,2,3,"+end+"\n0,read,1,5,6\n", table.Options{})
		require.Equal(t, "write of 2 (outcome unknown)", h.Ops[1].String(), end)
	}
	h := read(t, "client,op,value,start,end\n0,write,1,2026-12-24T10:00:00Z,2026-12-24T10:00:01Z\n0,write,2,2026-12-24T10:00:03Z,0001-01-01T00:00:00Z\n", table.Options{})
	require.Equal(t, "write of 2 (outcome unknown)", h.Ops[1].String())
	h = read(t, "client,op,value,start,end\n0,write,1,0,0\n0,write,2,1,2\n", table.Options{})
	require.Equal(t, history.OK, h.Ops[0].Outcome, "it took no time")
	h = read(t, "client,op,value,start_ms,latency_ms\n0,write,1,1,0\n0,write,2,1,2\n", table.Options{})
	require.Equal(t, history.OK, h.Ops[0].Outcome, "it took no time")
}

func TestErrorTextIsNotAReadResult(t *testing.T) {
	const text = "client,op,value,start,end\n0,write,%s,1,2\n0,read,%s,3,4\n"
	for _, problem := range []string{"Error: EOF", "timeout", "connection refused", "unknown"} {
		h := read(t, fmt.Sprintf(text, "1", problem), table.Options{})
		require.Equal(t, history.Unknown, h.Ops[1].Outcome, problem)
		h = read(t, fmt.Sprintf(text, problem, problem), table.Options{})
		require.Equal(t, history.Text(problem), h.Ops[1].Out.Value, "somebody wrote it")
	}
}

func TestNoErrorPlaceholders(t *testing.T) {
	for _, none := range []string{"-", "--", "no error", "[]", "{}", "0", "0.0", "ok", `""`} {
		h := read(t, "client,op,value,start,end,error\n0,write,1,1,2,"+none+"\n0,write,2,3,4,EOF\n", table.Options{})
		require.Equal(t, history.OK, h.Ops[0].Outcome, none)
		require.Equal(t, history.Unknown, h.Ops[1].Outcome, none)
	}
}

func TestDaysBesideDurationsAreNotTakenForSeconds(t *testing.T) {
	const text = "client,op,value,start,latency_ms,result\n0,write,1,46000.416670,5,ok\n0,write,2,46000.416690,5,ok\n1,read,,46000.416710,5,1\n"
	_, err := table.Decode(strings.NewReader(text), table.Options{})
	golden.Says(t, err)
	seconds := strings.NewReplacer("46000.416670", "46000.41", "46000.416690", "46000.43", "46000.416710", "46000.45").Replace(text)
	require.Equal(t, "0 write of 1\n0 write of 2\n1 read = 1", describeOps(read(t, seconds, table.Options{})))
}

func TestURLKeysDropHostAndOptions(t *testing.T) {
	const text = "client,method,path,body,start,end,status,response\n0,PUT,%s,1,1,2,200,\n1,GET,%s,,5,6,200,1\n"
	for _, c := range [][4]string{
		{"/kv/a", "/kv/a?linearizable=true", "/kv/a", "/kv/a"},
		{"/kv/a?sync", "/kv/a?consistent", "/kv/a", "/kv/a"},
		{"http://n1/kv/a", "http://n2:80/kv/a?stale=0", "/kv/a", "/kv/a"},
		{"http://n1/kv/a", "http://n1/kv/b", "http://n1/kv/a", "http://n1/kv/b"},
		{"/kv?key=a&sync", "/kv?wait=1&key=b", "/kv?key=a", "/kv?key=b"},
		{"what?b", "/kv/a?b", "what?b", "/kv/a"},
	} {
		one := fmt.Sprintf(text, c[0], c[1])
		h := read(t, one, table.Options{})
		require.Equal(t, c[2:], []string{h.Ops[0].In.Key, h.Ops[1].In.Key}, c)
		require.Equal(t, c[0] != c[2] || c[1] != c[3], len(h.Notes) > 0, "a note says so")
		h = read(t, one, table.Options{Columns: map[string]string{"key": "path"}})
		require.Equal(t, c[:2], []string{h.Ops[0].In.Key, h.Ops[1].In.Key}, c)
	}
}

func TestAffectedRowCountGivesOutcome(t *testing.T) {
	for _, name := range []string{"rows_affected", "modifiedCount", "applied"} {
		text := "client,op,key,value,start,end," + name + "\n0,write,a,1,1,2,1\n0,cas,a,\"[5,2]\",3,4,0\n"
		_, err := table.Decode(strings.NewReader(text), table.Options{})
		golden.Says(t, err)
		h := read(t, text, table.Options{Columns: map[string]string{"error": name}})
		require.Equal(t, history.OK, h.Ops[0].Outcome, name)
		require.Equal(t, history.Unknown, h.Ops[1].Outcome, name)
	}
}

func TestCASNewValueColumn(t *testing.T) {
	const want = "0 write of 1\n0 compare-and-set from 1 to 2\n0 read = 2"
	require.Equal(t, want, describeOps(read(t, "client,op,value,old,new,start,end,status\n0,write,1,,,1,2,ok\n0,cas,,1,2,3,4,ok\n0,read,2,,,5,6,ok\n", table.Options{})))
	h, err := table.DecodeObjects(strings.NewReader(`{"ClientId":0,"Input":{"Op":"write","Value":1,"Old":0,"New":0},"Call":1,"Output":{"Value":0},"Return":2}
{"ClientId":0,"Input":{"Op":"cas","Value":0,"Old":1,"New":2},"Call":3,"Output":{"Value":0},"Return":4}
{"ClientId":0,"Input":{"Op":"read","Value":0,"Old":0,"New":0},"Call":5,"Output":{"Value":2},"Return":6}
`), table.Options{})
	require.NoError(t, err)
	require.Equal(t, want, describeOps(h))
}

func TestADeleteMayReturnHowManyKeysThereWere(t *testing.T) {
	h := read(t, "client,op,key,value,start,end,result\n0,set,a,1,1,2,OK\n0,del,a,,3,4,1\n0,get,a,,5,6,(nil)\n0,del,a,,7,8,0\n", table.Options{})
	require.Equal(t, "0 write of 1 to a\n0 delete of a\n0 read of a = nothing\n0 delete of a", describeOps(h))
}

func TestAReleaseWithAQuotedBlankWritesNothing(t *testing.T) {
	h := read(t, `"client","op","value","start","end","result"
"0","lock","","1","2","ok"
"1","lock","","3","","timeout"
"0","unlock","","5","6","ok"
`, table.Options{})
	require.Equal(t, "0 acquire\n1 acquire (outcome unknown)\n0 release", describeOps(h))
}

func TestTimesMayHaveADecimalCommaAndAUnit(t *testing.T) {
	h := read(t, "client;op;value;start;end;result\n0;write;1;0,5ms;1,5ms;ok\n0;read;;2,5ms;3,5ms;1\n", table.Options{})
	require.Equal(t, "0 write of 1\n0 read = 1", describeOps(h))
}

func TestTimeoutFlagIsNotASuccess(t *testing.T) {
	const text = "client,op,value,start,end,timeout\n0,write,1,1,2,false\n0,write,2,3,4,true\n"
	h := read(t, text, table.Options{Columns: map[string]string{"status": "timeout"}})
	require.Equal(t, "0 write of 1\n0 write of 2 (outcome unknown)", describeOps(h))
}

func TestATransferMayHaveAColumnForEachOfItsParts(t *testing.T) {
	const want = "0 read = {\"0\":5,\"1\":5}\n0 transfer of 2 from 0 to 1"
	for _, text := range []string{
		"client,op,from,to,amount,start,end,result\n0,read,,,,1,2,\"{\"\"0\"\":5,\"\"1\"\":5}\"\n0,transfer,0,1,2,3,4,ok\n",
		"client,op,value,from,to,amount,start,end\n0,read,\"{\"\"0\"\":5,\"\"1\"\":5}\",,,,1,2\n0,transfer,,0,1,2,3,4\n",
	} {
		require.Equal(t, want, describeOps(read(t, text, table.Options{})))
	}
}
