package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/internal/stacktrace"
	"senkei/history"
	"senkei/internal/base/errmark"
	"senkei/internal/base/logline"
)

// This file holds helpers that let a runtime act on several nodes at once and wait for them. To bring a
// cluster up, a runtime starts the nodes with [Start], waits for each one with [Serves], and then joins them
// with [Form].

// Each calls "do" concurrently for every node in ids, so a failure on one node does not hold up the others.
// verb names the action, such as "kill". Errors are prefixed with that verb and the node's ID.
func Each[N any](verb string, ids []history.NodeID, nodes map[history.NodeID]N, do func(N) error) error {
	return SideBySide(ids, func(id history.NodeID) error {
		n, ok := nodes[id]
		if !ok {
			return fmt.Errorf("%s %q: not a node of this cluster", verb, id)
		}
		if err := do(n); err != nil {
			return fmt.Errorf("%s %s: %w", verb, id, err)
		}
		return nil
	})
}

// SideBySide calls "do" concurrently for each element of the slice. It joins the errors in the order of the
// elements.
func SideBySide[T any](all []T, do func(T) error) error {
	_, err := Gather(all, func(one T) (struct{}, error) { return struct{}{}, do(one) })
	return err
}

// Gather is like SideBySide, but also returns the result of each call. The results are in the order of the elements,
// and include those of the calls that failed.
func Gather[T, R any](all []T, do func(T) (R, error)) ([]R, error) {
	results, failed := make([]R, len(all)), make([]error, len(all))
	var running sync.WaitGroup
	for i, one := range all {
		running.Go(func() { results[i], failed[i] = do(one) })
	}
	running.Wait()
	return results, errors.Join(failed...)
}

const (
	// readyTimeout is how long a node may take to become ready. Initializing a database on a busy
	// machine can take minutes.
	readyTimeout      = 3 * time.Minute
	readyPollInterval = 10 * time.Millisecond
	// After slowStartTime, a cluster's first start is polled only at slowPollInterval. In a simulation, the polls are most
	// of the cost of a node that waits for ever, such as a single one that wants peers.
	slowStartTime, slowPollInterval = 10 * time.Second, 500 * time.Millisecond
	// attemptTimeout limits each attempt that [Poll] makes. It must be longer than the time that a node needs
	// to handle a request. Otherwise Poll could abandon a request that is still in progress, and the
	// abandoned request could take effect after a later one.
	attemptTimeout = 3 * time.Second
)

// StopGrace is how long a node may take to exit after it has received its stop signal. After that time the node is
// killed, as with "docker stop".
const StopGrace = 10 * time.Second

// Start starts the nodes concurrently. If one node fails, Start stops waiting for the others, because they may need the
// failed node in order to become ready.
func Start[N any](
	ctx context.Context, ids []history.NodeID, nodes map[history.NodeID]N, start func(context.Context, N) error,
) error {
	waiting, giveUp := context.WithCancel(ctx)
	defer giveUp()
	return Each("start", ids, nodes, func(n N) error {
		err := start(waiting, n)
		abandoned := waiting.Err() != nil && ctx.Err() == nil
		if abandoned && errors.Is(err, context.Canceled) {
			return nil // cancelled only because another node failed
		}
		if err != nil {
			giveUp()
		}
		return err
	})
}

// StartInOrder is like [Start], but if sys asks for an order, it starts the nodes in those stages.
func StartInOrder[N any](
	ctx context.Context, sys cluster.System, ids []history.NodeID, nodes map[history.NodeID]N,
	start func(context.Context, N) error,
) error {
	ctx = withFirstStart(ctx)
	ordered, err := cluster.SystemAs[traits.StartOrderer](sys)
	if err != nil {
		return Start(ctx, ids, nodes, start)
	}
	for _, stage := range ordered.StartOrder(ids) {
		if err := Start(ctx, stage, nodes, start); err != nil {
			return err
		}
	}
	return nil
}

// LogTailLines is the number of log lines quoted in an error about one node.
const LogTailLines = 20

const (
	logTailMargin = "\n  | "
	logTailStart  = "its last log lines:" + logTailMargin
)

// FormatLogTail formats a log tail, which may be empty, for an error message. It marks each line as quoted, so that none
// passes for a line of Senkei's, or for a command to a CI server.
func FormatLogTail(lines string) string {
	if strings.TrimSpace(lines) == "" {
		return "it logged nothing"
	}
	return logTailStart + strings.ReplaceAll(lines, "\n", logTailMargin)
}

// FormatExitTail is [FormatLogTail] for a program that has exited. lastLines returns the end of its log. If a long stack
// trace has pushed the line with which the program aborted out of the tail, that line comes first.
func FormatExitTail(lastLines func(count int) string) string {
	lines := strings.Split(lastLines(logline.TailLines), "\n")
	tail := lines[max(0, len(lines)-LogTailLines):]

	for i, line := range slices.Backward(lines) {
		if !stacktrace.IsAbort(line) {
			continue
		}
		if i < len(lines)-len(tail) {
			tail = append([]string{line, "…"}, tail...)
		}
		break
	}
	return FormatLogTail(strings.Join(tail, "\n"))
}

// InOneLine shortens the first log tail in a message to the line that best explains an exit, and drops all that follows.
func InOneLine(message string) string {
	head, tail, hasTail := strings.Cut(message, logTailStart)
	if !hasTail {
		return message
	}

	lines := strings.Split(tail, logTailMargin)
	lines[len(lines)-1], _, _ = strings.Cut(lines[len(lines)-1], "\n")
	_, reason := logline.Fatal(lines)
	if i := slices.IndexFunc(lines, stacktrace.IsAbort); i >= 0 {
		reason = lines[i]
	}
	return head + "it logged: " + reason
}

// ExitLine returns the log line that best explains an exit: the last one, or the panic or exception just above it.
// lastLines returns the end of the log.
func ExitLine(lastLines func(count int) string) string {
	_, text := logline.Fatal(strings.Split(lastLines(logline.TailLines), "\n"))
	return text
}

// Serves waits until a node passes the system's readiness check. A timeout error includes the tail of the
// node's log, taken from w.
//
// The callback stopped must return an error if the node has exited. That error ends the wait early.
func Serves(
	ctx context.Context, sys cluster.System, at cluster.Node, stopped func(ctx context.Context) error, w Witness,
) error {
	traits.NoteStart(sys, at.ID)
	err := Poll(ctx, readyTimeout, readyPollInterval, func(ctx context.Context) error {
		err := sys.Ready(ctx, at)
		if err != nil {
			if why := stopped(ctx); why != nil {
				return Final{Err: withAdvice(ctx, sys, at.ID, w, why)}
			}
		}
		return err
	})
	switch {
	case err != nil && ctx.Err() != nil:
		ctx := context.WithoutCancel(ctx)
		return cmp.Or(withAdvice(ctx, sys, at.ID, w, stopped(ctx)), errmark.Mark(err, cluster.ErrSilent))
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%w; it runs; %s", err, FormatLogTail(w.Said(ctx, at.ID, LogTailLines)))
	}
	return err
}

// formTimeout limits cluster formation. formRetryInterval is the pause between attempts.
const (
	formTimeout       = 3 * time.Minute
	formRetryInterval = 100 * time.Millisecond
)

// Witness reports whether a node has exited, and what the node has logged.
type Witness interface {
	// Exited returns an error that describes the node's exit, with its log tail, or nil if it is running.
	Exited(ctx context.Context, n history.NodeID) error
	// Said returns what node n said last in its log: the log's final lines, up to the given number.
	Said(ctx context.Context, n history.NodeID, lines int) string
}

var (
	_ traits.ExitReporter = Witness(nil)
	_ traits.LogTailer    = Witness(nil)
)

// Form joins ready nodes into a cluster, if the system implements cluster.Former. It then fails if a node
// has exited since it was ready.
func Form(
	ctx context.Context, sys cluster.System, ids []history.NodeID, addrs map[history.NodeID]Address, w Witness,
) error {
	former, err := cluster.SystemAs[cluster.Former](sys)
	if err != nil {
		return nil
	}
	exitError := func(ctx context.Context, n history.NodeID) error {
		return withAdvice(withFirstStart(ctx), sys, n, w, w.Exited(ctx, n))
	}
	var nodes []cluster.Node
	for _, id := range ids {
		nodes = append(nodes, cluster.Node{ID: id, Ports: addrs[id].Harness, Listens: addrs[id].Listens})
	}

	// A store may make its last nodes voters some time after they have joined. Until then, it survives fewer faults.
	var lister cluster.MemberLister
	if _, err := membershipOf(sys); err == nil {
		lister, _ = cluster.SystemAs[cluster.MemberLister](sys)
	}

	err = Poll(ctx, formTimeout, formRetryInterval, func(ctx context.Context) error {
		err := former.Form(ctx, nodes)
		if err == nil && lister != nil {
			err = checkAllVote(ctx, lister, nodes)
		}
		if err == nil {
			return nil
		}
		if runtime, ok := w.(traits.FailureReporter); ok && runtime.RuntimeFailure() != nil {
			return Final{Err: runtime.RuntimeFailure()}
		}
		if exited := SideBySide(ids, func(n history.NodeID) error { return exitError(ctx, n) }); exited != nil {
			return Final{Err: fmt.Errorf("%w\n%w", err, exited)}
		}
		return err
	})
	if errors.Is(err, context.DeadlineExceeded) {
		for _, n := range ids {
			err = fmt.Errorf("%w\n%s runs; %s", err, n, FormatLogTail(w.Said(ctx, n, 3)))
		}
	}
	if err != nil {
		return fmt.Errorf("make the nodes one cluster: %w", err)
	}
	return SideBySide(ids, func(n history.NodeID) error {
		if err := exitError(ctx, n); err != nil {
			return fmt.Errorf("start %s: %w", n, err)
		}
		return nil
	})
}

// Final wraps an error that retrying cannot fix. If the callback of [Poll] returns a Final, Poll stops and
// returns the wrapped error.
type Final struct{ Err error }

func (f Final) Error() string { return f.Err.Error() }

// Poll calls ask repeatedly until it returns nil. every is the interval between calls, and "within"
// limits the total time. Poll gives up at once if ask returns a [Final] or cluster.ErrPermanent.
//
// If the time runs out or ctx ends, the returned error wraps both the context's error and the last useful
// error from ask.
func Poll(ctx context.Context, within, every time.Duration, ask func(ctx context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	pause := time.NewTicker(every)
	defer pause.Stop()
	began := time.Now()
	var last error
	for {
		once, cancel := traits.WithAttemptTimeout(ctx, attemptTimeout)
		err := ask(once)
		cancel()
		if final, ok := errors.AsType[Final](err); ok || err == nil {
			return final.Err
		}
		if errors.Is(err, cluster.ErrPermanent) {
			return err
		}
		deadline, _ := ctx.Deadline() // a dial can hit this deadline just before ctx.Err is set
		// An interrupted call usually reports only a timeout. Do not let that hide an earlier error.
		if cutShort := ctx.Err() != nil || !time.Now().Before(deadline); last == nil || !cutShort {
			last = err
		}
		if ctx.Value(firstStartKey{}) != nil && time.Since(began) > slowStartTime {
			pause.Reset(max(every, slowPollInterval))
		}
		select {
		case <-pause.C:
		case <-ctx.Done():
			return fmt.Errorf("%w (%w)", last, ctx.Err())
		}
	}
}

// CombinedState sums up a node's processes in one state, given how many of them are running, are paused and have
// exited. If they are not all in the same state, the result is cluster.Mixed.
func CombinedState(running, paused, exited int) cluster.ProcessState {
	switch {
	case paused == 0 && exited == 0:
		return cluster.Running
	case running == 0 && exited == 0:
		return cluster.Frozen
	case running == 0 && paused == 0:
		return cluster.Stopped
	}
	return cluster.Mixed
}
