package report

import (
	"encoding/binary"
	"fmt"
	"slices"

	"senkei/harness/record"
	"senkei/internal/base/textfmt"
)

// This file packs a message trace into the compact form that the page's scripts decode. The decoder is loadTrace in
// assets/trace.js, and a change to the columns, the flags or the JSON names needs the same change there. Each page
// embeds its own decoder, so the format need not stay compatible with older pages.

// Limits on how much of a page the trace may take. If a trace has too many events, only the newest are kept. Texts that
// are too long are truncated.
const (
	traceBytes  = 1_500_000
	maxTraced   = 100_000
	traceRunes  = 200
	reasonRunes = 60
)

// diagram is the page's section on a message trace. It shows the trace both as a list and as a space-time
// diagram (Lamport 1978, "Time, Clocks, and the Ordering of Events in a Distributed System", figure 1).
type diagram struct {
	Located bool   // whether the diagram shows the violation
	Note    string // describes the omitted messages
	Log     []logLine
	LogNote string
	// Has tells the legend what occurs in the diagram: the class of each family of messages, the kind of each local
	// event and span, "lost" and "repeat".
	Has map[string]bool

	data diagramData
}

// diagramData is the JSON from which the page's scripts draw the message diagram.
type diagramData struct {
	From  int64     `json:"from"` // start of the axis, in microseconds
	To    int64     `json:"to"`
	Rows  []rowData `json:"rows"`
	Count int       `json:"count"`

	Opening bool `json:"opening"` // see [record.Trace.Opening]
	// Columns holds the trace events, stored one field at a time: all times, then all senders, and so on (see
	// traceColumns). The numbers are encoded as unsigned LEB128, compressed with zlib, and then encoded in
	// base64.
	Columns string `json:"columns"`
	// Strings holds the lookup tables for the columns (see traceTables), as compressed JSON.
	Strings string `json:"strings"`
}

type rowData struct {
	Name   string `json:"name"`
	Client bool   `json:"client"`
	// Processes is set only if the row shows a client. It lists the process numbers that the client used
	// during the diagram's time range.
	Processes []int `json:"processes"`
}

// traceTables holds the strings that the columns refer to by index. It also holds the spans, which are the
// periods in which a node was the leader, down or paused.
type traceTables struct {
	Kinds   []string `json:"kinds"`
	Texts   []string `json:"texts"`
	Reasons []string `json:"reasons"`
	Spans   []span   `json:"spans"`
}

// newDiagram returns the diagram of r.Trace, or nil if there is no trace.
func newDiagram(r Report, c clock, m *highlights) *diagram {
	t := r.Trace
	if t == nil {
		return nil
	}
	involved := newParticipants(m, c, t)
	rows, rowOf := drawnRows(t, slices.Concat(r.Nodes, t.Services), involved), map[party]int{}
	for i, row := range rows {
		rowOf[row] = i
	}
	all := traceEventsOf(t, rowOf, involved)
	d := &diagram{Has: map[string]bool{}, data: diagramData{Opening: t.Opening}}
	kept := d.fit(t, rowOf, all[max(len(all)-maxTraced, 0):])
	d.Note = d.describe(t, kept)
	processes := activeProcesses(t, r.History.Ops, c, d.data.From, d.data.To)
	for _, row := range rows {
		d.data.Rows = append(d.data.Rows, rowData{Name: row.name(), Client: row.node == "", Processes: processes[row]})
	}
	for _, e := range kept {
		d.Located = d.Located || e.involved == isCulprit
		d.addToLegend(e)
	}
	d.Log, d.LogNote = newLog(kept, d.data.Rows, t.Opening)
	return d
}

func (d *diagram) addToLegend(e traceEvent) {
	if e.to < 0 {
		d.Has[e.Kind] = true
		return
	}
	d.Has[e.family.class()] = true
	d.Has["lost"] = d.Has["lost"] || e.Lost != ""
	d.Has["repeat"] = d.Has["repeat"] || e.repeat
}

// HasRaft reports whether the legend needs Raft's terms.
func (d *diagram) HasRaft() bool { return d.Has["election"] || d.Has["replication"] || d.Has["leader"] }

// fit encodes the trace events into d.data, dropping the oldest until the size is at most traceBytes. It
// returns the events that it kept.
func (d *diagram) fit(t *record.Trace, rowOf map[party]int, all []traceEvent) []traceEvent {
	kept := all
	shrinkToFit(len(all), traceBytes, func(n int) int {
		kept = all[len(all)-n:]
		d.setRange(t, kept)
		d.encode(kept, spansOf(t, rowOf, d.data.From, d.data.To))
		return len(d.data.Columns) + len(d.data.Strings)
	})
	return kept
}

// setRange sets the time range of the diagram's axis.
//
// The axis starts at the first of the given events, or at t.From if there are none. It normally ends at t.To.
// If the trace states no range (t.From and t.To are both zero), it ends at the last event or message arrival
// instead.
func (d *diagram) setRange(t *record.Trace, all []traceEvent) {
	d.data.From, d.data.To = micros(t.From), micros(t.To)
	if len(all) > 0 {
		d.data.From = all[0].at
	}
	if t.From == 0 && t.To == 0 {
		for _, e := range all {
			d.data.To = max(d.data.To, e.at, e.arrived)
		}
	}
	d.data.To = max(d.data.To, d.data.From+1)
}

// encode compresses the trace events and stores them in d.data, for the page's scripts. It does the same with
// the spans, which are the periods in which a node was the leader, down or paused.
func (d *diagram) encode(all []traceEvent, spans []span) {
	texts, columns := traceColumns(all, d.data.From)
	texts.Spans = spans
	for _, s := range spans { // a span may have begun before the first event
		d.Has[s.Kind] = true
	}
	d.data.Count = len(all)
	d.data.Columns, d.data.Strings = packColumns(columns[:], texts)
}

// traceColumns encodes trace events as 8 columns of numbers:
//
//  0. the time since the previous event, in microseconds
//  1. the row of the sender, or of the party that had a local event
//  2. the receiver's row plus 1, or 0 for a local event
//  3. the transit time plus 1, or 0 if nothing arrived
//  4. the reason for a message's loss, as an index into traceTables.Reasons
//  5. the kind, as an index into traceTables.Kinds
//  6. the text, as an index into traceTables.Texts
//  7. the flags (see traceEvent.flags)
func traceColumns(all []traceEvent, from int64) (traceTables, [8][]byte) {
	var columns [8][]byte
	put := func(column int, n uint64) { columns[column] = binary.AppendUvarint(columns[column], n) }
	kinds, texts, reasons := interner{max: nameRunes}, interner{max: traceRunes}, interner{max: reasonRunes}
	before := from
	for _, e := range all {
		put(0, uint64(e.at-before))
		before = e.at
		put(1, uint64(e.row))
		put(2, uint64(e.to+1))
		way := uint64(0)
		if e.arrives() {
			way = uint64(e.arrived-e.at) + 1
		}
		put(3, way)
		put(4, reasons.id(e.Lost))
		put(5, kinds.id(e.Kind))
		put(6, texts.id(e.Text))
		put(7, e.flags())
	}
	return traceTables{Kinds: kinds.texts, Texts: texts.texts, Reasons: reasons.texts}, columns
}

// arrives reports whether a traceEvent is a message that was received.
func (e traceEvent) arrives() bool { return e.to >= 0 && e.Lost == "" }

// flags packs three facts about a message into one number:
//   - bits 0 and 1: its category, such as election or replication;
//   - bit 2: whether it is a repeat (see traceEvent.repeat);
//   - bits 3 and up: whether it is part of the violation (notInvolved, inCore or isCulprit).
func (e traceEvent) flags() uint64 {
	f := uint64(e.family) | uint64(e.involved)<<3
	if e.repeat {
		f |= 4
	}
	return f
}

// describe says how many of the messages are drawn, or returns "" if all are.
func (d *diagram) describe(t *record.Trace, kept []traceEvent) string {
	shown, all := 0, len(t.Messages)+t.Dropped
	for _, e := range kept {
		if e.to >= 0 {
			shown++
		}
	}
	if shown == all {
		return ""
	}
	return fmt.Sprintf("%s of %s are shown, those from %.3f s to %.3f s.",
		textfmt.Number(shown), textfmt.Count(all, "message"), float64(d.data.From)/1e6, float64(d.data.To)/1e6)
}
