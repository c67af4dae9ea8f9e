package harness

import (
	"cmp"
	"errors"
	"maps"
	"regexp"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/loop"
	"senkei/history"
	"senkei/internal/base/exchange"
	"senkei/workloads"
)

// This file looks after the deletes that the default workload adds. The user did not ask for them, so the credentials may not
// allow them, and the description may not know the answer for a deleted key. Neither counts against the store: the deletes
// stop, and are listed as not tested. A delete that is acknowledged and does nothing is still a violation.

// unclearDeletesMax is the number of unclear answers after which no further delete is sent. The first may be an accident.
const unclearDeletesMax = 3

// workloadValue matches the values that the workload writes: a positive number, also as a padded string.
var workloadValue = regexp.MustCompile(`^"? ?[1-9]\d*\.*"?$`)

// deleteTrial finds out whether the store's deletes can be tested.
type deleteTrial struct {
	// isProven is set once a key that had a value has been deleted, and then read as empty. From then on, every answer for a
	// deleted key is taken as it is.
	isProven         bool
	written, deleted map[string]bool // the keys with an acknowledged write, and those that were sent a delete

	// declined holds the deleted keys whose latest read the store declined, each with that answer. It may be a tombstone, but
	// during the faults it is as often a node that cannot serve.
	declined map[string]string

	tombstones     map[string]bool // the deleted keys that did not read as empty
	unclearDeletes int
	obstacle       string // quotes the first answer that kept a delete from being tested
}

// newDeleteTrial returns nil unless a run of w sends deletes that its user did not ask for to a described store.
func (t Test) newDeleteTrial(w workloads.Workload) *deleteTrial {
	addsDeletes := w.Name == workloads.Register().Name && slices.Contains(t.With, history.Delete)
	if !addsDeletes || !t.isDescribed() || t.loopVersion() == 0 {
		return nil
	}
	return &deleteTrial{
		written: map[string]bool{}, deleted: map[string]bool{}, declined: map[string]string{}, tombstones: map[string]bool{},
	}
}

// hasGivenUp reports whether no further delete may be sent.
func (d *deleteTrial) hasGivenUp() bool {
	return len(d.tombstones) > 0 || d.unclearDeletes >= unclearDeletesMax
}

// isTombstone reports whether an operation that is about to be recorded got the store's own answer for a deleted key: one
// that was not understood, says that the data is gone, or has a value that the workload would never write.
func (d *deleteTrial) isTombstone(op history.Op) bool {
	if d.isProven || !d.deleted[op.In.Key] || op.In.F != history.Read && op.In.F != history.CAS {
		return false
	}
	if op.Outcome == history.OK {
		return op.Out.Value != history.Absent && !workloadValue.MatchString(string(op.Out.Value))
	}

	// An unclear compare-and-set says little, because its description may lack the rule for any empty key.
	isUnclearRead := op.In.F == history.Read && op.ErrKind == history.ReplyUnclear
	return isUnclearRead || op.ErrKind == history.DataGone
}

// add takes in an operation that has been recorded, with its error.
func (d *deleteTrial) add(op history.Op, err error) {
	key := op.In.Key
	if op.In.F == history.Read {
		delete(d.declined, key)
	}

	switch {
	case op.In.F == history.Delete && op.Outcome != history.OK:
		d.obstacle = cmp.Or(d.obstacle, checker.Cause(op))
		if isUnclear(err) {
			d.unclearDeletes++
		}
	case d.isProven:
	case errors.Is(err, exchange.ErrDeclined) && d.deleted[key]:
		d.declined[key] = checker.Cause(op)
	case op.Outcome != history.OK:
	case op.In.F == history.Write:
		d.written[key] = true
	case op.In.F == history.Read && op.Out.Value == history.Absent:
		d.isProven = d.written[key] && d.deleted[key] && len(d.tombstones) == 0
	}
}

func isUnclear(err error) bool { return cluster.ErrorKindOf(err) == history.ReplyUnclear }

// addTombstone records that the store has an answer of its own for a deleted key.
func (d *deleteTrial) addTombstone(key, answer string) {
	if len(d.tombstones) == 0 { // it says more than a delete that failed under a fault
		d.obstacle = answer
	}
	d.tombstones[key] = true
}

// excuseDeclinedKeys takes the deleted keys whose final reads were declined for tombstones, unless one has read as empty.
func (r *run) excuseDeclinedKeys() {
	if r.deletes == nil || r.deletes.isProven {
		return
	}

	for _, key := range slices.Sorted(maps.Keys(r.deletes.declined)) {
		r.deletes.addTombstone(key, r.deletes.declined[key])
		r.baseline.AddTombstone(key)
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
	in  history.Input
	err error // set just before its completion
}

func (r deleteRecorder) Invoke(p history.Process, n history.NodeID, in history.Input, now time.Duration) error {
	r.open[p] = &openRequest{in: in}

	// A read may overlap the delete, and see its effect before it is acknowledged.
	if in.F == history.Delete {
		r.trial.deleted[in.Key] = true
	}
	return r.detailRecorder.Invoke(p, n, in, now)
}

func (r deleteRecorder) NoteError(p history.Process, err error) { r.open[p].err = err }

func (r deleteRecorder) Complete(
	p history.Process, out history.Output, outcome history.Outcome, errText string, now time.Duration,
) (history.Op, error) {
	request := r.open[p]
	delete(r.open, p)

	answered := history.Op{In: request.in, Out: out, Outcome: outcome, ErrKind: cluster.ErrorKindOf(request.err)}
	isTombstone := r.trial.isTombstone(answered)
	if isTombstone && outcome == history.OK { // a read or a refusal, which had no effect
		out, outcome, errText = history.Output{}, history.Failed, "the deleted key holds "+string(out.Value)
	}

	// An unclear answer would weaken the run's evidence, and excuse the store for an outage.
	if isTombstone || request.in.F == history.Delete && isUnclear(request.err) {
		r.Classify(p, history.OtherError)
	}

	op, err := r.detailRecorder.Complete(p, out, outcome, errText, now)
	if isTombstone {
		r.trial.addTombstone(op.In.Key, checker.Cause(op))
	}
	r.trial.add(op, request.err)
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
