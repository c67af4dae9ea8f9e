package damage

import (
	"math/rand/v2"
	"slices"

	"senkei/harness"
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
	if w.Object == history.OnBank || promise.Crash == harness.KeepsNothing {
		keyScale = 1 // the search for lost transfers, or for the survivors of an outage, takes exponential time
	}
	r := recordScript(rng, w, promise, script{scale: scale, keyScale: keyScale, halfway: halfway})

	wrongAnswers := rng.IntN(4) / 3
	if mishap == nil {
		wrongAnswers++
	}
	for range wrongAnswers {
		r.Ops = slices.Clone(r.Ops)
		r.changeAnswer(rng)
	}
	return r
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
