package consistency

import (
	"context"
	"fmt"
)

// checkCausal checks the weakest variant of causal consistency, called CC. For each operation, there must be
// an order of its causal predecessors that explains its result.
//
// The check looks for the four "bad patterns" that violate CC: ThinAirRead, CyclicCO, WriteCOInitRead and
// WriteCORead (Bouajjani, Enea, Guerraoui and Hamza, "On verifying causal consistency", POPL 2017, table 2).
// The paper's two stronger variants, causal memory (CM) and causal convergence (CCv), forbid additional
// patterns. A history that violates CC violates both of them too.
//
// A successful compare-and-set plays two roles. Its expected value is checked like the result of a read, and
// it counts as a write when other operations are checked.
func (o *causalOrder) checkCausal(ctx context.Context) Verdict {
	if len(o.impossible) > 0 {
		first := o.impossible[0]
		v := o.invalidVerdict(Causal, first.why, first.access)
		v.Ops = append(v.Ops, first.denied...)
		return v
	}
	if o.stopReason != "" {
		return o.noViolationVerdict(Causal)
	}
	if o.cycle != nil {
		return o.cycleVerdict(Causal)
	}
	for i := range o.accesses {
		a := &o.accesses[i]
		if i%1024 == 0 && ctx.Err() != nil {
			return Verdict{Model: Causal, Reason: "It was not decided in " + budgetGiven(ctx) + "."}
		}
		if !a.reads || a.source == unknownSource {
			continue
		}
		if w, ok := o.findOverwriter(i); ok {
			reason := fmt.Sprintf("%s %s after it had learned that %s %s, which is newer",
				o.processName(i), o.describeRead(i), o.processName(w), o.describeWrite(w))
			if o.accesses[w].session == a.session {
				reason = fmt.Sprintf("%s %s and then %s, which is older", o.processName(i), o.describeWrite(w), o.describeRead(i))
			}
			return o.invalidVerdict(Causal, reason, a.source, w, i)
		}
	}
	return o.noViolationVerdict(Causal)
}

// findOverwriter looks for a write that the read at index i should have seen. Such a write causally precedes the read,
// and is newer than the version that the read returned.
//
// Of each session's writes to the key, only the last write that precedes the read is tested. That is enough: if an
// earlier write of the session is newer than the returned version, the last write is newer too.
func (o *causalOrder) findOverwriter(i int) (int, bool) {
	a := &o.accesses[i]
	for _, t := range o.byKey[a.key] {
		known := int(o.past[i][t.session])
		if t.session == a.session {
			known = a.index - 1
		}
		if w, ok := lastUpTo(known, t.writes); ok && o.missesWrite(a, w) {
			return w, true
		}
	}
	return 0, false
}
