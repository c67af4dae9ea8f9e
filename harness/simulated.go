package harness

import (
	"io"
	"path/filepath"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/report"
	"senkei/history"
	"senkei/nemesis"
)

// Simulated is the Test.Runtime of runs on virtual time.
const Simulated = "sim"

// SimulatedRun is a run on virtual time, which is over before anything of it is written.
type SimulatedRun struct {
	Test     Test
	History  history.History
	Schedule nemesis.Schedule // the faults as they were in force
	Trace    *report.Trace    // what the nodes said to each other
}

// Write leaves the run in dir as Run would have.
func (r SimulatedRun) Write(dir Dir) error {
	write := func(w io.Writer) error { return history.Encode(w, r.History) }
	if err := WriteFile(dir.History(), write); err != nil {
		return err
	}
	if err := dir.writeSchedule(r.Schedule); err != nil {
		return err
	}
	if r.Trace != nil {
		if err := WriteJSON(dir.trace(), r.Trace); err != nil {
			return err
		}
	}
	return dir.writeTest(r.Test)
}

func (d Dir) trace() string { return filepath.Join(string(d), "trace.json") }

// messages returns what the nodes of a simulated run said to each other; nil for others.
func (d Dir) messages() (*report.Trace, error) { return optional(readJSON[*report.Trace](d.trace())) }

// drawnTime is how much of a run a diagram of its messages shows.
const drawnTime = 2 * time.Second

// Messages is what a report shows of a trace: the last messages before a moment, with the clients of a test.
func Messages(all history.Trace, to time.Duration, t Test) *report.Trace {
	d := &report.Trace{Trace: all, From: max(0, to-drawnTime), To: to, Clients: map[history.Process]int{}}
	for _, m := range all.Messages {
		if m.From == "" || m.To == "" {
			d.Clients[m.Process] = int(history.First(m.Process, t.Clients, len(t.Nodes)))
		}
	}
	return d
}

// messagesBefore are those before an invariant was broken, which is marked.
func messagesBefore(b *cluster.Broken, t Test) *report.Trace {
	d := Messages(b.Trace, b.At, t)
	first := slices.IndexFunc(d.Messages, func(m history.TraceEvent) bool { return m.At >= d.From })
	first = max(first, 0)
	d.Messages, d.Dropped = d.Messages[first:], d.Dropped+first
	d.Mark(b.Node, b.At, b.Text)
	return d
}
