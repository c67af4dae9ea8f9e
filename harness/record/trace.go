package record

import (
	"time"

	"senkei/harness/record/rundir"
	"senkei/harness/report"
	"senkei/history"
)

// WriteTrace saves the network messages for the message diagram in the run's report.
func (d Dir) WriteTrace(t *report.Trace) error { return rundir.WriteJSON(d.Files().Trace(), t) }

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
