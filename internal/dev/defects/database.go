package defects

import (
	"math"
	"slices"
	"time"

	"senkei/history"
)

// This file holds the data of a [GeneratedStore]: every state that each key has had.

// Two times at which a key's state can be asked for.
const (
	beforeStart time.Duration = -1
	present     time.Duration = math.MaxInt64
)

// database maps each key to its states, in order of time.
type database map[string][]snapshot

type snapshot struct {
	object
	at time.Duration
}

// checkOut returns copies of the request's objects as they were at the given time.
func (db database) checkOut(r Request, at time.Duration) objects {
	all := objects{}
	for _, key := range keysOf(r.Input) {
		o := object{kind: r.Object}
		for _, s := range slices.Backward(db[key]) {
			if s.at <= at {
				o = s.clone()
				break
			}
		}
		all[key] = &o
	}
	return all
}

// holdsLongValue reports whether the key has a long value or element now.
func (db database) holdsLongValue(key string) bool {
	if len(db[key]) == 0 {
		return false
	}
	o := db[key][len(db[key])-1]
	return isLong(o.value) || slices.ContainsFunc(o.items, isLong) || len(o.text) > shortBytesMax && o.text[shortBytesMax] == '.'
}

func isLong(v history.Value) bool { return len(v) > shortBytesMax }

// clone returns a copy that can be changed. It shares the slices, whose elements never change.
func (o object) clone() object {
	o.items, o.versions = slices.Clip(o.items), slices.Clip(o.versions)
	return o
}

// objects holds the objects of one request, by key.
type objects map[string]*object

// apply performs a request, which may be a transaction.
func (all objects) apply(r Request) (history.Output, error) {
	if r.F != history.Txn {
		return all[r.Key].apply(r)
	}

	results := slices.Collect(r.Value.Micros())
	for i, m := range results {
		if value := all[m.Key].applyMicro(m); m.F == history.Read {
			results[i].Value = value
		}
	}
	return history.Output{Value: history.Transaction(results...)}, nil
}

// applyMicro performs one step of a transaction, and returns the result if it is a read. The key is a register until
// something is appended to it.
func (o *object) applyMicro(m history.Micro) history.Value {
	o.kind = history.OnRegister
	if len(o.items) > 0 {
		o.kind = history.OnList
	}
	out, _ := o.apply(Request{Input: history.Input{F: m.F, Value: m.Value}}) // only locks and banks refuse
	return out.Value
}

// steps returns the steps of a transaction, or any other request as a single step.
func steps(in history.Input) []history.Micro {
	if in.F == history.Txn {
		return slices.Collect(in.Value.Micros())
	}
	return []history.Micro{{F: in.F, Key: in.Key, Value: in.Value}}
}

// keysOf returns the keys of a request. Lasting watches, batches and range reads have none.
func keysOf(in history.Input) (keys []string) {
	for _, m := range steps(in) {
		if !m.F.SpansKeys() && !slices.Contains(keys, m.Key) {
			keys = append(keys, m.Key)
		}
	}
	return keys
}

// hasEffect reports whether a request that succeeded with the given result has changed anything.
func hasEffect(in history.Input, out history.Output) bool {
	switch in.F {
	case history.CAS:
		return out.Swapped
	case history.Delete:
		return out.Revision > 0
	case history.Dequeue:
		return out.Value != history.Absent
	case history.Drain:
		return out.Value != history.List()
	default:
		return !in.ReadOnly()
	}
}
