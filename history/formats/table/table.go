package table

import (
	"bytes"
	"cmp"
	"io"
	"strconv"

	"senkei/history"
	"senkei/history/instant"
	"senkei/history/internal/fields"
	"senkei/internal/base/textfmt"
)

// Options tells Decode what it cannot infer from the table itself.
type Options struct {
	// Columns maps roles (client, function, key, value, start, end, result and so on) to column
	// names or 1-based numbers. An empty string declares that no column has the role.
	Columns map[string]string
	history.Options
}

// sampleBytes is the size of the prefix from which the separator and the header are inferred.
const sampleBytes = 64 << 10

// Decode reads a history from a table of separated values, such as a CSV or TSV file. It infers the separator
// and the roles of the columns, as the package comment describes.
func Decode(r io.Reader, o Options) (history.History, error) {
	isStreaming := o.Each != nil
	known := r // the part of the file that the layout is inferred from
	if isStreaming {
		known = io.LimitReader(r, sampleBytes)
	}
	text, err := io.ReadAll(known)
	if err != nil {
		return history.History{}, err
	}
	if len(text) >= sampleBytes && !bytes.ContainsAny(text[:sampleBytes], "\r\n") {
		return history.History{}, history.NewLineError(1, "the first line is longer than %d KiB, "+
			"which is the limit for a table's header; remove some columns", sampleBytes>>10)
	}
	g, t, err := detectGrid(text, o)
	if err != nil {
		return history.History{}, err
	}
	in := io.MultiReader(bytes.NewReader(text[g.begin:]), r)
	initial := t.interpreter // a copy, because t.merge modifies t.interpreter while workers start
	worker := func() func(*history.Piece, *batch) { return g.newWorker(initial, isStreaming) }
	var later [][]field
	err = history.ReadPieces(in, splitter{g.separator}, worker, func(_ *history.Piece, b *batch) error {
		later = append(later, b.sampled...)
		if b.truncatedLine > 0 {
			t.assembler.Note("The file ends within the row on line %d: it is cut off and was left out.", b.truncatedLine)
			t.assembler.IgnoreCut(b.truncatedLine)
		}
		for _, part := range b.ignored {
			t.assembler.Ignore(part)
		}
		t.cutEnd = cmp.Or(t.cutEnd, b.cutEnd)
		if b.unterminatedLine > 0 {
			t.assembler.MayBeCut(b.unterminatedLine)
		}
		t.merge(b.factLines)
		return cmp.Or(t.add(b.operations), b.err)
	})
	if err == nil && isStreaming && !g.confirm(t, later, o) {
		err = history.ErrNotStreamed
	}
	if err != nil {
		return history.History{}, err
	}
	return t.finish()
}

// table builds a history from interpreted rows. Decode and DecodeObjects both create one with
// sample.newTable, pass it the rows in file order with add, and then call finish.
type table struct {
	interpreter
	lastFuncs map[string]history.Func // each client's latest function, in a table of events
	sequencer
	header        []string
	ignore        []string // see history.Options
	clientRows    int      // rows that are not from the harness
	unusedColumns map[int]*fields.Usage
	keyCandidates map[int]bool // see sample.keyCandidates
	opcodeNote    string       // see sample.checkOpcodes
}

// newTable infers the meaning of each column from the sample, and returns a table that has no rows yet.
func (s *sample) newTable(o Options) (*table, error) {
	l, note, err := s.inferLayout()
	if err != nil {
		return nil, err
	}
	opcodeNote, err := s.checkOpcodes(l)
	if err != nil {
		return nil, err
	}
	l.skipped = s.skippedColumns(l)
	t := &table{
		header: s.names, ignore: o.Ignore, lastFuncs: map[string]history.Func{},
		interpreter:   interpreter{layout: l, functions: o.Functions, hasInitialValues: o.Begun},
		unusedColumns: map[int]*fields.Usage{},
		keyCandidates: s.keyCandidates(l),
		opcodeNote:    opcodeNote,
	}
	t.clock = newClock(l, o.Unit)
	if t.clock.hasDurations && t.clock.end.Unit == instant.Detect && s.some(l.column[roleDuration], isNumber) {
		return nil, unknownUnitError(l.names[roleDuration])
	}
	given := o.Options
	given.Unit = instant.Nanosecond // times are converted before they reach the Assembler
	if !l.hasEventRows() {
		given.Order = history.AsIs // the sequencer sorts the events
	}
	t.assembler = history.NewAssembler(given)
	t.hasPositions = l.hasPositions()
	t.isStreaming = o.Each != nil
	t.order = instant.NewOrder()
	t.writtenErrorLike = map[history.Value]bool{}
	t.takenForError = map[history.Value]bool{}
	if !l.has(roleClient) {
		t.assembler.SetAnonymous()
	}
	if note != "" {
		t.assembler.Note("%s", note)
	}
	if opcodeNote != "" {
		t.assembler.Note("%s", opcodeNote)
	}
	return t, nil
}

// add adds the next rows of the file to the table. If each row is a whole operation, the rows go to the
// sequencer, which splits them into events and sorts those. If each row is a single event, the rows go
// straight to the Assembler.
func (t *table) add(operations []operation) error {
	for i := range operations {
		t.recordUnused(&operations[i])
		t.applySwapFlag(&operations[i])
		t.clock.observe(&operations[i])
		t.observeWrite(&operations[i])
	}
	if !t.layout.hasEventRows() {
		return t.addOperations(operations, t.emptyIsNull())
	}
	for i := range operations {
		o := &operations[i]
		if o.f == "" && o.eventType != "invoke" { // many logs omit the function in a completion
			o.f = t.lastFuncs[o.client]
			t.applySwapFlag(o)
		}
		t.lastFuncs[o.client] = o.f
		if err := t.resolveOutcome(o); err != nil {
			return err
		}
		e := o.invocation()
		if o.eventType != "invoke" {
			e = o.completion(t.emptyIsNull())
		}
		if p, err := strconv.ParseUint(o.client, 10, 31); err == nil {
			e.Process = new(history.Process(p))
		} else if o.isFromHarness() {
			e.Process = new(harnessProcesses[o.client])
		} else {
			e.Client = o.client
		}
		if o.start != (instant.Time{}) {
			at, _, err := t.clock.interval(o)
			if err != nil {
				return history.NewLineError(o.line, "%v", err)
			}
			t.clock.setOrigin(at)
			e.Stamp(strconv.FormatInt(at-t.clock.origin, 10))
		}
		if err := t.assembler.Add(o.line, e); err != nil {
			return err
		}
	}
	return nil
}

// finish returns the history after the last row has been added. It returns an error if the rows, taken
// together, can be read in more than one way. The history's Notes tell the user about any assumptions that we
// made.
func (t *table) finish() (history.History, error) {
	var err error
	if !t.hasPositions { // the output of Encode is unambiguous
		err = t.checkContradictions()
	}
	if err == nil && !t.layout.hasEventRows() {
		err = t.drain(t.emptyIsNull())
	}
	if err != nil {
		return history.History{}, err
	}
	if line := t.factLines[lostTime]; line > 0 {
		t.assembler.Note("Some times cannot be read, the first one on line %d, and count as 0. "+
			"The verdict rests on the columns first and last, but how long things took is wrong.", line)
	}
	if line := t.factLines[cutKey]; line > 0 {
		t.assembler.Note("Hosts and options of requests are no part of the keys, such as that on line %d. "+
			"If they tell objects apart, pass --columns %s.",
			line, textfmt.ShellQuote("key="+columnFlag(t.header, t.layout.column[roleKey])))
	}
	if t.factLines[foundBlank] > 0 && t.factLines[foundAnything] == 0 { // the result column may be missing
		t.assembler.Note("No operation has a result, so each counts as having found nothing. " +
			"If the table lacks the results, add them.")
	}
	t.reportUnusedColumns()
	h, err := t.assembler.History()
	if !t.layout.hasEventRows() {
		for i := range h.Origins {
			// If an operation's outcome is unknown, we may have made up an "info" event for it at the end of
			// the history. Origin.End should refer only to events from the file, so reset it to Op.Complete.
			// That is Never for such an operation, and changes nothing for any other.
			//
			// If the file gives the position of each event (t.hasPositions), an "info" event may be real. Reset
			// only those that lie beyond the file's last position.
			lastRealPosition := t.index
			if !t.hasPositions || h.Origins[i].End > lastRealPosition {
				h.Origins[i].End = h.Ops[i].Complete
			}
		}
	}
	return h, err
}
