package models_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/specs"
	"senkei/history"
	"senkei/internal/dev/golden"
)

// explainLines checks an invalid history, given as JSON Lines, and returns its explanation.
func explainLines(t *testing.T, spec specs.Spec, lines string) []string {
	h, err := history.Decode(strings.NewReader(lines))
	require.NoError(t, err)
	v := spec.Property.Check(t.Context(), h, checker.Limits{})
	require.Equal(t, checker.Invalid, v.Status, v.Reason)
	return checker.CoreOf(v.Evidence).Sentences
}

// line returns the two history lines of an operation: its invocation and its ok.
func line(process, f, key, asked, told string) string {
	both := `"process":` + process + `,"f":"` + f + `","key":"` + key + `","node":"n` + process + `"`
	return `{"type":"invoke",` + both + `,"value":` + asked + `,"time":` + process + `000000}` + "\n" +
		`{"type":"ok",` + both + `,"value":` + told + `,"time":` + process + `500000}` + "\n"
}

func TestEachModelExplainsViolations(t *testing.T) {
	for _, c := range []struct {
		name  string
		spec  specs.Spec
		lines string
		want  []string
	}{
		{"a lock that two hold", specs.Mutex, line("1", "acquire", "k1", "null", "null") + line("2", "release", "k1", "null", "null") + line("5", "acquire", "k1", "null", "null") + line("6", "acquire", "k1", "null", "null"),
			[]string{"Lock k1 was held twice: process 5 still held it when process 6 acquired it.",
				"Process 5's acquire on n5 had ended 500 µs before process 6's acquire on n6 began, and nobody can have released it in between."}},
		{"a fenced lock whose tokens go back", specs.FencedLock, line("1", "acquire", "k1", "null", "7") + line("2", "release", "k1", "7", "7") + line("3", "acquire", "k1", "null", "3"),
			[]string{"Lock k1 gave process 3 token 3 after process 1 had got token 7: each token has to be greater than all before."}},
		{"a token that only its release shows", specs.FencedLock, line("1", "acquire", "k1", "null", "null") + line("2", "release", "k1", "7", "7") + line("3", "acquire", "k1", "null", "3"),
			[]string{"Lock k1 gave process 3 token 3 after process 2 had released it with token 7: each token has to be greater than all before."}},
		{"a release with the token of somebody before", specs.Lease, line("1", "acquire", "k1", "null", "7") + line("2", "acquire", "k1", "null", "8") + line("3", "release", "k1", "7", "7"),
			[]string{"Process 3 released lease k1 with token 7, which was out of date: process 2 had got token 8 before."}},
		{"a release after somebody else's", specs.FencedLock, line("1", "acquire", "k1", "null", "7") + line("2", "release", "k1", "null", "null") + `{"process":4,"type":"invoke","f":"acquire","key":"k1"}` + "\n" + line("3", "release", "k1", "7", "7"),
			[]string{"Process 3 released lock k1 with token 7, which was out of date: process 2 had released it after process 1 got that token."}},
		{"a counter that lost an add", specs.Counter, line("1", "add", "k1", "2", "2") + line("2", "add", "k1", "3", "3") + line("3", "read", "k1", "null", "2"),
			[]string{"Process 3's read of counter k1 on n3 returned 2, but it stood at 3 or more: process 2's add of 3 on n2 had been acknowledged before the read began."}},
		{"a counter that goes back", specs.Counter, `{"process":7,"type":"invoke","f":"add","key":"k1","value":5}` + "\n" + line("1", "read", "k1", "null", "5") + line("2", "read", "k1", "null", "0"),
			[]string{"Process 2's read of counter k1 on n2 returned 0 after process 1's read on n1 had returned 5, but nothing was subtracted in between."}},
		{"a text that lost a piece", specs.KV, line("1", "append", "k1", `"1;"`, `"1;"`) + line("2", "append", "k1", `"2;"`, `"2;"`) + line("3", "read", "k1", "null", `"2;"`),
			[]string{`Process 3's read of k1 on n3 returned "2;" without "1;", which process 1 had appended on n1 1.5 ms before the read began.`}},
		{"a text of what nobody appended", specs.KV, line("1", "append", "k1", `"1;"`, `"1;"`) + line("3", "read", "k1", "null", `"1;7;"`),
			[]string{`Process 3's read of k1 on n3 returned "1;7;", but nobody had stored or appended in k1 what "7;" begins with.`}},
		{"a text that only begins like a failed append", specs.KV, strings.Replace(line("1", "append", "k1", `" 9"`, `" 9"`), `"ok"`, `"fail"`, 1) + line("3", "read", "k1", "null", `" 99"`),
			[]string{`Process 3's read of k1 on n3 returned " 99", but nobody had stored or appended in k1 what " 99" begins with.`}},
		{"a failed append before a foreign text", specs.KV, strings.Replace(line("1", "append", "k1", `" 1"`, `" 1"`), `"ok"`, `"fail"`, 1) + line("3", "read", "k1", "null", `" 1 99"`),
			[]string{`Process 3's read of k1 on n3 returned " 1 99", so process 1's append of " 1" on n1 took effect although it was reported as failed.`}},
		{"a text whose pieces changed places", specs.KV, line("1", "append", "k1", `"1;"`, `"1;"`) + line("2", "append", "k1", `"2;"`, `"2;"`) + line("3", "read", "k1", "null", `"2;1;"`),
			[]string{`Process 3's read of k1 on n3 returned "2;" before "1;", but process 1 had appended "1;" on n1 500 µs before process 2 appended "2;" on n2.`}},
		{"a list whose elements changed places", specs.List, line("1", "append", "k1", "1", "1") + line("2", "append", "k1", "2", "2") + line("3", "read", "k1", "null", "[2,1]"),
			[]string{"Process 3's read of k1 on n3 returned 2 before 1, but process 1 had appended 1 on n1 500 µs before process 2 appended 2 on n2."}},
		{"a bank that loses money", specs.Bank, line("1", "read", "k1", "null", `{"a":60,"b":40}`) + line("2", "read", "k1", "null", `{"a":60,"b":30}`),
			[]string{`Process 2's read on n2 found {"a":60,"b":30}, which makes 90, but process 1's read on n1 found 100: 10 went missing.`}},
		{"a name that is given twice", specs.IDs, line("1", "generate", "k1", "null", "7") + line("2", "generate", "k1", "null", "8") + line("3", "generate", "k1", "null", "7"),
			[]string{"Name 7 was given twice: to process 1 on n1 and to process 3 on n3."}},
		{"a queue that delivers twice", specs.FIFOQueue, line("1", "enqueue", "k1", "7", "7") + line("2", "dequeue", "k1", "null", "7") + line("3", "dequeue", "k1", "null", "7"),
			[]string{"7 was returned twice, to processes 2 and 3, but it had been enqueued only once by then."}},
		{"a set that lost an element", specs.Set, line("1", "add", "k1", "7", "7") + line("2", "add", "k1", "8", "8") + line("3", "read", "k1", "null", "[8]"),
			[]string{"Process 3's read on n3 lacks 7, which process 1 had added on n1 1.5 ms before the read began."}},
	} {
		t.Run(c.name, func(t *testing.T) { require.Equal(t, c.want, explainLines(t, c.spec, c.lines)) })
	}
}

// open returns the invocation line of a transaction.
func open(process, asked string) string {
	return `{"type":"invoke","process":` + process + `,"f":"txn","value":` + asked + "}\n"
}

func done(process, told string) string {
	return `{"type":"ok","process":` + process + `,"f":"txn","value":` + told + "}\n"
}

func TestTransactionCycleIsNamedByAnomaly(t *testing.T) {
	for _, c := range []struct{ name, lines, want string }{
		{"write skew", open("0", `[["r","y",null],["append","x",1]]`) + open("1", `[["r","x",null],["append","y",1]]`) + done("0", `[["r","y",[]],["append","x",1]]`) + done("1", `[["r","x",[]],["append","y",1]]`),
			"Write skew: process 0 read y before process 1 appended 1 to it, and process 1 read x before process 0 appended 1 to it."},
		{"write skew of registers", open("0", `[["r","y",null],["w","x",1]]`) + open("1", `[["r","x",null],["w","y",1]]`) + done("0", `[["r","y",null],["w","x",1]]`) + done("1", `[["r","x",null],["w","y",1]]`),
			"Write skew: process 0 read y before process 1 wrote 1 to it, and process 1 read x before process 0 wrote 1 to it."},
		{"lost update", open("0", `[["r","x",null],["append","x",1]]`) + open("1", `[["r","x",null],["append","x",2]]`) + done("0", `[["r","x",[]],["append","x",1]]`) + done("1", `[["r","x",[]],["append","x",2]]`),
			"Lost update: process 0 read x before process 1 appended 2 to it, and process 1 read x before process 0 appended 1 to it."},
		{"read skew", open("1", `[["r",5,null],["r",6,null]]`) + open("2", `[["append",6,4],["append",5,3]]`) + done("2", `[["append",6,4],["append",5,3]]`) + done("1", `[["r",5,null],["r",6,[4]]]`),
			"Read skew: process 1 saw only a part of what process 2 did at once: it read key 6 with 4, but key 5 without 3."},
		{"circular information flow", open("0", `[["append","x",1],["r","y",null]]`) + open("1", `[["append","y",1],["r","x",null]]`) + done("0", `[["append","x",1],["r","y",[1]]]`) + done("1", `[["append","y",1],["r","x",[1]]]`),
			"Circular information flow: process 0 appended 1 to x before process 1 read it, and process 1 appended 1 to y before process 0 read it."},
		{"a stale read", open("0", `[["append","x",1]]`) + done("0", `[["append","x",1]]`) + open("1", `[["r","x",null]]`) + done("1", `[["r","x",null]]`),
			"Stale read: process 1 read x without 1, which process 0 had appended before."},
		{"a value of another key", open("0", `[["w",3,1]]`) + done("0", `[["w",3,1]]`) + open("1", `[["r","3",null]]`) + done("1", `[["r","3",1]]`),
			`Process 1 read 1 from "3", but no transaction had written 1 there, only to 3, which is another key.`},
		{"a value that nobody wrote", open("0", `[["r","x",null],["w","y",5]]`) + done("0", `[["r","x",0],["w","y",5]]`),
			"Process 0 read 0 from x, but no transaction had written 0 there."},
	} {
		t.Run(c.name, func(t *testing.T) { require.Equal(t, c.want, explainLines(t, specs.Store, c.lines)[0]) })
	}
}

func TestRevisionsIdentifyStaleRead(t *testing.T) {
	at := func(text, revision string) string {
		return strings.ReplaceAll(text, `"ok",`, `"ok","revision":`+revision+`,`)
	}
	const writes = `{"process":8,"type":"invoke","f":"write","key":"k1","value":380}
		{"process":9,"type":"invoke","f":"write","key":"k1","value":383}
		{"process":8,"type":"ok","f":"write","key":"k1","value":380,"revision":8}
		{"process":9,"type":"ok","f":"write","key":"k1","value":383,"revision":9}
`
	reads := []string{line("1", "read", "k1", "null", "383"), line("2", "read", "k1", "null", "380"), line("3", "read", "k1", "null", "383")}
	golden.Says(t, explainLines(t, specs.Register, strings.ReplaceAll(strings.ReplaceAll(writes, `,"revision":8`, ""), `,"revision":9`, "")+strings.Join(reads, "")))
	golden.Says(t, explainLines(t, specs.Register, writes+at(reads[0], "9")+at(reads[1], "8")+at(reads[2], "9"))[0])
}

func TestExplanationOmitsUnneededRevisions(t *testing.T) {
	story := explainLines(t, specs.Register, `{"process":8,"type":"invoke","f":"write","key":"k1","value":380}
		{"process":8,"type":"ok","f":"write","key":"k1","value":380,"revision":8}
		{"process":9,"type":"invoke","f":"write","key":"k1","value":383}
		{"process":9,"type":"ok","f":"write","key":"k1","value":383,"revision":9}
		{"process":2,"type":"invoke","f":"read","key":"k1"}
		{"process":2,"type":"ok","f":"read","key":"k1","value":380,"revision":8}
`)
	require.Contains(t, story[0], "returned 380, which had been overwritten")
	require.NotContains(t, strings.Join(story, " "), "revision")
}

func TestBothHoldersOfANameAreNamedInALongHistory(t *testing.T) {
	var lines strings.Builder
	for i := range 1000 {
		lines.WriteString(line("1", "generate", "k1", "null", strconv.Itoa(i)))
	}
	lines.WriteString(line("2", "generate", "k1", "null", "400"))
	require.Equal(t, "Name 400 was given twice: to process 1 on n1 and to process 2 on n2.", explainLines(t, specs.IDs, lines.String())[0])
}

func TestAWatchThatReturnsAFailedWriteNamesIt(t *testing.T) {
	const lines = `{"process":1,"type":"invoke","f":"write","key":"k1","value":7}
{"process":1,"type":"fail","f":"write","key":"k1","value":7}
{"process":2,"type":"invoke","f":"watch","key":"k1","value":0}
{"process":2,"type":"ok","f":"watch","key":"k1","value":[[3,7]]}
`
	require.Contains(t, explainLines(t, specs.WatchedRegister, lines)[0],
		"returned 7 at revision 3, so process 1's write of 7 took effect although it was reported as failed")
}

// timedOut returns the two history lines of an operation of unknown outcome.
func timedOut(process, f, key, asked string) string {
	return strings.Replace(line(process, f, key, asked, asked), `"ok"`, `"info"`, 1)
}

// answered is like line, but the ok has one more field, such as `"revision":4`.
func answered(process, f, asked, told, field string) string {
	return strings.Replace(line(process, f, "k1", asked, told), `"ok",`, `"ok",`+field+",", 1)
}

func TestSentencesAreTrueOfTheWholeHistory(t *testing.T) {
	for _, c := range []struct {
		name  string
		spec  specs.Spec
		lines string
		want  string
	}{
		{"a value that is stored again after a lost update", specs.Register,
			line("1", "write", "k1", "1", "1") + line("2", "cas", "k1", "[1,2]", "[1,2]") +
				line("3", "cas", "k1", "[1,3]", "[1,3]") + line("4", "write", "k1", "1", "1"),
			"1 had been stored only once by then"},
		{"an element that is enqueued again after a duplicate", specs.FIFOQueue,
			line("1", "enqueue", "k1", "1", "1") + line("2", "dequeue", "k1", "null", "1") +
				line("3", "dequeue", "k1", "null", "1") + line("4", "enqueue", "k1", "1", "1"),
			"it had been enqueued only once by then"},
		{"a later write with an earlier revision", specs.VersionedRegister,
			answered("1", "write", "1", "1", `"revision":4`) + timedOut("2", "write", "k1", "2") +
				answered("3", "read", "null", "2", `"revision":3`),
			"returned 2, of revision 3, although process 1's write of 1 on n1 was acknowledged at revision 4"},
		{"two appends at one offset", specs.Log,
			answered("1", "append", "1", "1", `"result":0`) + answered("2", "append", "2", "2", `"result":0`),
			"Offset 0 was given twice: to process 1's append of 1 on n1 and to process 2's append of 2 on n2."},
		{"an entry at two offsets", specs.Log,
			answered("1", "append", "1", "1", `"result":0`) + timedOut("2", "append", "k1", "2") +
				answered("3", "poll", "1", "1", `"result":[1]`),
			"process 1 on n1 put 1 at offset 0, and process 3 on n3 found 1 at offset 1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Contains(t, strings.ToLower(strings.Join(explainLines(t, c.spec, c.lines), " ")), strings.ToLower(c.want))
		})
	}
}

func TestAnOvertakenElementIsNotNamedIfALostDequeueMayHaveTakenIt(t *testing.T) {
	const older = 9
	var lines string
	for i := 1; i <= older+1; i++ {
		n := strconv.Itoa(i)
		lines += line(n, "enqueue", "k1", n, n)
	}
	for i := 1; i < older; i++ {
		lines += timedOut(strconv.Itoa(20+i), "dequeue", "k1", "null")
	}
	lines += line("30", "dequeue", "k1", "null", "10")

	h, err := history.Decode(strings.NewReader(lines))
	require.NoError(t, err)
	core := checker.CoreOf(specs.FIFOQueue.Property.Check(t.Context(), h, checker.Limits{}).Evidence)
	require.Equal(t, []string{
		"10 left the queue, but not all the elements that had entered before it can have left by then.",
		"This is the last operation of the proof: process 30's dequeue on n30 returned 10.",
	}, core.Sentences)
	require.Contains(t, core.Named, h.Ops[older], "the enqueue of 10")
}

func TestInitialValuesAreNotMisreported(t *testing.T) {
	list, err := specs.List.Beginning(history.Initial{Every: "[1]"})
	require.NoError(t, err)
	swapped := line("1", "append", "k1", "2", "2") + line("2", "append", "k1", "3", "3") + line("3", "read", "k1", "null", "[1,3,2]")
	require.Contains(t, explainLines(t, list, swapped)[0], "returned 3 before 2")
	require.Contains(t, explainLines(t, list, line("1", "read", "k1", "null", "[]"))[0], "lacks 1, which was there from the beginning")

	register, err := specs.VersionedRegister.Beginning(history.Initial{Every: "1"})
	require.NoError(t, err)
	const revived = `{"type":"invoke","process":1,"f":"write","value":2}
{"type":"invoke","process":2,"f":"read"}
{"type":"ok","process":1,"f":"write","value":2,"revision":2}
{"type":"ok","process":2,"f":"read","value":1,"revision":3}
`
	require.Equal(t, "1 was seen at revision 3, but no write can have stored it there.", explainLines(t, register, revived)[0])
}

func TestAWatchDoesNotStoreTheRevisionThatItNames(t *testing.T) {
	const lines = `{"type":"invoke","process":1,"f":"write","value":7}
{"type":"ok","process":1,"f":"write","value":7,"revision":8}
{"type":"invoke","process":2,"f":"watch","value":8}
{"type":"ok","process":2,"f":"watch","value":[]}
{"type":"invoke","process":3,"f":"write","value":8}
{"type":"fail","process":3,"f":"write","value":8}
{"type":"invoke","process":4,"f":"read"}
{"type":"ok","process":4,"f":"read","value":8,"revision":9}
`
	require.Contains(t, explainLines(t, specs.WatchedRegister, lines)[0], "took effect although it was reported as failed")
}

// The search for a short proof gives up on a history with many acquires that timed out.
func TestAFencingTokenThatGoesBackIsShownByTwoAcquires(t *testing.T) {
	b := history.NewBuilder()
	do := func(p history.Process, f history.Func, token history.Value, outcome history.Outcome) {
		b.Invoke(p, "n1", history.Input{F: f, Key: "k1"}, 0)
		b.Complete(p, history.Output{Value: token}, outcome, "", 0)
	}
	for round := 1; round <= 30; round++ {
		do(1, history.Acquire, history.Value(strconv.Itoa(10*round)), history.OK)
		do(history.Process(10+round), history.Acquire, history.Absent, history.Unknown)
		do(1, history.Release, history.Absent, history.OK)
	}
	do(2, history.Acquire, "2", history.OK)

	v := specs.FencedLock.Property.Check(t.Context(), b.History(0), checker.Limits{})
	require.Equal(t, checker.Invalid, v.Status)
	core := checker.CoreOf(v.Evidence)
	require.Len(t, core.Named, 2)
	require.Contains(t, core.Sentences[0], "token 2 after process 1 had got token 300")
}
