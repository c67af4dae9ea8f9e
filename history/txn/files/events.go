package files

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"senkei/history"
	"senkei/history/edn/form"
	"senkei/history/txn"
)

// ErrUnusual says that a file has to be read with more care than ReadEvents takes.
var ErrUnusual = errors.New("the file is not written as transactions usually are")

// ReadEvents reads the events of transactions as Jepsen and Elle have them, in JSON or EDN, one after the other or
// all in a list. Events may lack the function, which is txn, and the process: then each transaction counts as one of
// a client of its own. sizeBytes is how long the file is, 0 if unknown. It returns ErrUnusual for a file that package
// history or edn has to read.
func ReadEvents(r io.Reader, isEDN bool, sizeBytes int64) (*txn.History, error) {
	b := reading{sizeBytes: sizeBytes}
	latest := int64(-1)
	worker := func() func(*history.Piece, *batch) {
		u := usual{edn: isEDN}
		return func(p *history.Piece, to *batch) { to.read(&u, p) }
	}
	err := history.ReadPieces(r, &splitter{}, worker, func(p *history.Piece, events *batch) error {
		b.progress(p)
		for i := range events.events {
			e := &events.events[i]
			switch {
			case e.index < 0:
				latest++
			case e.index <= latest:
				return ErrUnusual // others sort it
			default:
				latest = e.index
			}
			if e.isOther {
				continue
			}
			if err := b.Add(&e.Event); err != nil {
				return err
			}
		}
		switch {
		case events.unusual, events.closed && !p.Open: // it ends a list that did not begin
			return ErrUnusual
		case events.cut > 0:
			b.notes = append(b.notes, fmt.Sprintf("The file ends within the event on line %d: it is cut off and was left out.", events.cut))
		case p.Open && !events.closed:
			b.notes = append(b.notes, "The file ends within the list of events: it is cut off.")
		}
		return nil
	})
	return b.finish(err)
}

// reading builds a history from the pieces of a file.
type reading struct {
	txn.Builder
	sizeBytes, readBytes int64
	notes                []string
}

// progress counts a piece, so that the Builder can estimate how much room the whole file needs.
func (r *reading) progress(p *history.Piece) {
	if r.readBytes += int64(len(p.Text)); r.sizeBytes > 0 {
		r.Told = min(1, float64(r.readBytes)/float64(r.sizeBytes))
	}
}

// finish returns the history with its notes, unless reading ended with an error.
func (r *reading) finish(err error) (*txn.History, error) {
	if err != nil {
		return nil, err
	}
	h, err := r.History()
	if err == nil {
		h.Notes = r.notes
	}
	return h, err
}

// batch are the events of a piece of the file.
type batch struct {
	events  []event
	ops     []history.Micro
	unusual bool // what follows them
	cut     int  // line of an event that is cut off at the end of the file; 0 for none
	closed  bool // the list around all events has ended
}

// splitter cuts a file at the ends of lines, if the first event is one.
type splitter struct {
	form.Splitter
	lines bool
}

// Begin implements history.Splitter.
func (s *splitter) Begin(text []byte) {
	s.Splitter.Begin(text)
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

func (b *batch) read(u *usual, p *history.Piece) {
	*b = batch{events: b.events[:0], ops: b.ops[:0]}
	u.text, u.at, u.ops = p.Text, 0, b.ops
	defer func() { b.ops = u.ops }()
	for u.line = p.Line; ; {
		for u.blanks(); u.peek() == ','; u.blanks() {
			u.at++
		}
		switch {
		case u.at == len(u.text):
			return
		case b.closed:
			b.unusual = true
			return
		case u.peek() == ']' && p.Last:
			b.closed = true
			u.at++
			continue
		}
		from, line := u.at, u.line
		b.events = append(b.events, event{})
		if e := &b.events[len(b.events)-1]; u.event(e) {
			e.Line = line
			continue
		}
		b.events = b.events[:len(b.events)-1]
		if p.Last && isCut(p.Text[from:]) {
			b.cut = line
		} else {
			b.unusual = true
		}
		return
	}
}

// isCut reports whether a text at the end of a file is the beginning of an event, and not all of it.
func isCut(text []byte) bool {
	text = bytes.TrimRight(text, " \r\n]")
	begins := bytes.HasPrefix(text, []byte("{")) || bytes.HasPrefix(text, []byte(jepsensTag))
	return begins && !bytes.HasSuffix(text, []byte("}")) && bytes.IndexByte(text, '\n') < 0
}
