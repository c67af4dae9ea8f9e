package runner

import (
	"cmp"
	"errors"
	"maps"
	"regexp"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/harness/runner/loop"
	"senkei/history"
	"senkei/internal/base/exchange"
	"senkei/workloads"
)

// This file looks after the deletes that the default workload adds. The user did not ask for them, so the credentials may not
// allow them, and the description may not know the answer for a deleted key. Neither counts against the store: the deletes
// stop, and are listed as not tested. A delete that is acknowledged and does nothing is still a violation.
//
// An answer counts as a tombstone only on a key that a delete may have removed. A store may purge a tombstone, but a key
// that has read as empty cannot get it back. So if the nodes differ at the end, they are read once more: after a purge they
// agree, and otherwise a tombstone now follows an empty read, whichever came first before.

const (
	// unclearDeletesMax is the number of unclear answers after which no further delete is sent. The first may be an accident.
	unclearDeletesMax = 3
	// tombstonesMax is the same for tombstones. The first may be a corrupt value, in a store whose deletes work.
	tombstonesMax = 2
)

// workloadValue matches the values that the workload writes: a positive number, also as a padded string, and also quoted.
var workloadValue = regexp.MustCompile(`^["\\]* ?[1-9]\d*\.*["\\]*$`)

// deleteTrial finds out whether the store's deletes can be tested.
type deleteTrial struct {
	mayLag    bool                // the store's promise allows stale reads
	mayGoBack bool                // the store's promise lets a key show an earlier state again
	proposer  traits.RuleProposer // may be nil

	keys      map[string]*deletedKey  // those that were sent a delete
	isWritten map[string]bool         // the key has had an acknowledged write
	isServing map[history.NodeID]bool // the node served its latest read of any other key

	hasAcknowledged bool // a delete has succeeded
	hasEmptied      bool // a key that was written and deleted has read as empty, without a tombstone before
	tombstones      int
	sightings       map[string][]keyAnswer // by masked text, the tombstones that could also be corrupt values
	unclearDeletes  int
	obstacle        string // quotes the first answer that kept a delete from being tested
}

// deletedKey is what the clients know of a key that was sent a delete.
type deletedKey struct {
	openDeletes  int  // those that are under way, or have an unknown outcome
	isDeleted    bool // a delete was acknowledged, and no write since
	wasEmpty     bool // it has read as empty since its latest delete
	hasTombstone bool

	// latest holds each node's answer to its latest read, if that may stand for a deleted key.
	latest map[history.NodeID]keyAnswer
	// declined is the latest read, if the store declined it. The answer may be a tombstone, but during the faults it is as
	// often a node that cannot serve.
	declined string
}

// keyAnswer is a node's answer to a read of a deleted key. The zero value says that the key is empty.
type keyAnswer struct {
	value history.Value
	err   string

	// These are set only with err.
	kind       history.ErrorKind
	text       string // the store's own words, if their value is unreadable; they may hold a secret
	absentRule string // a rule by which those words would mean an empty key, if one is known
}

// answerError is an error that keeps the store's answer apart from the client's words about it.
type answerError interface {
	error
	Answer() string
	AbsentRule() string
}

// newKeyAnswer returns the answer to op, which ended with err.
func newKeyAnswer(op history.Op, err error) keyAnswer {
	if op.Err == "" {
		return keyAnswer{value: op.Out.Value}
	}

	a := keyAnswer{err: op.Err, kind: op.ErrKind}
	if answered, ok := errors.AsType[answerError](err); ok && a.kind.IsUnreadable() {
		a.text, a.absentRule = answered.Answer(), answered.AbsentRule()
	}
	return a
}

// describe returns the words for a that follow "returned".
func (a keyAnswer) describe() string {
	if a.err != "" {
		return "an error: " + a.err
	}
	return cmp.Or(string(a.value), "nothing")
}

func (k *deletedKey) mayBeDeleted() bool { return k != nil && (k.isDeleted || k.openDeletes > 0) }

// newDeleteTrial returns nil unless the run sends deletes that its user did not ask for to a described store.
func newDeleteTrial(t record.Record, p Parts) *deleteTrial {
	addsDeletes := p.Workload.Name == workloads.Register().Name && slices.Contains(t.With, history.Delete)
	if !addsDeletes || !t.Described {
		return nil
	}

	proposer, _ := cluster.SystemAs[traits.RuleProposer](p.System)
	return &deleteTrial{
		mayLag: t.Guarantees().MayLag(), mayGoBack: t.Guarantees().MayLag() || t.Crash == record.KeepsNothing, proposer: proposer,
		keys: map[string]*deletedKey{}, isWritten: map[string]bool{}, isServing: map[history.NodeID]bool{},
		sightings: map[string][]keyAnswer{},
	}
}

// hasGivenUp reports whether no further delete may be sent.
func (d *deleteTrial) hasGivenUp() bool {
	return d.tombstones >= tombstonesMax && d.hasAcknowledged || d.unclearDeletes >= unclearDeletesMax
}

// hasTombstone reports whether the store has given an answer of its own for the key.
func (d *deleteTrial) hasTombstone(key string) bool {
	return d.keys[key] != nil && d.keys[key].hasTombstone
}

// begin takes in an operation that is about to be sent. It reports whether the answer may be a tombstone.
func (d *deleteTrial) begin(in history.Input) (mayFindTombstone bool) {
	k := d.keys[in.Key]
	if in.F == history.Delete {
		if k == nil {
			k = &deletedKey{}
			d.keys[in.Key] = k
		}
		k.openDeletes++
		k.wasEmpty, k.latest = false, map[history.NodeID]keyAnswer{}
	}
	return (in.F == history.Read || in.F == history.CAS) && (k == nil || !k.wasEmpty || d.mayGoBack)
}

// isTombstone reports whether an operation that is about to be recorded got the store's own answer for a deleted key: one
// that was not understood, says that the data is gone, or has a value that the workload would never write.
func (d *deleteTrial) isTombstone(op history.Op) bool {
	switch {
	case !d.keys[op.In.Key].mayBeDeleted():
		return false
	case op.Outcome == history.OK:
		return op.Out.Value != history.Absent && !workloadValue.MatchString(string(op.Out.Value))
	case op.ErrKind == history.ReplyUnclear:
		// An unclear compare-and-set says little, because its description may lack the rule for any empty key. And if the
		// store has shown that it empties deleted keys, an unclear read is an accident.
		return op.In.F == history.Read && !d.hasEmptied
	default:
		return op.ErrKind == history.DataGone || op.ErrKind.IsUnreadable()
	}
}

// add takes in an operation as the store answered it, with its error.
func (d *deleteTrial) add(op history.Op, err error, isTombstone bool) {
	hasWritten := op.Outcome == history.OK && (op.In.F == history.Write || op.Out.Swapped)
	if hasWritten {
		d.isWritten[op.In.Key] = true
	}

	k := d.keys[op.In.Key]
	if k == nil {
		if op.In.F == history.Read {
			d.isServing[op.Node] = op.Outcome == history.OK
		}
		return
	}

	answer := newKeyAnswer(op, err)
	if isTombstone && (op.Outcome == history.OK || op.ErrKind == history.ValueUnreadable) {
		text := maskDetails(answer.describe(), nil)
		d.sightings[text] = append(d.sightings[text], answer)
	}

	switch {
	case op.In.F == history.Delete:
		d.addDelete(k, op)
	case op.In.F == history.Read && k.mayBeDeleted():
		d.addRead(k, op, err, isTombstone)
	case hasWritten:
		k.isDeleted = k.isDeleted && d.mayGoBack
		k.declined = ""
		clear(k.latest)
	}
}

func (d *deleteTrial) addDelete(k *deletedKey, op history.Op) {
	if op.Outcome != history.Unknown {
		k.openDeletes--
	}
	if op.Outcome == history.OK {
		k.isDeleted, d.hasAcknowledged = true, true
		return
	}

	d.obstacle = cmp.Or(d.obstacle, checker.Cause(op))
	if op.ErrKind == history.ReplyUnclear {
		d.unclearDeletes++
	}
}

func (d *deleteTrial) addRead(k *deletedKey, op history.Op, err error, isTombstone bool) {
	isEmpty := op.Outcome == history.OK && op.Out.Value == history.Absent
	isDeclined := errors.Is(err, exchange.ErrDeclined)

	k.declined = ""
	if isDeclined {
		k.declined = checker.Cause(op)
	}

	delete(k.latest, op.Node)
	if isEmpty || isTombstone || isDeclined {
		k.latest[op.Node] = newKeyAnswer(op, err)
	}

	if isEmpty && k.isDeleted {
		k.wasEmpty = k.openDeletes == 0 // or a late delete may leave a new tombstone

		// A delete that finds nothing may leave no tombstone, even in a store that keeps them.
		if d.isWritten[op.In.Key] && !k.hasTombstone {
			d.hasEmptied = true
		}
	}
}

// addTombstone records that the store has an answer of its own for a deleted key.
func (d *deleteTrial) addTombstone(key, answer string) {
	if d.tombstones == 0 { // it says more than a delete that failed under a fault
		d.obstacle = answer
	}
	d.tombstones++
	d.keys[key].hasTombstone = true
}

// exemptDeclinedKeys takes the deleted keys whose final reads were declined for tombstones, unless one has read as empty.
func (r *run) exemptDeclinedKeys() {
	if r.deletes == nil || r.deletes.hasEmptied {
		return
	}

	for _, key := range slices.Sorted(maps.Keys(r.deletes.keys)) {
		if k := r.deletes.keys[key]; k.declined != "" && !k.wasEmpty {
			r.deletes.addTombstone(key, k.declined)
			r.baseline.AddTombstone(key)
		}
	}
}

// watch returns a recorder that shows each operation to d. It records a tombstone or an unclear delete as a plain error.
func (d *deleteTrial) watch(r loop.Recorder) loop.Recorder {
	return deleteRecorder{r.(detailRecorder), d, map[history.Process]*openRequest{}}
}

// detailRecorder is a recorder with the further methods of a [history.Recorder] that the loop looks for.
type detailRecorder interface {
	loop.Recorder
	Classify(p history.Process, kind history.ErrorKind)
	Aim(targets []history.NodeID, links [][2]history.NodeID)
}

type deleteRecorder struct {
	detailRecorder
	trial *deleteTrial
	open  map[history.Process]*openRequest
}

type openRequest struct {
	in               history.Input
	mayFindTombstone bool
	err              error // set just before its completion
}

func (r deleteRecorder) Invoke(p history.Process, n history.NodeID, in history.Input, now time.Duration) error {
	r.open[p] = &openRequest{in: in, mayFindTombstone: r.trial.begin(in)}
	return r.detailRecorder.Invoke(p, n, in, now)
}

func (r deleteRecorder) NoteError(p history.Process, err error) { r.open[p].err = err }

func (r deleteRecorder) Complete(
	p history.Process, out history.Output, outcome history.Outcome, errText string, now time.Duration,
) (history.Op, error) {
	request := r.open[p]
	delete(r.open, p)

	answered := history.Op{In: request.in, Out: out, Outcome: outcome, Err: errText, ErrKind: cluster.ErrorKindOf(request.err)}
	isTombstone := request.mayFindTombstone && r.trial.isTombstone(answered)
	if isTombstone && outcome == history.OK { // a read or a refusal, which had no effect
		out, outcome, errText = history.Output{}, history.Failed, "the deleted key holds "+string(out.Value)
	}

	// An unclear answer would weaken the run's evidence, and exempt the store from blame for an outage.
	if isTombstone || request.in.F == history.Delete && answered.ErrKind == history.ReplyUnclear {
		r.Classify(p, history.OtherError)
	}

	op, err := r.detailRecorder.Complete(p, out, outcome, errText, now)
	if isTombstone {
		r.trial.addTombstone(op.In.Key, checker.Cause(op))
	}
	answered.Process, answered.Node = op.Process, op.Node
	r.trial.add(answered, request.err, isTombstone)
	return op, err
}

// limit returns a generator that sends a read in place of each delete of g, once d has given up.
func (d *deleteTrial) limit(g workloads.Generator) workloads.Generator {
	return deleteLimiter{g, d, map[history.Process]history.Input{}}
}

type deleteLimiter struct {
	workloads.Generator
	trial    *deleteTrial
	replaced map[history.Process]history.Input
}

func (l deleteLimiter) Next(v workloads.View) workloads.Next {
	next := l.Generator.Next(v)
	if next.Status == workloads.Ready && next.Input.F == history.Delete && l.trial.hasGivenUp() {
		l.replaced[next.Client.Process] = next.Input
		next.Input.F = history.Read
	}
	return next
}

func (l deleteLimiter) Done(op history.Op) {
	// The workload repeats a step until it has been sent.
	if in, isReplaced := l.replaced[op.Process]; isReplaced {
		delete(l.replaced, op.Process)
		op.In, op.Out = in, history.Output{}
	}
	l.Generator.Done(op)
}
