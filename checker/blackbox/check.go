package blackbox

import (
	"context"
	"runtime"
	"time"

	"github.com/anishathalye/porcupine"
)

// Options configures a check.
type Options struct {
	// Explain makes the check set Result.Partitions. A violation then does not stop the checks of other partitions.
	Explain bool
	// AfterViolation limits how long those checks go on after the first violation. Zero means no limit.
	AfterViolation time.Duration
}

// Result is the outcome of a check.
type Result struct {
	// Verdict is porcupine.Unknown if the context ended first, if there is an error, or if the model has ended a worker
	// with runtime.Goexit.
	Verdict porcupine.CheckResult
	// Partitions has an element for each partition of the history, if Options.Explain is set.
	Partitions []Partition
}

// Check calls [CheckOperations] or [CheckEvents].
func Check[E porcupine.Operation | porcupine.Event](ctx context.Context, m Model, history []E, o Options) (Result, error) {
	if events, ok := any(history).([]porcupine.Event); ok {
		return CheckEvents(ctx, m, events, o)
	}
	return CheckOperations(ctx, m, any(history).([]porcupine.Operation), o)
}

// MustCheck is [Check] for functions with Porcupine's signatures, which cannot return an error: it panics instead.
// A timeout of 0 means no limit.
func MustCheck[E porcupine.Operation | porcupine.Event](m Model, history []E, timeout time.Duration, o Options) Result {
	ctx := context.Background()
	if timeout > 0 {
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	result, err := Check(ctx, m, history, o)
	if err != nil {
		panic("senkeitest: " + err.Error())
	}
	return result
}

// CheckOperations checks whether a history is linearizable. It returns an error if the history is malformed, if the
// model lacks a required function, or if the model is seen to contradict a hint or to break Porcupine's contract.
func CheckOperations(ctx context.Context, m Model, ops []porcupine.Operation, o Options) (Result, error) {
	parts := [][]porcupine.Operation{ops}
	if m.Partition != nil {
		parts = m.Partition(ops)
	}
	return checkPartitions(ctx, &m, parts, o)
}

// CheckEvents is CheckOperations for a history of events. Like Porcupine, it divides the history
// with PartitionEvent and ignores Partition.
func CheckEvents(ctx context.Context, m Model, events []porcupine.Event, o Options) (Result, error) {
	eventParts := [][]porcupine.Event{events}
	if m.PartitionEvent != nil {
		eventParts = m.PartitionEvent(events)
	}
	parts := make([][]porcupine.Operation, len(eventParts))
	for i, part := range eventParts {
		var err error
		if parts[i], err = pairEvents(part); err != nil {
			return Result{Verdict: porcupine.Unknown}, err
		}
	}
	return checkPartitions(ctx, &m, parts, o)
}

// checkPartitions checks the independent parts into which the model has partitioned a history, such as one
// part per key. The checks take turns, because one part may show a violation immediately while another would
// take hours. The first error stops the other checks, and so does a violation unless o.Explain is set.
func checkPartitions(parent context.Context, m *Model, parts [][]porcupine.Operation, o Options) (Result, error) {
	if err := m.validate(); err != nil {
		return Result{Verdict: porcupine.Unknown}, err
	}
	ctx, cancel := context.WithCancel(parent)
	defer cancel()
	s := &scheduler{
		parent: parent, ctx: ctx, cancel: cancel, model: m, options: o,
		parts: parts, spareWorkers: min(len(parts), runtime.GOMAXPROCS(0)) - 1,
		result: Result{Verdict: porcupine.Unknown},
	}
	if o.Explain {
		s.result.Partitions = make([]Partition, len(parts))
	}
	s.run()
	return s.result, s.err
}
