package register

import (
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/prose"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file puts violations of a register into words. Each explain method recognizes one pattern, and returns
// nil if the pattern does not fit. To add a pattern, list its method in Explain, which tries them in
// order. A sentence may call a value older or newer only if the history proves it.
//
// The comments use these terms:
//
//   - The essential operations are a few operations whose results contradict each other.
//   - The culprit is the operation whose completion made the history non-linearizable.

// Explain puts a violation into words. It recognizes a compare-and-set that was refused although it found the expected
// value, an observed value that was never stored, a lost update, and a stale read.
func Explain(ops, essential []history.Op, culprit history.Op) *prose.Narrative {
	t := explanation{ops: ops, essential: essential, culprit: culprit}
	for _, explain := range []func() *prose.Narrative{t.explainWrongRefusal, t.explainNeverStored, t.explainLostUpdate,
		t.explainOldRevision, t.explainStaleRead, t.explainReappearance, t.explainOppositeOrders} {
		if told := explain(); told != nil {
			return told
		}
	}
	return nil
}

// An explanation holds what the explain methods need to know about one violation.
type explanation struct {
	ops       []history.Op // all operations on the key
	essential []history.Op // operations that contradict each other regardless of the rest
	culprit   history.Op   // the operation whose completion made the history illegal
}

// explainWrongRefusal describes a compare-and-set that was refused although it found the expected value.
func (e explanation) explainWrongRefusal() *prose.Narrative {
	for _, c := range e.essential {
		if inspect.IsRefusedCAS(&c) && c.Out.Value == c.In.Expect {
			return prose.Tell(fmt.Sprintf(
				"%s from %s to %s was refused although it found %s, which is what it expected",
				c.Subject(), c.In.Expect, c.In.Value, c.Out.Value)).About(c)
		}
	}
	return nil
}

// explainNeverStored describes an operation that observed a value which nobody had written. It also describes
// a read that found the register absent despite an initial value.
func (e explanation) explainNeverStored() *prose.Narrative {
	// e.culprit is the operation whose completion made the history illegal, but the bad value may have been seen by
	// another operation, so check e.essential too. Say that a read returns 5 while a compare-and-set to 5 is
	// running. The history becomes illegal only when the compare-and-set is refused, yet it is the read that saw
	// the 5. The read need not even be essential, if the refusal is impossible by itself.
	for _, op := range slices.Concat(e.observersOfCulprit(), []history.Op{e.culprit}, e.essential) {
		v, ok := inspect.ObservedValue(op)
		if !ok {
			continue
		}
		if v != history.Absent && e.lacksOrigin(op, v) {
			return e.tellNotStored(op, v)
		}
		if first := e.initialValue(); v == history.Absent && first != history.Absent && len(e.essential) == 1 {
			return prose.Tell(fmt.Sprintf("%s, but the object began with %s, and nothing can have removed it",
				prose.DescribeObservation(op, v), first)).About(op)
		}
	}
	return nil
}

// observersOfCulprit returns the first operation that had seen the value of the culprit, if that is a refused
// compare-and-set.
func (e explanation) observersOfCulprit() []history.Op {
	if !inspect.IsRefusedCAS(&e.culprit) {
		return nil
	}
	for _, op := range e.ops {
		if v, ok := inspect.ObservedValue(op); ok && v == e.culprit.In.Value && op.Complete < e.culprit.Complete {
			return []history.Op{op}
		}
	}
	return nil
}

// lacksOrigin reports whether v came from nowhere: observer observed v, but nobody can have
// written it.
func (e explanation) lacksOrigin(observer history.Op, v history.Value) bool {
	storers := e.storers(v)
	if len(storers) == 0 {
		return true
	}
	// A compare-and-set from v to v stores v, but only if v is there already. So if no other kind of operation
	// stored v, then v still came from nowhere.
	//
	// Give this explanation only if the checker has narrowed the violation down to the one operation that saw v. If
	// more operations are involved, leave the violation to the other explain methods.
	introduces := func(op *history.Op) bool { return op.In.F != history.CAS || op.In.Expect != op.In.Value }
	isWholeProof := len(e.essential) == 1 && observer.ID == e.essential[0].ID
	return isWholeProof && !slices.ContainsFunc(storers, introduces)
}

// tellNotStored explains why observer should not have seen v. For example, the only write of v may have failed, or
// begun too late.
func (e explanation) tellNotStored(observer history.Op, v history.Value) *prose.Narrative {
	seen := prose.DescribeObservation(observer, v)
	if told := prose.ExplainFailedWrite(seen, e.ops, observer, v); told != nil {
		return told
	}
	why, named := e.whyNotStored(observer, v)
	return prose.Tell(seen + why).About(observer).About(named...)
}

// whyNotStored returns a clause about a value that no earlier request was to introduce, and the operations that it names.
func (e explanation) whyNotStored(observer history.Op, v history.Value) (clause string, named []history.Op) {
	unstored := ", which no operation had stored" + prose.KeyPhrase("in", observer)
	for _, op := range e.ops {
		switch {
		case op.In.ReadOnly() || op.In.Value != v:
		case op.In.F == history.CAS && op.In.Expect == v && op.ID != observer.ID:
			clause, named = fmt.Sprintf("%s: %s needed it to be there already", unstored, op.Request()), []history.Op{op}
			if !inspect.Precedes(observer, op) { // the cases below would deny that this request was made
				return clause, named
			}
		case op.ID == observer.ID:
			return fmt.Sprintf(", a value that only this %s was to store", op.In.F.Noun()), nil
		default:
			return fmt.Sprintf(" before anyone had asked to store it%s: %s began %s the %s had ended",
				prose.KeyPhrase("in", observer), op.Request(), textfmt.RelativeTime(op.Start-observer.End, "after"),
				observer.In.F.Noun()), []history.Op{op}
		}
	}
	if clause != "" {
		return clause, named
	}

	// The key's latest write dates the violation, so the run's signature depends on it. The picture shows it only if its
	// value is a near miss.
	for _, op := range slices.Backward(e.ops) {
		requestsStore := op.In.Value != history.Absent && !op.In.ReadOnly() && !model.IsStep(op)
		if requestsStore && op.Invoke < observer.Complete && op.ID != observer.ID {
			return unstored, []history.Op{op}
		}
	}
	return unstored, nil
}

// initialValue returns the value that --initial gave the register, or Absent if there is none.
func (e explanation) initialValue() history.Value {
	v := history.Absent
	for _, op := range e.ops {
		if model.IsStep(op) {
			v = op.In.Value
		}
	}
	return v
}

// explainLostUpdate describes two compare-and-sets that both replaced a value that was stored only once. The proof may
// show their effects only by operations that observed their values.
func (e explanation) explainLostUpdate() *prose.Narrative {
	if len(e.essential) != 2 {
		return nil
	}
	first, last := e.originOf(e.essential[0]), e.originOf(e.essential[1])
	areSwaps := first.In.F == history.CAS && last.In.F == history.CAS && first.ID != last.ID
	v := last.In.Expect
	if !areSwaps || first.In.Expect != v || !e.hasSingleOrigin(v) {
		return nil
	}
	if e.essential[0].ID == e.culprit.ID {
		first, last = last, first
	}

	headline := fmt.Sprintf("%s replaced %s by %s, but %s had replaced the same %s",
		last.Subject(), v, last.In.Value, first.Request(), v)
	rule := fmt.Sprintf("%s had been stored only once by then, so at most one compare-and-set can have replaced it", v)
	if v == history.Absent {
		headline = fmt.Sprintf("%s from nothing to %s took effect, but so did %s",
			last.Subject(), last.In.Value, first.Request())
		rule = "no operation had deleted the key, so at most one compare-and-set can have found it empty"
	}

	for _, op := range e.essential {
		if op.WasReadOnly() {
			headline += "; " + prose.DescribeObservation(op, op.Out.Value)
		}
	}
	return prose.Tell(headline, rule).About(first, last)
}

// originOf returns op if it is an update, and otherwise its [explanation.sourceOf].
func (e explanation) originOf(op history.Op) history.Op {
	if op.Changed() {
		return op
	}
	return e.sourceOf(op)
}

// sourceOf returns the only operation that can have stored the value that op observed. It returns the zero Op if there is
// no such operation, or if that only sets up the initial value.
func (e explanation) sourceOf(op history.Op) history.Op {
	v, ok := inspect.ObservedValue(op)
	storers := e.storers(v)
	if !ok || v == history.Absent || len(storers) != 1 || model.IsStep(*storers[0]) {
		return history.Op{}
	}
	return *storers[0]
}

// explainOppositeOrders describes two operations that observed different values, if no simpler pattern fits:
//
//	write 1   |------|
//	write 2    |--|
//	read = 1        |------|   so 1 came last
//	read = 2           |--|    so 2 came last
func (e explanation) explainOppositeOrders() *prose.Narrative {
	if len(e.essential) != 2 {
		return nil
	}
	a, b := e.essential[0], e.essential[1]
	first, second := e.originOf(a), e.originOf(b)
	if !a.WasReadOnly() || !b.WasReadOnly() || first.In.F == "" || second.In.F == "" || first.ID == second.ID {
		return nil
	}

	return prose.Tell(fmt.Sprintf("%s, but %s; no order of %s and %s explains both results",
		prose.DescribeObservation(a, a.Out.Value), prose.DescribeObservation(b, b.Out.Value),
		first.Request(), second.Request()),
	).About(first, second)
}

// storers returns the operations that may have stored v. It ignores operations that began after the history had
// already become illegal, which happened when e.culprit ended.
func (e explanation) storers(v history.Value) (all []*history.Op) {
	for i := range e.ops { // use an index, to avoid copying each large Op
		if op := &e.ops[i]; op.In.Value != v || op.Invoke > e.culprit.Complete {
			continue
		}
		if _, ok := inspect.StoredValue(e.ops[i]); ok {
			all = append(all, &e.ops[i])
		}
	}
	return all
}

// hasSingleOrigin reports whether the register can have got the value v in only one way, so that v cannot come
// back once it is overwritten. For an ordinary value, exactly one operation can have stored it. For Absent, the
// register must have started out empty, and no delete can have emptied it again.
func (e explanation) hasSingleOrigin(v history.Value) bool {
	if v == history.Absent {
		return e.initialValue() == history.Absent && !slices.ContainsFunc(e.ops, func(op history.Op) bool {
			return op.In.F == history.Delete
		})
	}
	return len(e.storers(v)) == 1
}
