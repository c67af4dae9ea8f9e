package parallel

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/specs"
	"senkei/history"
)

func TestSetMustBeReadAfterAnAdd(t *testing.T) {
	missing := func(finalRead history.Outcome) string {
		b := history.NewBuilder()
		do := func(f history.Func, in, out history.Value, outcome history.Outcome) {
			b.Invoke(0, "n1", history.Input{F: f, Key: "x", Value: in}, 0)
			b.Complete(0, history.Output{Value: out}, outcome, "", 0)
		}
		do(history.Read, "", "[]", history.OK)
		do(history.Add, "1", "", history.OK)
		do(history.Read, "", "[1]", finalRead)
		reason, _ := Hold(b.History(0)).Evidence.Missing(setModel)
		return reason
	}
	require.Empty(t, missing(history.OK))
	require.Contains(t, missing(history.Failed), "nobody read the set after an add")
}

// stretch is a part of a history in which one kind of operation always ends in the same way.
type stretch struct {
	f        history.Func
	outcome  history.Outcome
	kind     history.ErrorKind
	node     history.NodeID
	count    int
	from, to int // seconds
}

func served(f history.Func, count, from, to int) stretch {
	return stretch{f: f, outcome: history.OK, node: "n1", count: count, from: from, to: to}
}

func failed(f history.Func, count, from, to int) stretch {
	return stretch{f: f, outcome: history.Failed, node: "n1", count: count, from: from, to: to}
}

func unclear(f history.Func, count int) stretch {
	return stretch{f: f, outcome: history.Unknown, kind: history.ReplyUnclear, node: "n1", count: count, to: 60}
}

func historyOf(stretches ...stretch) (h history.History) {
	for _, s := range stretches {
		for i := range s.count {
			at := time.Duration(s.from)*time.Second + time.Duration(i*(s.to-s.from))*time.Second/time.Duration(s.count)
			h.Ops = append(h.Ops, history.Op{
				ID: len(h.Ops), Node: s.node, In: history.Input{F: s.f}, Outcome: s.outcome, ErrKind: s.kind,
				Start: at, End: at,
			})
		}
	}
	return h
}

func TestValidNeedsEvidence(t *testing.T) {
	const read, write = history.Read, history.Write
	fault := func(from, to time.Duration) history.FaultInterval {
		return history.FaultInterval{Start: from * time.Second, End: to * time.Second}
	}
	fallsSilent := []stretch{served(read, 2000, 0, 25), failed(read, 900, 25, 60), served(read, 4, 61, 62)}
	for name, c := range map[string]struct {
		ops    []stretch
		faults []history.FaultInterval
		want   checker.Remedy // empty if the evidence is enough
	}{
		"only writes":       {ops: []stretch{served(write, 9, 0, 1)}, want: checker.MoreReads},
		"only enqueues":     {ops: []stretch{served(history.Enqueue, 9, 0, 1)}, want: checker.MoreReads},
		"only failed reads": {ops: []stretch{served(write, 9, 0, 1), failed(read, 1, 0, 1)}, want: checker.MoreReads},
		"one read":          {ops: []stretch{served(write, 9, 0, 1), served(read, 1, 0, 1)}},
		"only a lock":       {ops: []stretch{served(history.Acquire, 2, 0, 1), served(history.Release, 2, 0, 1)}},

		"many unclear reads": {
			ops: []stretch{served(write, 5000, 0, 60), served(read, 46, 0, 60), unclear(read, 23)}, want: checker.MoreRules,
		},
		"a few unclear reads":        {ops: []stretch{served(read, 20, 0, 60), unclear(read, 4)}},
		"a small share of unclear":   {ops: []stretch{served(read, 2000, 0, 60), unclear(read, 20)}},
		"few successes":              {ops: []stretch{served(read, 112, 0, 60), failed(read, 1793, 0, 60)}, want: checker.MoreService},
		"fast failures on dead node": {ops: []stretch{served(read, 2000, 0, 60), failed(read, 50_000, 0, 60)}},
		"a contended lock":           {ops: []stretch{served(history.Acquire, 30, 0, 9), failed(history.Acquire, 3000, 0, 60)}},
		"no update succeeds":         {ops: []stretch{served(read, 500, 0, 60), failed(write, 500, 0, 60)}, want: checker.MoreService},

		"falls silent": {ops: fallsSilent, want: checker.MoreService},
		"stays silent between faults": {
			ops: fallsSilent, faults: []history.FaultInterval{fault(24, 30), fault(35, 41), fault(46, 58)}, want: checker.MoreService,
		},
		"silent during one long fault": {ops: fallsSilent, faults: []history.FaultInterval{fault(24, 58)}},
		"a shorter silence":            {ops: []stretch{served(read, 900, 0, 40), failed(read, 900, 40, 60)}},
		"idle before the final reads":  {ops: []stretch{served(read, 50, 0, 5), failed(read, 50, 5, 6), served(read, 4, 90, 91)}},
	} {
		t.Run(name, func(t *testing.T) {
			h := historyOf(c.ops...)
			h.Faults = c.faults
			valid := checker.Verdict{Status: checker.Valid}
			v := Hold(h).Evidence.DowngradeIfVacuous(specs.Register.Property, valid)
			require.Equal(t, c.want, v.Remedy, v.Reason)
			require.Equal(t, c.want == "", v.Status == checker.Valid)

			backwards := Evidence{faults: c.faults}
			for _, op := range slices.Backward(h.Ops) {
				backwards.Add(&op)
			}
			require.Equal(t, v, backwards.DowngradeIfVacuous(specs.Register.Property, valid))
		})
	}
}

func TestUsersOwnPropertyNeedsNoRead(t *testing.T) {
	own := checker.Coverage(nil, nil)
	h := Hold(historyOf(served(history.Enqueue, 9, 0, 1)))
	require.Equal(t, checker.Valid, h.Evidence.DowngradeIfVacuous(own, checker.Verdict{Status: checker.Valid}).Status)
}

func TestOneUnreadableValueIsEnoughUnlessAFaultCutItOff(t *testing.T) {
	kill := []history.FaultInterval{{Start: 4 * time.Second, End: 6 * time.Second}}
	for _, c := range []struct {
		kind     history.ErrorKind
		second   int
		isEnough bool
	}{
		{history.ValueUnreadable, 2, false},
		{history.ValueUnreadable, 5, false},
		{history.ValueIncomplete, 2, false},
		{history.ValueIncomplete, 5, true},
	} {
		odd := stretch{f: history.Read, outcome: history.Unknown, kind: c.kind, count: 1, from: c.second, to: c.second}
		h := historyOf(served(history.Read, 5000, 0, 9), odd)
		h.Faults = kill
		reason, _ := Hold(h).Evidence.Missing("")
		require.Equal(t, c.isEnough, reason == "", "%s at %d s: %s", c.kind, c.second, reason)
	}
}

func TestOnlyAFaultOnItsNodeCutsAnAnswerOff(t *testing.T) {
	onN1 := history.List(history.Text("n1"))
	for _, c := range []struct {
		node      history.NodeID
		targets   history.Value
		isExcused bool
	}{
		{"n1", onN1, true},
		{"n2", onN1, false},
		{"", onN1, true},
		{"n2", history.List(), true},
		{"n2", history.Absent, true},
	} {
		h := historyOf(stretch{
			f: history.Read, outcome: history.Unknown, kind: history.ValueIncomplete, node: c.node, count: 1, from: 5, to: 5,
		})
		h.Faults = []history.FaultInterval{{Kind: "kill", Targets: c.targets, Start: 4 * time.Second, End: 6 * time.Second}}
		require.Equal(t, c.isExcused, Hold(h).Evidence.Unreadable() == "", "%+v", c)
	}
}

func TestASlowStartWeakensNoEvidence(t *testing.T) {
	h := historyOf(failed(history.Write, 3000, 0, 29), served(history.Write, 100, 30, 35), served(history.Read, 100, 30, 35))
	for startUp, enough := range map[time.Duration]bool{0: false, 30 * time.Second: true} {
		e := Evidence{StartUp: startUp}
		for i := range h.Ops {
			e.Add(&h.Ops[i])
		}
		reason, _ := e.Missing("")
		require.Equal(t, enough, reason == "", reason)
	}
}

func TestABurstExcusesItsFailuresButNoSilence(t *testing.T) {
	missing := func(ops []stretch, bursts ...history.FaultInterval) string {
		evidence := Hold(historyOf(ops...)).Evidence
		evidence.Bursts = bursts
		reason, _ := evidence.Missing(specs.Register.ID)
		return reason
	}
	burst := history.FaultInterval{Start: 10 * time.Second, End: 40 * time.Second}

	flooded := []stretch{served(history.Read, 150, 0, 60), failed(history.Read, 5000, 10, 12)}
	require.Contains(t, missing(flooded), "hardly served")
	require.Empty(t, missing(flooded, burst))

	silent := []stretch{served(history.Read, 2000, 0, 10), failed(history.Read, 900, 10, 40), served(history.Read, 9, 40, 41)}
	require.Contains(t, missing(silent, burst), "none of 900 operations succeeded")
}
