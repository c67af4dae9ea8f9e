package txnfiles

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"senkei/history"
	"senkei/history/formats/edn"
	"senkei/history/formats/edn/form"
	"senkei/history/txn"
)

// ErrNeedsGeneralReader reports that ReadEvents cannot handle a file. The caller should read the file again
// with the slower general reader: history.Decode for JSON, or edn.Decode for EDN.
var ErrNeedsGeneralReader = errors.New("the file is not written as transactions usually are")

// ReadEvents reads Jepsen's and Elle's transaction events, in JSON or EDN, either concatenated or in one
// list. The field "f" may be omitted and defaults to txn. If the field "process" is omitted, each transaction
// has its own client. sizeBytes is the size of the file, or 0 if unknown.
//
// ReadEvents is a fast alternative to the general readers, history.Decode and edn.Decode. Its result,
// including the notes, must be the same as if a general reader had read the file and txn.Of had converted it.
//
// ReadEvents handles only plain client events. If an event has a part that a general reader would interpret
// or report as ignored, ReadEvents returns ErrNeedsGeneralReader.
func ReadEvents(r io.Reader, isEDN bool, sizeBytes int64) (*txn.History, error) {
	events := eventReader{
		historyReader: historyReader{sizeBytes: sizeBytes}, index: -1, retired: map[string]bool{}, restLine: 1,
	}
	s := &splitter{isEDN: isEDN}
	worker := func() func(*history.Piece, *batch) {
		u := fastParser{isEDN: isEDN}
		return func(p *history.Piece, to *batch) { to.read(&u, p, s) }
	}
	if err := history.ReadPieces(r, s, worker, events.take); err != nil {
		return nil, err
	}
	if err := events.parseSetAside(s); err != nil {
		return nil, errors.Join(ErrNeedsGeneralReader, err)
	}
	return events.finish(nil)
}

// eventReader holds the state of ReadEvents. It builds a history from the events that the fast parser
// produces.
type eventReader struct {
	historyReader
	index, time  int64 // the latest index and time so far
	clientEvents int
	anonymous    bool
	closed       bool            // the outer list that holds the events has ended
	retired      map[string]bool // clients whose last transaction has an unknown outcome
	timed        bool
	successors   int

	// rest collects the text that the fast parser skips: nemesis and monitor events, and a truncated last
	// event. parseSetAside passes this text to the general reader, which produces the usual notes for the user.
	// The notes cite line numbers, so each event stays on its original line.
	rest     []byte
	restLine int
}

func (r *eventReader) take(p *history.Piece, b *batch) error {
	r.countPiece(p)
	for i := range b.events {
		if err := r.add(&b.events[i]); err != nil {
			return err
		}
	}
	if b.needsFallback {
		return ErrNeedsGeneralReader
	}
	r.closed = b.closed || !p.Open
	if b.truncated != nil {
		r.setAside(b.truncated, b.truncatedLine)
	}
	return nil
}

// add handles one parsed event. It adds a client's event to the history, and sets a nemesis or monitor event
// aside in r.rest.
//
// It returns ErrNeedsGeneralReader if the general reader would reorder or reinterpret the event, or would
// write a note about it. That happens, for example, if the event's index does not increase, or its time goes
// backwards.
func (r *eventReader) add(e *event) error {
	switch {
	case e.index < 0:
		r.index++
	case e.index <= r.index:
		return ErrNeedsGeneralReader // the general reader sorts it
	default:
		r.index = e.index
	}
	if e.isFromHarness {
		r.setAside(e.text, e.Line)
		return nil
	}
	if r.clientEvents == 0 {
		r.anonymous, r.timed = e.Client == "", e.Begins
		if e.f == "" && len(e.Ops) == 0 {
			return ErrNeedsGeneralReader
		}
	}
	r.clientEvents++
	if e.typ != "info" {
		if e.time > 0 && e.time < r.time {
			return ErrNeedsGeneralReader
		}
		r.time = max(r.time, e.time)
	}
	if r.anonymous != (e.Client == "") {
		return ErrNeedsGeneralReader
	}
	if !r.timed && len(e.Ops) == 0 {
		return ErrNeedsGeneralReader
	}
	startsTransaction := e.Begins || !r.timed
	if len(r.retired) > 0 && startsTransaction && r.retired[e.Client] {
		delete(r.retired, e.Client)
		r.successors++
	}
	if e.typ == "info" && !r.anonymous {
		r.retired[string([]byte(e.Client))] = true // copy the name, which aliases the piece
	}
	return r.Add(&e.Event)
}

// setAside saves text that the fast parser does not handle, such as a nemesis event, for the general reader to
// parse later. It inserts newlines first, so that the text keeps the line number that it had in the file.
func (r *eventReader) setAside(text []byte, line int) {
	for ; r.restLine < line; r.restLine++ {
		r.rest = append(r.rest, '\n')
	}
	r.rest = append(r.rest, text...)
	r.restLine += bytes.Count(text, []byte("\n"))
}

// parseSetAside runs the general reader on the text that the fast parser does not handle: events of the test
// harness, such as faults, and a truncated last event. That text holds no transactions. We parse it only so
// that the user gets the same notes and warnings as without the fast parser.
func (r *eventReader) parseSetAside(s *splitter) error {
	text := r.rest
	if s.list {
		text = append([]byte("["), text...)
		if r.closed {
			text = append(text, ']')
		}
	}
	var rest history.History
	var err error
	if s.isEDN {
		rest, err = edn.Decode(bytes.NewReader(text), edn.Options{})
	} else {
		rest, err = history.Decode(bytes.NewReader(text))
	}
	if err == nil && len(rest.Ops) > 0 {
		return errors.New("the last event is whole")
	}
	r.notes, r.ignored = rest.Notes, rest.Ignored
	if r.successors > 0 {
		r.notes = append(r.notes, fmt.Sprintf("Clients that went on after an operation of unknown outcome count as "+
			"new processes from there, because that operation may still take effect: %d.", r.successors))
	}
	return err
}

// historyReader is the part that the readers of all three formats share. It wraps a txn.Builder, tracks the
// progress through the file, and collects the notes for the user.
type historyReader struct {
	txn.Builder
	sizeBytes, readBytes int64
	notes                []string
	ignored              []history.Ignored
}

// countPiece records that the piece p of the file has been read. It tells the Builder how far through the file
// we are, so that the Builder can estimate how much memory to preallocate.
func (r *historyReader) countPiece(p *history.Piece) {
	r.readBytes += int64(len(p.Text))
	if r.sizeBytes > 0 {
		r.FractionAdded = min(1, float64(r.readBytes)/float64(r.sizeBytes))
	}
}

// finish returns the finished history, with the collected notes attached. If the argument err is not nil,
// finish just returns that error.
func (r *historyReader) finish(err error) (*txn.History, error) {
	if err != nil {
		return nil, err
	}
	h, err := r.History()
	if err == nil {
		h.Notes, h.Ignored = r.notes, r.ignored
	}
	return h, err
}

// batch holds the events of a piece of the file.
type batch struct {
	events        []event
	ops           []history.Micro
	needsFallback bool   // the events are followed by input that needs the general reader
	truncated     []byte // an event that is cut off at the end of the file
	truncatedLine int
	closed        bool // the outer list that holds the events has ended
}

// splitter is a history.Splitter that cuts a JSON or EDN file between events. If the file's first event fits
// on one line, the splitter simply cuts at line ends. Otherwise it uses form.Splitter to find where events
// end.
type splitter struct {
	form.Splitter
	isEDN bool
	lines bool
	list  bool // the events are enclosed in one outer list
}

// Begin implements history.Splitter.
func (s *splitter) Begin(text []byte) {
	s.Splitter.Begin(text)
	s.list = s.Open()
	first, _, more := bytes.Cut(bytes.TrimLeft(text, " \t\r\n"), []byte("\n"))
	end, _, _ := new(form.Splitter).Split(first)
	s.lines = more && end > 0
}

// Split implements history.Splitter.
func (s *splitter) Split(text []byte) (end, at int, err error) {
	if s.lines {
		return bytes.LastIndexByte(text, '\n') + 1, 0, nil
	}
	return s.Splitter.Split(text)
}

// read parses the events of the piece p into b. At the first text that the fastParser cannot handle, it stops and sets
// b.needsFallback.
func (b *batch) read(u *fastParser, p *history.Piece, s *splitter) {
	*b = batch{events: b.events[:0], ops: b.ops[:0]}
	u.text, u.pos, u.ops = p.Text, 0, b.ops
	defer func() { b.ops = u.ops }()
	isJSONLines := !s.isEDN && !s.list
	previousLine := 0
	for u.line = p.Line; ; {
		for u.skipSpace(); u.peek() == ',' && !isJSONLines; u.skipSpace() {
			u.pos++
		}
		switch {
		case u.pos == len(u.text):
			return
		case b.closed, isJSONLines && u.line == previousLine:
			b.needsFallback = true
			return
		case u.peek() == ']' && p.Last && p.Open:
			b.closed = true
			u.pos++
			continue
		}
		from, line := u.pos, u.line
		if p.Last && isTruncated(p.Text[from:]) {
			b.truncated, b.truncatedLine = p.Text[from:], line
			return
		}
		b.events = append(b.events, event{})
		e := &b.events[len(b.events)-1]
		ok := u.parseEvent(e)
		if !ok || (isJSONLines && u.line != line) {
			b.events, b.needsFallback = b.events[:len(b.events)-1], true
			return
		}
		e.Line = line
		e.text = p.Text[from:u.pos]
		previousLine = line
	}
}

// isTruncated reports whether text, at the end of a file, is a truncated event.
func isTruncated(text []byte) bool { return text[0] != ']' && bytes.IndexByte(text, '}') < 0 }
