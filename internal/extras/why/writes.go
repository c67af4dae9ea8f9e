package why

import (
	"fmt"
	"slices"

	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/facts"
)

// This file finds the writes behind a wrong read: one that was refused, one that raced with another, or one that the read
// missed. If the read returned such a write's value, then the fault is with the write.

// findSuspectWrites finds out what was wrong with the write whose value the wrong read returned, if anything.
func (in *investigation) findSuspectWrites(proof []facts.Operation) {
	// A refused write explains the violation by itself, so no other write was missed.
	if in.refused = in.findRefused(); in.refused != nil {
		in.write = nil
		return
	}

	// A proof of a weak model may span several keys.
	if in.write != nil && in.write.In.Key != in.read.In.Key && in.write.In.Key != "" && in.read.In.Key != "" {
		in.write = in.findMissed()
	}

	in.repeated = in.findRepeated(proof)
	if in.repeated == nil || !in.cameBack(in.repeated) {
		in.race = in.findRace()
	}
}

// findMissed returns the last write that ended before the wrong read began, if that read returned nothing, or the value of
// a write that had ended earlier still. Otherwise it returns nil.
func (in *investigation) findMissed() (missed *history.Op) {
	for i, op := range in.ops {
		isCandidate := op.Changed() && op.In.Key == in.read.In.Key && op.In.Value != history.Absent && op.End <= in.read.Start
		if isCandidate && (missed == nil || op.End >= missed.End) {
			missed = &in.ops[i]
		}
	}
	if missed == nil || !in.read.Looked() || shows(*in.read, *missed) {
		return nil
	}

	isOlder := func(op history.Op) bool { return op.Changed() && shows(*in.read, op) && op.End <= missed.Start }
	if in.read.Out.Value != history.Absent && !slices.ContainsFunc(in.ops, isOlder) {
		return nil
	}
	return missed
}

// lastUpdate returns the last write that succeeded in a store that is stuck, or else nil. No operation shows such a
// failure, but that write shows the code that replicates.
func (in *investigation) lastUpdate() (last *history.Op) {
	if !in.isStuck() {
		return nil
	}

	for i, op := range in.ops {
		if op.Changed() && (last == nil || op.End >= last.End) {
			last = &in.ops[i]
		}
	}
	return last
}

// findRefused returns the write that failed for certain, and whose value was read all the same. It may be nil.
func (in *investigation) findRefused() *history.Op {
	if in.read == nil {
		return nil
	}

	// If the read came first, then it is the refusal that has shown the violation.
	if in.read.Outcome == history.Failed && !in.read.Looked() {
		return in.read
	}

	var refused *history.Op
	for i, op := range in.ops {
		if !shows(*in.read, op) {
			continue
		}
		if op.Outcome != history.Failed {
			return nil
		}
		refused = &in.ops[i]
	}
	return refused
}

// refusalEvidence shows the code that refused a write which took effect.
func (in *investigation) refusalEvidence(write *reply) (route, handler *evidence) {
	if write == nil {
		return newEvidence(""), newEvidence("")
	}

	text := fmt.Sprintf("%s refused %s through this code, but another operation saw its effect.", write.node(), subject(write.op))
	return in.routeEvidence(write, strong, text), in.handlerEvidence(write, direct, text)
}

// race is two writes of one key that overlapped, and about whose order two nodes disagreed after both had ended.
type race struct {
	write, rival *history.Op
	otherRead    *history.Op // it returned the rival's value, and the wrong read that of write
}

// findRace returns the race whose result the wrong read returned, or nil.
func (in *investigation) findRace() *race {
	if in.read == nil {
		return nil
	}
	i := slices.IndexFunc(in.ops, func(op history.Op) bool { return op.Changed() && shows(*in.read, op) })
	if i < 0 {
		return nil
	}
	write := &in.ops[i]

	for j, rival := range in.ops {
		isRival := rival.Changed() && rival.In.Key == write.In.Key && rival.In.Value != write.In.Value
		overlaps := rival.Start < write.End && write.Start < rival.End
		end := max(write.End, rival.End)
		if !isRival || !overlaps || in.read.Start < end {
			continue
		}

		k := slices.IndexFunc(in.ops, func(op history.Op) bool {
			return shows(op, rival) && op.Start >= end && op.Node != in.read.Node
		})
		if k >= 0 {
			return &race{write, &in.ops[j], &in.ops[k]}
		}
	}
	return nil
}

// raced returns the write of the race whose value the wrong read returned, or nil.
func (in *investigation) raced() *history.Op {
	if in.race == nil {
		return nil
	}
	return in.race.write
}

// raceEvidence shows the code that served a write of a race. It has not made all nodes apply the writes in one order.
func (in *investigation) raceEvidence(write *reply) (route, handler *evidence) {
	if write == nil {
		return newEvidence(""), newEvidence("")
	}

	text := fmt.Sprintf("%s handled %s through this code. It overlapped with the write of %s. After both had ended, "+
		"a read on %s returned the one value, and a read on %s the other.", write.node(), subject(write.op),
		textfmt.Truncate(string(in.race.rival.In.Value), valueRunesMax), in.read.Node, in.race.otherRead.Node)
	return in.routeEvidence(write, plausible, text), in.handlerEvidence(write, strong, text)
}

// disputeEvidence suspects the handler of the write whose value the wrong read returned, if the proof names no missed
// write. That is so if replicas disagree, and the handler has then not made sure that all of them get the write.
func (in *investigation) disputeEvidence(write *reply) *evidence {
	if write == nil || in.write != nil || in.cameBack(write.op) || !shows(*in.read, *write.op) {
		return newEvidence("")
	}

	text := fmt.Sprintf("%s handled %s through this code. The wrong read returned its value.", write.node(), subject(write.op))
	return in.handlerEvidence(write, plausible+5, text)
}
