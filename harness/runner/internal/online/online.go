// Package online checks a history while it is being recorded, so that a run can report a violation early.
// Its findings are only warnings: the verdict is computed afterwards, from the whole history.
package online

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"senkei/checker"
	"senkei/checker/promise"
	"senkei/harness/runner/loop"
	"senkei/history"
)

const (
	// queueMax is the maximum number of history checks that can wait for their turn. While the queue is full,
	// further checks are skipped.
	queueMax = 64
	// heldOpsMax bounds the memory of a Checker, by limiting the number of operations that it holds. There
	// are two separate budgets of this size: one for Checker.keys, and one for the snapshots that wait to be
	// checked.
	heldOpsMax = 1 << 16
	// A Checker keeps retired keys while it holds at most retiredOpsMax operations. Clients read the latest keys again
	// after a recovery, and that is where a lost write shows.
	retiredOpsMax = heldOpsMax / 8
	// heldTransactionsMax limits how many transactions a Checker holds in memory. It is higher than the limit
	// for other operations (heldOpsMax). Those are checked key by key, and can be dropped once the workload is
	// done with their key. Transactions span keys, so each check needs all of them since the start of the run.
	heldTransactionsMax = 1 << 18
	// checkEvery is the minimum number of operations between two checks of a key.
	checkEvery = 16
	// checkTimeout and checkMemoryBytes bound one check.
	checkTimeout     = time.Second
	checkMemoryBytes = 64 << 20
	// After each check, the checker pauses for pauseFactor times as long as the check took. It therefore uses
	// at most a quarter of one processor, and leaves the rest to the nodes.
	pauseFactor = 3
)

// Violation identifies a key whose history was found invalid.
type Violation struct {
	Key string
	// The time at which the offending operation ended, on the cluster's clock. The offending operation is the
	// one that the checker could not place in any legal order.
	At time.Duration
}

// Checker checks the history of each key during a run, so that the user learns of a violation early.
//
// It checks a key only at moments when the key has no open operations. Every prefix of a linearizable history
// is linearizable, so later operations cannot undo a violation found at such a moment.
//
// The run's main loop never waits for the Checker. If the Checker is too busy, a check is skipped. A check
// that reaches no verdict is ignored.
type Checker struct {
	keys    map[string]*activeKey // owned by the loop's goroutine; nil values mark dropped keys
	held    int                   // number of operations in keys
	heldMax int
	// recent lists the retired keys that are still held, the oldest first.
	recent []string
	// openTxns holds the transactions that have not completed yet. Each check must include them, because
	// other transactions may already have read their writes. The map is nil if the property is checked per
	// key.
	openTxns map[history.Process]history.Op
	retired  func(key string) bool
	queue    chan snapshot
	queued   atomic.Int64 // operations queued or being checked

	// The function that checks one snapshot of a history. It is nil if the property cannot be checked online.
	check   func(ctx context.Context, key string, h history.History, lim checker.Limits) checker.Verdict
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu    sync.Mutex
	found []Violation // not yet returned by Take
}

// activeKey holds the operations of one key, until the Checker drops the key (see Start).
type activeKey struct {
	ops     []history.Op // in order of completion
	open    int
	checkAt int // length of ops at which the next check is due
	retired bool
}

// snapshot is the part of the history that one check examines.
//
// If the property is checked per key, a snapshot holds one key's operations, and is taken only when none of
// them is open. For a transactional workload, it holds all transactions, and may be taken at any time.
type snapshot struct {
	key  string
	ops  []history.Op
	open []history.Op
}

// The history method converts the snapshot to a History, sorted by Op.Invoke. It includes the transactions that
// are still open, because other transactions may already have read their writes.
func (s snapshot) history() history.History {
	var all []history.Op
	// The checker must be free to order an open transaction anywhere. Give each one a process of its own, so
	// that no process order constrains it. Also move its invocation to the start of the history, so that no
	// real-time order constrains it.
	for i, op := range s.open {
		op.Process, op.Invoke = history.Process(math.MaxInt32-i), i
		all = append(all, op)
	}
	for _, op := range s.ops {
		op.Invoke += len(s.open)
		if op.Complete != history.Never {
			op.Complete += len(s.open)
		}
		all = append(all, op)
	}
	slices.SortFunc(all, func(a, b history.Op) int { return cmp.Compare(a.Invoke, b.Invoke) })
	return history.History{Ops: all}
}

// Start starts checking the property p. The caller must close the returned Checker. Unless p is a
// checker.Keyed or a promise.Transactions, the Checker does nothing.
//
// The optional callback retired reports whether the workload is done with a key, apart from a final read.
// The Checker then checks that key after each operation, unless it is too busy, and forgets it once it needs the room.
//
// To save memory, the Checker holds at most heldOpsMax operations (heldTransactionsMax for transactions). If
// a new operation exceeds that limit, the Checker forgets the operation's key.
func Start(ctx context.Context, p checker.Property, retired func(key string) bool) *Checker {
	ctx, cancel := context.WithCancel(ctx)
	c := &Checker{
		keys: map[string]*activeKey{}, heldMax: heldOpsMax, retired: retired,
		queue: make(chan snapshot, queueMax), cancel: cancel,
	}
	if retired == nil {
		c.retired = func(string) bool { return false }
	}
	switch p := p.(type) {
	case checker.Keyed:
		c.check = p.CheckKey
	case promise.Transactions:
		c.openTxns, c.heldMax = map[history.Process]history.Op{}, heldTransactionsMax
		c.check = func(ctx context.Context, _ string, h history.History, lim checker.Limits) checker.Verdict {
			return p.CheckAssumingCrashes(ctx, h, lim)
		}
	default:
		return c
	}
	c.running.Go(func() { c.run(ctx) })
	return c
}

// teeRecorder is a Recorder that also forwards operations to an online checker.
type teeRecorder struct {
	*history.Recorder
	online *Checker
}

// Watch wraps r so that c sees every recorded operation.
func (c *Checker) Watch(r *history.Recorder) loop.Recorder {
	if c.check == nil {
		return r
	}
	return teeRecorder{r, c}
}

func (r teeRecorder) Invoke(p history.Process, n history.NodeID, in history.Input, now time.Duration) error {
	err := r.Recorder.Invoke(p, n, in, now)
	if err == nil {
		r.online.noteInvocation(in.Key)
		if r.online.openTxns != nil {
			r.online.openTxns[p] = history.Op{
				Process: p, Node: n, In: in, Complete: history.Never, Start: now, End: now,
			}
		}
	}
	return err
}

func (r teeRecorder) Complete(
	p history.Process, out history.Output, outcome history.Outcome, errText string, now time.Duration,
) (history.Op, error) {
	op, err := r.Recorder.Complete(p, out, outcome, errText, now)
	if err == nil {
		r.online.noteCompletion(op)
	}
	return op, err
}

// Close cancels any check in progress and waits for it to return.
func (c *Checker) Close() {
	c.cancel()
	c.running.Wait()
}

// noteInvocation notes that an operation of the key is open.
func (c *Checker) noteInvocation(key string) {
	k, known := c.keys[key]
	if !known {
		k = &activeKey{checkAt: checkEvery}
		c.keys[key] = k
	}
	if k != nil {
		k.open++
	}
}

// noteCompletion records a finished operation, and queues a check of its key if a check is due. An operation with an
// unknown outcome counts as finished. That is safe, because the check allows such an operation to take effect at any
// later time.
func (c *Checker) noteCompletion(op history.Op) {
	key := op.In.Key
	k := c.keys[key]
	if k == nil {
		return
	}
	k.open--
	delete(c.openTxns, op.Process)
	k.ops = append(k.ops, op)
	c.held++
	retired := k.open == 0 && c.retired(key)
	checkable := k.open == 0 || c.openTxns != nil
	due := checkable && len(k.ops) >= k.checkAt
	if retired || due {
		c.offer(key, k)
	}
	if retired && !k.retired {
		k.retired = true
		c.recent = append(c.recent, key)
	}
	for len(c.recent) > 0 && c.held > min(retiredOpsMax, c.heldMax) {
		c.forget(c.recent[0])
		c.recent = c.recent[1:]
	}
	if c.held > c.heldMax {
		c.forget(key)
	}
}

// forget drops a key for good, because a part of its history could look invalid.
func (c *Checker) forget(key string) {
	if k := c.keys[key]; k != nil {
		c.held -= len(k.ops)
		c.keys[key] = nil
	}
}

// offer queues a snapshot of the key's operations for checking. It does nothing if the queue has no room.
//
// The snapshot shares the backing array of k.ops. That is safe because k.ops is append-only.
func (c *Checker) offer(key string, k *activeKey) {
	n := len(k.ops)
	if c.queued.Load()+int64(n) > int64(c.heldMax) {
		return
	}
	select {
	case c.queue <- snapshot{key: key, ops: k.ops[:n:n], open: slices.Collect(maps.Values(c.openTxns))}:
		c.queued.Add(int64(n))
		// Each check starts from the beginning of the key's history. So let the history grow by more than a
		// quarter before the next check. All the checks together then cost only a small multiple of the last
		// one.
		k.checkAt = n + checkEvery + n/4
	default:
	}
}

// Take returns the violations found since the previous call.
func (c *Checker) Take() []Violation {
	c.mu.Lock()
	defer c.mu.Unlock()
	found := c.found
	c.found = nil
	return found
}

func (c *Checker) run(ctx context.Context) {
	violated := map[string]bool{}
	for {
		var s snapshot
		select {
		case s = <-c.queue:
		case <-ctx.Done():
			return
		}
		began := time.Now()
		if !violated[s.key] && c.checkSnapshot(ctx, s) {
			violated[s.key] = true
		}
		c.queued.Add(-int64(len(s.ops)))
		select {
		case <-time.After(pauseFactor * time.Since(began)):
		case <-ctx.Done():
			return
		}
	}
}

// checkSnapshot checks a snapshot against the property. If the verdict is Invalid, it records a Violation and
// returns true.
func (c *Checker) checkSnapshot(ctx context.Context, s snapshot) bool {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	v := c.check(ctx, s.key, s.history(), checker.Limits{MemoryBytes: checkMemoryBytes})
	if v.Status != checker.Invalid {
		return false
	}
	at := s.ops[len(s.ops)-1].End
	if core := checker.CoreOf(v.Evidence); core != nil {
		at = core.Culprit.End
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.found = append(c.found, Violation{Key: s.key, At: at})
	return true
}
