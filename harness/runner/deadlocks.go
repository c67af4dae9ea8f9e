package runner

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/base/gostack"
	"senkei/internal/base/textfmt"
)

// This file looks for a deadlocked node where no request would show it. A client library that finds the leader by itself
// avoids such a node, and if the store reports no leader, the polls may ask no more than whether a port is open. So at the
// end of a simulated run, Senkei watches the goroutines that wait for a lock.
//
// A wait that never ends proves no broken promise: the lock may guard something that nobody needs any more. So it leaves the
// run undecided, or names the suspect of an outage that the history shows.

const (
	// lockWatchInterval is the time between two looks at the goroutines, and lockWatchMin how long they are watched at least.
	lockWatchInterval = 500 * time.Millisecond
	lockWatchMin      = 5 * time.Second
	// lockWaitsNamed bounds the functions that a note names.
	lockWaitsNamed = 3
)

// lockWait is a goroutine that waits for a mutex.
type lockWait struct {
	program   int // the position among the node's programs
	goroutine int
	caller    gostack.Frame // the innermost in the store's own code
}

// checkForDeadlocks notes each node on which some goroutine waits for a lock from now until the deadline. If none waits,
// it returns at once.
func (r *run) checkForDeadlocks(ctx context.Context, deadline time.Duration) error {
	reader, err := cluster.As[traits.StackReader](r.cluster)
	if err != nil || r.test.Direct || r.poller.leaders || r.hasDownNodes() {
		return nil
	}

	nodes := withoutNodes(r.test.Nodes, r.outcome.Crashed)
	waits := make([][]lockWait, len(nodes))
	for i, n := range nodes {
		waits[i] = findLockWaits(reader.Stacks(n))
	}

	began := r.cluster.Now()
	deadline = max(deadline, began+lockWatchMin)
	isWaiting := func(waits []lockWait) bool { return len(waits) > 0 }
	for slices.ContainsFunc(waits, isWaiting) && r.cluster.Now() < deadline {
		if err := r.wait(ctx, phaseSoaking, r.cluster.Now()+lockWatchInterval); err != nil {
			return err
		}
		for i, n := range nodes {
			if isWaiting(waits[i]) {
				current := findLockWaits(reader.Stacks(n))
				waits[i] = slices.DeleteFunc(waits[i], func(w lockWait) bool { return !slices.Contains(current, w) })
			}
		}
	}

	for i, n := range nodes {
		if isWaiting(waits[i]) {
			r.noteDeadlock(n, waits[i], began)
		}
	}
	return nil
}

// findLockWaits returns the goroutines in a node's tracebacks that wait for a mutex, the oldest first.
func findLockWaits(tracebacks []string) (waits []lockWait) {
	for program, text := range tracebacks {
		for _, g := range gostack.Parse(text) {
			if own := g.Stack.Own(); g.WaitsForMutex() && len(own) > 0 {
				waits = append(waits, lockWait{program, g.ID, own[0]})
			}
		}
	}
	slices.SortStableFunc(waits, func(a, b lockWait) int { return cmp.Compare(a.goroutine, b.goroutine) })
	return waits
}

// noteDeadlock records the waits of node n that have lasted since the given time.
func (r *run) noteDeadlock(n history.NodeID, waits []lockWait, since time.Duration) {
	var functions []string
	for _, w := range waits {
		if name := w.caller.Name(); !slices.Contains(functions, name) {
			functions = append(functions, name)
		}
	}
	text := fmt.Sprintf("%s may be deadlocked: with no fault in force, %s waited for a lock from %.1f s to %.1f s, in %s",
		n, textfmt.Count(len(waits), "goroutine"), since.Seconds(), r.cluster.Now().Seconds(),
		textfmt.JoinFirst(functions, lockWaitsNamed))

	// A correct store may hold a lock for as long as it tries to reach a peer, and a crashed one never answers.
	// With a status request, the polls show whether the node itself hangs.
	if len(r.outcome.Crashed) > 0 {
		text += ". If it only waits for a crashed node, add a `leader` section to the description, by which Senkei asks each node instead"
	}
	r.note(record.SymptomNote, text)
}
