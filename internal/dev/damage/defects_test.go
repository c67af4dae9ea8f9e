package damage

import (
	"math/rand/v2"
	"slices"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
	"senkei/workloads"
)

// This file records runs of a faulty store, for the test of explanations.

// refusal is the error with which a faulty store answers an update that has taken effect.
const refusal = "not the leader"

// recordFaulty plays a run in which the store has one defect, or sometimes two. The run may still be legal.
func recordFaulty(rng *rand.Rand, w workloads.Workload, promise harness.Test) run {
	mishap := pick(rng, []func(*recorder){nil, nil, nil, (*recorder).rollBack, (*recorder).applyAgain})
	halfway := func(r *recorder, g workloads.Generator) {
		isPaused := r.rng.IntN(2) == 0
		if isPaused {
			r.builder.Inject(1, "pause", "pause n1", r.tick())
			r.playUntil(g, len(r.executed)+1)
		}
		if mishap != nil {
			mishap(r)
		}
		if isPaused {
			r.builder.Heal(1, r.tick())
		}
	}
	scale := pick(rng, []int{1, 1, 1, 1, 1, 2, 2, 5})
	keyScale := pick(rng, []int{1, scale})
	if w.Object == history.OnBank || promise.Crash == record.KeepsNothing {
		keyScale = 1 // the search for lost transfers, or for the survivors of an outage, takes exponential time
	}
	s := script{scale: scale, keyScale: keyScale, halfway: halfway}
	if rng.IntN(6) == 0 {
		mishap, s.ending = nil, pick(rng, []ending{comesBack, staysLost})
		return recordScript(rng, w, promise, s)
	}
	r := recordScript(rng, w, promise, s)

	wrongAnswers := rng.IntN(4) / 3
	if mishap == nil {
		wrongAnswers++
	}
	for range wrongAnswers {
		r.Ops = slices.Clone(r.Ops)
		if rng.IntN(5) > 0 || !r.mixUpKeys(rng) {
			r.changeAnswer(rng)
		}
	}
	return r
}

// mixUpKeys makes one operation find a value or an element of another key. It reports whether the run has two keys to
// mix up.
func (r run) mixUpKeys(rng *rand.Rand) bool {
	readers := filter(r.Ops, func(op history.Op) bool {
		return succeeded(op) && slices.Contains([]history.Func{history.Read, history.Dequeue, history.Drain}, op.In.F)
	})
	if len(readers) == 0 || r.workload.Object == history.OnCounter || r.workload.Object == history.OnBank {
		return false
	}
	reader := &r.Ops[pick(rng, readers).ID]

	writes := filter(r.Ops, func(op history.Op) bool {
		return op.In.Key != reader.In.Key && op.In.Value != history.Absent && asksToStore(op, op.In.Key, op.In.Value)
	})
	if len(writes) == 0 {
		return false
	}

	value := pick(rng, writes).In.Value
	if r.workload.Object != history.OnRegister && reader.In.F != history.Dequeue {
		value = joinRows(r.workload.Object, append(splitRows(reader.Out.Value), value))
	}
	reader.Out.Value = value
	return true
}

// holdsNumbers reports whether the objects of r hold the numbers that their updates ask to store.
func (r run) holdsNumbers() bool {
	objects := []history.Object{history.OnRegister, history.OnSet, history.OnList, history.OnQueue}
	return slices.Contains(objects, r.workload.Object) && !slices.Contains(r.workload.Functions, history.Watch)
}

// repeatValues replaces each value by one of a few, as in Jepsen's histories. Senkei's own workloads never repeat one.
func (r run) repeatValues(rng *rand.Rand) {
	values := 2 + rng.Int64N(4)
	reduce := func(v history.Value) history.Value {
		if v == history.Absent {
			return v
		}
		return history.Int(integer(v) % values)
	}

	for i := range r.Ops {
		op := &r.Ops[i]
		op.In.Value, op.In.Expect = reduce(op.In.Value), reduce(op.In.Expect)
		if !op.Out.Value.IsList() {
			op.Out.Value = reduce(op.Out.Value)
			continue
		}

		var elements []history.Value
		for v := range op.Out.Value.Elements() {
			if r.workload.Object != history.OnSet || !slices.Contains(elements, reduce(v)) {
				elements = append(elements, reduce(v))
			}
		}
		op.Out.Value = history.List(elements...)
	}
}

// hideFirstUpdates takes the first update of each key out of the history, so that its value becomes the initial one. It
// returns imaginary updates that store these values, and the values as a user would give them.
func (r run) hideFirstUpdates() (updates []history.Op, initial history.Initial) {
	initial.Keys = map[string]history.Value{}
	isUpdated := map[string]bool{}
	for i, op := range r.Ops {
		key := op.In.Key
		if isUpdated[key] || !mayHaveUpdated(op) {
			continue
		}
		isUpdated[key] = true
		if !stores(op, op.In.Value) || op.In.F == history.CAS || op.In.Value == history.Absent {
			continue
		}

		r.Ops[i].Outcome, r.Ops[i].Out, r.Ops[i].Err = history.Failed, history.Output{}, "no luck"
		r.Ops[i].In.Value = history.Int(alien + 1)

		updates = append(updates, history.Op{ID: -1 - i, Process: -1, In: op.In, Outcome: history.OK, Invoke: -2, Complete: -1})
		initial.Keys[key] = op.In.Value
		if op.In.F != history.Write {
			initial.Keys[key] = history.List(op.In.Value)
		}
	}
	return updates, initial
}

// rollBack returns the store to one of its earlier states.
func (r *recorder) rollBack() { r.states = append(r.states, pick(r.rng, r.states)) }

// applyAgain repeats one of the updates so far.
func (r *recorder) applyAgain() {
	if updates := filter(r.requests, func(in history.Input) bool { return !in.ReadOnly() }); len(updates) > 0 {
		r.counter++
		r.states = append(r.states, execute(r.workload.Object, r.current(), pick(r.rng, updates), r.counter).next)
	}
}

// changeAnswer damages the result or the outcome of one operation, unless it finds none that it can.
func (r run) changeAnswer(rng *rand.Rand) {
	const attempts = 100
	changesOutcome := rng.IntN(3) == 0
	for range attempts {
		original := pick(rng, r.Ops)
		op := r.damageAnswer(rng, original, pick(rng, damages))
		if changesOutcome {
			op = r.misreport(rng, original)
		}
		if op != original {
			r.Ops[op.ID] = op
			return
		}
	}
}

// misreport returns an update with the opposite of its outcome. It returns any other operation as it is.
func (r run) misreport(rng *rand.Rand, op history.Op) history.Op {
	found := r.states[r.executed[op.ID]]
	switch {
	case op.In.ReadOnly(), op.Outcome == history.Unknown:

	case op.Outcome == history.Failed:
		answer := execute(r.workload.Object, found, op.In, found[op.In.Key].number+1)
		op.Out, op.Outcome, op.Err = answer.out, history.OK, ""

	case op.In.F == history.CAS && !op.Out.Swapped:
		op.Out.Value, op.Out.Swapped = history.Absent, true

	case op.In.F == history.CAS && rng.IntN(2) == 0:
		// It was sent twice, and the client got the second answer.
		later := pick(rng, r.states[r.executed[op.ID]+1:])
		op.Out = execute(r.workload.Object, later, op.In, later[op.In.Key].number+1).out

	default:
		op.Out, op.Outcome, op.Err = history.Output{}, history.Failed, refusal
	}
	return op
}
