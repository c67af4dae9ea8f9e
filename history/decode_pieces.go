package history

import (
	"bytes"
	"errors"
	"io"

	"senkei/history/internal/fields"
	"senkei/history/internal/jsonevent"
	"senkei/history/internal/jsonscan"
)

// This file connects the JSON decoder to ReadPieces. A piece is a chunk of the file that holds whole events. Worker
// goroutines decode each piece into a batch of events, and the caller's goroutine passes the batches to the Assembler
// in file order.

// decodeAll decodes the JSON events in r and adds them to a.
func decodeAll(r io.Reader, a *Assembler) error {
	s := &jsonevent.Splitter{}
	worker := func() func(*Piece, *batch) {
		d := decoder{ignored: a.options.Ignore}
		return func(p *Piece, b *batch) { d.decodePiece(p, b, s.OnePerLine()) }
	}
	paired := a.options.Paired
	return ReadPieces(r, s, worker, func(p *Piece, b *batch) error {
		a.Reserve(len(b.events), len(p.Text))
		for i := 0; i < len(b.events) && p.Line == 1; i++ {
			a.Preview(&b.events[i])
			paired = paired || b.events[i].provesPairedValues(a.options.Functions)
		}
		if found, keyed := a.Numbered(); found && p.Line == 1 { // do not mistake [version value] for [key value]
			paired = keyed || a.options.Paired
		}
		for i := range b.events {
			if paired {
				if err := a.extractPairKey(b.lines[i], &b.events[i]); err != nil {
					return err
				}
			}
			a.Inspect(b.lines[i], &b.events[i], b.unknownFields[i])
			if err := a.submit(b.lines[i], &b.events[i]); err != nil {
				return err
			}
		}
		if b.truncatedLine > 0 {
			a.Note("The file ends within the event on line %d: it is cut off and was left out.", b.truncatedLine)
			a.IgnoreCut(b.truncatedLine)
		} else if p.Open {
			a.Note("The file ends within the array of events: it is cut off.")
			a.IgnoreCut(0)
		}
		return b.err
	})
}

// batch holds the events that were decoded from one Piece, which is a chunk of the input file.
type batch struct {
	events        []Event
	lines         []int     // line of each event
	unknownFields [][]Field // unknown fields of each event
	truncatedLine int       // line of an event that is cut off at the end of the file; 0 for none
	err           error     // the error that follows the events, if any
}

// decodePiece decodes the events of p into b. lines is true if the file has exactly one event per line.
func (d *decoder) decodePiece(p *Piece, b *batch, lines bool) {
	*b = batch{events: b.events[:0], lines: b.lines[:0], unknownFields: b.unknownFields[:0]}
	rest, line := p.Text, p.Line
	for len(rest) > 0 && b.err == nil {
		var text []byte
		if lines {
			text, rest = jsonevent.CutLine(rest)
		} else {
			var blank int
			text, rest, blank = jsonevent.CutValue(rest)
			line += blank
		}
		if len(text) > maxLineBytes {
			b.err = lineTooLongError(line)
		} else if len(text) > 0 {
			isTerminatedLine := lines && p.Text[len(p.Text)-1] == '\n'
			mayEnd := p.Last && len(rest) == 0 && !isTerminatedLine
			b.add(d, text, line, mayEnd)
		}
		if lines {
			line++
		} else {
			line += bytes.Count(text, newline)
		}
	}
}

// add decodes one event and adds it to b. mayEnd is true if the event is the last in the file. A truncated
// event is an error unless it is the last.
func (b *batch) add(d *decoder, text []byte, line int, mayEnd bool) {
	b.events = append(b.events, Event{})
	err := d.decode(text, &b.events[len(b.events)-1])
	if err == nil {
		b.lines = append(b.lines, line)
		b.unknownFields = append(b.unknownFields, d.unusedFields())
		return
	}
	b.events = b.events[:len(b.events)-1]
	switch isCut := errors.Is(err, jsonscan.ErrTruncated); {
	case isCut && mayEnd:
		b.truncatedLine = line
	case isCut:
		b.err = NewLineError(line, "%v", invalidJSONError(err))
	default:
		b.err = NewLineError(line, "%v", err)
	}
}

// unusedFields returns the unknown fields of the event that was just decoded, for Assembler.Inspect. It
// leaves out the fields that are known to be irrelevant.
func (d *decoder) unusedFields() (unused []Field) {
	for _, field := range d.unknown {
		if !fields.IsIrrelevant(field.Name) {
			unused = append(unused, Field{d.intern(field.Name), d.intern(field.Value)})
		}
	}
	return unused
}
