package maelstrom

import (
	"cmp"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/maelstrom/network"
)

// This file builds the trace of a run, which the report draws as a message diagram. The messages come from the
// journal, the network's record of every message.
//
// For most violations, the trace shows the messages just before the violation. For a lost value, it shows the
// messages that carried the value (see spread.go). Without a violation, it shows the run's first messages. A trace
// never affects the verdict.

// Bounds on a message diagram.
const (
	tracedMax     = 2000 // maximum number of messages
	traceSpanMin  = 20 * time.Millisecond
	traceSpanMax  = 2 * time.Second
	traceRunesMax = 200 // maximum length of one message's text
)

// readJournal returns the journal entries that pass the filter wanted, in the order in which they were
// sent. It converts their times to the history's clock.
func (cr checkedRun) readJournal(wanted func(sent time.Duration, line []byte) bool) ([]network.Entry, error) {
	origin := cr.record.JournalOrigin
	return readRequired(pathOf(cr.dir, journalFile), func(r io.Reader) (all []network.Entry, err error) {
		err = network.ReadJournal(r,
			func(sent time.Duration, line []byte) bool { return sent >= origin && wanted(sent-origin, line) },
			func(e network.Entry) {
				e.Sent, e.Arrived = e.Sent-origin, e.Arrived-origin
				all = append(all, e)
			})
		slices.SortStableFunc(all, func(a, b network.Entry) int { return cmp.Compare(a.Sent, b.Sent) })
		return all, err
	})
}

// saveOpeningTrace saves the first messages since the clients began.
func (cr checkedRun) saveOpeningTrace() error {
	count := 0
	entries, err := cr.readJournal(func(time.Duration, []byte) bool {
		count++
		return count <= tracedMax
	})
	if err != nil || len(entries) == 0 {
		return err
	}
	var to time.Duration
	for _, e := range entries {
		to = max(to, e.Sent, e.Arrived)
	}
	t := cr.newTrace(entries, 0, to)
	t.Opening, t.Dropped = true, count-len(entries)
	return cr.dir.WriteTrace(t)
}

// saveTraceBefore saves the messages that led up to a violation.
func (cr checkedRun) saveTraceBefore(core *checker.Core) error {
	from, to := core.Culprit.Start, core.Culprit.End
	for _, op := range slices.Concat(core.Named, core.Ops) {
		if to-op.Start <= traceSpanMax {
			from = min(from, op.Start)
		}
	}
	from = max(0, from-traceSpanMin)
	entries, err := cr.readJournal(func(sent time.Duration, _ []byte) bool { return from <= sent && sent <= to })
	if err != nil || len(entries) == 0 {
		return err
	}
	if extra := len(entries) - tracedMax; extra > 0 {
		entries, from = entries[extra:], entries[extra].Sent
	}
	return cr.dir.WriteTrace(cr.newTrace(entries, from, to))
}

// saveTraceOf saves a message diagram for a lost value. The diagram shows the first messages that carried the
// value, and marks the node whose final read lacks it.
func (cr checkedRun) saveTraceOf(s spread) error {
	if len(s.carriers) == 0 {
		return nil
	}
	entries := s.carriers[:min(len(s.carriers), tracedMax)]
	from, to := max(0, s.loss.Add.Start-traceSpanMin), s.loss.Add.End
	for _, e := range entries {
		to = max(to, e.Sent, e.Arrived)
	}
	t := cr.newTrace(entries, from, to+traceSpanMin)
	t.Mark(s.loss.Read.Node, to, "its final read lacks "+s.loss.Element.String())
	return cr.dir.WriteTrace(t)
}

// newTrace converts journal entries to a message diagram that covers the given time span.
//
// The diagram labels each client with its number in the history (Op.Process), not with a network name like
// "c3". Clients that are not in the history, such as the sender of "init", are left out with their messages.
func (cr checkedRun) newTrace(entries []network.Entry, from, to time.Duration) *record.Trace {
	var all history.Trace
	for _, e := range entries {
		event := history.TraceEvent{
			From: history.NodeID(e.From), To: history.NodeID(e.To), At: e.Sent, Arrived: e.Arrived, Lost: e.Lost,
			Kind: typeOf(e), Text: textfmt.Shorten(string(e.Body), traceRunesMax),
		}
		isKnown := true
		switch {
		case isClient(e.From):
			event.From, event.Kind = "", "request"
			event.Process, isKnown = cr.record.Processes[e.From]
		case isClient(e.To):
			event.To, event.Kind = "", "reply"
			event.Process, isKnown = cr.record.Processes[e.To]
		}
		if isKnown && !event.Moment() {
			all.Messages = append(all.Messages, event)
		}
	}
	t := record.Messages(all, to, cr.test.Test)
	t.From = from
	for _, m := range all.Messages {
		if m.To != "" && !slices.Contains(cr.test.Nodes, m.To) && !slices.Contains(t.Services, m.To) {
			t.Services = append(t.Services, m.To)
		}
	}
	return t
}

func isClient(name string) bool { return strings.HasPrefix(name, "c") }

func typeOf(e network.Entry) string {
	var body struct{ Type string }
	_ = json.Unmarshal(e.Body, &body) // a message between nodes need not have a type
	return cmp.Or(body.Type, "message")
}
