// Package defects holds a small store with switchable defects, and tests Senkei's verdicts on it.
//
// One table runs every defect against every workload and every promise, and another runs the correct store into
// accidents that are not its fault. Both use virtual time. The program in server/ serves the same store over HTTP, so
// that a sample of the cells also runs through the senkei command.
//
// The tables hold only the defects that somebody thought of. So [Generate] also designs stores from seeds. A
// [GeneratedStore] records what it does, and its [Conduct] says which verdicts are allowed.
package defects

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"senkei/history"
)

// Defect names a way in which a [Store] departs from linearizability.
type Defect string

// The defects. A run against the store should use at least two keys, and last for [RunTime].
const (
	None          Defect = "none"
	KeepsNothing  Defect = "keeps-nothing" // acknowledges every change, and stores none
	Wiped         Defect = "wiped"         // loses all data once, right after a change
	LosesOne      Defect = "loses-one"     // loses one change that no later write covers up
	ReadsStale    Defect = "reads-stale"   // every read shows the state of lag ago
	Lags          Defect = "lags"          // like ReadsStale, but a node catches up whenever it serves a change
	Garbles       Defect = "garbles"       // one answer holds a value that nobody wrote
	MixesKeys     Defect = "mixes-keys"    // reads of k2 return the data of k1
	AppliesTwice  Defect = "applies-twice" // applies every change twice
	SplitsForGood Defect = "splits"        // the nodes never exchange their changes
	SplitsMerges  Defect = "splits-merges" // the nodes exchange their changes only late, and order them by time
	StopsServing  Defect = "stops-serving" // answers nothing after some time

	Resurrects   Defect = "resurrects"     // forgets all deletes after some time
	CountsPerKey Defect = "counts-per-key" // each key has its own sequence of revisions
	HidesDeletes Defect = "hides-deletes"  // lasting watches deliver only writes
	Rewinds      Defect = "rewinds"        // lasting watches deliver old changes again after some time

	AnnouncesEarly  Defect = "announces-early"  // a progress notification overtakes the changes that it covers
	TearsBatches    Defect = "tears-batches"    // each key of a batch gets a revision of its own
	SplitsRevisions Defect = "splits-revisions" // lasting watches stop in the middle of a revision
	ReadsNewest     Defect = "reads-newest"     // range reads ignore their revision
	ServesFuture    Defect = "serves-future"    // range reads take a future revision for the newest
	CompactsItself  Defect = "compacts-itself"  // range reads find every earlier revision compacted
)

// Times since the store's first request.
const (
	RunTime  = 3 * time.Second
	turnTime = 2 * time.Second // when the store is wiped, merges or stops
	lag      = 1200 * time.Millisecond
)

var errStopped = errors.New("the store has stopped")

// Request is one operation, as it reaches a node.
type Request struct {
	history.Input
	Object history.Object
	Node   history.NodeID
	Client history.Process
	At     time.Duration

	revision uint64 // that the request gets if it changes a register
}

// Store is a replicated store of every data type. It keeps the changes of each key, and answers a request by replaying
// those that the request's node knows. It is not safe for concurrent use.
type Store struct {
	defect   Defect
	changes  map[string][]Request
	caughtUp map[history.NodeID]time.Duration // when each node last served a change
	revision uint64                           // the latest that was given to a request
	struck   bool                             // a defect that strikes once has done so

	hasDeleted        bool
	announcesProgress bool // set by the first range read, so that the plain workload gets plain watches
}

// NewStore returns an empty store.
func NewStore(d Defect) *Store {
	return &Store{defect: d, changes: map[string][]Request{}, caughtUp: map[history.NodeID]time.Duration{}}
}

// Wipe erases all data.
func (s *Store) Wipe() { clear(s.changes) }

// RollBack erases the changes that were made at the given time.
func (s *Store) RollBack(at time.Duration) {
	for key, changes := range s.changes {
		s.changes[key] = slices.DeleteFunc(changes, func(c Request) bool { return c.At == at })
	}
}

// Do performs an operation.
func (s *Store) Do(r Request) (history.Output, error) {
	if s.defect == StopsServing && r.At >= turnTime {
		return history.Output{}, errStopped
	}
	if r.F == history.Follow {
		return s.follow(r), nil
	}
	if !r.ReadOnly() {
		s.caughtUp[r.Node] = r.At
	}
	switch r.F {
	case history.Batch:
		return s.batch(r), nil
	case history.Range:
		s.announcesProgress = true
		return s.readRange(r)
	}

	objects := map[string]*object{}
	if r.F != history.Txn {
		out, err := s.step(r, r.ReadOnly(), objects)
		s.wipeIfDue(r, err)
		return out, err
	}
	var results []history.Micro
	for m := range r.Value.Micros() {
		part := r
		part.Input, part.Object = history.Input{F: m.F, Key: m.Key, Value: m.Value}, history.OnRegister
		out, _ := s.step(part, r.ReadOnly(), objects)
		if m.F == history.Read {
			m.Value = out.Value
		}
		results = append(results, m)
	}
	s.wipeIfDue(r, nil)
	return history.Output{Value: history.Transaction(results...)}, nil
}

// step performs an operation on one key. objects holds the keys that earlier steps of the same transaction have used.
func (s *Store) step(r Request, readOnly bool, objects map[string]*object) (history.Output, error) {
	if prefix, ok := strings.CutSuffix(r.Key, "k2"); ok && s.defect == MixesKeys && r.F.IsRead() {
		r.Key = prefix + "k1"
	}
	if objects[r.Key] == nil {
		objects[r.Key] = s.replay(r, readOnly)
	}
	o := objects[r.Key]
	if len(o.items) > 0 && r.Object == history.OnRegister { // a transaction's key holds a list
		o.kind = history.OnList
	}
	s.revision += 2 // AppliesTwice uses the one between
	r.revision = s.revision
	if s.defect == CountsPerKey {
		r.revision = o.revision + 1
	}
	out, err := o.apply(r)
	if err == nil && !r.F.IsRead() && (r.F != history.CAS || out.Swapped) {
		s.record(r)
	}
	if s.defect == Garbles && !s.struck && r.At >= lag/2 {
		garbled := garble(r, out.Value)
		s.struck, out.Value = garbled != out.Value, garbled
	}
	return out, err
}

// follow returns the changes after r's cursor that r's node knows.
func (s *Store) follow(r Request) history.Output {
	after, prefix := r.Value.Cursor().After, r.Key
	if s.defect == Rewinds && r.At >= turnTime {
		after = 0
	}
	var all []history.Change
	for r.Key = range s.changes {
		for _, v := range s.replay(r, true).versionsAfter(after) {
			if strings.HasPrefix(r.Key, prefix) && (s.defect != HidesDeletes || v.Value != history.Absent) {
				all = append(all, history.Change{Revision: v.Revision, Key: r.Key, Value: v.Value})
			}
		}
	}
	slices.SortFunc(all, func(a, b history.Change) int {
		return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(a.Key, b.Key))
	})
	return history.Output{Value: s.deliver(r, all)}
}

// replay returns the state of r's key as r's node knows it.
func (s *Store) replay(r Request, readOnly bool) *object {
	isVictim := isFirstKey(r.Key)
	if s.hasDeleted { // a delete could cover up the loss, but k2 gets none
		isVictim = strings.HasSuffix(r.Key, "k2")
	}
	if s.defect == LosesOne && !s.struck && isVictim && r.At >= RunTime {
		s.struck = true
		s.changes[r.Key] = withoutLastWrites(s.changes[r.Key])
	}
	o := &object{kind: r.Object}
	for _, c := range s.changes[r.Key] {
		if s.knows(r, readOnly, c) {
			_, _ = o.apply(c) // a lock may refuse a change that another node made
		}
	}
	return o
}

// knows reports whether the node that serves r takes the change c into account.
func (s *Store) knows(r Request, readOnly bool, c Request) bool {
	switch s.defect {
	case ReadsStale:
		return !readOnly || c.At <= r.At-lag
	case Lags:
		return c.At <= max(r.At-lag, s.caughtUp[r.Node])
	case Resurrects:
		return c.F != history.Delete || r.At < turnTime
	case SplitsForGood:
		return c.Node == r.Node
	case SplitsMerges:
		return c.Node == r.Node || r.At >= turnTime
	default:
		return true
	}
}

// record stores a change.
func (s *Store) record(r Request) {
	if r.F == history.CAS {
		r.F = history.Write // its condition held, and is not tested again
	}
	s.hasDeleted = s.hasDeleted || r.F == history.Delete
	mayBeCoveredUp := r.F == history.Write || r.F == history.Delete || r.F == history.Dequeue
	switch {
	case s.defect == KeepsNothing:
	case s.defect == LosesOne && !s.struck && isFirstKey(r.Key) && !mayBeCoveredUp:
		s.struck = true
	case s.defect == AppliesTwice:
		again := r
		again.revision++
		s.changes[r.Key] = append(s.changes[r.Key], r, again)
	default:
		s.changes[r.Key] = append(s.changes[r.Key], r)
	}
}

// wipeIfDue wipes the store after a request that left data in it, so that there is something to miss.
func (s *Store) wipeIfDue(r Request, err error) {
	leftData := err == nil && !r.ReadOnly() && r.F != history.Release && r.F != history.Dequeue && r.F != history.Delete
	if s.defect == Wiped && !s.struck && r.At >= turnTime && leftData {
		s.struck = true
		s.Wipe()
	}
}

func isFirstKey(key string) bool { return strings.HasSuffix(key, "k1") }

// withoutLastWrites takes a register back to the previous write of the client that wrote last. A write of another
// client would not do: a store that is not linearizable may order that one last.
func withoutLastWrites(writes []Request) []Request {
	for i := len(writes) - 2; i >= 0; i-- {
		if last := writes[len(writes)-1]; writes[i].Client == last.Client && writes[i].At < last.At {
			return writes[:i+1]
		}
	}
	return nil
}

// garble returns a value of the same form as the result v of r, but which nobody wrote. It returns v if r has no result
// that can be wrong by itself.
func garble(r Request, v history.Value) history.Value {
	const alien = 9999
	hasResult := r.F == history.Read || r.F == history.Poll || r.F == history.Dequeue || r.F == history.Acquire
	switch {
	case !hasResult || v == history.Absent:
		return v
	case v.IsList():
		return history.List(append(slices.Collect(v.Elements()), history.Int(alien))...)
	case r.Object == history.OnBank:
		garbled, _ := history.Map(history.Entry{Key: "0", Value: history.Int(alien)})
		return garbled
	case r.Object == history.OnText:
		return history.Text(" garbled")
	default:
		return history.Int(alien)
	}
}
