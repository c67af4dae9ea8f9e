package report

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"senkei/harness/record"
	"senkei/history"
)

// traceEvent is an event of a Trace, placed on a row of the message diagram. It is either a message (from
// Trace.Messages), or a local event of one node, such as a crash (from Trace.Moments).
//
// The interactive diagram (diagram.go), the event list (tracelog.go) and the standalone SVG (svg.go) are all
// built from traceEvents.
type traceEvent struct {
	history.TraceEvent
	at       int64 // microseconds
	row      int
	to       int         // the receiver's row; -1 for a local event
	arrived  int64       // arrival time of a message that is not lost
	family   family      // set only for a message
	repeat   bool        // same content as the previous message of this kind on this link
	involved involvement // the event's role in the violation
}

// Limits on the size of the message diagram.
const (
	maxTraceRows = 40   // rows, one for each node or client
	maxSpans     = 2000 // bars that show when a node was the leader, down or paused
)

// drawnRows returns the diagram's rows: one for each node, and one for each client that sends a request in
// the shown range. If there are too many clients, it prefers the clients involved in the violation.
func drawnRows(t *record.Trace, nodes []history.NodeID, involved participants) []party {
	asks := map[party]bool{}
	for _, m := range t.Messages {
		if m.From == "" && t.Shows(m.At) {
			asks[partyOf(t, m.From, m.Process)] = true
		}
	}
	byNumber := func(a, b party) int { return cmp.Compare(a.client, b.client) }
	rows := slices.SortedFunc(maps.Keys(asks), func(a, b party) int {
		return cmp.Or(trueFirst(len(involved[a]) > 0, len(involved[b]) > 0), byNumber(a, b))
	})
	rows = rows[:min(len(rows), max(maxTraceRows-len(nodes), 0))]
	slices.SortFunc(rows, byNumber)
	var parties []party
	for _, n := range nodes {
		parties = append(parties, party{node: n})
	}
	// The diagram normally has the clients' rows above the nodes' rows. But if a node broke an invariant and no
	// client is involved, the nodes matter most, so put their rows first.
	if len(involved) == 0 && slices.ContainsFunc(t.Moments, func(m history.TraceEvent) bool {
		return m.Kind == record.ViolationMoment
	}) {
		return append(parties, rows...)
	}
	return append(rows, parties...)
}

// traceEventsOf returns the events that the message diagram shows, sorted by time. At equal times, an event
// within one node, such as a crash, comes before a message.
func traceEventsOf(t *record.Trace, rowOf map[party]int, involved participants) []traceEvent {
	type link struct {
		from, to party
		kind     string
	}
	type said struct{ text, lost string }
	before := map[link]said{}
	var all []traceEvent
	events := slices.Concat(t.Moments, t.Messages)
	slices.SortStableFunc(events, func(a, b history.TraceEvent) int { return cmp.Compare(a.At, b.At) })
	for _, event := range events {
		from, to := partyOf(t, event.From, event.Process), partyOf(t, event.To, event.Process)
		l, s := link{from, to, event.Kind}, said{event.Text, event.Lost}
		last, spoke := before[l]
		before[l] = s
		row, drawn := rowOf[from]
		receiver, heard := rowOf[to]
		if !drawn || !heard || !t.Shows(event.At) {
			continue
		}
		e := traceEvent{TraceEvent: event, at: micros(event.At), row: row, to: receiver}
		switch {
		case !event.Moment():
			end := e.at
			if event.Lost == "" {
				e.arrived = max(micros(event.Arrived), e.at)
				end = e.arrived
			}
			e.family, e.involved = familyOf(event.Kind), involved.messageInvolvement(from, e.at, to, end)
			betweenNodes := from.node != "" && to.node != ""
			e.repeat = betweenNodes && spoke && last == s
		case event.Kind == record.ViolationMoment:
			e.to, e.involved = -1, isCulprit
		default:
			e.to = -1
		}
		all = append(all, e)
	}
	return all
}

func micros(d time.Duration) int64 { return max(d.Microseconds(), 0) }

// span is a period in which a node is the leader, down or paused.
//
// assets/lamport.js reads it, so a change to the JSON names needs the same change there.
type span struct {
	Row  int    `json:"row"`
	Kind string `json:"kind"` // "leader", "down" or "paused"
	From int64  `json:"from"`
	To   int64  `json:"to"`
	Text string `json:"text"`
}

// The diagram draws a bar, called a span, for each period in which a node is the leader, down or paused. These
// two tables map the kind of an event to the bars that begin or end with it. For example, a "crash" event begins
// a "down" bar, and a "restart" event ends that bar.
var (
	spanOpenedBy  = map[string]string{"leader": "leader", "crash": "down", "power": "down", "pause": "paused"}
	spansClosedBy = map[string][]string{
		"leader": {"leader"}, "follower": {"leader"}, "candidate": {"leader"}, "pre-candidate": {"leader"},
		"crash": {"leader", "paused", "down"}, "power": {"leader", "paused", "down"}, "restart": {"down"},
		"pause": {"paused"}, "resume": {"paused"},
	}
)

// spansOf returns the spans that overlap the interval [from, to], clipped to that interval. If there are more
// than maxSpans, it keeps the latest.
func spansOf(t *record.Trace, rowOf map[party]int, from, to int64) []span {
	type state struct {
		row  int
		kind string
	}
	open := map[state]int{} // indexes of spans
	var spans []span
	for _, m := range t.Moments {
		row, drawn := rowOf[party{node: m.From}]
		if !drawn {
			continue
		}
		at := micros(m.At)
		for _, kind := range spansClosedBy[m.Kind] {
			if i, is := open[state{row, kind}]; is {
				spans[i].To = min(at, to)
				delete(open, state{row, kind})
			}
		}
		if kind := spanOpenedBy[m.Kind]; kind != "" {
			open[state{row, kind}] = len(spans)
			spans = append(spans, span{
				Row: row, Kind: kind, From: max(at, from), To: to, Text: clip(m.Text, nameRunes),
			})
		}
	}
	spans = slices.DeleteFunc(spans, func(s span) bool { return s.To < from || s.From > to })
	return spans[max(len(spans)-maxSpans, 0):]
}
