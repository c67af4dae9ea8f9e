package blackbox

import (
	"context"
	"runtime"

	"github.com/anishathalye/porcupine"
)

// Options configures a check.
type Options struct {
	// Explain makes the check set Result.Violation if the history is not linearizable. The search must then
	// record the orders that it tries, so its memory grows with its running time.
	Explain bool
}

// Result is the outcome of a check.
type Result struct {
	// Verdict is porcupine.Unknown if the context ended first, or if there is an error.
	Verdict porcupine.CheckResult
	// Violation is set if the verdict is porcupine.Illegal and Options.Explain is set.
	Violation *Violation
}

// CheckOperations checks whether a history is linearizable. It returns an error if the history is malformed, if the
// model lacks a required function, or if a step of the model contradicts one of the model's hints.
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
// take hours. The first violation or error stops the other checks.
func checkPartitions(parent context.Context, m *Model, parts [][]porcupine.Operation, o Options) (Result, error) {
	if err := m.validate(); err != nil {
		return Result{Verdict: porcupine.Unknown}, err
	}
	ctx, cancel := context.WithCancel(parent)
	defer cancel()
	s := &scheduler{
		parent: parent, ctx: ctx, cancel: cancel, model: m, options: o,
		unstarted: parts, result: Result{Verdict: porcupine.Ok},
	}
	if m.StepContext != nil && len(parts) > 1 { // a step may block, so each partition needs its own goroutine
		s.yields = true
		s.addWorkers(len(parts) - 1)
	} else {
		s.spareWorkers = min(len(parts), runtime.GOMAXPROCS(0)) - 1
	}
	s.run()
	return s.result, s.err
}
