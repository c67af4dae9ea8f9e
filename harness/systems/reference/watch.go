package reference

import (
	"errors"
	"slices"
	"strconv"

	"senkei/history"
	"senkei/node/kv"
)

// watch returns the first of the requests that make up a watch operation. in.Value is a revision, and the
// operation's output lists the register's changes after that revision.
//
// The operation first reads the register to learn its current revision. It then collects changes until it
// reaches the current revision. The output therefore includes every write that was acknowledged before the
// operation began.
func watch(in history.Input) (Step, error) {
	after, err := strconv.ParseUint(string(in.Value), 10, 63)
	if err != nil {
		return Step{}, errors.New("a watch begins after a revision, a whole number that is not negative")
	}
	q := kv.Query{Key: in.Key}
	return Step{Query: &q, IsRead: true, after: func(r kv.Result) (*Step, history.Output, error) {
		if r.Revision <= after {
			return nil, history.Output{Value: history.List()}, nil
		}
		return continueWatch(kv.Watch{Query: q, After: after}, r.Revision, nil), history.Output{}, nil
	}}, nil
}

// continueWatch returns the next request of a watch operation. The request waits for further changes to the
// register that w watches. More requests follow, until a change with revision "until" or later has arrived.
//
// "seen" holds the changes that the operation has received so far.
func continueWatch(w kv.Watch, until uint64, seen []history.Version) *Step {
	return &Step{Watch: &w, IsRead: true, after: func(r kv.Result) (*Step, history.Output, error) {
		seen := slices.Clone(seen)
		for _, e := range r.Events {
			seen = append(seen, history.Version{Revision: e.Revision, Value: history.Value(e.Value)})
		}
		if n := len(seen); n > 0 && seen[n-1].Revision >= until {
			return nil, history.Output{Value: history.Versions(seen...)}, nil
		}
		return continueWatch(kv.Watch{Query: w.Query, After: r.Revision}, until, seen), history.Output{}, nil
	}}
}

// follow returns the request for the next changes of a lasting watch. The node answers from its own state.
func follow(in history.Input) Step {
	w := kv.Watch{Query: kv.Prefix(in.Key), After: in.Value.Cursor().After}
	return Step{Watch: &w, IsRead: true, after: finishWith(func(r kv.Result) (history.Output, error) {
		var all []history.Change
		for _, e := range r.Events {
			all = append(all, history.Change{Revision: e.Revision, Key: e.Key, Value: history.Value(e.Value)})
		}
		return history.Output{Value: history.Changes(all...)}, nil
	})}
}
