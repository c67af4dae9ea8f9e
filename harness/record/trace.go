package record

import (
	"slices"
	"time"

	"senkei/harness/record/rundir"
	"senkei/history"
)

// Trace holds the messages between a run's clients and nodes, and the time range to show. A report draws it
// as a message diagram.
//
// A run directory stores a Trace as trace.json, so its fields must not be renamed.
type Trace struct {
	history.Trace
	// The time range to show. If both ends are 0, the whole trace is shown.
	//
	// Events before the range are not drawn. They are still used to work out which nodes are leading or down
	// when the range begins.
	From, To time.Duration
	// Clients groups processes by client. If a client starts as process 2, and continues as process 7 after
	// an unknown outcome, both 2 and 7 map to 2. A process that is not in the map is a client of its own.
	Clients map[history.Process]int
	// Services lists the senders and receivers that are neither nodes nor clients. The diagram shows them
	// after the nodes.
	Services []history.NodeID `json:",omitempty"`
	// Opening is true if the trace shows how a run began, and does not lead up to anything. The diagram then opens at
	// its first messages instead of its last.
	Opening bool `json:",omitempty"`
}

// ViolationMoment is the kind of the event that [Trace.Mark] adds.
const ViolationMoment = "violation"

// Mark notes that a node broke an invariant.
func (t *Trace) Mark(n history.NodeID, at time.Duration, text string) {
	broken := history.TraceEvent{From: n, To: n, At: at, Kind: ViolationMoment, Text: text}
	t.Moments = append(slices.Clip(t.Moments), broken)
}

// MarkedNode returns the node that was passed to [Trace.Mark], or "". t may be nil.
func (t *Trace) MarkedNode() history.NodeID {
	if t == nil {
		return ""
	}
	for _, m := range slices.Backward(t.Moments) {
		if m.Kind == ViolationMoment {
			return m.From
		}
	}
	return ""
}

// Shows reports whether the given time lies between t.From and t.To. If both are 0, it returns true for every time.
func (t *Trace) Shows(at time.Duration) bool {
	if t.From == 0 && t.To == 0 {
		return true
	}
	return at >= t.From && at <= t.To
}

// ReadTrace returns the message trace of a simulated run, or nil if the run has none.
func (d Dir) ReadTrace() (*Trace, error) {
	return rundir.Optional(rundir.ReadJSON[*Trace](d.Files().Trace()))
}

// WriteTrace saves the network messages for the message diagram in the run's report.
func (d Dir) WriteTrace(t *Trace) error { return rundir.WriteJSON(d.Files().Trace(), t) }

// diagramSpan is the time span of a message diagram.
const diagramSpan = 2 * time.Second

// Messages builds a report's message diagram from a network trace. The diagram shows the two seconds before
// the time "to". Of the test's parameters t, only the numbers of clients and nodes are used.
func Messages(all history.Trace, to time.Duration, t Test) *Trace {
	d := &Trace{Trace: all, From: max(0, to-diagramSpan), To: to, Clients: map[history.Process]int{}}
	for _, m := range all.Messages {
		if m.From == "" || m.To == "" {
			// A client gets a new process number after each operation of unknown outcome. With 5 clients, for
			// example, client 2 uses the numbers 2, 7, 12 and so on. Map each number back to its client.
			d.Clients[m.Process] = int(history.First(m.Process, t.Clients, len(t.Nodes)))
		}
	}
	return d
}
