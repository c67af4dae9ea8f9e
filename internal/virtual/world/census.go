//go:build linux && !portable

package world

import (
	"cmp"
	"slices"
	"time"

	"senkei/internal/base/gostack"
	"senkei/internal/virtual/abi"
	"senkei/internal/virtual/trace"
)

// This file sums up which of the store's functions ran only rarely.

// censusEntry holds the calls of one function.
type censusEntry struct {
	isCommon bool // or not the store's own
	calls    []trace.RareCall
}

// handleCensus takes in a report that the process is in the named function.
func (p *Process) handleCensus(m abi.Message, function []byte) {
	w := p.host.world
	entry := w.census[string(function)]
	if entry == nil {
		entry = &censusEntry{isCommon: !gostack.Frame{Function: string(function)}.IsOwn()}
		w.census[string(function)] = entry
	}
	operations, periods := int(m.Args[0]), m.Args[1]
	entry.isCommon = entry.isCommon || periods > abi.CensusPeriodsMax
	if entry.isCommon {
		return
	}

	for i, call := range slices.Backward(entry.calls) {
		if call.Node == p.host.name && p.now-call.At < abi.CensusPeriod {
			entry.calls[i].Operations = max(call.Operations+1, operations)
			return
		}
	}
	entry.calls = append(entry.calls, trace.RareCall{Node: p.host.name, At: p.now, Operations: operations})
}

// RareCalls returns the calls of the store's functions that ran only rarely, between the start of the run's clock and the
// given time on it.
func (w *World) RareCalls(until time.Duration) (calls []trace.RareCall) {
	for function, entry := range w.census {
		for _, call := range entry.calls {
			call.Function, call.At = function, call.At-w.began
			if !entry.isCommon && call.At > 0 && call.At < until {
				calls = append(calls, call)
			}
		}
	}
	slices.SortFunc(calls, func(a, b trace.RareCall) int {
		return cmp.Or(cmp.Compare(a.Function, b.Function), cmp.Compare(a.At, b.At), cmp.Compare(a.Node, b.Node))
	})
	return calls
}
