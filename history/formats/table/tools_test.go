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

// equivalentTables holds one history as many different programs and people would write it.
var equivalentTables = map[string]string{
	"Python's csv":          "client,op,key,value,start,end,status\r\n0,put,a,1,1700000000.10,1700000000.40,ok\r\n1,get,a,1,1700000000.2,1700000000.3,ok\r\n1,get,a,,1700000000.5,1700000000.6000001,ok\r\n2,put,a,2,1700000000.7,,timeout\r\n",
	"pandas with its index": ",client,op,key,value,start,end,ok\n0,0,put,a,1.0,10.0,40.0,True\n1,1,get,a,1.0,20.0,30.0,True\n2,1,get,a,,50.0,60.0,True\n3,2,put,a,2.0,70.0,,False\n",
	"pandas, dates":         "thread,operation,key,value,started_at,finished_at,error\n0,write,a,1,2024-02-01 10:00:00.100000,2024-02-01 10:00:00.400000,\n1,read,a,1,2024-02-01 10:00:00.200000,2024-02-01 10:00:00.300000,\n1,read,a,,2024-02-01 10:00:00.500000,2024-02-01 10:00:00.600000,\n2,write,a,2,2024-02-01 10:00:00.700000,2024-02-01 10:00:05.700000,connection reset by peer\n",
	"Excel in German":       "Messung vom 1.2.2024;;;;;;\n;;;;;;\nClient;Op;Key;Value;Start;End;Status\n0;put;a;1;01.02.2024 10:00:00,100;01.02.2024 10:00:00,400;OK\n1;get;a;1;01.02.2024 10:00:00,200;01.02.2024 10:00:00,300;OK\n1;get;a;;01.02.2024 10:00:00,500;01.02.2024 10:00:00,600;OK\n2;put;a;2;01.02.2024 10:00:00,700;;Timeout\n",
	"Excel, decimal commas": "Client;Op;Key;Value;Start (ms);End (ms);Status\n0;put;a;1;10,5;1.040,25;ok\n1;get;a;1;20;30,125;ok\n1;get;a;;1.050;1.060;ok\n2;put;a;2;1.070,5;;unknown\n",
	"Excel, half days":      "Client,Op,Key,Value,Start,End,Status\n0,put,a,1,9:59:58 AM,12:00:01 PM,ok\n1,get,a,1,10:00:00 AM,11:59:59 AM,ok\n1,get,a,,12:00:02 PM,1:00:00 PM,ok\n2,put,a,2,1:00:01 PM,,info\n",
	"R's write.csv":         "\"\",\"client\",\"op\",\"key\",\"value\",\"start\",\"end\",\"status\"\n\"1\",0,\"put\",\"a\",1,99990,100020,\"ok\"\n\"2\",1,\"get\",\"a\",1,1e+05,100010,\"ok\"\n\"3\",1,\"get\",\"a\",NA,100030,100040,\"ok\"\n\"4\",2,\"put\",\"a\",2,100050,NA,NA\n",
	"R's write.table":       "\"client\" \"op\" \"key\" \"value\" \"start\" \"end\" \"status\"\n\"1\" 0 \"put\" \"a\" 1 10 40 \"ok\"\n\"2\" 1 \"get\" \"a\" 1 20 30 \"ok\"\n\"3\" 1 \"get\" \"a\" NA 50 60 \"ok\"\n\"4\" 2 \"put\" \"a\" 2 70 NA \"info\"\n",
	"Go's csv":              "client,op,key,value,begin,end,err\n0,Put,a,1,2024-02-01 10:00:00.1 +0100 CET m=+0.1,2024-02-01 10:00:00.4 +0100 CET m=+0.4,<nil>\n1,Get,a,1,2024-02-01 10:00:00.2 +0100 CET m=+0.2,2024-02-01 10:00:00.3 +0100 CET m=+0.3,<nil>\n1,Get,a,,2024-02-01 10:00:00.5 +0100 CET m=+0.5,2024-02-01 10:00:00.6 +0100 CET m=+0.6,<nil>\n2,Put,a,2,2024-02-01 10:00:00.7 +0100 CET m=+0.7,2024-02-01 10:00:01.7 +0100 CET m=+1.7,context deadline exceeded\n",
	"Go's durations":        "goroutine,op,key,value,start,took,err\n0,put,a,1,10ms,30ms,<nil>\n1,get,a,1,20ms,10ms,<nil>\n1,get,a,<nil>,50ms,10.5ms,<nil>\n2,put,a,2,1m0.07s,5s,i/o timeout\n",
	`psql's \copy`:          "client,op,key,value,started,ended,ok\n0,put,a,1,2024-02-01 10:00:00.1+00,2024-02-01 10:00:00.4+00,t\n1,get,a,1,2024-02-01 10:00:00.2+00,2024-02-01 10:00:00.3+00,t\n1,get,a,,2024-02-01 10:00:00.5+00,2024-02-01 10:00:00.6+00,t\n2,put,a,2,2024-02-01 10:00:00.7+00,,f\n",
	"psql's output":         " client | op  | key | value | start | end | status \n--------+-----+-----+-------+-------+-----+--------\n      0 | put | a   |     1 |    10 |  40 | ok\n      1 | get | a   |     1 |    20 |  30 | ok\n      1 | get | a   |       |    50 |  60 | ok\n      2 | put | a   |     2 |    70 |     | timeout\n(4 rows)\n\n",
	"MySQL's output":        "+--------+-----+-----+-------+-------+------+--------+\n| client | op  | key | value | start | end  | status |\n+--------+-----+-----+-------+-------+------+--------+\n|      0 | put | a   |     1 |    10 |   40 | ok     |\n|      1 | get | a   |     1 |    20 |   30 | ok     |\n|      1 | get | a   |  NULL |    50 |   60 | ok     |\n|      2 | put | a   |     2 |    70 | NULL | lost   |\n+--------+-----+-----+-------+-------+------+--------+\n",
	"Markdown":              "| Client | Op | Key | Value | Start | End | Result |\n|:---|---|---|---:|---|---|---|\n| 0 | put | a | 1 | 10 | 40 | ok |\n| 1 | get | a | 1 | 20 | 30 | ok |\n| 1 | get | a | | 50 | 60 | ok |\n| 2 | put | a | 2 | 70 | | timeout |\n",
	"SQLite, flags":         "client,op,key,value,start,end,success\r\n0,put,a,1,10,40,1\r\n1,get,a,1,20,30,1\r\n1,get,a,,50,60,1\r\n2,put,a,2,70,,0\r\n",
	"jq's @csv":             "\"client\",\"op\",\"key\",\"value\",\"call\",\"return\",\"ok\"\n0,\"put\",\"a\",1,10,40,true\n1,\"get\",\"a\",1,20,30,true\n1,\"get\",\"a\",,50,60,true\n2,\"put\",\"a\",2,70,,false\n",
	"the words of papers":   "process,invocation,response,method,object,argument,result\n0,10,40,write,a,1,ok\n1,20,30,read,a,,1\n1,50,60,read,a,,nil\n2,70,inf,write,a,2,\n",
	"arguments and returns": "proc\top\treg\targ\tret\tt0\tt1\n0\tw\ta\t1\tok\t10\t40\n1\tr\ta\t\t1\t20\t30\n1\tr\ta\t\tNone\t50\t60\n2\tw\ta\t2\ttimeout\t70\t80\n",
	"camel case and units":  "WorkerId,OpType,ObjectId,InputValue,StartTimeMs,EndTimeMs,OutputValue,Outcome\n0,WRITE,a,1,10,40,,SUCCESS\n1,READ,a,,20,30,1,SUCCESS\n1,READ,a,,50,60,null,SUCCESS\n2,WRITE,a,2,70,-,,TIMEOUT\n",
	"latencies":             "timestamp,latency_ms,worker,op,key,value,outcome\n1700000000.010,30,0,put,a,1,ok\n1700000000.020,10,1,get,a,1,ok\n1700000000.050,10,1,get,a,,ok\n1700000000.070,5000,2,put,a,2,timeout\n",
	"MySQL":                 "mysql> select * from ops;\n+---+---+\n| client | op | k | value | start | end | result |\n+---+---+\n| 0 | put | a | 1 | 10 | 40 | ok |\n| 1 | get | a | NULL | 20 | 30 | 1 |\n| 1 | get | a | NULL | 50 | 60 | NULL |\n| 2 | put | a | 2 | 70 | NULL | NULL |\n+---+---+\n4 rows in set, 1 warning (0.00 sec)\n\nmysql> ",
	"PostgreSQL":            " client | op | key | value | start | end | result \n----+---\n 0 | put | a | 1 | 10 | 40 | ok\n 1 | get | a | | 20 | 30 | 1\n 1 | get | a | | 50 | 60 | \n 2 | put | a | 2 | 70 | | \n(4 rows)\n\nTime: 0.512 ms\n",
	"joined files":          "client,op,key,value,start,end,result\n0,put,a,1,10,40,ok\nclient,op,key,value,start,end,result\n1,get,a,1,20,30,ok\n1,get,a,,50,60,ok\n\nclient,op,key,value,start,end,result\n2,put,a,2,70,,\n",
	"any order":             "client,op,key,value,start,end,result\n2,put,a,2,70,,timeout\n1,get,a,,50,60,ok\n0,put,a,1,10,40,ok\n1,get,a,1,20,30,ok\n",
	"numbers as texts":      "client,op,key,value,start,end,result\n'0,put,a,'1,\"10\",\"40\",ok\n'1,get,a,'1,\"20\",\"30\",ok\n1,get,a,,\"50\",\"60\",ok\n2,put,a,'2,\"70\",,timeout\n",
}

func TestTablesOfManyPrograms(t *testing.T) {
	for name, text := range equivalentTables {
		t.Run(name, func(t *testing.T) {
			require.True(t, table.Begins(text))
			h := read(t, text, table.Options{})
			require.Equal(t, "0 write of 1 to a\n1 read of a = 1\n1 read of a = nothing\n2 write of 2 to a (outcome unknown)", describeOps(h))
			require.Greater(t, h.Ops[0].Complete, h.Ops[1].Invoke)
			require.Less(t, h.Ops[0].Complete, h.Ops[2].Invoke)
		})
	}
}

func TestUnknownLayoutSuggestsFlag(t *testing.T) {
	for i, c := range []struct {
		text    string
		columns map[string]string // the --columns that the error suggests
	}{
		{
			"who,what,thing,val,t0,t1\n7,put,a,1,10,40\n8,get,a,1,20,30\n",
			map[string]string{"client": "who", "function": "what", "key": "thing"},
		}, {
			"7,put,a,1,10,40,ok\n8,get,a,1,20,30,ok\n",
			map[string]string{"client": "1", "function": "2", "key": "3", "value": "4", "start": "5", "end": "6", "result": "7"},
		}, {
			"client,op,zone,value,start,end\n7,put,a,1,10,40\n8,get,a,1,20,30\n8,get,b,,20,30\n",
			map[string]string{"key": "zone"},
		},
	} {
		_, err := table.Decode(strings.NewReader(c.text), table.Options{})
		golden.Says(t, fmt.Sprint("case ", i, ": ", err))
		golden.Says(t, fmt.Sprint("case ", i, ": ", describeOps(read(t, c.text, table.Options{Columns: c.columns}))))
	}
	_, err := table.Decode(strings.NewReader("client,op,key,value,time\n0,put,a,1,10\n1,get,a,1,20\n"), table.Options{})
	golden.Says(t, err)
}

// TestWhatOperationsMean reads tables of every kind of object.
func TestWhatOperationsMean(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"client,op,start,end,ok\n0,lock,1,2,true\n0,unlock,5,6,true\n", "0 acquire\n0 release"},
		{"worker,operation,item,begin,end,result\n0,enqueue,5,1,2,ok\n2,dequeue,,5,6,5\n2,dequeue,,7,8,\n", "0 enqueue of 5\n2 dequeue = 5\n2 dequeue = nothing"},
		{"client,op,key,expected,value,start,end,result\n1,cas,a,1,2,3,4,true\n1,cas,a,1,3,5,6,false\n", "1 compare-and-set of a from 1 to 2\n1 compare-and-set of a from 1 to 3 (failed)"},
		{"client,op,key,value,start,end,status,result\n1,cas,a,\"[1,3]\",5,6,fail,2\n", "1 compare-and-set of a from 1 to 3 (refused: found 2)"},
		{"client,op,value,start,end\n0,add,\"a b\",1,2\n2,read,\"[\"\"a b\"\",1]\",5,6\n", `0 add of "a b"` + "\n" + `2 read = ["a b",1]`},
		{"client,op,log,value,start,end,result\n0,append,l,x,1,2,0\n1,poll,l,0,3,4,\"[\"\"x\"\"]\"\n", `0 append of "x" to l at offset 0` + "\n" + `1 poll of l from offset 0 = ["x"]`},
		{"client,op,value,start,end\n0,txn,\"[[\"\"w\"\",\"\"x\"\",1],[\"\"r\"\",\"\"x\"\",1]]\",1,2\n", "0 transaction [w x 1, r x = 1]"},
		{"client,op,start,end,result\n0,generate,1,2,id7\n", `0 request for a name = "id7"`},
		{"client,op,value,start,end\n0,transfer,\"{\"\"from\"\":1,\"\"to\"\":2,\"\"amount\"\":5}\",1,2\n0,read,\"{\"\"1\"\":5}\",3,4\n", "0 transfer of 5 from 1 to 2\n0 read = {\"1\":5}"},
		{"client,op,value,start,end,result\n0,put,closed,1,2,ok\n1,get,,3,4,closed\n1,get,,5,6,Error: dial tcp: i/o timeout\n", "0 write of \"closed\"\n1 read = \"closed\"\n1 read (outcome unknown)"},
		{"ts,client,event,op,key,value\n10,0,call,put,a,1\n20,1,call,get,a,\n30,1,return,,,1\n40,0,return,,,\n", "0 write of 1 to a\n1 read of a = 1"},
	} {
		o := table.Options{}
		if strings.Contains(c.text, "log,") {
			o.Columns = map[string]string{"key": "log"}
		}
		require.Equal(t, c.want, describeOps(read(t, c.text, o)), c.text)
	}
}

func TestNoColumnThatNamesObjectsIsIgnored(t *testing.T) {
	const text = "client,op,%s,value,start,end\n0,put,t,0,1,1,2\n0,get,t,1,null,3,4\n0,put,t,1,2,5,6\n"
	h := read(t, fmt.Sprintf(text, "topic,partition"), table.Options{})
	require.Equal(t, `[0,"t"]`, h.Ops[0].In.Key)
	require.Equal(t, `[1,"t"]`, h.Ops[1].In.Key)
	h = read(t, fmt.Sprintf(text, "key,shelf"), table.Options{})
	golden.Says(t, h.Ignored[0].String())
	h = read(t, fmt.Sprintf(text, "key,shelf"), table.Options{Columns: map[string]string{"key": "key+shelf"}})
	require.Equal(t, `["t",0]`, h.Ops[0].In.Key)
	require.Empty(t, h.Notes)
	_, err := table.Decode(strings.NewReader(fmt.Sprintf(text, "key,object")), table.Options{})
	golden.Says(t, err)
}

func TestATableWhoseRowsStandInOneColumnIsRead(t *testing.T) {
	want := describeOps(read(t, normalizeWord, table.Options{}))
	require.Equal(t, want, describeOps(read(t, "client,op,key,value,start,end,result\n\"0,put,\"\"a\"\",1,10,40,ok\"\n1,get,a,1,20,30,ok\n\"1,get,\"\"a\"\",,50,60,ok\"\n", table.Options{})))
	require.Equal(t, want, describeOps(read(t, "\"client,op,key,value,start,end,result\"\n\"0,put,a,1,10,40,ok\"\n\"1,get,a,1,20,30,ok\"\n\"1,get,a,,50,60,ok\"\n", table.Options{})))
}

func TestUnreadableOptionalTimesAreNoted(t *testing.T) {
	h := read(t, "client,function,value,start,end,first,last\n1,write,1,0.5,0.75,0,1\n2,read,1,0.77,01. Apr,2,3\n", table.Options{})
	require.Equal(t, "1 write of 1\n2 read = 1", describeOps(h))
	require.Len(t, h.Notes, 1)
	golden.Says(t, h.Notes[0])
}

func TestAnEndIsNotTakenForAResult(t *testing.T) {
	const want = "0 write of 1 to a\n1 read of a = nothing"
	require.Equal(t, want, describeOps(read(t, "thread,sent_at,received_at,op,item,body,response\n0,1.1,1.2,PUT,a,1,\n1,1.3,1.4,GET,a,,\n", table.Options{})))
}

// TestSuggestedFlagIsProvenByCells reads each table with the right flag.
func TestSuggestedFlagIsProvenByCells(t *testing.T) {
	const register, lock = "0 write of 1 to a\n1 read of a = 1\n1 read of a = nothing", "0 acquire of a\n0 release of a\n1 acquire of a (outcome unknown)"
	for i, c := range []struct{ text, right, want string }{
		{
			"client;op;key;wert;start;end;antwort\n0;put;a;1;10;40;ok\n1;get;a;;50;60;1\n1;get;a;;70;80;\n",
			"value=wert,result=antwort", register,
		}, {
			"wert;antwort;wer;was;von;bis;ding\n1;ok;0;put;10;40;a\n;1;1;get;50;60;a\n;;1;get;70;80;a\n",
			"value=wert,result=antwort,client=wer,function=was,start=von,end=bis,key=ding", register,
		}, {
			"Zeit\tKlient\tAktion\tDing\tWert\tDauer_ms\tStatus\n2026-12-24 10:00:00,000\t0\tput\ta\t1\t50\tok\n2026-12-24 10:00:00,100\t1\tget\ta\t1\t50\tok\n2026-12-24 10:00:00,200\t1\tget\ta\t\t50\tok\n",
			"start=Zeit,client=Klient,function=Aktion,key=Ding,value=Wert,duration=Dauer_ms", register,
		}, {
			"Client;Aktion;Sperre;Beginn;Ende;Ergebnis\n0;lock;a;0,010;0,020;ok\n0;unlock;a;0,030;0,040;ok\n1;lock;a;0,065;1,065;Timeout\n",
			"function=Aktion,start=Beginn,end=Ende,status=Ergebnis,key=Sperre", lock,
		}, {
			"Client;Aktion;Sperre;Beginn;Ende;Ergebnis\n0;sperren;a;0,010;0,020;ok\n0;freigeben;a;0,030;0,040;ok\n1;sperren;a;0,065;1,065;Timeout\n",
			"function=Aktion,start=Beginn,end=Ende,status=Ergebnis,key=Sperre", lock,
		},
	} {
		_, err := table.Decode(strings.NewReader(c.text), table.Options{})
		golden.Says(t, fmt.Sprint("case ", i, ": ", err))
		columns := map[string]string{}
		for part := range strings.SplitSeq(c.right, ",") {
			role, name, _ := strings.Cut(part, "=")
			columns[role] = name
		}
		o := table.Options{Columns: columns, Options: history.Options{Functions: map[string]history.Func{"sperren": history.Acquire, "freigeben": history.Release}}}
		require.Equal(t, c.want, describeOps(read(t, c.text, o)), c.text)
	}
}

func TestUnclearColumnGetsPlaceholder(t *testing.T) {
	_, err := table.Decode(strings.NewReader("op,wo,wert,wann,dauer_ms,resp\nput,a,1,10,5,ok\nget,a,,20,5,1\n"), table.Options{})
	golden.Says(t, err)
	require.NotContains(t, err.Error(), "start=wert")
}

// TestWithoutAHeaderTheFlagIsRight rereads each table with the flag that the error suggests.
func TestWithoutAHeaderTheFlagIsRight(t *testing.T) {
	var said golden.Sentences
	for _, text := range []string{
		"1798099176.10,1798099176.20,w0,PUT,a,1,200\n1798099176.30,1798099176.40,w0,PUT,a,2,200\n1798099176.50,1798099176.60,w1,GET,a,1,200\n",
		"w0,1798099176.10,1798099176.20,PUT,a,1,,200,\nw0,1798099176.30,1798099176.40,PUT,a,2,,,ReadTimeout\nw1,1798099176.50,1798099176.60,GET,a,,1,200,\n",
		"900,w0,10,40,put,a,1\n901,w1,50,60,get,a,1\n902,w1,70,80,get,a,1\n",
		"1,2,put,a,3\n4,5,put,a,6\n",
		"x,y,1,2,put,a,3\nx,z,4,5,put,a,6\ny,y,4,5,put,a,6\n",
		"put,a,1,20,30,100,110\nget,a,1,40,50,200,210\n",
	} {
		_, err := table.Decode(strings.NewReader(text), table.Options{})
		said.Add(strings.TrimSpace(text), err)
	}
	said.Equal(t, "headless")
}

func TestALogWithALineForEachEventIsATable(t *testing.T) {
	const text = `{"ts":"2026-12-24T09:00:00.100Z","%[1]s":"request sent","client":1,"op":"put","k":"a","v":"x1"}
{"ts":"2026-12-24T09:00:00.110Z","%[1]s":"response received","client":1,"op":"put","k":"a","v":"x1"}
`
	h, err := table.DecodeObjects(strings.NewReader(fmt.Sprintf(text, "msg")), table.Options{})
	require.NoError(t, err)
	require.Equal(t, `1 write of "x1" to a`, describeOps(h))
	_, err = table.DecodeObjects(strings.NewReader(fmt.Sprintf(text, "was")), table.Options{})
	golden.Says(t, err)
}
