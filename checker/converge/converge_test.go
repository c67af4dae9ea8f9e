package converge

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
)

const (
	acked, failed, unsure     = history.OK, history.Failed, history.Unknown
	valid, invalid, undecided = checker.Valid, checker.Invalid, checker.Unknown
)

type verdictCase struct {
	name   string
	script *script
	status checker.Status
	says   string // the whole explanation
}

func requireVerdicts(t *testing.T, p checker.Property, cases []verdictCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			h := c.script.history()
			v := check(t, p, h)
			require.Equal(t, c.status, v.Status, v.Reason)
			require.Equal(t, c.says, strings.Join(v.Because(), " "))

			var file bytes.Buffer
			require.NoError(t, history.Encode(&file, h))
			decoded, err := history.Decode(&file)
			require.NoError(t, err)
			require.Equal(t, v.Reason, check(t, p, decoded).Reason, "the file says the same")
		})
	}
}

func TestSetVerdicts(t *testing.T) {
	added := func() *script { return newScript().add(0, "1", acked) }
	requireVerdicts(t, Set(testOptions), []verdictCase{
		{"stale, then complete", added().read(1, "[]").wait().read(0, "[1]").read(1, "[1]"), valid, ""},
		{"complete at once", added().read(0, "[1]").read(1, "[1]"), valid, ""},
		{"texts", newScript().add(0, `"a,1"`, acked).add(0, "-2", acked).read(0, `[-2,"a,1"]`), valid, ""},
		{"an unknown add may vanish", added().add(0, "2", unsure).wait().read(0, "[1]"), valid, ""},
		{"lost", added().add(0, "2", acked).wait().read(0, history.Absent), invalid,
			"Process 0's add of 1 on n0 was acknowledged, but process 0's final read on n0, 10 s after the last add, " +
				"lacks it and 1 other element."},
		{"lost on a node that was not read last", added().partition(true).wait().read(1, "[]").read(0, "[1]"), invalid,
			"Process 0's add of 1 on n0 was acknowledged, but process 1's final read on n1, 10 s after the last add or " +
				"fault, lacks it. Maelstrom does not check this: it looks for missing elements only in the last read " +
				"of the run, which has them all."},
		{"read, then lost", added().add(0, "2", unsure).read(0, "[1,2]").wait().read(0, "[1]"), invalid,
			"Process 4's read on n0 returned 2, but process 4's final read on n0, 10 s after the last add, lacks it."},
		{"invented", added().read(0, "[1,9]"), invalid,
			"Process 0's read on n0 returned 9, which nobody added. " +
				"Maelstrom does not check this: it looks only for missing elements."},
		{"failed", added().add(1, "2", failed).read(0, "[1,2]").read(1, "[1]"), invalid,
			"Process 0's read on n0 returned 2, although process 1's add of it on n1 failed. " +
				"Maelstrom does not check this: it looks only for missing elements."},
		{"early", newScript().read(0, "[1]").add(0, "1", acked), invalid,
			"Process 0's read on n0 returned 1 before process 0 began to add it. " +
				"Maelstrom does not check this: it looks only for missing elements."},
		{"twice", added().read(0, "[1,1]"), invalid,
			"Process 0's read on n0 returned 1 more than once. " +
				"Maelstrom does not check this: it looks only for missing elements."},
		{"too soon", added().read(0, "[]"), undecided,
			"process 0's last read on n0 lacks the element 1, but it began 1 ms after the last add, and replicas have 5 s to agree"},
		{"too soon after a fault", added().partition(true).read(0, "[]"), undecided,
			"process 0's last read on n0 lacks the element 1, but it began 1 ms after the last add or fault, and replicas have 5 s to agree"},
		{"never healed", added().partition(false).wait().read(0, "[]"), undecided,
			"process 0's last read on n0 lacks the element 1, but a fault was never healed"},
		{"an unknown add may come late", added().add(0, "2", unsure).wait().read(0, "[1,2]").read(1, "[1]"), undecided,
			"process 1's last read on n1 lacks the element 2, but an add of unknown outcome may have taken effect late"},
		{"a node is not read", added().wait().read(1, "[1]"), undecided,
			"no read on n0 succeeded, so no loss could show there"},
		{"nothing acknowledged", newScript().read(0, "[]"), undecided, "no add was acknowledged, so no loss could show"},
		{"no list", added().read(0, "1"), undecided, "process 0's read on n0 returned 1, which is no list"},
		{"a client without a node may have its own replica",
			newScript().withoutNodes().add(0, "1", acked).read(1, "[]").read(0, "[1]"), undecided,
			"process 1's last read lacks the element 1, but it began 1 ms after the last add, and replicas have 5 s to agree"},
		{"a client without a node may have left",
			newScript().withoutNodes().read(1, "[]").add(0, "1", acked).read(0, "[1]"), valid, ""},
	})
}

func TestNodesOfTheOptionsMustBeRead(t *testing.T) {
	h := newScript().add(0, "1", acked).read(0, "[1]").history()
	require.Equal(t, valid, check(t, Set(Options{Nodes: []history.NodeID{"n0"}}), h).Status)
	require.Equal(t, undecided, check(t, Set(Options{Nodes: []history.NodeID{"n0", "n1"}}), h).Status)
}

func TestLostElementIsOffered(t *testing.T) {
	h := newScript().add(0, "1", acked).add(0, "2", acked).wait().read(1, "[1]").read(0, "[1,2]").history()
	v := check(t, Set(Options{}), h)
	require.NotContains(t, strings.Join(v.Because(), " "), "Maelstrom", "it is mentioned only on request")
	loss, ok := LostElement(checker.Merge("run", checker.Verdict{Status: valid}, v))
	require.True(t, ok)
	require.Equal(t, Loss{Element: "2", Add: h.Ops[1], Read: h.Ops[2]}, loss)

	_, ok = LostElement(check(t, Set(Options{}), newScript().add(0, "1", acked).read(0, "[1,9]").history()))
	require.False(t, ok)
}

func TestCounterVerdicts(t *testing.T) {
	added := func() *script { return newScript().add(0, "5", acked).add(0, "-2", acked) }
	requireVerdicts(t, Counter(testOptions), []verdictCase{
		{"stale, then exact", added().read(1, "-2").wait().read(0, "3").read(1, "3"), valid, ""},
		{"an unknown add counts", added().add(0, "4", unsure).wait().read(0, "7"), valid, ""},
		{"lost", added().wait().read(0, "5"), invalid,
			"Process 0's final read on n0, 10 s after the last add, returned 5, but the acknowledged adds sum to 3."},
		{"between the sums", added().add(0, "4", unsure).add(0, "1", unsure).wait().read(0, "5"), invalid,
			"Process 8's final read on n0, 10 s after the last add, returned 5, but the acknowledged adds sum to 3, " +
				"and those of unknown outcome allow only 3 to 4, 7 to 8."},
		{"beyond all sums", added().read(0, "6").wait().read(0, "3"), invalid,
			"Process 0's read on n0 returned 6, but the adds that may have taken effect by then give only -2, 0, 3, 5. " +
				"Maelstrom does not check this: it looks only at the final reads."},
		{"too soon", added().read(0, "5"), undecided,
			"process 0's last read on n0 returned 5 instead of 3, but it began 1 ms after the last add, and replicas have 5 s to agree"},
		{"different sums", added().add(0, "4", unsure).wait().read(0, "7").read(1, "3"), undecided,
			"the last reads returned 7 on n0 and 3 on n1, but an add of unknown outcome may have taken effect late"},
		{"no integer", added().wait().read(0, "1.5"), undecided, "process 0's read on n0 returned 1.5, which is no integer"},
		{"overflow", added().add(0, "9223372036854775807", acked).wait().read(0, "0"), undecided,
			"process 0's add of 9223372036854775807 is no integer, or makes the sum too large"},
	})
}

func TestTooManySumsLeaveDoubt(t *testing.T) {
	for final, want := range map[history.Value]checker.Status{"1": undecided, "0": invalid} {
		s := newScript().add(0, "1", acked)
		for i := range 40 {
			s.add(0, history.Int(2<<i), unsure)
		}
		require.Equal(t, want, check(t, Counter(testOptions), s.wait().read(0, final).history()).Status)
	}
}

func TestLogVerdicts(t *testing.T) {
	const all = `[[10,"a"],[20,"b"],[30,"c"]]`
	sent := func() *script {
		return newScript().send(0, `"a"`, "10", acked).send(0, `"b"`, "20", acked).send(0, `"c"`, "30", acked)
	}
	const firstSend = `Process 0's append of "a" on n0 got offset 10 of key 7, but `
	const secondSend = `Process 0's append of "b" on n0 got offset 20 of key 7, but `
	const uncompared = " Maelstrom does not check this: it does not compare a poll with the offset that was asked for."
	plain := func(result history.Value) *script {
		s := newScript().send(0, `"a"`, "0", acked).send(0, `"b"`, "1", acked).wait()
		return s.do(0, history.Input{F: history.Poll, Key: "7", Value: "0"}, result, acked)
	}
	requireVerdicts(t, Log(testOptions), []verdictCase{
		{"lag and gaps", sent().poll(0, "0", "[]").poll(0, "0", `[[10,"a"]]`).poll(0, "11", `[[20,"b"],[30,"c"]]`).
			wait().poll(0, "31", "[]"), valid, ""},
		{"consecutive offsets", plain(`["a","b"]`), valid, ""},
		{"consecutive offsets, one skipped", plain(`["b"]`), invalid,
			`The append of "a" was acknowledged, but process 0's poll of key 7 on n0 skipped it and returned "b" instead.`},
		{"consecutive offsets, polls that disagree", newScript().send(0, `"a"`, "1", acked).
			do(0, history.Input{F: history.Poll, Key: "7", Value: "0"}, `["a"]`, acked).
			do(1, history.Input{F: history.Poll, Key: "7", Value: "0"}, `["b"]`, acked), invalid,
			`Process 0's poll of key 7 on n0 returned "a" at offset 0, but process 1's poll of key 7 on n1 returned "b" at offset 0.`},
		{"one offset twice", sent().send(1, `"d"`, "10", acked).poll(0, "0", "[]"), invalid,
			firstSend + `process 1's append of "d" on n1 got offset 10 of key 7.`},
		{"one message twice", sent().poll(0, "31", `[[40,"a"]]`), invalid,
			firstSend + `process 0's poll of key 7 on n0 returned "a" at offset 40.`},
		{"failed", sent().send(0, `"d"`, "", failed).poll(0, "31", `[[40,"d"]]`), invalid,
			`Process 0's poll of key 7 on n0 returned "d" at offset 40, although process 0's append of it on n0 failed.`},
		{"invented", sent().poll(0, "31", `[[40,"d"]]`), invalid,
			`Process 0's poll of key 7 on n0 returned "d" at offset 40, which nobody appended to 7.`},
		{"appends go back", sent().send(0, `"d"`, "5", acked).poll(0, "0", "[]"), invalid,
			`Process 0's append of "c" on n0 got offset 30 of key 7, but its later append of "d" got offset 5.`},
		{"a poll goes back", sent().poll(0, "0", `[[20,"b"],[10,"a"]]`), invalid,
			"Process 0's poll of key 7 on n0 from offset 0 returned offset 10 after offset 20."},
		{"the next poll goes back", sent().poll(0, "0", all).poll(0, "31", `[[30,"c"]]`), invalid,
			"Process 0's poll of key 7 on n0 from offset 31 returned offset 30."},
		{"a first poll goes back", sent().poll(0, "11", all), invalid,
			"Process 0's poll of key 7 on n0 from offset 11 returned offset 10." + uncompared},
		{"a skip within a poll", sent().poll(0, "0", `[[10,"a"],[30,"c"]]`), invalid,
			secondSend + "process 0's poll of key 7 on n0 from offset 0 skipped it and returned offset 30."},
		{"a skip at the start", sent().poll(1, "0", all).poll(0, "11", `[[30,"c"]]`), invalid,
			secondSend + "process 0's poll of key 7 on n0 from offset 11 skipped it and returned offset 30." + uncompared},
		{"never polled", sent().wait().poll(0, "0", "[]"), invalid,
			firstSend + "process 0's final poll on n0 from offset 0, 10 s after the last append, returned nothing."},
		{"missing on one node", sent().wait().poll(1, "0", "[]").poll(0, "0", all), invalid,
			firstSend + "process 1's final poll on n1 from offset 0, 10 s after the last append, returned nothing. " +
				"Maelstrom does not check this: it asks only that some poll returns each message, on any node."},
		{"the polls stop early", sent().wait().poll(0, "0", `[[10,"a"]]`), undecided,
			`process 0's append of "b" on n0 got offset 20 of key 7, but no poll reached it`},
		{"the last poll stops before an earlier one", sent().poll(0, "0", all).wait().poll(0, "0", `[[10,"a"]]`),
			undecided, "the last poll of key 7 on n0 stopped at offset 10, so a loss after it could not show"},
		{"an answer may leave out logs", sent().do(0, history.Input{F: history.Append, Key: "k", Value: "1"}, "0", acked).
			wait().do(0, history.Input{F: history.Poll, Value: `{"7":0,"k":0}`}, `{"k":[[0,1]]}`, acked), undecided,
			`process 0's append of "a" on n0 got offset 10 of key 7, but no poll returned any entry of that log`},
		{"a node is not polled", sent().wait().poll(1, "0", all), undecided,
			"no poll of key 7 on n0 reached offset 30, so no loss could show there"},
		{"no offset", newScript().send(0, `"a"`, "", acked).poll(0, "0", "[]"), undecided,
			`process 0's append of key 7 on n0 was acknowledged, but no poll returned "a"`},
		{"no pairs", sent().poll(0, "0", `["a"]`), undecided,
			`the offsets of process 0's poll of key 7 on n0 cannot be read: {"7":["a"]}`},
	})
}

func TestSetStatistics(t *testing.T) {
	s := newScript().add(0, "0", acked).add(0, "1", acked).add(0, "2", acked).add(0, "3", unsure) // until 8 ms
	s.now = 99 * time.Millisecond
	s.read(1, "[0,2]") // at 100 ms
	s.now = 299 * time.Millisecond
	s.read(1, "[0,1]").add(0, "4", acked)
	require.Equal(t, SetStats{
		Attempts: 5, Stable: 2,
		Lost: []history.Value{"2"}, NeverRead: []history.Value{"3", "4"}, Stale: []history.Value{"1"},
		StableLatencies: []Quantile{{0, 0}, {0.5, 96}, {0.95, 96}, {0.99, 96}, {1, 96}},
		LostLatencies:   []Quantile{{0, 94}, {0.5, 94}, {0.95, 94}, {0.99, 94}, {1, 94}},
	}, SetStatistics(s.history()))
}

func TestCounterStatistics(t *testing.T) {
	s := newScript().read(2, "0").add(0, "5", acked).add(0, "-3", unsure).add(0, "1", unsure).read(0, "5").read(1, "3")
	require.Equal(t, CounterStats{FinalReads: []int64{5, 3}, Acceptable: []Range{{2, 3}, {5, 6}}},
		CounterStatistics(s.history()))
}

func BenchmarkSet(b *testing.B) {
	for _, elements := range []int{1000, 10_000} { // as many reads: 20 s at 100 and at 1,000 requests a second
		s := newScript()
		var list []byte
		for i := range elements {
			list = fmt.Append(list, ",", i)
			s.add(i%4, history.Int(int64(i)), acked).read(i%4, "["+history.Value(list[1:])+"]")
		}
		for client := range 4 {
			s.read(client, "["+history.Value(list[1:])+"]")
		}
		h := s.history()
		b.Run(fmt.Sprint("verdict/", elements), func(b *testing.B) {
			for b.Loop() {
				require.Equal(b, valid, Set(testOptions).Check(b.Context(), h, checker.Limits{}).Status)
			}
		})
		b.Run(fmt.Sprint("statistics/", elements), func(b *testing.B) {
			for b.Loop() {
				require.Equal(b, elements, SetStatistics(h).Stable)
			}
		})
	}
}

// BenchmarkLog checks 20,000 operations on 500 logs.
func BenchmarkLog(b *testing.B) {
	s := newScript()
	for i := range 10_000 {
		key, offset := fmt.Sprint(i/20), history.Int(int64(i%20))
		s.do(0, history.Input{F: history.Append, Key: key, Value: offset}, offset, acked)
		name := history.Text(key)
		s.do(0, history.Input{F: history.Poll, Value: "{" + name + ":" + offset + "}"},
			"{"+name+":[["+offset+","+offset+"]]}", acked)
	}
	h := s.history()
	for b.Loop() {
		require.Equal(b, valid, Log(testOptions).Check(b.Context(), h, checker.Limits{}).Status)
	}
}
