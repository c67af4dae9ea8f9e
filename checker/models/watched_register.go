package models

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/versioned"
	"senkei/history"
)

// WatchedRegister is a VersionedRegister with watches and without deletes. A watch takes effect at some point between
// its invocation and its completion. It returns, in order, every version that was created after a given revision and
// before that point. The returned versions must have no gaps or duplicates, and must agree with the results of reads
// and updates.
type WatchedRegister struct{}

var (
	_ model.Hinter[WatchedState]  = WatchedRegister{}
	_ model.Decider[WatchedState] = WatchedRegister{}
)

// WatchedState holds every version that the register has had, each with bounds on its revision. A watch may
// ask for any of them.
type WatchedState struct{ versions history.Value }

// boundedVersion is a version whose revision lies in [least, most].
type boundedVersion struct {
	value       history.Value
	least, most int64
}

// all returns the register's versions, oldest first.
//
// The state holds them in encoded form, as a list of [value, least, most] triples, so that states can be
// compared with ==. narrowRevisions does the encoding.
func (s WatchedState) all() []boundedVersion {
	var all []boundedVersion
	for item := range s.versions.Elements() {
		parts := slices.Collect(item.Elements())
		least, _ := inspect.ParseInt(parts[1], math.MaxInt64)
		most, _ := inspect.ParseInt(parts[2], math.MaxInt64)
		all = append(all, boundedVersion{parts[0], least, most})
	}
	return all
}

// String returns the latest versions, such as "[5 at revision 7, 8 at revision 9 or later]".
func (s WatchedState) String() string {
	var items []history.Value
	for _, v := range s.all() {
		items = append(items, history.Value(v.String()))
	}
	return formatElements("[", items[max(0, len(items)-maxShownElements):], "]")
}

func (v boundedVersion) String() string {
	text := fmt.Sprintf("%s at revision %d", v.value, v.least)
	if v.least < v.most {
		text += " or later"
	}
	return text
}

func (WatchedRegister) ID() string   { return "watched-register" }
func (WatchedRegister) Name() string { return "watched register" }

// Admit accepts read, write, cas and watch. The argument of a watch is the revision to start after, and must
// be a non-negative integer.
func (WatchedRegister) Admit(in history.Input) error {
	if after, ok := inspect.ParseInt(in.Value, math.MaxInt64); in.F == history.Watch && (!ok || after < 0) {
		return errors.New("a watch begins after a revision, a whole number that is not negative")
	}
	return admitOnly(in, history.Read, history.Write, history.CAS, history.Watch)
}

func (WatchedRegister) Hints() model.Hints[WatchedState] {
	return model.Hints[WatchedState]{
		StateBytes: func(s WatchedState) int { return len(s.versions) },
		Prune:      versioned.PruneWatched,
		Removable:  versioned.MarkRemovableWatched,
	}
}

func (WatchedRegister) Init() WatchedState { return WatchedState{} }

func (r WatchedRegister) Step(s WatchedState, op history.Op) (next WatchedState, ok bool) {
	all := s.all()
	var now boundedVersion
	if len(all) > 0 {
		now = all[len(all)-1]
	}
	revision := int64(op.Out.Revision)
	switch {
	case op.In.F == history.Watch:
		if !inspect.IsAcked(op) {
			return s, true
		}
		return applyWatch(s, all, op)
	case inspect.IsReadOnly(&op):
		_, ok := Register{}.Step(now.value, op)
		hasRevision := inspect.IsAcked(op) && revision != 0
		if !ok || !hasRevision || len(all) == 0 {
			return s, ok
		}
		latest := &all[len(all)-1]
		latest.least, latest.most = max(now.least, revision), min(now.most, revision)
		return narrowRevisions(all)
	}
	value, ok := Register{}.Step(now.value, op)
	switch {
	case !ok:
		return s, false
	case op.In.F == history.CAS && now.value != op.In.Expect:
		return s, true // an indeterminate compare-and-set that did not match
	case !inspect.IsAcked(op) || revision == 0:
		return narrowRevisions(append(all, boundedVersion{value, 1, math.MaxInt64}))
	default:
		return narrowRevisions(append(all, boundedVersion{value, revision, revision}))
	}
}

// applyWatch applies op, a watch, to the state s. A watch names a starting revision, and is legal if it returned
// exactly the changes that were made after that revision.
//
// The parameter "all" must be the result of s.all(), and is modified.
func applyWatch(s WatchedState, all []boundedVersion, op history.Op) (next WatchedState, ok bool) {
	after, _ := inspect.ParseInt(op.In.Value, math.MaxInt64)
	events := slices.Collect(op.Out.Value.Versions())
	older := len(all) - len(events)
	if older < 0 {
		return s, false
	}
	// all lists every value that the register has held, oldest first. If the watch returned n events, they must
	// match the last n entries. Each event also carries an exact revision, so narrow the entry's range of possible
	// revisions down to that one.
	for i, e := range events {
		v, revision := &all[older+i], int64(e.Revision)
		if e.Value != v.value || revision <= after {
			return s, false
		}
		v.least, v.most = max(v.least, revision), min(v.most, revision)
	}
	// A watch returns every change whose revision is greater than "after". So the newest change that this watch
	// left out must have a revision of at most "after".
	if older > 0 {
		all[older-1].most = min(all[older-1].most, after)
	}
	return narrowRevisions(all)
}

// narrowRevisions takes the register's successive values, each with a range of possible revisions, and tightens
// those ranges. Revisions strictly increase, so if one value has revision 5 or higher, the next has 6 or higher.
//
// It returns the list encoded as a WatchedState, or false if some range has become empty.
func narrowRevisions(all []boundedVersion) (WatchedState, bool) {
	for i := 1; i < len(all); i++ {
		all[i].least = max(all[i].least, all[i-1].least+1)
	}
	for i := len(all) - 2; i >= 0; i-- {
		all[i].most = min(all[i].most, all[i+1].most-1)
	}
	items := make([]history.Value, 0, len(all))
	for _, v := range all {
		if v.least > v.most {
			return WatchedState{}, false
		}
		items = append(items, history.List(v.value, history.Int(v.least), history.Int(v.most)))
	}
	return WatchedState{history.List(items...)}, true
}

// Why returns the reason that Step refused op. It contrasts op's result with the register's actual versions.
func (WatchedRegister) Why(s WatchedState, op history.Op) string {
	all := s.all()
	var now boundedVersion
	if len(all) > 0 {
		now = all[len(all)-1]
	}
	if op.In.F == history.Watch {
		return fmt.Sprintf("after revision %s it returned %s but the register had held %s",
			op.In.Value, formatEvents(op.Out.Value), s)
	}
	if _, ok := (Register{}).Step(now.value, op); !ok {
		return Register{}.Why(now.value, op)
	}
	return fmt.Sprintf("it returned revision %d but the register held %s", op.Out.Revision, now)
}

// formatEvents formats a watch's events, such as "[1 at revision 5]".
func formatEvents(v history.Value) string {
	var items []history.Value
	for e := range v.Versions() {
		items = append(items, history.Value(e.Value.String()+" at revision "+strconv.FormatUint(e.Revision, 10)))
	}
	return formatElements("[", items, "]")
}

// Decide implements [model.Decider]. It takes O(n log n) time, and requires that the results carry their revisions.
func (WatchedRegister) Decide(ops []history.Op) (model.Decision, bool) {
	return versioned.DecideWatched(ops)
}

// Order returns a linearization of a history that Decide has found legal.
func (WatchedRegister) Order(ops []history.Op) []int { return versioned.Order(ops) }
