package damage

import (
	"math/rand/v2"
	"slices"
	"strings"

	"senkei/checker/changes"
	"senkei/history"
)

// This file damages one answer of a run.

// damage is a way in which an answer goes wrong.
type damage string

const (
	stale     damage = "stale"     // it comes from an earlier state of the store
	empty     damage = "empty"     // it has no value
	repeated  damage = "repeated"  // it has a row twice, or is an earlier answer
	reordered damage = "reordered" // two of its rows change places, or it is a later answer
	foreign   damage = "foreign"   // it has a value that nobody wrote, or is the answer for another key
	lostRow   damage = "lost row"
)

var damages = []damage{stale, empty, repeated, reordered, foreign, lostRow}

// alien is a number that no request of a short run holds.
const alien = 99

// damaged returns a copy of r in which one answer is different, and the operation as it was.
func (r run) damaged(rng *rand.Rand) (_ run, original history.Op, d damage) {
	for {
		original, d = pick(rng, r.Ops), pick(rng, damages)
		copied := r
		copied.Ops = slices.Clone(r.Ops)
		copied.Ops[original.ID] = r.damageAnswer(rng, original, d)
		if copied.Ops[original.ID] != original && !copied.hasSilentWatches() { // those rightly prove nothing
			return copied, original, d
		}
	}
}

// damageAnswer returns op with a damaged answer, or as it is if d does not apply.
func (r run) damageAnswer(rng *rand.Rand, op history.Op, d damage) history.Op {
	isLock := op.In.F == history.Acquire || op.In.F == history.Release
	if op.Outcome == history.Unknown || op.Outcome == history.Failed && !isLock {
		return op
	}

	switch {
	case d == stale:
		old := r.states[rng.IntN(r.executed[op.ID]+1)]
		answer := execute(r.workload.Object, old, op.In, old[op.In.Key].number+1+rng.Int64N(2))
		op.Out, op.Outcome, op.Err = answer.out, history.OK, ""
		if answer.isRefused {
			op.Outcome, op.Err = history.Failed, "no luck"
		}

	case op.Outcome == history.Failed:

	case r.hasWatches() && d == foreign && rng.IntN(3) == 0:
		op.Out.Revision = r.drawRevision(rng)

	case op.In.F == history.Follow, op.In.F == history.Range:
		op.Out.Value = r.damageChanges(rng, op, d)

	case op.In.F == history.Txn:
		steps := slices.Collect(op.Out.Value.Micros())
		if m := &steps[rng.IntN(len(steps))]; m.F == history.Read {
			m.Value = r.damageValue(rng, m.Value, d)
			if other := pick(rng, r.states)[pick(rng, steps).Key]; d == foreign && rng.IntN(2) == 0 {
				m.Value = other.value
			}
		}
		op.Out.Value = history.Transaction(steps...)

	case rng.IntN(2) == 0:
		other := pick(rng, r.Ops)
		if other.In.F == op.In.F && other.Outcome == history.OK && relation(other, op) == d {
			op.Out = other.Out
		}

	case d == empty && op.Out.Value != history.Absent:
		op.Out = history.Output{}

	default:
		op.Out.Value = r.damageValue(rng, op.Out.Value, d)
	}
	return op
}

// drawRevision returns a revision that the store has passed, or the next.
func (r run) drawRevision(rng *rand.Rand) uint64 {
	_, newest := r.states[len(r.states)-1].journal()
	return 1 + rng.Uint64N(newest+1)
}

// damageChanges is like damageValue for the result of a lasting watch or a range read.
func (r run) damageChanges(rng *rand.Rand, op history.Op, d damage) history.Value {
	q, _ := changes.ParseQuery(op.In.Value)
	events := slices.Collect(changes.Events(op.Out.Value))
	j, _ := pick(rng, r.states).journal()
	writes := filter(j, func(c history.Change) bool { return c.Value != history.Absent })

	switch {
	case d == empty && op.In.F == history.Range && q.Revision > 0 && rng.IntN(2) == 0:
		return changes.Compacted
	case d == empty:
		events = nil
	case d == repeated && len(writes) > 0 && rng.IntN(2) == 0:
		events = slices.Insert(events, rng.IntN(len(events)+1), changes.Event{Change: pick(rng, writes)})
	case d == reordered && op.In.F == history.Range && rng.IntN(2) == 0:
		return history.Changes(j.rows(q.Prefix, r.drawRevision(rng))...)
	case len(events) == 0:
		return op.Out.Value
	case d == foreign && rng.IntN(2) == 0:
		events[rng.IntN(len(events))].Revision = r.drawRevision(rng)
	case d == foreign:
		events[rng.IntN(len(events))].Value = history.Int(alien)
	default:
		return r.damageValue(rng, op.Out.Value, d)
	}
	return changes.EventList(events...)
}

// relation names the damage of giving op the answer of another operation.
func relation(other, op history.Op) damage {
	switch {
	case other.In.Key != op.In.Key:
		return foreign
	case other.ID < op.ID:
		return repeated
	default:
		return reordered
	}
}

// damageValue returns v with damaged rows, or as it is if d does not apply.
func (r run) damageValue(rng *rand.Rand, v history.Value, d damage) history.Value {
	rows := splitRows(v)
	switch {
	case d == empty:
		return history.Absent
	case d == foreign && history.IsWhole(v):
		return alienFor(v)
	case len(rows) == 0:
		return v
	}

	i, j := rng.IntN(len(rows)), rng.IntN(len(rows))
	switch d {
	case repeated:
		if !v.IsMap() { // a map cannot hold a key twice
			rows = slices.Insert(rows, j, rows[i])
		}
	case reordered:
		rows[i], rows[j] = rows[j], rows[i]
	case foreign:
		rows[i] = alienFor(rows[i])
	case lostRow:
		rows = slices.Delete(rows, i, i+1)
	}
	return joinRows(r.workload.Object, rows)
}

// alienFor returns a row of the same form, with a value that nobody wrote.
func alienFor(row history.Value) history.Value {
	if _, isText := row.Text(); isText {
		return history.Text(" " + string(history.Int(alien)))
	}
	if fields := slices.Collect(row.Elements()); len(fields) > 0 {
		fields[len(fields)-1] = history.Int(alien)
		return history.List(fields...)
	}
	return history.Int(alien)
}

// splitRows returns the elements of a list, the words of a text, or the entries of a map as pairs.
func splitRows(v history.Value) (rows []history.Value) {
	if text, ok := v.Text(); ok {
		for word := range strings.FieldsSeq(text) {
			rows = append(rows, history.Text(" "+word))
		}
		return rows
	}
	if v.IsMap() {
		for key, value := range v.Entries() {
			rows = append(rows, history.List(key, value))
		}
		return rows
	}
	return slices.Collect(v.Elements())
}

// joinRows is the inverse of splitRows.
func joinRows(kind history.Object, rows []history.Value) history.Value {
	switch {
	case len(rows) == 0 && (kind == history.OnText || kind == history.OnStore):
		return history.Absent

	case kind == history.OnText:
		var text strings.Builder
		for _, row := range rows {
			word, _ := row.Text()
			text.WriteString(word)
		}
		return history.Text(text.String())

	case kind == history.OnBank:
		var entries []history.Entry
		for _, row := range rows {
			pair := slices.Collect(row.Elements())
			entries = append(entries, history.Entry{Key: pair[0], Value: pair[1]})
		}
		balances, _ := history.Map(entries...)
		return balances

	default:
		return history.List(rows...)
	}
}

func pick[T any](rng *rand.Rand, from []T) T { return from[rng.IntN(len(from))] }
