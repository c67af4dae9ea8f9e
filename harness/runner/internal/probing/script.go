package probing

import (
	"cmp"
	"slices"
	"time"

	"senkei/harness/record/recovery"
	"senkei/history"
	"senkei/workloads"
)

// script is a sequence of steps on one key. Earlier steps prepare the later ones. For a register, it is:
//
//	read, write 312, compare-and-set 312 to 313, read, delete, read
//
// A step that is not met is repeated. If that does not help, the script starts over, because the preparation may have
// been undone: a write of unknown outcome may have landed between the write and the compare-and-set.
type script struct {
	steps []step
	// oldKey is the key of the workload that the script tests. If it is empty, each start takes a new key.
	oldKey string
	// watch is the lasting watch that the script tests, if any.
	watch *watch
	// survey is set if the script only finds out whether the nodes share a request.
	survey *sharing
	// avoidsPast is set if the script asks for the revision of its own change, in place of the workload's.
	avoidsPast bool

	at       int              // the position of the next step
	furthest int              // the highest value that at has had
	via      int              // the position in Clients.Nodes of the node that gets the steps for any node
	sender   workloads.Client // of the latest request
	isOpen   bool
	due      time.Duration
	keyState

	// dequeuesDue is the most dequeues that precede the next attempt at an enqueue. They end once the queue is empty.
	dequeuesDue int
	// hasRoom is set if the first of them found nothing, so that the queue was not full.
	hasRoom bool

	failures    int // since the script last came further
	hangs       int // how many of the latest of them were timeouts, or watches that delivered nothing
	refusals    int // of transfers, in all; each makes the script take another sample
	lastFailure history.Op
	failedAt    int // the position of its step
	// isWithinLag is set if the latest failure was a stale read that the store's promise still allowed.
	isWithinLag bool
	// hasLostAnswer is set once an operation has had an unknown outcome.
	hasLostAnswer bool
	// gap is set once the probe has given up on the script; see [Probe.Stop].
	gap *recovery.Gap
	// crossChecks counts the further failures of the step at which it gave up.
	crossChecks int
}

// keyState is what a script has learned about its key since it last started.
type keyState struct {
	key       string
	value     history.Value   // the value of the register, or the token of the lock
	revision  uint64          // of the latest change
	offset    history.Value   // of the entry that the script has appended to a log, if the store returned it
	updatedAt time.Duration   // when the latest update ended, or 0
	oldValues []history.Value // the results of the reads before the first update, and the values swapped out since
	mustFree  bool            // the lock may be held, so that a forced release precedes the step
}

const (
	// The pause after a failure doubles from pauseMin to pauseMax.
	pauseMin, pauseMax = 10 * time.Millisecond, time.Second
	// A script starts over at this many failures, and whenever their number has doubled again. The time for each
	// attempt thus grows, until it is enough for a store that lags.
	firstRestartAt = 4
	// dequeuesMax bounds script.dequeuesDue. One is too few, because enqueues that timed out may still wait for room.
	dequeuesMax = 100
)

func (s *script) isDone() bool { return s.at >= len(s.steps) }

func (s *script) isFailing() bool { return s.failures > 0 && !s.isWithinLag }

func (s *script) restart() { s.at, s.keyState = 0, keyState{} }

// forcesRelease reports whether the next request is a release by another client than the lock's holder. The workload
// frees a stuck lock in the same way.
func (s *script) forcesRelease() bool {
	return s.mustFree || s.steps[s.at].function == history.Release && s.steps[s.at].demand == anyResult
}

// complete takes in the result of the open step. It reports whether the script has come further than ever before.
func (s *script) complete(b *Baseline, op history.Op) (progressed bool) {
	current, old, isOK := &s.steps[s.at], b.keys[s.oldKey], op.Outcome == history.OK
	if old != nil {
		old.countHolders(op)
	}
	if s.forcesRelease() && isOK {
		b.canFreeLocks = true
	}

	switch {
	case s.survey != nil:
		progressed = s.completeTurn(b, op)
	case s.mustFree:
		s.mustFree = false
	case isOK && op.In.F == history.Follow:
		progressed = s.completeWatch(b, op)
	case isOK && op.In.F == history.Poll && old != nil && nextPage(op, old.length) > current.page && s.updatedAt == 0:
		current.page, progressed = nextPage(op, old.length), true
	case isOK && current.form == pastRange && !hadEffect(op) && !s.avoidsPast: // the revision is compacted
		s.avoidsPast = true
	case s.watch != nil && op.EndedWith(history.Compacted) && s.watch.cursor.After+1 < s.revision:
		s.watch.cursor.After = s.revision - 1
	case s.isMetBy(op):
		s.learn(op)
		current.succeededAt = op.End
		s.at++
	default:
		s.fail(b, op)
	}

	// Without this, a store that fails only now and then would have ever fewer tries for each later step.
	if progressed || s.at > s.furthest {
		s.furthest, s.failures, s.hangs = max(s.furthest, s.at), 0, 0
		return true
	}
	return false
}

// isMetBy reports whether op meets the demand of the open step.
func (s *script) isMetBy(op history.Op) bool {
	switch d := s.steps[s.at].demand; {
	case op.Outcome != history.OK:
		return d == anyResult || s.steps[s.at].repeat != nil && isRoutineRefusal(op)
	case d == effect:
		return hadEffect(op)
	case d == noValue:
		return op.Out.Value == history.Absent
	case d == newValue && op.In.F == history.Poll:
		return s.offset == history.Absent || op.Out.Value != history.List()
	case d == newValue:
		return !slices.Contains(s.oldValues, op.Out.Value)
	default:
		return true
	}
}

// learn records what the later steps need to know of an operation.
func (s *script) learn(op history.Op) {
	switch {
	case !hadEffect(op):
		return
	case !op.In.ReadOnly():
		s.updatedAt = op.End
	case s.updatedAt == 0:
		s.oldValues = append(s.oldValues, op.Out.Value)
	}

	switch op.In.F {
	case history.Write, history.CAS:
		s.value, s.revision = op.In.Value, op.Out.Revision
		if op.In.F == history.CAS {
			s.oldValues = append(s.oldValues, op.In.Expect)
		}
	case history.Read:
		s.value = op.Out.Value
	case history.Acquire:
		s.value = cmp.Or(op.Out.Value, op.In.Value) // a token, or else the owner
	case history.Append:
		s.offset = op.Out.Value
	}

	// A watch that waits for a later revision would not deliver this change.
	if s.watch != nil && s.revision > 0 && (s.watch.cursor.After >= s.revision || s.avoidsPast) {
		s.watch.cursor.After = s.revision - 1
	}
}

// completeDequeue takes in a dequeue that was to make room for an enqueue.
func (s *script) completeDequeue(op history.Op) {
	if hadEffect(op) {
		s.dequeuesDue--
		return
	}

	s.hasRoom = s.dequeuesDue == dequeuesMax && op.Outcome == history.OK
	s.dequeuesDue = 0
}

// completeTurn takes in an operation of a survey. A node that fails drops out, and the others start over.
func (s *script) completeTurn(b *Baseline, op history.Op) (progressed bool) {
	s.survey.add(op)
	switch n := s.steps[s.at].node; {
	case op.Outcome == history.OK:
		s.learn(op)
		s.at++
	case b.clients.timedOut(op) && (s.survey.hasFollowers() || s.failures == 0):
		// One answer may get lost. And where followers are known to refuse, they must not hang.
		s.noteFailure(b, op)
		s.restart()
	default:
		// A held lock is refused just as a follower would refuse it, so the history of locks seldom has a streak. It is
		// evidence enough that this node and another one both served before any fault could move the lead.
		servedWithOthers := s.survey.earlyServers[n] && len(s.survey.earlyServers) > 1
		isLock := op.In.F == history.Acquire || op.In.F == history.Release
		if isLock && servedWithOthers && !b.clients.timedOut(op) {
			s.survey.isShared = true
		}

		s.steps = slices.DeleteFunc(s.steps, func(st step) bool { return st.node == n })
		s.restart()
		s.furthest = 0
		return true
	}
	return false
}

// completeWatch takes in a successful operation of a lasting watch, which must reach the script's own change.
func (s *script) completeWatch(b *Baseline, op history.Op) (isCatchingUp bool) {
	before := s.watch.cursor.After
	s.watch.cursor = cursorAfter(op)

	for change := range op.Out.Value.Changes() {
		if change.Key == s.key || s.revision > 0 && change.Revision >= s.revision {
			s.at++
			return false
		}
	}
	if hadEffect(op) && s.watch.cursor.After > before {
		return true
	}

	s.noteFailure(b, op)
	if s.revision > 0 && s.watch.cursor.After >= s.revision { // the change itself has been compacted
		s.restart()
	}
	return false
}

// fail takes in an operation that did not meet its step, and decides where and how the script goes on.
func (s *script) fail(b *Baseline, op history.Op) {
	s.noteFailure(b, op)
	current, old := &s.steps[s.at], b.keys[s.oldKey]
	isLagging := current.isReadOnly() && op.Outcome == history.OK
	s.isWithinLag = isLagging && !current.isWatch() && op.Start < s.updatedAt+b.clients.Lag

	// A node that says that only the leader serves a request has answered all that it can.
	if op.EndedWith(history.NotLeader) {
		current.node = ""
	}
	if current.node == "" && (op.Outcome != history.OK || s.gap != nil) {
		s.via = (s.via + 1) % len(b.clients.Nodes)
	}

	// Chance can also fail the last updates of a key, so the history alone does not show that it is full.
	isOldUpdate := current.stores() && (old != nil || current.form == wideTxn) && s.failures >= len(b.clients.Nodes)
	if isOldUpdate && old != nil && old.earlyFailedUpdates >= recovery.FailuresMin && op.In.F != history.Acquire {
		b.limitsKeys = true
	}

	// The workload may have left a bounded queue full, and its producers may wait for room in place of a refusal.
	if op.In.F == history.Enqueue && old != nil && s.gap == nil && !s.hasRoom && len(b.stepsOf(history.Dequeue)) > 0 {
		s.dequeuesDue = dequeuesMax
	}

	// A lock that the script itself has acquired is no exemption, unless its holder has left after a lost answer.
	mayBeStuck := old != nil && old.holders > 0 && (s.furthest == 0 || s.hasLostAnswer)
	mayBeHeld := mayBeStuck && op.In.F == history.Acquire && op.Outcome == history.Failed
	canAwaitExpiry := b.clients.Object == history.OnLease && b.clients.OnVirtualTime
	hasDoubled := s.failures >= firstRestartAt && s.failures&(s.failures-1) == 0

	// Repeating such a request would only show that it works on an empty key.
	mayHaveEmptiedKey := op.Outcome == history.Unknown && (op.In.F == history.Delete || op.In.F == history.Drain)

	// A cross-check does not start over by itself. But an update whose answer was lost may have taken the lock or swapped
	// the value, and every node would then rightly refuse to do so again.
	isConditional := slices.Contains([]history.Func{history.Acquire, history.Release, history.CAS, history.Dequeue}, op.In.F)
	mayBlockRepeats := op.Outcome == history.Unknown && isConditional

	// The compare-and-set has met an empty key, and a description need not have a rule for that answer.
	write := b.stepsOf(history.Write)
	needsValue := current.form == mismatchedCAS && s.updatedAt == 0 && s.gap == nil && len(write) > 0

	switch {
	case needsValue:
		s.steps = slices.Insert(s.steps, s.at, write...)
		s.failedAt++
	case mayBeHeld && b.canFreeLocks:
		s.mustFree = true
	case mayBeHeld && !canAwaitExpiry, isOldUpdate && b.limitsKeys: // new keys have tested the same requests
		s.at = len(s.steps)
	case isLagging && (current.isWatch() || s.failures > firstRestartAt):
		// It only needs time. A read gets one new start, because a late write may have brought the old value back.
	case (hasDoubled || mayHaveEmptiedKey) && s.gap == nil, mayBlockRepeats && s.gap != nil:
		s.restart()
	}
}

func (s *script) noteFailure(b *Baseline, op history.Op) {
	s.lastFailure, s.failedAt, s.isWithinLag = op, s.at, false
	s.due = op.End + min(pauseMin<<min(s.failures, 10), pauseMax)
	s.failures++
	s.hasLostAnswer = s.hasLostAnswer || op.Outcome == history.Unknown
	if op.In.F == history.Transfer {
		s.refusals++
	}

	if b.clients.timedOut(op) || s.steps[s.at].isWatch() && op.Outcome == history.OK {
		s.hangs++
	} else {
		s.hangs = 0
	}
}
