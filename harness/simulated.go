package harness

import (
	"cmp"
	"io"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/report"
	"senkei/history"
	"senkei/nemesis"
)

// Simulated is the Test.Runtime of runs on virtual time whose nodes are state machines.
const Simulated = "sim"

// Virtual is the Test.Runtime of runs in which unchanged Go programs run on virtual time. Unlike a [Simulated] run, such
// a run has the phases and the checks of a run on real nodes.
const Virtual = "virtual"

// SimulatedRun is a completed run on virtual time that has not been written to disk yet.
type SimulatedRun struct {
	Test     Test
	History  history.History
	Schedule nemesis.Schedule // the faults as applied
	Trace    *report.Trace    // the messages exchanged; may be nil
}

// Write saves the run in dir, in the same layout as Run.
func (r SimulatedRun) Write(dir Dir) error {
	write := func(w io.Writer) error { return history.Encode(w, r.History) }
	if err := WriteFile(dir.History(), write); err != nil {
		return err
	}
	if err := dir.files().WriteSchedule(r.Schedule); err != nil {
		return err
	}
	if r.Trace != nil {
		if err := WriteJSON(dir.files().Trace(), r.Trace); err != nil {
			return err
		}
	}

	r.Test.FileSizes = dir.files().Sizes()
	return dir.WriteTest(r.Test)
}

// WriteTrace saves the network messages for the message diagram in the run's report.
func (d Dir) WriteTrace(t *report.Trace) error { return WriteJSON(d.files().Trace(), t) }

// diagramSpan is the time span of a message diagram.
const diagramSpan = 2 * time.Second

// Messages builds a report's message diagram from a network trace. The diagram shows the two seconds before
// the time "to". Of the test's parameters t, only the numbers of clients and nodes are used.
func Messages(all history.Trace, to time.Duration, t Test) *report.Trace {
	d := &report.Trace{Trace: all, From: max(0, to-diagramSpan), To: to, Clients: map[history.Process]int{}}
	for _, m := range all.Messages {
		if m.From == "" || m.To == "" {
			// A client gets a new process number after each operation of unknown outcome. With 5 clients, for
			// example, client 2 uses the numbers 2, 7, 12 and so on. Map each number back to its client.
			d.Clients[m.Process] = int(history.First(m.Process, t.Clients, len(t.Nodes)))
		}
	}
	return d
}

// messagesBefore returns the messages that led up to a broken invariant, with a mark at the moment when it
// broke.
func messagesBefore(b *cluster.Broken, t Test) *report.Trace {
	d := Messages(b.Trace, b.At, t)
	first := slices.IndexFunc(d.Messages, func(m history.TraceEvent) bool { return m.At >= d.From })
	first = max(first, 0)
	d.Messages, d.Dropped = d.Messages[first:], d.Dropped+first
	d.Mark(b.Node, b.At, cmp.Or(b.Message, b.Text))
	return d
}
