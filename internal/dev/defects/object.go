package defects

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

const leaseTime = 200 * time.Millisecond

var errRefused = fmt.Errorf("the lock's state does not allow that: %w", cluster.ErrNoEffect)

// object is a correct, sequential implementation of every data type. It shares no code with the checker's models.
type object struct {
	kind     history.Object
	value    history.Value     // register
	revision uint64            // register
	versions []history.Version // register
	items    []history.Value   // set, list, log and queue
	text     string
	number   int64 // a counter's sum, a lock's last token, or the last ID
	held     bool
	since    time.Duration // when the lock was acquired
	balances [5]int64
}

// apply performs one operation.
func (o *object) apply(in Request) (history.Output, error) {
	switch in.F {
	case history.Read:
		return o.read()
	case history.CAS:
		if o.value != in.Expect {
			return o.read()
		}
		fallthrough
	case history.Write, history.Delete:
		if o.value == history.Absent && in.F == history.Delete {
			return history.Output{}, nil
		}
		o.value, o.revision = in.Value, in.revision
		o.versions = append(o.versions, history.Version{Revision: o.revision, Value: o.value})
		return history.Output{Swapped: in.F == history.CAS, Revision: o.revision}, nil
	case history.Watch:
		return history.Output{Value: history.Versions(o.versionsAfter(uint64(integer(in.Value)))...)}, nil
	case history.Poll:
		return history.Output{Value: history.List(tail(o.items, in.Value)...)}, nil
	case history.Add, history.Append, history.Enqueue:
		return o.insert(in.Value), nil
	case history.Dequeue:
		var out history.Output
		if len(o.items) > 0 {
			out.Value, o.items = o.items[0], o.items[1:]
		}
		return out, nil
	case history.Drain:
		all := history.List(o.items...)
		o.items = nil
		return history.Output{Value: all}, nil
	case history.Transfer:
		m, err := history.ParseTransfer(in.Value)
		o.balances[integer(m.From)] -= m.Amount
		o.balances[integer(m.To)] += m.Amount
		return history.Output{}, err
	case history.Generate:
		o.number++
		return history.Output{Value: history.Int(o.number)}, nil
	case history.Acquire:
		return o.acquire(in.At)
	case history.Release:
		if !o.held || in.Value != history.Absent && integer(in.Value) != o.number {
			return history.Output{}, errRefused
		}
		o.held = false
		return history.Output{}, nil
	default:
		panic("defects: the store has no " + in.F)
	}
}

func (o *object) versionsAfter(revision uint64) []history.Version {
	return slices.DeleteFunc(slices.Clone(o.versions), func(v history.Version) bool { return v.Revision <= revision })
}

func (o *object) read() (history.Output, error) {
	switch o.kind {
	case history.OnRegister:
		return history.Output{Value: o.value, Revision: o.revision}, nil
	case history.OnCounter:
		return history.Output{Value: history.Int(o.number)}, nil
	case history.OnText:
		if o.text == "" {
			return history.Output{}, nil
		}
		return history.Output{Value: history.Text(o.text)}, nil
	case history.OnBank:
		var entries []history.Entry
		for account, balance := range o.balances {
			entries = append(entries, history.Entry{Key: history.Int(int64(account)), Value: history.Int(balance)})
		}
		all, err := history.Map(entries...)
		return history.Output{Value: all}, err
	default:
		return history.Output{Value: history.List(o.items...)}, nil
	}
}

func (o *object) insert(v history.Value) history.Output {
	switch o.kind {
	case history.OnCounter:
		o.number += integer(v)
	case history.OnText:
		text, _ := v.Text()
		o.text += text
	case history.OnLog:
		o.items = append(o.items, v)
		return history.Output{Value: history.Int(int64(len(o.items) - 1))}
	default:
		if o.kind != history.OnSet || !slices.Contains(o.items, v) {
			o.items = append(o.items, v)
		}
	}
	return history.Output{}
}

func (o *object) acquire(now time.Duration) (history.Output, error) {
	hasExpired := o.kind == history.OnLease && now > o.since+leaseTime
	if o.held && !hasExpired {
		return history.Output{}, errRefused
	}
	o.held, o.since = true, now
	if o.kind == history.OnLock {
		return history.Output{}, nil
	}
	o.number++
	return history.Output{Value: history.Int(o.number)}, nil
}

// tail returns the items after the first n.
func tail[T any](items []T, n history.Value) []T { return items[min(int(integer(n)), len(items)):] }

func integer(v history.Value) int64 {
	n, _ := strconv.ParseInt(string(v), 10, 64)
	return n
}
