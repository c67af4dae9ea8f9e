package history

import (
	"cmp"
	"slices"
	"time"
)

// History is the record of one run, in event order.
type History struct {
	Ops     []Op            // sorted by Invoke
	Faults  []FaultInterval // sorted by From
	Leaders []LeaderChange  // sorted by Position
	// Notes are sentences for the user about input that was skipped or repaired during reading.
	// Encode does not write them.
	Notes []string
	// Ignored lists the parts of the file that the reader did not use, in file order.
	Ignored []Ignored
	// Origins holds the place of each operation in the file, indexed by Op.ID. It is filled in only if Options.Origins
	// is set and the history was not streamed.
	Origins []Origin
	// Untimed is set if the file records only the completions of transactions, and no invocations. The
	// transactions then appear in the history one after another, in file order. That order says nothing about
	// when they ran in real time.
	Untimed bool
	// Anonymous is set if the file does not say which client performed each operation. The processes are then
	// made up, and do not represent client sessions.
	Anonymous bool
	// HasIndexGaps is set if the indexes of the file's events skip numbers, as in the log of one client among several.
	// Like Origins, it is filled in only if Options.Origins is set.
	HasIndexGaps bool
}

// Origin is the place of an operation in its file.
type Origin struct {
	InvokeLine int
	EndLine    int // equals InvokeLine if no event ends the operation
	// The End field is the position of the event that ends the operation, or Never if there is no such event.
	//
	// It differs from Op.Complete for an operation that ends with an "info" event. End then holds that
	// event's position, whereas Op.Complete is Never.
	End int
}

// EndOf returns the position of the event that ended the operation h.Ops[i]. Normally that is Op.Complete,
// which is Never if the outcome is unknown.
//
// Transactions are an exception. If a client gave up on one, EndOf returns the position of the "info" event
// that says so, provided that h.Origins records it.
func (h History) EndOf(i int) int {
	op := &h.Ops[i]
	// We keep the position of a transaction's "info" event so that converting a history to another format does
	// not move the event. Moving it would break saved certificates (the evidence for a verdict), because they
	// number the transactions in the order of their final "ok", "fail" or "info" events.
	if op.Complete == Never && op.In.F == Txn && len(h.Origins) == len(h.Ops) {
		return h.Origins[i].End
	}
	return op.Complete
}

// CutOffForGood is the FaultInterval.Kind of a fault that isolates one node during the last phase of a simulated run.
// All other faults are healed. The run then tests that no acknowledged write was stored only on the isolated
// node.
const CutOffForGood = "cut-off"

// FaultInterval is one fault, from the start of its injection to the start of its healing.
type FaultInterval struct {
	ID       int    // identifies the fault: the number of its step in the fault schedule
	Kind     string // "kill", "pause", "partition", …
	Text     string // a description such as "n1 cut off from n2, n3"
	From, To int    // event positions; To is Never if its healing never began
	// Targets lists the nodes that the fault is aimed at, such as ["n2"]; for a partition, the smaller side. An
	// empty list means that it may hit any node. Targets is Absent if the history does not record them.
	Targets Value
	// Links lists the links that the fault cuts or disturbs, as [from, to] pairs, or is Absent if there are none.
	Links Value
	// Start and End are times since the run began. If the fault was never healed, End is the latest time in
	// the history.
	Start, End time.Duration
	// Seen and SeenAt are the event position and the time at which the fault was confirmed to be in force.
	// Injecting a fault takes time, so this is after the span's start. Both are 0 unless the history has separate
	// events for the start of the injection ("begin") and for its confirmation ("inject").
	Seen   int
	SeenAt time.Duration
	// StaysDown is set for a crash whose end restarted no node, as under the promise crash-stop. Only the harness knows
	// that: no file of a history records it.
	StaysDown bool
}

// aim holds the Targets and Links of a FaultInterval.
type aim struct{ targets, links Value }

func newAim(targets []NodeID, links [][2]NodeID) aim {
	names := func(nodes []NodeID) Value {
		items := make([]Value, len(nodes))
		for i, n := range nodes {
			items[i] = Text(string(n))
		}
		return List(items...)
	}
	if len(links) == 0 {
		return aim{targets: names(targets)}
	}
	pairs := make([]Value, len(links))
	for i, l := range links {
		pairs[i] = names(l[:])
	}
	return aim{names(targets), List(pairs...)}
}

// Certain returns the part of s during which the fault was certainly in force. That part begins when the
// fault was confirmed (s.Seen), and ends when its healing began. Checkers rely only on this part, while
// reports show the whole span.
func (s FaultInterval) Certain() FaultInterval {
	if s.Seen > 0 {
		s.From, s.Start, s.Seen, s.SeenAt = s.Seen, s.SeenAt, 0, 0
	}
	return s
}

// Moved returns a copy of s that is shifted later by the given number of positions.
func (s FaultInterval) Moved(by int) FaultInterval {
	s.From, s.To = s.From+by, Shift(s.To, by)
	if s.Seen > 0 {
		s.Seen += by
	}
	return s
}

// Period is a stretch of time on the run's clock.
type Period struct {
	From time.Duration `json:"from"`
	To   time.Duration `json:"to"`
}

// LeaderChange records that the harness saw a node lead in a new term. In a history file, it is an event of
// the [Monitor] process.
type LeaderChange struct {
	Position int
	Time     time.Duration
	Node     NodeID
	Term     uint64
}

// During returns the faults that overlap the range of event positions [from, to].
func (h History) During(from, to int) []FaultInterval {
	var spans []FaultInterval
	for _, s := range h.Faults {
		if s.From <= to && s.To >= from {
			spans = append(spans, s)
		}
	}
	return spans
}

// extendBackTo moves the start of the fault s back to the moment when the harness started to inject it, and
// returns the result. Injecting takes time, so a history may have two events for it: "begin" when it starts,
// and "inject" when it is confirmed.
//
// s must come from the "inject" event, and injecting from the "begin" event. If there was no "begin" event,
// pass the zero FaultInterval to get s back unchanged.
func (s FaultInterval) extendBackTo(injecting FaultInterval) FaultInterval {
	hasBeginEvent := injecting.To == Never // in the zero FaultInterval, To is 0
	if hasBeginEvent {
		s.Seen, s.SeenAt = s.From, s.Start
		s.From, s.Start = injecting.From, injecting.Start
	}
	return s
}

// sortFaults sorts the faults by the position at which their injection began (FaultInterval.From). Faults are appended
// in the order in which they are confirmed, and that order may be different.
func (h *History) sortFaults() {
	slices.SortStableFunc(h.Faults, func(a, b FaultInterval) int { return cmp.Compare(a.From, b.From) })
}
