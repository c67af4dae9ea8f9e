package harness

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/loop"
	"senkei/history"
)

// kept is a history while it is judged: held as a whole, or, if it is long, by key on a shelf
// and in part.
type kept struct {
	history.History // its Ops are all, or of a long history the part that a report draws from
	by              byKey
	shelf           *history.Shelf // nil where all is held
	broken          error          // what kept each from yielding all
	counts          loop.Counts
	succeeded       int
	lasted          Duration
	gone            map[string]bool // keys of which a client was told that they are gone
}

// byKey are operations by key, which has an index.
type byKey interface {
	Keys() []string
	Len(key int) int
	Ops(key int) ([]history.Op, error)
}

// held are operations that are held.
type held struct{ history.Groups }

func (h held) Ops(key int) ([]history.Op, error) { return h.Groups.Ops(key), nil }

// hold keeps a whole history.
func hold(h history.History) *kept {
	k := &kept{History: h, by: held{h.Groups()}, gone: map[string]bool{}}
	for i := range h.Ops {
		k.count(&h.Ops[i])
	}
	return k
}

func (k *kept) count(op *history.Op) {
	k.counts.Add(op.Outcome)
	if checker.Succeeded(*op) {
		k.succeeded++
	}
	if op.IsGone() {
		k.gone[op.In.Key] = true
	}
	k.lasted = max(k.lasted, Duration(op.End))
}

// close lets go of a long history.
func (k *kept) close() error {
	if k.shelf == nil {
		return nil
	}
	return k.shelf.Close()
}

// ofKey returns what looks up the operations of a key by its name. It may be called by several at a time.
func (k *kept) ofKey() func(key string) ([]history.Op, error) {
	index := map[string]int{}
	for i, key := range k.by.Keys() {
		index[key] = i
	}
	return func(key string) ([]history.Op, error) { return k.by.Ops(index[key]) }
}

// each yields all operations by key, unless something breaks.
func (k *kept) each() iter.Seq2[string, []history.Op] {
	return func(yield func(string, []history.Op) bool) {
		for i, key := range k.by.Keys() {
			ops, err := k.by.Ops(i)
			if err != nil {
				k.broken = err
				return
			}
			if !yield(key, ops) {
				return
			}
		}
	}
}

// all is each where the part that is held is not all, as a report has it.
func (k *kept) all() iter.Seq2[string, []history.Op] {
	if k.shelf == nil {
		return nil
	}
	return k.each()
}

// judge judges a property: a long history by one that needs it key by key.
func (k *kept) judge(ctx context.Context, p checker.Property, lim checker.Limits) checker.Verdict {
	if keyed, ok := p.(checker.Keyed); ok {
		return checkKeys(ctx, keyed, lim, k.by.Keys(), k.by.Ops, k.Faults)
	}
	if scanned, ok := p.(checker.Scanned); ok {
		return scanned.Scan(k.each(), k.Faults)
	}
	judge := func(ctx context.Context, lim checker.Limits) checker.Verdict { return p.Check(ctx, k.History, lim) }
	return decide(ctx, lim, []task{{stuck: stuck(p, ""), judge: judge}})[0]
}

// partMax is about how many operations of a long history are held for its report.
const partMax = 1 << 17

// part keeps an even share of the operations that it is given, at most twice partMax.
type part struct {
	ops      []history.Op
	every, n int // each every-th is kept, of n so far
}

func (p *part) put(op *history.Op) {
	if p.every = max(p.every, 1); p.n%p.every == 0 {
		p.ops = append(p.ops, *op)
	}
	p.n++
	if len(p.ops) < 2*partMax {
		return
	}
	for i := range partMax {
		p.ops[i] = p.ops[2*i]
	}
	p.ops, p.every = p.ops[:partMax], 2*p.every
}

// around is how long before and after a violation a report shows every operation.
const around = time.Second

// show adds a violation's operations to the part of a long history that is held in memory. It also adds an even
// sample of the operations on the same key or near the same time.
func (k *kept) show(violation *checker.Core) {
	if k.shelf == nil || violation == nil {
		return
	}
	involved := map[int]bool{violation.Culprit.ID: true}
	for _, op := range violation.Ops {
		involved[op.ID] = true
	}
	from, to := violation.Culprit.Start-around, violation.Culprit.End+around
	var near part
	for key, ops := range k.each() {
		for i := range ops {
			op := &ops[i]
			switch {
			case involved[op.ID]:
				k.History.Ops = append(k.History.Ops, *op)
			case key == violation.Key, op.Start <= to && op.End >= from:
				near.put(op)
			}
		}
	}
	k.History.Ops = inOrder(append(k.History.Ops, near.ops...))
}

// inOrder sorts operations by ID, and leaves out what stands there twice.
func inOrder(ops []history.Op) []history.Op {
	slices.SortFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.ID, b.ID) })
	return slices.CompactFunc(ops, func(a, b history.Op) bool { return a.ID == b.ID })
}
