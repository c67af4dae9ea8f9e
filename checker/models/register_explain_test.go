package models_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/specs"
	"senkei/internal/dev/golden"
)

func TestStaleReadIsExplained(t *testing.T) {
	v := judge(t, `
		{"time":0,         "process":3, "type":"invoke","f":"write","key":"k3","value":41,"node":"n1"}
		{"time":2000000,   "process":3, "type":"ok",    "f":"write","key":"k3","value":41,"node":"n1"}
		{"time":100000000, "process":"nemesis","type":"info","f":"partition","value":["n1"],"fault":2,"phase":"inject","text":"n1 cut off from n2, n3, n4, n5"}
		{"time":500000000, "process":8, "type":"invoke","f":"read","key":"k3","value":null,"node":"n3"}
		{"time":510000000, "process":8, "type":"ok",    "f":"read","key":"k3","value":41,"node":"n3"}
		{"time":600000000, "process":4, "type":"invoke","f":"write","key":"k3","value":57,"node":"n2"}
		{"time":628000000, "process":4, "type":"ok",    "f":"write","key":"k3","value":57,"node":"n2"}
		{"time":940000000, "process":12,"type":"invoke","f":"read","key":"k3","value":null,"node":"n1"}
		{"time":941000000, "process":12,"type":"ok",    "f":"read","key":"k3","value":41,"node":"n1"}
		{"time":950000000, "process":4, "type":"invoke","f":"read","key":"k3","value":null,"node":"n2"}
		{"time":951000000, "process":4, "type":"ok",    "f":"read","key":"k3","value":57,"node":"n2"}`)
	require.Equal(t, checker.Invalid, v.Status)
	e := checker.CoreOf(v.Evidence)
	golden.Says(t, e.Sentences)
	require.Equal(t, v.Reason, e.Sentences[0])
	var core []string
	for _, op := range e.Ops {
		core = append(core, op.String())
	}
	require.Equal(t, []string{"write of 41 to k3", "write of 57 to k3", "read of k3 = 41"}, core)
	require.Equal(t, e.Ops[2], e.Culprit)
	require.Equal(t, []int{0, 2}, e.Order)
	require.Equal(t, "57", e.State)
	require.Equal(t, []checker.Refusal{{Op: e.Culprit, Reason: "it returned 41 but the register held 57"}}, e.Refused)
	require.Len(t, e.Faults, 1)
}

func TestRegisterViolationsAreExplained(t *testing.T) {
	const (
		write1 = `{"process":1,"type":"invoke","f":"write","value":1,"node":"n1"}
			{"process":1,"type":"ok","f":"write","value":1}` + "\n"
		write2 = `{"process":2,"type":"invoke","f":"write","value":2}
			{"process":2,"type":"ok","f":"write","value":2}` + "\n"
		openSwap = `{"process":3,"type":"invoke","f":"cas","value":[1,2]}` + "\n"
		swapped  = `{"process":3,"type":"ok","f":"cas","value":[1,2]}` + "\n"

		openWrite1   = `{"process":1,"type":"invoke","f":"write","value":1}` + "\n"
		openWrite2   = `{"process":2,"type":"invoke","f":"write","value":2}` + "\n"
		refusedOver1 = `{"process":4,"type":"invoke","f":"cas","value":[null,9]}
			{"process":4,"type":"fail","f":"cas","value":[null,9],"observed":1}` + "\n"
	)
	readBy := func(process, value string) string {
		return `{"process":` + process + `,"type":"invoke","f":"read","value":null}
			{"process":` + process + `,"type":"ok","f":"read","value":` + value + "}\n"
	}
	swapBy := func(process, pair string) string {
		return `{"process":` + process + `,"type":"invoke","f":"cas","value":` + pair + `}
			{"process":` + process + `,"type":"ok","f":"cas","value":` + pair + "}\n"
	}
	for _, c := range []struct {
		name, lines string
		want        []string
	}{
		{"a value that nobody wrote", readBy("5", "7"),
			[]string{"Process 5's read returned 7, which no operation had stored."}},
		{"the value of a failed write", `{"process":1,"type":"invoke","f":"write","value":7,"node":"n1"}
			{"process":1,"type":"fail","f":"write","value":7}` + "\n" + readBy("5", "7"),
			[]string{"Process 5's read returned 7, so process 1's write of 7 on n1 took effect although it was reported as failed."}},
		{"the value of a refused cas", write1 + `{"process":3,"type":"invoke","f":"cas","value":[9,7]}
			{"process":3,"type":"fail","f":"cas","value":[9,7],"observed":1}` + "\n" + readBy("5", "7"),
			[]string{"Process 5's read returned 7, although process 3's compare-and-set from 9 to 7 was refused because it found 1, and nobody else had stored 7."}},
		{"the value of a cas that is refused only later", write1 + `{"process":3,"type":"invoke","f":"cas","value":[1,7]}` + "\n" + readBy("5", "7") +
			`{"process":3,"type":"fail","f":"cas","value":[1,7],"observed":7}`,
			[]string{"Process 5's read returned 7, although process 3's compare-and-set from 1 to 7 was refused because it found 7, and nobody else had stored 7."}},
		{"the value of a cas that was applied and then refused", write1 + openSwap + readBy("5", "2") + swapBy("5", "[2,3]") +
			`{"process":3,"type":"fail","f":"cas","value":[1,2],"observed":3}`,
			[]string{"Process 5's read returned 2, although process 3's compare-and-set from 1 to 2 was refused because it found 3, and nobody else had stored 2."}},
		{"the value of a failed write and of a cas that is refused only later", `{"process":1,"type":"invoke","f":"write","value":7}
			{"process":1,"type":"fail","f":"write","value":7}
			{"process":3,"type":"invoke","f":"cas","value":[2,7]}` + "\n" + write1 + readBy("5", "7") + `{"process":3,"type":"fail","f":"cas","value":[2,7],"observed":1}`,
			[]string{"Process 5's read returned 7, although each request to store 7, namely process 1's write of 7 and process 3's compare-and-set from 2 to 7, failed or was refused."}},
		{"a refused cas that found the value that it was to store", write1 + strings.Repeat(`{"process":1,"type":"invoke","f":"write","value":7}
			{"process":1,"type":"fail","f":"write","value":7}`+"\n", 2) + `{"process":3,"type":"invoke","f":"cas","value":[2,7]}
			{"process":3,"type":"fail","f":"cas","value":[2,7],"observed":7}`,
			[]string{"Process 3's compare-and-set was refused because it found 7, although each other request to store 7, namely process 1's write of 7 and process 1's write of 7, failed or was refused."}},
		{"a value that an open compare-and-set needed, and a later write stored",
			`{"process":3,"type":"invoke","f":"cas","value":[7,7]}` + "\n" + readBy("5", "7") + `{"process":1,"type":"invoke","f":"write","value":7}`,
			[]string{"Process 5's read returned 7, which no operation had stored: process 3's compare-and-set from 7 to 7 needed it to be there already."}},
		{"a value that only its own compare-and-set stored", swapBy("5", "[7,7]"),
			[]string{"Process 5's compare-and-set replaced 7, a value that only this compare-and-set was to store."}},
		{"a value that is written only later", `{"time":1000000,"process":5,"type":"invoke","f":"read","value":null}
			{"time":2000000,"process":5,"type":"ok","f":"read","value":2}
			{"time":7000000,"process":2,"type":"invoke","f":"write","value":2}`,
			[]string{"Process 5's read returned 2 before anyone had asked to store it: process 2's write of 2 began 5 ms after the read had ended."}},
		{"a lost write", write1 + readBy("5", "null"),
			[]string{"Process 5's read returned nothing although a value had been stored: process 1's write of 1 on n1 was acknowledged before the read began.",
				"A linearizable read had to return 1 or something newer."}},
		{"a value that came back, as a refused cas shows", openWrite1 + openWrite2 + refusedOver1 + readBy("5", "2") + readBy("6", "1"),
			[]string{"1 was there, then 2, and then 1 again, as process 4's compare-and-set from nothing to 9, process 5's read and process 6's read show one after the other; process 4's compare-and-set from nothing to 9 was refused because it found 1.",
				"Only process 1's write of 1 had stored it, so it cannot have come back."}},
		{"a stale value whose age a refused cas shows", openWrite1 + refusedOver1 + write2 + readBy("6", "1"),
			[]string{"Process 6's read returned 1, which had been overwritten: process 2's write of 2 was acknowledged before the read began.",
				"1, stored only once by then, had been there before: process 4's compare-and-set from nothing to 9 had been refused because it found 1; so a linearizable read had to return 2 or something newer."}},
		{"a lost update", write1 + swapBy("3", "[1,2]") + swapBy("4", "[1,3]"),
			[]string{"Process 4's compare-and-set replaced 1 by 3, but process 3's compare-and-set from 1 to 2 had replaced the same 1.",
				"1 had been stored only once by then, so at most one compare-and-set can have replaced it."}},
		{"two that found nothing", swapBy("3", "[null,2]") + swapBy("4", "[null,3]"),
			[]string{"Process 4's compare-and-set from nothing to 3 took effect, but so did process 3's compare-and-set from nothing to 2.",
				"No operation had deleted the key, so at most one compare-and-set can have found it empty."}},
		{"a lost update that a read shows first", write1 + openSwap + swapBy("4", "[1,3]") + readBy("5", "2") + swapped,
			[]string{"Process 3's compare-and-set replaced 1 by 2, but process 4's compare-and-set from 1 to 3 had replaced the same 1.",
				"1 had been stored only once by then, so at most one compare-and-set can have replaced it."}},
		{"a lost update that only a read shows", write1 + openSwap + swapBy("4", "[1,3]") + readBy("5", "2"),
			[]string{"Process 3's compare-and-set replaced 1 by 2, but process 4's compare-and-set from 1 to 3 had replaced the same 1; process 5's read returned 2.",
				"1 had been stored only once by then, so at most one compare-and-set can have replaced it."}},
		{"a cas that may have ignored a write", write1 + openSwap + strings.ReplaceAll(write2, "2", "7") + swapped + readBy("5", "2"),
			[]string{"Process 5's read returned 2, although process 7's write of 7 had been acknowledged, and process 3's compare-and-set from 1 to 2 cannot have succeeded after that.",
				"Either 2 was stored when the register did not hold 1, or process 5 got an outdated result."}},
		{"a cas that replaced the value of a cas after a write", write1 + strings.ReplaceAll(write2, "2", "7") + openSwap + swapBy("5", "[2,3]"),
			[]string{"Process 5's compare-and-set replaced 2, although process 7's write of 7 had been acknowledged, and process 3's compare-and-set from 1 to 2 cannot have succeeded after that.",
				"Either 2 was stored when the register did not hold 1, or process 5 got an outdated result."}},
		{"a cas from a stale value", write1 + write2 + swapBy("4", "[1,3]"),
			[]string{"Process 4's compare-and-set replaced 1, which had been overwritten: process 2's write of 2 was acknowledged before the compare-and-set began.",
				"A linearizable compare-and-set had to find 2 or something newer."}},
		{"a stale value after a cas", write1 + swapBy("4", "[1,3]") + readBy("5", "1"),
			[]string{"Process 5's read returned 1, which had been overwritten: process 4's compare-and-set from 1 to 3 was acknowledged before the read began.",
				"A linearizable read had to return 3 or something newer."}},
		{"a cas refused over a stale value", write1 + write2 + `{"process":4,"type":"invoke","f":"cas","value":[2,3]}
			{"process":4,"type":"fail","f":"cas","value":[2,3],"observed":1}`,
			[]string{"Process 4's compare-and-set was refused because it found 1, which had been overwritten: process 2's write of 2 was acknowledged before the compare-and-set began.",
				"A linearizable compare-and-set had to find 2 or something newer."}},
		{"a cas refused without reason", write1 + `{"process":4,"type":"invoke","f":"cas","value":[1,3]}
			{"process":4,"type":"fail","f":"cas","value":[1,3],"observed":1}`,
			[]string{"Process 4's compare-and-set from 1 to 3 was refused although it found 1, which is what it expected."}},
		{"a new value read before an old one", write1 + `{"process":2,"type":"invoke","f":"write","value":2}` + "\n" + readBy("5", "2") + readBy("6", "1"),
			[]string{"Process 6's read returned 1, which had been overwritten: process 5's read had returned 2 already, before the read began.",
				"A linearizable read had to return 2 or something newer."}},
		{"a new value found before an old one was read", write1 + `{"process":2,"type":"invoke","f":"write","value":2}
			{"process":5,"type":"invoke","f":"cas","value":[8,9]}
			{"process":5,"type":"fail","f":"cas","value":[8,9],"observed":2}` + "\n" + readBy("6", "1"),
			[]string{"Process 6's read returned 1, which had been overwritten: process 5's compare-and-set from 8 to 9 had been refused because it found 2, before the read began.",
				"A linearizable read had to return 2 or something newer."}},
		{"a read that began before the old value was in place", `{"process":5,"type":"invoke","f":"read","value":null}` + "\n" + write1 +
			`{"process":2,"type":"invoke","f":"write","value":2}
			{"process":5,"type":"ok","f":"read","value":2}` + "\n" + readBy("6", "1"),
			[]string{"Process 6's read returned 1, which had been overwritten: process 5's read had returned 2 already, before the read began.",
				"A linearizable read had to return 2 or something newer."}},
		{"a value that was stored and overwritten twice", write1 + write2 + write1 + write2 + readBy("5", "1"),
			[]string{"Process 5's read returned 1, which had been overwritten: process 2's write of 2 was acknowledged before the read began.",
				"A linearizable read had to return 2 or something newer."}},
		{"values that are still being stored twice have no story", `{"process":1,"type":"invoke","f":"write","value":1}
			{"process":2,"type":"invoke","f":"write","value":1}
			{"process":3,"type":"invoke","f":"write","value":2}
			{"process":4,"type":"invoke","f":"write","value":2}` + "\n" +
			readBy("5", "1") + readBy("5", "2") + readBy("5", "1") + readBy("5", "2") + readBy("5", "1"),
			[]string{"These results contradict each other: process 5's read = 1; process 5's read = 2; process 5's read = 1; process 5's read = 2; process 5's read = 1."}},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := judge(t, c.lines)
			require.Equal(t, checker.Invalid, v.Status)
			require.Equal(t, c.want, checker.CoreOf(v.Evidence).Sentences)
		})
	}
}

func TestExplanationNamesActiveFaults(t *testing.T) {
	const (
		inject = `{"time":1000000,"process":"nemesis","type":"info","f":"kill","fault":1,"phase":"inject","text":"kill n2"}` + "\n"
		heal   = `{"time":4000000,"process":"nemesis","type":"info","f":"kill","fault":1,"phase":"heal","text":"kill n2"}` + "\n"
		begin  = `{"time":5000000,"process":5,"type":"invoke","f":"read","key":"x","value":null}` + "\n"
		end    = `{"time":9000000,"process":5,"type":"ok","f":"read","key":"x","value":null}` + "\n"
		late   = `{"time":5500000,"process":"nemesis","type":"info","f":"pause","fault":2,"phase":"inject"}` + "\n"
		write  = `{"time":500000,"process":1,"type":"invoke","f":"write","key":"x","value":1}
			{"time":600000,"process":1,"type":"ok","f":"write","key":"x","value":1}` + "\n"
	)
	for name, c := range map[string]struct {
		lines string
		want  []string
	}{
		"no fault at all":    {write + begin + end, nil},
		"in force":           {write + inject + begin + heal + end, []string{"The fault 'kill n2' began 4 ms before the read."}},
		"healed":             {write + inject + heal + begin + end, []string{"The fault 'kill n2' ended 1 ms before the read."}},
		"restarted":          {write + strings.Replace(inject, `"phase"`, `"targets":["n2"],"phase"`, 1) + heal + begin + end, []string{"n2 restarted 1 ms before the read, after the fault 'kill n2'."}},
		"begun while open":   {write + begin + late + end, []string{"The pause began 500 µs after the read did."}},
		"seen in force late": {write + strings.Replace(inject, `"inject"`, `"begin"`, 1) + begin + end + strings.Replace(inject, "1000000", "9000000", 1), []string{"The fault 'kill n2' began 4 ms before the read, and was still being injected."}},
		"healed earlier":     {inject + heal + write + begin + end, []string{"The fault 'kill n2' ended 1 ms before the read."}},
		"later":              {write + begin + end + late, []string{"No fault was in force at that time."}},
		"without any times":  {write + `{"process":"nemesis","type":"info","f":"kill","fault":1,"phase":"inject"}` + "\n" + `{"process":5,"type":"invoke","f":"read","key":"x","value":null}` + "\n" + end, []string{"The kill began before the read."}},
	} {
		t.Run(name, func(t *testing.T) {
			v := judge(t, c.lines)
			require.Equal(t, checker.Invalid, v.Status)
			require.Len(t, checker.CoreOf(v.Evidence).Sentences, 2+len(c.want))
			require.Equal(t, c.want, append([]string(nil), checker.CoreOf(v.Evidence).Sentences[2:]...))
		})
	}
}

func TestAValueThatWasRequestedAfterAWriteIsNotCalledOverwritten(t *testing.T) {
	sentences := explainLines(t, specs.Register, `{"process":1,"type":"invoke","f":"write","value":1}
		{"process":1,"type":"ok","f":"write","value":1}
		{"process":2,"type":"invoke","f":"write","value":7}
		{"process":2,"type":"ok","f":"write","value":7}
		{"process":3,"type":"invoke","f":"cas","value":[1,2]}
		{"process":4,"type":"invoke","f":"cas","value":[1,2]}
		{"process":5,"type":"invoke","f":"read","value":null}
		{"process":5,"type":"ok","f":"read","value":2}`)
	require.Contains(t, sentences[0], "write of 7")
	require.NotContains(t, sentences[0], "overwritten")
}
