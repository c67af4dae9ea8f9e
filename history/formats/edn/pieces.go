package edn

import (
	"errors"
	"io"
	"strings"

	"senkei/history"
	"senkei/history/formats/edn/form"
)

// This file parses EDN in parallel. history.ReadPieces cuts the input into pieces, which are chunks that hold
// whole events. Several goroutines each parse one piece at a time into a batch of events. The decoder.read
// method then consumes the batches in file order.

// batch holds the events that were decoded from one history.Piece, which is a chunk of the file.
type batch struct {
	events        []rawEvent
	items         []form.Form // buffer for the elements of the events' values
	truncatedLine int         // line of a truncated final form; 0 for none
	err           error       // the error that stopped decoding after these events, if any
}

// pieceDecoder parses chunks of the file (see history.Piece) into events. Each decoding goroutine has its own
// pieceDecoder.
type pieceDecoder struct {
	interned map[string]string // interned copies of recurring strings
	ignored  []string          // see history.Options
}

// maxInterned is the maximum number of entries in a cache of interned strings. A full cache is cleared.
const maxInterned = 1 << 12

func (o Options) newPieceDecoder() func(*history.Piece, *batch) {
	d := pieceDecoder{interned: map[string]string{}, ignored: o.Ignore}
	return d.decode
}

func (d *pieceDecoder) decode(p *history.Piece, b *batch) {
	b.events, b.truncatedLine, b.err = b.events[:0], 0, nil
	forms := form.NewReaderOf(string(p.Text), p.Line)
	forms.Items = b.items[:0]
	defer func() { b.items = forms.Items }()
	var cut *form.Cut
	for b.err == nil {
		f, err := forms.Next()
		switch {
		case err == nil:
			d.add(b, f)
		case errors.Is(err, io.EOF):
			return
		case errors.As(err, &cut) && p.Last:
			b.truncatedLine = cut.Line
			return
		default:
			b.err = err
		}
	}
}

// add parses f as an event and appends it to b.
func (d *pieceDecoder) add(b *batch, f form.Form) {
	b.events = append(b.events, rawEvent{})
	p := &b.events[len(b.events)-1]
	if err := p.parse(f.Untagged(), d.ignored); err != nil {
		b.events, b.err = b.events[:len(b.events)-1], err
		return
	}
	d.detach(p)
}

// detach replaces the strings of p.Event by copies. The originals are substrings of the piece's text, and
// would keep all of that text from being garbage collected.
func (d *pieceDecoder) detach(p *rawEvent) {
	p.Type, p.F, p.Client = d.intern(p.Type), d.intern(p.F), d.intern(p.Client)
	p.Node = history.NodeID(d.intern(string(p.Node)))
	p.Error, p.Text, p.Phase = strings.Clone(p.Error), strings.Clone(p.Text), d.intern(p.Phase)
}

func (d *pieceDecoder) intern(text string) string {
	if text == "" {
		return ""
	}
	known, ok := d.interned[text]
	if !ok {
		if len(d.interned) == maxInterned {
			clear(d.interned)
		}
		known = strings.Clone(text)
		d.interned[known] = known
	}
	return known
}
