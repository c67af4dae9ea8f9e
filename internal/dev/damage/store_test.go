package damage

import (
	"maps"
	"slices"
	"strconv"

	"senkei/history"
)

// This file says what each operation does if it runs alone.

// state is the data of a store, by key. It is never changed in place.
type state map[string]object

// object is the data of one key. Each type of object uses a few of the fields.
type object struct {
	value    history.Value     // of a register
	versions []history.Version // of a register
	items    []history.Value   // the elements of a collection, or the IDs that were given
	number   int64             // a register's revision, a counter's sum or a lock's last token
	isHeld   bool
	balances [5]int64
}

// result is the effect of a request.
type result struct {
	next      state
	out       history.Output
	isRefused bool
}

// execute performs a request on objects of the given type.
//
// Some requests leave the store a choice: the revision of a write, a token, an ID, the element that a dequeue takes, or
// the length of a page. They are refused if the choice is not allowed.
func execute(kind history.Object, s state, in history.Input, choice int64) result {
	switch in.F {
	case history.Txn:
		return executeTransaction(s, in)
	case history.Batch:
		return executeBatch(s, in, choice)
	case history.Range:
		return executeRange(s, in, choice)
	case history.Follow:
		return executeFollow(s, in, choice)
	}

	o := s[in.Key]
	o.items, o.versions = slices.Clone(o.items), slices.Clone(o.versions)
	out, ok := o.execute(kind, in, choice)
	if !ok {
		return result{next: s, isRefused: true}
	}
	if kind != history.OnList && kind != history.OnText && kind != history.OnLog {
		slices.Sort(o.items) // their order does not matter
	}

	next := maps.Clone(s)
	next[in.Key] = o
	return result{next: next, out: out}
}

func (o *object) execute(kind history.Object, in history.Input, choice int64) (out history.Output, ok bool) {
	switch in.F {
	case history.Read:
		return o.read(kind), true

	case history.Write, history.CAS, history.Delete:
		isMismatch := in.F == history.CAS && o.value != in.Expect
		if isMismatch || in.F == history.Delete && o.value == history.Absent {
			return o.read(kind), true
		}
		ok = choice > o.number
		o.value, o.number = in.Value, choice
		o.versions = append(o.versions, history.Version{Revision: uint64(choice), Value: in.Value})
		return history.Output{Swapped: in.F == history.CAS, Revision: uint64(choice)}, ok

	case history.Watch:
		isOld := func(v history.Version) bool { return int64(v.Revision) <= integer(in.Value) }
		return history.Output{Value: history.Versions(slices.DeleteFunc(slices.Clone(o.versions), isOld)...)}, true

	case history.Add, history.Append, history.Enqueue:
		if kind == history.OnLog {
			out.Value = history.Int(int64(len(o.items)))
		}
		o.items = append(o.items, in.Value)
		o.number += integer(in.Value)
		return out, true

	case history.Poll:
		rest := o.items[min(int(integer(in.Value)), len(o.items)):]
		return history.Output{Value: history.List(rest[:min(int(choice), len(rest))]...)}, true

	case history.Dequeue:
		if len(o.items) > 0 {
			i := int(choice) % len(o.items)
			out.Value = o.items[i]
			o.items = slices.Delete(o.items, i, i+1)
		}
		return out, true

	case history.Drain:
		out.Value, o.items = history.List(o.items...), nil
		return out, true

	case history.Transfer:
		m, _ := history.ParseTransfer(in.Value)
		o.balances[integer(m.From)] -= m.Amount
		o.balances[integer(m.To)] += m.Amount
		return out, true

	case history.Generate:
		out.Value = history.Int(choice)
		ok = !slices.Contains(o.items, out.Value)
		o.items = append(o.items, out.Value)
		return out, ok

	case history.Acquire:
		isFree := !o.isHeld || kind == history.OnLease // a lease may have expired at any time
		ok = isFree && choice > o.number
		o.isHeld, o.number = true, choice
		if kind != history.OnLock {
			out.Value = history.Int(choice)
		}
		return out, ok

	case history.Release:
		ok = o.isHeld && (in.Value == history.Absent || integer(in.Value) == o.number)
		o.isHeld = false
		return out, ok

	default:
		panic("damage: the store has no " + in.F)
	}
}

func (o *object) read(kind history.Object) (out history.Output) {
	switch kind {
	case history.OnRegister:
		if o.value != history.Absent {
			out = history.Output{Value: o.value, Revision: uint64(o.number)}
		}
	case history.OnCounter:
		out.Value = history.Int(o.number)
	case history.OnBank:
		var rows []history.Value
		for account, balance := range o.balances {
			rows = append(rows, history.List(history.Int(int64(account)), history.Int(balance)))
		}
		out.Value = joinRows(kind, rows)
	default:
		out.Value = joinRows(kind, o.items)
	}
	return out
}

// executeTransaction keeps the value of a list where that of a register is.
func executeTransaction(s state, in history.Input) result {
	next := maps.Clone(s)
	steps := slices.Collect(in.Value.Micros())
	for i, m := range steps {
		switch value := next[m.Key].value; m.F {
		case history.Read:
			steps[i].Value = value
		case history.Write:
			next[m.Key] = object{value: m.Value}
		default:
			next[m.Key] = object{value: history.List(append(slices.Collect(value.Elements()), m.Value)...)}
		}
	}
	return result{next: next, out: history.Output{Value: history.Transaction(steps...)}}
}

// integer returns the number in v, or 0 if there is none.
func integer(v history.Value) int64 {
	n, _ := strconv.ParseInt(string(v), 10, 64)
	return n
}
