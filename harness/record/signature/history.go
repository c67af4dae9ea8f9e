package signature

import (
	"cmp"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/observed"
	"senkei/history"
)

// This file derives signatures from the verdicts on a history.
//
// One loss shows in several ways. A key that nobody writes again fails the check of durability, and that of
// linearizability too. A key that is overwritten soon has only a stale read. All of these get one signature.

// Crash is a fault that stopped nodes.
type Crash struct {
	Fault    Fault
	From, To time.Duration
	Nodes    []history.NodeID
	IsMinor  bool // it is a power cut that took nothing of importance
}

// Run holds the facts of a run that its verdicts lack. The zero value is a history of which nothing more is known.
type Run struct {
	Nodes   int // how many hold the data; 0 if the crashes are not known
	Crashes []Crash
	Ops     func(key string) []history.Op // may be nil, or return nil
}

// keysMax bounds the broken keys whose operations are read. The others are judged by their evidence alone.
const keysMax = 500

// Failures returns the failures that the verdicts show, the losses first.
func (r Run) Failures(verdicts ...checker.Verdict) Failures {
	d := derivation{Run: r, firstViolations: map[string]*checker.Core{}, explained: map[*checker.Core]bool{}}
	var losses, others []checker.Verdict
	for _, v := range violations(verdicts) {
		core := checker.CoreOf(v.Evidence)
		if IsLoss(v) && core != nil {
			losses = append(losses, v)
			continue
		}
		others = append(others, v)
		if isLinearizability(v) {
			d.firstViolations[v.Key] = core
		}
	}
	all := d.ofLosses(losses)

	results := make([]*illegalResult, len(others))
	for i, v := range others {
		if core := checker.CoreOf(v.Evidence); isLinearizability(v) && !d.explained[core] {
			results[i] = d.ofIllegalResult(v.Reason, core)
		}
	}
	d.reconcile(slices.DeleteFunc(slices.Clone(results), func(r *illegalResult) bool { return r == nil }))

	// A read that misses a write across a crash may be stale, or show a loss. If the store is known to have stale reads,
	// and no loss is proved, that read must not give the run its first signature.
	hasStaleRead := slices.ContainsFunc(results, func(r *illegalResult) bool { return r != nil && r.Signature.Symptom == StaleRead })
	var possibleLosses Failures

	for i, v := range others {
		switch {
		case results[i] != nil && hasStaleRead && results[i].Signature.IsOf(Durability):
			possibleLosses = append(possibleLosses, results[i].Failure)
		case results[i] != nil:
			all = all.With(results[i].Failure)
		case d.explained[checker.CoreOf(v.Evidence)]:
		default:
			s, ok := OfKind(v)
			if !ok {
				s = ofSummary(v)
			}
			all = all.With(Failure{Signature: s, Reason: v.Reason, Secondary: len(all) > 0})
		}
	}
	return all.With(possibleLosses...)
}

// violations returns the invalid verdicts that merge no others.
func violations(verdicts []checker.Verdict) (all []checker.Verdict) {
	for _, v := range verdicts {
		if v.Status != checker.Invalid {
			continue
		}
		parts := violations(v.Parts)
		if len(parts) == 0 {
			parts = []checker.Verdict{v}
		}
		for _, part := range parts {
			part.Property = cmp.Or(part.Property, v.Property)
			all = append(all, part)
		}
	}
	return all
}

// IsLoss reports whether v found that acknowledged writes are missing.
func IsLoss(v checker.Verdict) bool {
	return v.Kind == checker.LostForGood || v.Kind == checker.MissingAtEnd
}

// isLinearizability reports whether v has a proof that an object of any model is not linearizable.
func isLinearizability(v checker.Verdict) bool {
	return v.Kind == checker.NotLinearizable && checker.CoreOf(v.Evidence) != nil
}

// derivation holds the state of one call of [Run.Failures].
type derivation struct {
	Run
	keysRead        int
	firstViolations map[string]*checker.Core // of linearizability, by key
	explained       map[*checker.Core]bool   // those of them that only show a loss
	losses          []loss
}

// period is the time in which a write went missing.
type period struct{ from, to time.Duration }

func (p period) overlaps(q period) bool { return p.from <= q.to && q.from <= p.to }

type loss struct {
	period
	symptom, reason string
}

func (d *derivation) ops(key string) []history.Op {
	d.keysRead++
	if d.Ops == nil || d.keysRead > keysMax {
		return nil
	}
	return d.Ops(key)
}

// ofLosses returns the failures of the verdicts on durability.
func (d *derivation) ofLosses(verdicts []checker.Verdict) (all Failures) {
	onlyConflicts := true
	for _, v := range verdicts {
		core := checker.CoreOf(v.Evidence)
		onlyConflicts = onlyConflicts && core.Culprit.Out.Swapped
		if core.Culprit.IsGone() {
			d.losses = append(d.losses, loss{d.dateDisappearance(core), DataGone, v.Reason})
		} else {
			d.losses = append(d.losses, loss{d.dateMissingWrite(core), MissingWrites, v.Reason})
		}
	}
	for _, l := range d.losses {
		// A key that was not read for long dates a loss poorly. Another key may date it better.
		best := l.period
		for _, other := range d.losses {
			shared := period{max(l.from, other.from), min(l.to, other.to)}
			if other.symptom == l.symptom && other.overlaps(l.period) && d.isSharper(shared, best) {
				best = shared
			}
		}
		if l.symptom == DataGone && len(d.crashesIn(best)) == 0 {
			best.from = 0 // a restarted node may serve for a while before it drops its data
		}
		s := Signature{Property: Durability, Symptom: l.symptom, Fault: d.harshestCrash(best)}
		if onlyConflicts && !d.crashesMajority(best) { // a shorter run shows the same as a violation of linearizability
			s = Signature{Property: Linearizability, Symptom: wrongResult(history.CAS)}
		}
		all = all.With(Failure{Signature: s, Reason: l.reason})
	}
	return all
}

// isSharper reports whether p is shorter than q, and still holds a crash.
func (r Run) isSharper(p, q period) bool { return p.to-p.from < q.to-q.from && len(r.crashesIn(p)) > 0 }

// dateDisappearance returns the time from a key's last write to the first answer that it is gone for good.
func (d *derivation) dateDisappearance(core *checker.Core) period {
	p := period{witness(core, history.Op.Changed).Start, core.Culprit.End}
	for _, op := range slices.Backward(d.ops(core.Key)) {
		if op.Outcome == history.OK {
			break
		}
		if op.IsGone() {
			p.to = op.End
		}
	}
	return p
}

// dateMissingWrite returns the time from the first lost write to the first operation that is known to have missed it.
func (d *derivation) dateMissingWrite(core *checker.Core) period {
	write := witness(core, history.Op.Changed)
	p := period{write.Start, core.Culprit.End}
	if core.Loss != nil {
		onset := cmp.Or(core.Loss.Onset, core.Loss)
		write, p = onset.Write, period{onset.Write.Start, onset.Missed.End}
	}
	first := d.firstViolations[core.Key]
	if first == nil || first.Culprit.Complete < write.Invoke {
		return p
	}
	isConflict := core.Culprit.Changed()
	if !isConflict && isSeenAfter(write, first.Culprit, d.ops(core.Key)) {
		return p
	}
	d.explained[first] = true
	p.to = min(p.to, first.Culprit.End)
	return p
}

// ofIllegalResult returns the failure for a violation of linearizability.
func (d *derivation) ofIllegalResult(reason string, core *checker.Core) *illegalResult {
	ops := d.ops(core.Key)
	missed := witness(core, func(op history.Op) bool { return misses(core.Culprit, op) })
	p := period{missed.Start, core.Culprit.End}
	f := &illegalResult{Failure: Failure{Signature: Signature{Property: Linearizability}, Reason: reason}}
	switch {
	case isNeverWritten(core.Culprit, ops):
		f.Signature.Symptom = NeverWritten
		if showsRefusedWrite(core.Culprit, ops) {
			f.Former = f.Signature.String()
			f.Signature.Symptom = RefusedWrite
		}
		return f
	case missed.Invoke == core.Culprit.Invoke, core.Culprit.Changed() && !d.crashesMajority(p):
		f.Signature.Symptom = wrongResult(core.Culprit.In.F)
	case core.Culprit.WasReadOnly() && isSeenAfter(missed, core.Culprit, ops):
		f.Signature.Symptom = StaleRead
		f.isTransient = true
		return f
	case d.crashesMajority(p):
		f.Signature = Signature{Property: Durability, Symptom: MissingWrites, Fault: d.harshestCrash(p)}
		f.follow(d.Run, missed, core.Culprit, ops)
	default:
		f.Signature.Symptom = StaleRead
		f.follow(d.Run, missed, core.Culprit, ops)
	}
	f.Secondary = slices.ContainsFunc(d.losses, func(l loss) bool { return l.overlaps(p) })
	return f
}

func wrongResult(f history.Func) string { return "wrong " + f.Noun() }

// witness returns the latest wanted operation of the evidence that ended before the culprit began, or else the culprit.
// It prefers those that the explanation names.
func witness(core *checker.Core, wanted func(history.Op) bool) history.Op {
	for _, ops := range [][]history.Op{core.Named, core.Ops} {
		earlier := slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool {
			return op.ID < 0 || op.Outcome != history.OK || op.Complete > core.Culprit.Invoke || !wanted(op)
		})
		if len(earlier) > 0 {
			return slices.MaxFunc(earlier, func(a, b history.Op) int { return cmp.Compare(a.Complete, b.Complete) })
		}
	}
	return core.Culprit
}

// shownBy returns the value or the elements that the object held after op.
func shownBy(op history.Op) []history.Value {
	if !op.WasReadOnly() {
		return observed.Written(&op)
	}
	found := observed.Found(&op)
	if len(found) > 1 {
		return found[1:]
	}
	return found
}

// misses reports whether op found the object without something that the earlier operation had stored or seen, or
// found a key that it had deleted.
func misses(op, earlier history.Op) bool {
	isSum := earlier.In.F == history.Add && history.IsWhole(op.Out.Value) || op.Out.Value.IsMap()
	if isSum || op.Outcome != history.OK || op.In.F != history.Read && op.In.F != history.CAS {
		return false
	}
	if earlier.In.F == history.Delete {
		return len(observed.Found(&op)) > 0
	}
	return !finds(op, shownBy(earlier))
}

func finds(op history.Op, values []history.Value) bool {
	found := observed.Found(&op)
	slices.Sort(found)
	return !slices.ContainsFunc(values, func(v history.Value) bool {
		_, ok := slices.BinarySearch(found, v)
		return !ok
	})
}

// isSeenAfter reports whether the store still had the value of missed after the culprit had not found it.
func isSeenAfter(missed, culprit history.Op, ops []history.Op) bool {
	values := shownBy(missed)
	return len(values) > 0 && slices.ContainsFunc(ops, func(op history.Op) bool {
		return op.Outcome == history.OK && op.Invoke > culprit.Invoke && finds(op, values)
	})
}

// isNeverWritten reports whether ops are those of a register, and none can have stored the value that read returned.
func isNeverWritten(read history.Op, ops []history.Op) bool {
	if len(ops) == 0 || !read.WasReadOnly() || read.In.F == history.Watch || read.Out.Value == history.Absent {
		return false
	}
	return !slices.ContainsFunc(ops, func(op history.Op) bool {
		if op.WasReadOnly() || op.Outcome == history.Failed || op.In.F == history.Delete {
			return false
		}
		return op.In.Value == read.Out.Value || op.In.F != history.Write && op.In.F != history.CAS
	})
}

// showsRefusedWrite reports whether read returned the value of a failed write, or of a refused compare-and-set, that
// had begun by then.
func showsRefusedWrite(read history.Op, ops []history.Op) bool {
	return slices.ContainsFunc(ops, func(op history.Op) bool {
		isRefusedSwap := op.In.F == history.CAS && op.WasReadOnly() && op.In.Expect != op.In.Value
		isRefused := op.Outcome == history.Failed || isRefusedSwap
		return isRefused && op.ID != read.ID && op.In.Value == read.Out.Value && op.Invoke < read.Complete
	})
}

// crashesIn returns the crashes that may have struck in p.
func (r Run) crashesIn(p period) []Crash {
	return slices.DeleteFunc(slices.Clone(r.Crashes), func(c Crash) bool { return !p.overlaps(period{c.From, c.To}) })
}

// harshestCrash returns the class of the harshest crash in p. An ordinary power cut outranks one that broke a journal's
// order: either may be the cause, and the signature must not suggest that real disks are safe.
func (r Run) harshestCrash(p period) Fault {
	if r.Nodes == 0 {
		return ""
	}
	crashes := r.crashesIn(p)
	if slices.ContainsFunc(crashes, func(c Crash) bool { return c.Fault == UnorderedPowerCut }) {
		crashes = slices.DeleteFunc(crashes, func(c Crash) bool { return c.IsMinor })
	}
	for _, fault := range []Fault{DiskLoss, PowerCut, UnorderedPowerCut, Kill} {
		if slices.ContainsFunc(crashes, func(c Crash) bool { return c.Fault == fault }) {
			return fault
		}
	}
	return NoCrash
}

// crashesMajority reports whether most nodes crashed in p, so that a write may have had only their disks to survive on.
func (r Run) crashesMajority(p period) bool {
	crashed := map[history.NodeID]bool{}
	for _, c := range r.crashesIn(p) {
		for _, n := range c.Nodes {
			crashed[n] = true
		}
	}
	return 2*len(crashed) > r.Nodes
}
