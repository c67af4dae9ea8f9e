package changes_test

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/history"
	"senkei/internal/check/changes"
)

// This file damages one answer of a correct history, and compares the checks of lasting-watch with a specification that
// tries every explanation. The two share only the encoding of values.

var historyCount = flag.Uint64("histories", 1000, "the number of histories to damage")

func TestDamagedHistoriesAreJudgedAsTheSpecificationSays(t *testing.T) {
	verdicts := map[checker.Status]int{}
	for seed := range *historyCount {
		s := newStore(seed)
		h := s.run(10, 2)
		require.True(t, s.promise.allows(h.Ops), "seed %d:\n%s", seed, show(h))

		s.damage(h.Ops)
		v := s.promise.check(t, h)
		verdicts[v.Status]++
		if isLegal := s.promise.allows(h.Ops); v.Status != checker.Unknown && isLegal != (v.Status == checker.Valid) {
			t.Errorf("seed %d, %+v: wrongly %v: %s\n%s", seed, s.promise, v.Status, v.Reason, show(h))
		}
	}
	t.Log(verdicts)
	require.LessOrEqual(t, verdicts[checker.Unknown], int(*historyCount/100))
	require.Greater(t, verdicts[checker.Valid], int(*historyCount/10))
	require.Greater(t, verdicts[checker.Invalid], int(*historyCount/3))
}

func TestLongCorrectHistoriesAreValid(t *testing.T) {
	for seed := range *historyCount / 2 {
		s := newStore(seed)
		h := s.run(60, 20)
		log := s.promise.log()
		log.Rising, log.DeleteRevisions = seed%5 > 0, seed%2 > 0
		log.KnowsCompactions, log.Compactions = true, s.compactions
		v := log.Scan(h.ByKey(), nil)
		require.Equal(t, checker.Valid, v.Status, "seed %d: %s", seed, v.Reason)
	}
}

func show(h history.History) (text string) {
	for _, op := range h.Ops {
		text += fmt.Sprintf("%d..%d %v: %v %v\n", op.Start, op.End, op.In, op.Outcome, op.Out)
	}
	return text
}

// promise is that of a store with store-wide revisions.
type promise struct{ staleReads, atomicWatches bool }

func (p promise) log() changes.Log {
	log := changes.Log{Rising: true, ReadRevisions: true, DeleteRevisions: true, Atomic: p.atomicWatches}
	if p.staleReads {
		log.Lag = 1
	}
	return log
}

func (p promise) check(t *testing.T, h history.History) checker.Verdict {
	var registers checker.Keyed = changes.Registers{Watched: true}
	if p.staleReads {
		registers = consistency.StaleReads(registers)
	}
	return checker.Merge("run", registers.Check(t.Context(), h, checker.Limits{}), p.log().Scan(h.ByKey(), nil))
}

// journal holds every change of a store, oldest first.
type journal []history.Change

// rows returns the keys with a prefix as they were at a revision, sorted.
func (j journal) rows(prefix string, revision uint64) (rows []history.Change) {
	for _, c := range j {
		if c.Revision <= revision && strings.HasPrefix(c.Key, prefix) {
			rows = slices.DeleteFunc(rows, func(row history.Change) bool { return row.Key == c.Key })
			if c.Value != history.Absent {
				rows = append(rows, c)
			}
		}
	}
	slices.SortFunc(rows, byKey)
	return rows
}

func byKey(a, b history.Change) int { return cmp.Compare(a.Key, b.Key) }

func (j journal) get(key string, revision uint64) history.Change {
	return cmp.Or(j.rows(key, revision)...)
}

func (j journal) between(after, until uint64) journal {
	return slices.DeleteFunc(slices.Clone(j), func(c history.Change) bool { return c.Revision <= after || c.Revision > until })
}

func updatesOf(in history.Input) []changes.Update {
	if in.F == history.Batch {
		return changes.ParseBatch(in.Value)
	}
	return []changes.Update{{Key: in.Key, Value: in.Value}}
}

// store is a correct store. Its revisions skip numbers.
type store struct {
	rng         *rand.Rand
	promise     promise
	journal     journal
	revision    uint64
	oldest      uint64 // the revisions below are compacted
	compactions []history.Period
}

func newStore(seed uint64) *store {
	rng := rand.New(rand.NewPCG(seed, 0))
	return &store{rng: rng, promise: promise{rng.IntN(4) == 0, rng.IntN(2) == 0}, revision: 1}
}

func oneOf[T any](rng *rand.Rand, choices ...T) T { return choices[rng.IntN(len(choices))] }

func (s *store) drawRevision() uint64 { return 1 + s.rng.Uint64N(s.revision+1) }

func rangeRead(prefix string, revision uint64) history.Input {
	return history.Input{F: history.Range, Key: "k", Value: changes.Query{Prefix: prefix, Revision: revision}.Value()}
}

// drawInput returns request number n, which is also the value that it writes.
func (s *store) drawInput(n int) history.Input {
	key, value := oneOf(s.rng, "k1", "k1", "k2"), history.Int(int64(n))
	batch := []changes.Update{{Value: value}, {Value: oneOf(s.rng, value, history.Absent)}, {}}[:2+s.rng.IntN(2)]
	for i, number := range s.rng.Perm(3)[:len(batch)] {
		batch[i].Key = fmt.Sprint("kb", number)
	}

	return oneOf(s.rng,
		history.Input{F: history.Read, Key: key},
		history.Input{F: history.Write, Key: key, Value: value},
		history.Input{F: history.Delete, Key: key},
		history.Input{F: history.CAS, Key: key, Value: value, Expect: s.journal.get(key, s.drawRevision()).Value},
		history.Input{F: history.Batch, Key: "k", Value: changes.Batch(batch...)},
		rangeRead(oneOf(s.rng, key, "kb"), oneOf(s.rng, 0, s.drawRevision())),
		history.Input{F: history.Follow, Key: "k", Value: history.Cursor{Watch: uint64(n), After: s.drawRevision() - 1}.Value()},
	)
}

// read answers a read, a range read or a watch as a replica at the given revision would.
func (s *store) read(in history.Input, revision uint64) (history.Output, history.Outcome) {
	switch in.F {
	case history.Range:
		q, _ := changes.ParseQuery(in.Value)
		if q.Revision > revision {
			return history.Output{}, history.Failed
		}
		if q.Revision > 0 && q.Revision < s.oldest {
			return history.Output{Value: changes.Compacted}, history.OK
		}
		rows := s.journal.rows(q.Prefix, cmp.Or(q.Revision, revision))
		return history.Output{Value: history.Changes(rows...), Revision: oneOf(s.rng, 0, revision)}, history.OK

	case history.Follow:
		after := in.Value.Cursor().After
		if after+1 < s.oldest {
			return history.Output{Value: history.List(), Revision: s.oldest}, history.OK
		}
		var events []changes.Event
		for _, c := range s.journal.between(after, revision) {
			events = append(events, changes.Event{Change: c})
		}
		if s.rng.IntN(2) == 0 {
			events = append(events, changes.Progress(revision))
		} else if !s.promise.atomicWatches {
			events = events[:max(0, len(events)-s.rng.IntN(2))]
		}
		return history.Output{Value: changes.EventList(events...)}, history.OK

	default:
		c := s.journal.get(in.Key, revision)
		return history.Output{Value: c.Value, Revision: oneOf(s.rng, 0, c.Revision, revision)}, history.OK
	}
}

func (s *store) apply(in history.Input) (out history.Output, _ history.Outcome) {
	switch current := s.journal.get(in.Key, s.revision).Value; {
	case s.rng.IntN(15) == 0:
		return out, history.Failed
	case in.F == history.Follow, in.F.Looks() && s.promise.staleReads:
		return s.read(in, min(s.revision, s.drawRevision()+1))
	case in.F.Looks():
		return s.read(in, s.revision)
	case in.F == history.CAS && in.Expect != current:
		return history.Output{Value: current}, history.OK
	}

	next := s.revision + oneOf[uint64](s.rng, 1, 1, 2)
	for _, u := range slices.Backward(updatesOf(in)) {
		if u.Value != s.journal.get(u.Key, next).Value {
			s.journal = append(s.journal, history.Change{Revision: next, Key: u.Key, Value: u.Value})
			s.revision, out = next, history.Output{Revision: next, Swapped: in.F == history.CAS}
		}
	}
	return out, history.OK
}

// run returns a history of three concurrent clients, and a final range read. At most lossesLeft requests get no answer,
// and take effect before, later or never.
func (s *store) run(requests, lossesLeft int) history.History {
	b := history.NewBuilder()
	var open [3]*history.Op
	var delayed []history.Input
	var now time.Duration
	for n := 1; n <= requests || open != [3]*history.Op{}; now++ {
		client := oneOf(s.rng, 0, 0, 0, 1, 2)
		switch op := open[client]; {
		case s.rng.IntN(100) == 0:
			s.oldest, s.compactions = s.revision, append(s.compactions, history.Period{From: now, To: now})
		case len(delayed) > 0 && s.rng.IntN(10) == 0:
			s.apply(delayed[0])
			delayed = delayed[1:]
		case op == nil && n > requests:
		case op == nil:
			open[client] = &history.Op{Process: history.Process(n), In: s.drawInput(n), Outcome: history.Unknown}
			b.Invoke(history.Process(n), "n1", open[client].In, now)
			n++
		case lossesLeft > 0 && s.rng.IntN(8) == 0:
			if op.Outcome == history.Unknown {
				delayed = append(delayed, op.In)
			}
			b.Complete(op.Process, history.Output{}, history.Unknown, "timeout", now)
			open[client] = nil
			lossesLeft--
		case op.Outcome == history.Unknown:
			op.Out, op.Outcome = s.apply(op.In)
		default:
			b.Complete(op.Process, op.Out, op.Outcome, "", now)
			open[client] = nil
		}
	}

	out, outcome := s.read(rangeRead("kb", 0), s.revision)
	b.Invoke(0, "n1", rangeRead("kb", 0), now)
	b.Complete(0, out, outcome, "", now)
	return b.History(time.Minute)
}

// damage changes one answer.
func (s *store) damage(ops []history.Op) {
	for {
		op := &ops[s.rng.IntN(len(ops))]
		if op.Outcome != history.OK || op.Out.Value == changes.Compacted {
			continue
		}
		if out := s.drawOtherAnswer(*op); out != op.Out {
			op.Out = out
			return
		}
	}
}

func (s *store) drawOtherAnswer(op history.Op) history.Output {
	out, items := op.Out, slices.Collect(changes.Events(op.Out.Value))
	switch kind := s.rng.IntN(8); {
	case kind == 0:
		out.Revision = s.drawRevision()
	case kind == 1 && op.In.F == history.Delete: // empty
		out.Revision = 0
	case !op.Looked():
	case kind <= 2: // stale, or ahead of its time
		if q, _ := changes.ParseQuery(op.In.Value); op.In.F == history.Range {
			op.In = rangeRead(q.Prefix, 0)
		}
		out, _ = s.read(op.In, s.drawRevision())
	case kind == 3 && !op.In.F.SpansKeys(): // empty or foreign
		out.Value = oneOf(s.rng, history.Absent, history.Int(s.rng.Int64N(12)))
	case len(items) > 0:
		out.Value = changes.EventList(s.damageList(items)...)
	}
	return out
}

func (s *store) damageList(items []changes.Event) []changes.Event {
	i, j := s.rng.IntN(len(items)), s.rng.IntN(len(items))
	switch kind := s.rng.IntN(7); {
	case kind == 0:
		return nil
	case kind == 1:
		return slices.Delete(items, i, i+1)
	case kind == 2:
		return slices.Insert(items, j, items[i])
	case kind == 3 && len(s.journal) > 0:
		if c := oneOf(s.rng, s.journal...); c.Value != history.Absent {
			return slices.Insert(items, j, changes.Event{Change: c})
		}
	case kind == 4:
		items[i], items[j] = items[j], items[i]
	case kind == 5:
		items[i].Value = history.Int(s.rng.Int64N(12))
	default:
		items[i].Revision = s.drawRevision()
	}
	return items
}

// explanation is a guess at what a store did.
type explanation struct {
	promise
	ops       []history.Op
	revisions map[int]uint64 // of the updates that took effect, by ID
	top       uint64         // no higher revision needs trying
	journal   journal
}

// allows is the specification. It reports whether any explanation fits the operations.
func (p promise) allows(ops []history.Op) bool {
	e := explanation{promise: p, ops: ops, revisions: map[int]uint64{}}
	var unknown []int
	for _, op := range ops {
		q, _ := changes.ParseQuery(op.In.Value)
		e.top = max(e.top, op.Out.Revision, q.Revision)
		for event := range changes.Events(op.Out.Value) {
			e.top = max(e.top, event.Revision)
		}
		if op.Changed() && op.Out.Revision > 0 {
			e.revisions[op.ID] = op.Out.Revision
		} else if op.Outcome == history.Unknown && !op.Looked() {
			unknown = append(unknown, op.ID)
		}
	}
	e.top += uint64(len(unknown))
	return e.tryRevisions(unknown)
}

// tryRevisions gives each update of unknown outcome no revision, and then every one.
func (e explanation) tryRevisions(unknown []int) bool {
	if len(unknown) == 0 {
		return e.tryJournal(slices.SortedFunc(maps.Keys(e.revisions), func(a, b int) int {
			return cmp.Or(cmp.Compare(e.revisions[a], e.revisions[b]), a-b)
		}))
	}
	defer delete(e.revisions, unknown[0])
	for revision := range e.top + 1 {
		if revision > 0 {
			e.revisions[unknown[0]] = revision
		}
		if e.tryRevisions(unknown[1:]) {
			return true
		}
	}
	return false
}

// tryJournal applies the updates in order. Several may share a revision if they leave one change of each key.
func (e explanation) tryJournal(updates []int) bool {
	for _, id := range updates {
		in, revision := e.ops[id].In, e.revisions[id]
		if in.F == history.CAS && e.journal.get(in.Key, revision).Value != in.Expect {
			return false
		}
		for _, u := range updatesOf(in) {
			c := history.Change{Revision: revision, Key: u.Key, Value: u.Value}
			overwrites := func(other int) bool {
				isWrite := func(w changes.Update) bool { return w.Key == u.Key && w.Value != history.Absent }
				return e.revisions[other] == revision && slices.ContainsFunc(updatesOf(e.ops[other].In), isWrite)
			}
			if in.F == history.Batch && u.Value == history.Absent && slices.ContainsFunc(updates, overwrites) {
				continue
			}
			for _, other := range e.journal.between(revision-1, revision) {
				if other.Key == c.Key && other != c {
					return false
				}
			}

			// A batch may or may not leave a tombstone for an absent key.
			isIdle := in.F == history.Batch && e.journal.get(u.Key, revision).Value == u.Value
			isDelivered := func(op history.Op) bool { return slices.Contains(slices.Collect(op.Out.Value.Changes()), c) }
			if !slices.Contains(e.journal, c) && (!isIdle || slices.ContainsFunc(e.ops, isDelivered)) {
				e.journal = append(e.journal, c)
			}
		}
	}

	choices := make([][]uint64, len(e.ops))
	for i, op := range e.ops {
		choices[i] = e.moments(op)
		if len(choices[i]) == 0 {
			return false
		}
	}
	return e.tryMoments(choices, nil)
}

// moments returns the revisions at which op may have happened, if real time did not matter.
func (e explanation) moments(op history.Op) (all []uint64) {
	if op.Outcome != history.OK || e.revisions[op.ID] > 0 || op.Out.Value == changes.Compacted {
		return []uint64{e.revisions[op.ID]}
	}
	if op.In.F == history.Follow {
		return e.watchMoments(op)
	}

	q, _ := changes.ParseQuery(op.In.Value)
	rows := slices.SortedFunc(op.Out.Value.Changes(), byKey)
	isState := func(revision uint64) bool {
		if op.In.F == history.Range {
			return slices.Equal(rows, e.journal.rows(q.Prefix, revision))
		}
		found := e.journal.get(op.In.Key, revision).Value
		return found == op.Out.Value && (op.In.F != history.CAS || found != op.In.Expect)
	}

	// The store has reached any revision that an answer names. Only for data must it also be that of the data.
	named := cmp.Or(q.Revision, op.Out.Revision)
	if named > 0 && op.In.F.Looks() && op.Out.Value != history.Absent && !isState(named) {
		return nil
	}
	for revision := range e.top + 1 {
		missesBatch := func(o history.Op) bool { return o.In.F == history.Batch && o.Out.Revision > revision }
		isFinal := op.ID == len(e.ops)-1
		if isState(revision) && (!isFinal || !slices.ContainsFunc(e.ops, missesBatch)) {
			all = append(all, revision)
		}
	}
	return all
}

// watchMoments returns the revision of the last change that a watch delivered, or nothing if the watch is wrong.
func (e explanation) watchMoments(op history.Op) []uint64 {
	due, last := e.journal.between(op.In.Value.Cursor().After, e.top), uint64(0)
	isDue := func(revision uint64) bool { return len(due) > 0 && due[0].Revision <= revision }
	for event := range changes.Events(op.Out.Value) {
		switch i := slices.Index(due, event.Change); {
		case event.IsProgress && !isDue(event.Revision):
		case i >= 0 && !isDue(event.Revision-1):
			due, last = slices.Delete(due, i, i+1), event.Revision
		default:
			return nil
		}
	}
	if e.atomicWatches && isDue(last) {
		return nil
	}
	return []uint64{last}
}

// tryMoments picks a moment for each further operation. shown holds the revision that each earlier one has shown.
func (e explanation) tryMoments(choices [][]uint64, shown []uint64) bool {
	if len(shown) == len(e.ops) {
		return true
	}
	op := e.ops[len(shown)]
	q, _ := changes.ParseQuery(op.In.Value)
	named := cmp.Or(q.Revision, op.Out.Revision)
	if op.Outcome != history.OK || op.In.F == history.Follow || op.Out.Value == changes.Compacted {
		named = 0
	}

	var reached uint64
	for i, revision := range shown {
		if e.ops[i].Complete < op.Invoke {
			reached = max(reached, revision)
		}
	}
	switch {
	case e.revisions[op.ID] > 0:
		reached++
	case op.Outcome != history.OK, op.In.F == history.Follow, q.Revision > 0, e.staleReads && op.Looked():
		reached = 0
	}

	return slices.ContainsFunc(choices[op.ID], func(moment uint64) bool {
		return moment >= reached && e.tryMoments(choices, append(shown, max(moment, named)))
	})
}
