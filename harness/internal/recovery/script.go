package recovery

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"senkei/checker"
	"senkei/history"
	"senkei/workloads"
)

// script is a sequence of operations on one key, each of which must have an effect. Earlier steps prepare the later
// ones. For a register, it is:
//
//	read, write 312, compare-and-set 312 to 313, read, delete, read
//
// A step without an effect is repeated. If that does not help, the script starts over, because the preparation may
// have been undone: a write of unknown outcome may have landed between the write and the compare-and-set.
type script struct {
	steps []step
	// oldKey is the key of the workload that the script tests. If it is empty, each start takes a new key.
	oldKey string
	// watch is the lasting watch that the script tests, if any.
	watch *watch
	// survey is set if the script is an attempt of one, and demands nothing.
	survey *survey

	at       int              // the position of the next step
	furthest int              // the highest value that at has had
	via      int              // the position in Clients.Nodes of the node that gets the steps for any node
	sender   workloads.Client // of the latest request
	isOpen   bool
	due      time.Duration

	key      string
	value    history.Value // the value of the register, or the token of the lock
	revision uint64        // of the latest change

	hasUpdated bool
	updatedAt  time.Duration   // when the latest update ended
	oldValues  []history.Value // the results of the reads before the first update
	offset     history.Value   // of the entry that the script has appended to a log, if the store returned it

	failures    int // since the script last came further
	lastFailure history.Op
	failedStep  step
	// isWithinLag is set if the latest failure was a stale read that the store's promise still allowed.
	isWithinLag bool

	// These fields concern a lock of the workload's; see [script.completeOldLock].
	mayBeHeld     bool // by a client that does not know it, or never released it
	mayBeReleased bool // by a request of unknown outcome
	mustFree      bool // the next request is a release that precedes the step
}

const (
	// The pause after a failure doubles from pauseMin to pauseMax.
	pauseMin, pauseMax = 10 * time.Millisecond, time.Second
	// A script starts over at this many failures, and whenever their number has doubled again. The time for each
	// attempt thus grows, until it is enough for a store that lags.
	firstRestartAt = 4
)

func (s *script) isDone() bool { return s.at == len(s.steps) }

// target returns the node to which the next step goes.
func (s *script) target(c Clients) history.NodeID {
	return cmp.Or(s.steps[s.at].node, c.Nodes[s.via])
}

// request returns the request of the next step. It is modelled on one that had an effect in the run.
func (s *script) request(b *Baseline) history.Input {
	k := s.steps[s.at].kind
	sample := b.failedUpdate
	if record := b.kinds[k]; record != nil {
		sample = record.sample
	}
	s.key = cmp.Or(s.key, s.oldKey)
	if s.key == "" {
		s.key = b.newKey(sample)
	}

	if s.mustFree || s.steps[s.at].isForced {
		return history.Input{F: history.Release, Key: s.key}
	}

	in := history.Input{F: sample.F, Key: s.key}
	switch in.F {
	case history.Txn:
		return b.newTransaction(sample, s.key)
	case history.Batch:
		return b.newBatch(sample, s.key)
	case history.Range:
		return newRangeRead(sample, s.key)
	case history.CAS:
		in.Expect, in.Value = s.value, b.newValue(sample.Value)
	case history.Release:
		in.Value = s.value
	case history.Poll:
		in.Value = cmp.Or(s.offset, history.Int(0)) // a poll from 0 may stop before the new entry
	case history.Watch:
		in.Value = history.Value(strconv.FormatUint(max(s.revision, 1)-1, 10))
	case history.Follow:
		in.Key, in.Value = s.watch.prefix, s.watch.cursor.Value()
	default:
		in.Value = b.newValue(sample.Value)
	}
	return in
}

// newKey returns a key that the run has not used, in the form of the key of sample.
func (b *Baseline) newKey(sample history.Input) string {
	key := sampleKey(sample)
	if renumbered, ok := b.keyNumbers.renumber(key); ok {
		return renumbered
	}
	return key // the workload has fixed keys, and the store may know no others
}

// newValue returns a value like sample that the run has not used. Amounts need not be unique, and stay as they are.
func (b *Baseline) newValue(sample history.Value) history.Value {
	if b.clients.Object == history.OnCounter || b.clients.Object == history.OnBank {
		return sample
	}
	value, _ := b.valueNumbers.renumber(string(sample))
	return history.Value(value)
}

// newTransaction returns a transaction that reads key, and then updates it if sample has an update.
func (b *Baseline) newTransaction(sample history.Input, key string) history.Input {
	micros := []history.Micro{{F: history.Read, Key: key}}
	for m := range sample.Value.Micros() {
		if m.F != history.Read {
			micros = append(micros, history.Micro{F: m.F, Key: key, Value: b.newValue(m.Value)})
			break
		}
	}
	return history.Input{F: history.Txn, Value: history.Transaction(micros...)}
}

// complete takes in the result of the open step. It reports whether the script has come further than ever before.
func (s *script) complete(b *Baseline, op history.Op) (progressed bool) {
	s.isOpen = false
	current := s.steps[s.at]

	switch {
	case s.survey != nil:
		s.survey.complete(b, s, op)
		return true
	case current.needsOnlyAnswer && !b.sharing.timedOut(op):
		s.at++
	case current.mayFail && op.Outcome != history.OK:
		s.at++
	case current.mayBeFull:
		b.restrictions.limitsKeys = b.restrictions.limitsKeys || !hadEffect(op)
		s.at++
	case current.isForced:
		b.canFreeLocks = op.Outcome == history.OK
		s.at++
	case s.testsOldLock():
		s.completeOldLock(b, op)
	case op.In.F == history.Follow && op.Outcome == history.OK:
		return s.completeWatch(op)
	case hadEffect(op) && !s.isStale(op):
		s.learn(op)
		s.steps[s.at].succeededAt = op.End
		s.at++
	default:
		s.fail(b, op)
	}
	return s.noteProgress()
}

// isStale reports whether op, the result of the open step, is a read that had to show the script's update, and did not.
func (s *script) isStale(op history.Op) bool {
	switch {
	case !s.steps[s.at].needsNewValue || op.Outcome != history.OK:
		return false
	case op.In.F == history.Poll:
		return s.offset != history.Absent && op.Out.Value == history.List()
	default:
		return slices.Contains(s.oldValues, op.Out.Value)
	}
}

// noteProgress reports whether the script has come further than ever before. If so, its failures are forgotten.
// Otherwise a store that fails only now and then would have ever fewer tries for each later step.
func (s *script) noteProgress() (progressed bool) {
	if s.at <= s.furthest {
		return false
	}
	s.furthest, s.failures = s.at, 0
	return true
}

// learn records what the later steps need to know of an operation that had an effect.
func (s *script) learn(op history.Op) {
	if !op.In.ReadOnly() {
		s.hasUpdated, s.updatedAt = true, op.End
	}
	if !s.hasUpdated {
		s.oldValues = append(s.oldValues, op.Out.Value)
	}

	switch op.In.F {
	case history.Write, history.CAS:
		s.value, s.revision = op.In.Value, op.Out.Revision
	case history.Read:
		s.value = op.Out.Value
	case history.Acquire:
		s.value = cmp.Or(op.Out.Value, op.In.Value) // a token, or else the owner
	case history.Append:
		s.offset = op.Out.Value
	}

	// A watch that waits for a later revision would not deliver this change, and one that keeps failing may wait for
	// changes that have been compacted. Both start again just before the change.
	if s.watch != nil && s.revision > 0 && (s.watch.cursor.After >= s.revision || s.failures >= firstRestartAt) {
		s.watch.cursor.After = s.revision - 1
	}
}

// completeWatch takes in a successful operation of a lasting watch, which must reach the script's own change.
func (s *script) completeWatch(op history.Op) (progressed bool) {
	before := s.watch.cursor.After
	s.watch.cursor = cursorAfter(op)

	for change := range op.Out.Value.Changes() {
		if change.Key == s.key || s.revision > 0 && change.Revision >= s.revision {
			s.at++
			return s.noteProgress()
		}
	}
	if hadEffect(op) && s.watch.cursor.After > before {
		return true // it is catching up
	}

	s.noteFailure(op)
	if s.revision > 0 && s.watch.cursor.After >= s.revision { // the change itself has been compacted
		s.restart()
	}
	return false
}

// completeOldLock takes in an operation on a lock of the workload's, whose refusal may be right. A lock that may still be
// held is freed first, as the workload itself does with one that is stuck. If the store never allows that, the script
// gives up. New keys test the same operations without such doubts.
func (s *script) completeOldLock(b *Baseline, op history.Op) {
	isLease, isRefused := b.clients.Object == history.OnLease, op.Outcome == history.Failed
	isAcquire := op.In.F == history.Acquire
	isStillHeld := isAcquire && isRefused && s.mayBeHeld

	switch {
	case s.mustFree && isRefused: // then it should not be held
		s.mustFree = false
		s.fail(b, op)
	case s.mustFree && op.Outcome == history.OK:
		s.mustFree, s.mayBeHeld = false, false
	case op.Outcome == history.OK:
		s.learn(op)
		s.at++
		s.mayBeHeld, s.mayBeReleased = false, false
	case isRefused && !isAcquire && isLease && b.clients.OnVirtualTime: // it may have expired, but not every time
		s.fail(b, op)
		s.at--
		s.mayBeHeld = true
	case isRefused && !isAcquire && (isLease || s.mayBeReleased):
		s.at++
		s.mayBeHeld = true // if the refusal had another reason
	case isStillHeld && b.canFreeLocks:
		s.mustFree = true
	case isStillHeld && !(isLease && b.clients.OnVirtualTime): // on a real clock, a lease may take too long to expire
		s.at = len(s.steps)
	default:
		s.mayBeHeld = s.mayBeHeld || isAcquire && !isRefused
		s.mayBeReleased = s.mayBeReleased || !isAcquire && !isRefused
		s.fail(b, op)
	}
}

// fail takes in an operation without an effect, and decides where and how the script goes on.
func (s *script) fail(b *Baseline, op history.Op) {
	isStale := s.isStale(op)
	s.noteFailure(op)
	s.isWithinLag = isStale && op.Start < s.updatedAt+b.clients.Lag

	// A node that says that only the leader serves a request has answered all that it can.
	if op.EndedWith(history.NotLeader) {
		s.steps[s.at].node = ""
	}
	if s.steps[s.at].node == "" && op.Outcome != history.OK {
		s.via = (s.via + 1) % len(b.clients.Nodes)
	}

	// Starting over would not help a watch that only lags, nor a lock that the script itself may hold. A read that lags
	// gets one new start, because a late write of the workload's may have brought the old value back.
	isLagging := op.In.F == history.Watch && op.Outcome == history.OK || isStale && s.failures > firstRestartAt
	hasDoubled := s.failures >= firstRestartAt && s.failures&(s.failures-1) == 0
	if hasDoubled && !isLagging && !s.testsOldLock() {
		s.restart()
	}
}

func (s *script) noteFailure(op history.Op) {
	s.lastFailure, s.failedStep, s.isWithinLag = op, s.steps[s.at], false
	s.due = op.End + min(pauseMin<<min(s.failures, 10), pauseMax)
	s.failures++
}

func (s *script) restart() {
	s.at, s.key, s.value, s.revision = 0, "", history.Absent, 0
	s.hasUpdated, s.oldValues, s.offset = false, nil, history.Absent
}

func (s *script) testsOldLock() bool {
	return s.oldKey != "" && slices.ContainsFunc(s.steps, func(st step) bool { return st.kind.is(history.Acquire) })
}

// lastSuccess returns when the script last had an effect with an operation that would have met the demand of a step.
func (s *script) lastSuccess(failed step) (at time.Duration) {
	for _, other := range s.steps {
		if other.kind == failed.kind && (failed.node == "" || other.node == failed.node) {
			at = max(at, other.succeededAt)
		}
	}
	return at
}

// gap describes the step that last failed. until is when the probe stopped trying.
func (s *script) gap(b *Baseline, until time.Duration) Gap {
	failed := s.failedStep

	var what checker.Kind
	switch {
	case failed.needsOnlyAnswer:
		what = Silent
	case failed.kind.isWatch():
		what = MuteWatch
	case failed.needsNewValue && s.lastFailure.Outcome == history.OK:
		what = StaleNode
	case failed.kind.isReadOnly() && s.oldKey != "" && failed.node == "":
		what = Unreadable
	default:
		what = NoEffect
	}

	gap := newGap(what, s.lastFailure, s.failures, until)
	if what == NoEffect {
		gap.Function = string(failed.kind)
	}
	if what == NoEffect && s.oldKey == "" {
		gap.LastSuccess = b.lastSuccess(failed.kind, failed.node)
	}
	if what == NoEffect || what == Unreadable {
		gap.LastSuccess = max(gap.LastSuccess, s.lastSuccess(failed))
	}
	if failed.node != "" {
		gap.Nodes = []history.NodeID{failed.node}
	}
	if s.oldKey != "" {
		gap.Keys, gap.KeyCount = []string{s.oldKey}, 1
	}

	// Some stores let only the connection that holds a lock release it, and a client replaces its connection after a
	// failure.
	isRefused := s.lastFailure.Outcome == history.Failed
	gap.Unclear = gap.Unclear || isRefused && s.testsOldLock()
	gap.MayBeFull = isRefused && s.oldKey != "" && failed.kind.stores()
	return gap
}
