package consistency_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/checkertest"
	"senkei/checker/consistency"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/history"
)

func TestStaleReadsMustReturnPastValues(t *testing.T) {
	p := consistency.StaleReads(linearizable.Of(models.Register{}))
	for _, c := range []struct{ name, drawing, says string }{
		{"reads that go back and forth", `
write 1     |-|
write 2         |-|
read = 2            |-|
read = 1                |-|
read = 2                    |-|
read =                          |-|`, ""},
		{"a refusal because of what was overwritten", `
write 1     |-|
write 2         |-|
cas 2 3 = 1         |-|`, ""},
		{"a read of what is stored only later", `
write 1     |-|
read = 2        |-|
write 2             |-|`, "before anyone had asked to store it"},
		{"a read of what nobody stored", `
write 1     |-|
read = 2        |-|`, "which no operation had stored"},
		{"a change that rests on what was overwritten", `
write 1     |-|
write 2         |-|
cas 1 3             |-|`, "replaced 1, which had been overwritten"},
		{"a read of what was never there", `
write 1     |-|
write 2         |-?
read = 2            |-|
cas 1 3                 |-|`, "2"},
	} {
		h := history.History{Ops: checkertest.Draw(c.drawing)}
		v := p.Check(t.Context(), h, checker.Limits{})
		if c.says == "" {
			require.Equal(t, checker.Valid, v.Status, "%s: %s", c.name, v.Reason)
			continue
		}
		require.Equal(t, checker.Invalid, v.Status, c.name)
		require.Contains(t, v.Reason, c.says, c.name)
		core := checker.CoreOf(v.Evidence)
		for _, op := range append(core.Ops, core.Culprit) {
			require.Equal(t, h.Ops[slices.IndexFunc(h.Ops, func(o history.Op) bool { return o.ID == op.ID })].Invoke,
				op.Invoke, c.name)
		}
	}
}

// staleByDefinition tries every order of every subset of the writes. Each write takes effect as early
// as it can, and a read may return any value that existed before it completed.
func staleByDefinition(ops []history.Op) bool {
	var reads, changes []history.Op
	for _, op := range ops {
		switch {
		case op.In.F == history.Read || op.Outcome == history.OK && op.In.F == history.CAS && !op.Out.Swapped:
			if op.Outcome == history.OK {
				reads = append(reads, op)
			}
		case op.Outcome != history.Failed:
			changes = append(changes, op)
		}
	}
	since := map[history.Value]int{history.Absent: -1} // when each value first appeared
	var follow func(left []history.Op, holds history.Value, now int) bool
	follow = func(left []history.Op, holds history.Value, now int) bool {
		must := slices.ContainsFunc(left, func(op history.Op) bool { return op.Outcome == history.OK })
		if !must && !slices.ContainsFunc(reads, func(op history.Op) bool {
			at, there := since[op.Out.Value]
			return !there || at > op.Complete || op.In.F == history.CAS && op.Out.Value == op.In.Expect
		}) {
			return true
		}
		for i, op := range left {
			at := max(now, op.Invoke)
			if at > op.Complete || op.In.F == history.CAS && op.In.Expect != holds {
				continue
			}
			before, there := since[op.In.Value]
			if !there {
				since[op.In.Value] = at
			}
			found := follow(slices.Delete(slices.Clone(left), i, i+1), op.In.Value, at)
			delete(since, op.In.Value)
			if there {
				since[op.In.Value] = before
			}
			if found {
				return true
			}
		}
		return false
	}
	return follow(changes, history.Absent, -1)
}

func TestStaleReadsAgreeWithTheirDefinition(t *testing.T) {
	rng := rand.New(rand.NewPCG(11, 12))
	strict := linearizable.Of(models.Register{})
	counts := map[checker.Status]int{}
	stale := 0
	for n := range 6_000 {
		h := randomConcurrentHistory(rng, 3+rng.IntN(6))
		want := checker.Invalid
		if staleByDefinition(h.Ops) {
			want = checker.Valid
		}
		v := consistency.StaleReads(strict).Check(t.Context(), h, checker.Limits{})
		require.Equal(t, want, v.Status, "history %d: %s\n%v", n, v.Reason, h.Ops)
		counts[want]++
		if linearizable := strict.Check(t.Context(), h, checker.Limits{}).Status; linearizable == checker.Valid {
			require.Equal(t, checker.Valid, want, "history %d: %v", n, h.Ops)
		} else if want == checker.Valid {
			stale++
		}
	}
	t.Log(counts, stale)
	require.Greater(t, min(stale, counts[checker.Invalid]), 500)
}

// randomConcurrentHistory generates a register history of up to four concurrent clients. A read may
// return any value that some client tried to write.
func randomConcurrentHistory(rng *rand.Rand, size int) history.History {
	b := history.NewBuilder()
	open := map[history.Process]history.Input{}
	var asked []history.Value
	some := func() history.Value {
		if len(asked) == 0 || rng.IntN(4) == 0 {
			return history.Absent
		}
		return asked[rng.IntN(len(asked))]
	}
	for invoked := 0; invoked < size || len(open) > 0; {
		p := history.Process(rng.IntN(4))
		in, is := open[p]
		switch {
		case !is && invoked < size:
			in = history.Input{F: []history.Func{history.Read, history.Write, history.CAS}[rng.IntN(3)], Key: "x"}
			if in.F != history.Read {
				in.Value = history.Int(int64(1 + rng.IntN(size)))
			}
			if in.F == history.CAS {
				in.Expect = some()
			}
			asked = append(asked, in.Value)
			b.Invoke(p, "", in, 0)
			open[p] = in
			invoked++
		case is:
			outcome := history.OK
			if rng.IntN(6) == 0 {
				outcome = history.Unknown
			}
			out := history.Output{Swapped: in.F == history.CAS && rng.IntN(2) == 0}
			if in.F == history.Read || in.F == history.CAS && !out.Swapped {
				out.Value = some()
			}
			b.Complete(p, out, outcome, "", 0)
			delete(open, p)
		}
	}
	return b.History(0)
}

func TestStaleReadsKeepsTheInitialValues(t *testing.T) {
	initial := history.Initial{Every: "7"}
	p := consistency.StaleReads(linearizable.Beginning(models.Register{}, initial))
	require.Equal(t, initial, checker.InitialOf(p))
}

func TestFaultBeforeALoneReadIsNotBetweenOperations(t *testing.T) {
	ops := checkertest.Draw(`
write 1     |-|
read = 2            |-|`)
	for i := range ops {
		ops[i].Invoke, ops[i].Complete = 10*i, 10*i+1
	}
	h := history.History{Ops: ops, Faults: []history.FaultInterval{{Kind: "pause", Text: "pause n1", From: 3, To: 5}}}

	v := consistency.StaleReads(linearizable.Of(models.Register{})).Check(t.Context(), h, checker.Limits{})
	require.Contains(t, checker.CoreOf(v.Evidence).Sentences, "No fault was in force at that time.")
}
