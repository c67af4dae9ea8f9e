// Package edn reads and writes Jepsen's histories, which have one EDN map per event. It supports the register,
// multi-register, mutex, set, queue and list-append workloads, and nemesis events.
//
// It also supports the keyed values of jepsen.independent, which are [key value] pairs. The reader infers from the
// operations whether a file's values are keyed. If every operation is ambiguous, reading fails with an explanation.
//
// Use [Decode] and [Encode] for history.edn, and [DecodeText] for history.txt and jepsen.log.
package edn

import (
	"io"

	"senkei/history"
	"senkei/history/formats/edn/form"
)

// Options controls how an EDN history is read. It supplies information that the file itself lacks.
type Options struct {
	// Keyed declares that all values are [key value] pairs, as jepsen.independent writes them. If Keyed is false,
	// Decode still detects such pairs from unambiguous operations. For example, a read invoked with [3 nil] shows that
	// values are pairs, and a read invoked with nil shows that they are not.
	Keyed bool
	history.Options
}

// Decode reads a history in which each event is an EDN map. The maps may follow one another, or be enclosed
// in one list. Events follow the rules of history.Assembler, and invalid input gives a *history.LineError. A
// truncated final map is dropped and reported in History.Notes.
//
// The value of a :fail or :info event is ignored, unless it holds a transaction. A keyword in a key or a
// value becomes a string that starts with a colon.
func Decode(r io.Reader, o Options) (history.History, error) {
	d := newDecoder(o)
	if err := d.read(r, o); err != nil {
		return history.History{}, err
	}
	return d.finish()
}

// read decodes all events of r and adds them to the history. The events at the start of the file also go to
// Assembler.Preview beforehand, so that the Assembler can infer the file's conventions.
func (d *decoder) read(r io.Reader, o Options) error {
	return history.ReadPieces(r, &form.Splitter{}, o.newPieceDecoder, func(p *history.Piece, b *batch) error {
		d.assembler.Reserve(len(b.events), len(p.Text))
		for i := 0; i < len(b.events) && p.Line == 1; i++ {
			p := &b.events[i]
			e := p.Event
			if v := p.value.Untagged(); !p.isFromHarness() && v.Len() <= maxPreviewedLen {
				e.Value, _ = toField(v) // any error is reported when the event is added
			}
			if p.result.Line > 0 {
				e.Result, _ = toField(p.result)
			}
			if p.hasKey() {
				e.Key, _ = d.internKey(&p.key)
			}
			d.assembler.Preview(&e)
			d.observeCollectionResult(p)
		}
		if found, keyed := d.assembler.Numbered(); found && !d.keyed {
			d.layout = layoutBare
			if keyed {
				d.layout = layoutPairs
			}
		}
		for i := range b.events {
			if err := d.add(&b.events[i]); err != nil {
				return err
			}
		}
		if len(d.waiting) > 0 {
			b.items = nil // waiting events refer to this buffer, so it cannot be reused
		}
		if b.truncatedLine > 0 {
			d.assembler.Note("The file ends within what began on line %d: it is cut off and was left out.",
				b.truncatedLine)
			d.assembler.IgnoreCut(b.truncatedLine)
		} else if p.Open && b.err == nil {
			d.assembler.Note("The file ends within the list of events: it is cut off.")
			d.assembler.IgnoreCut(0)
		}
		return b.err
	})
}

// maxPreviewedLen is the largest number of elements in a value that we pass to Assembler.Preview. Preview looks
// for short patterns, such as [version value] pairs, so converting a longer collection for it would be wasted
// work.
const maxPreviewedLen = 16

// A decoder converts parsed events and passes them to the Assembler. To convert an event, it must know
// whether the file's values are [key value] pairs (see valueLayout). It buffers events until one of them
// settles that question.
type decoder struct {
	assembler         *history.Assembler
	nemesis           *faultTracker
	keyed             bool                    // see Options
	functions         map[string]history.Func // see Options
	layout            valueLayout
	waiting           []rawEvent        // events buffered until the layout is known
	keys              map[string]string // cache of string keys
	returnsCollection map[string]bool   // functions whose results omit the key; see observeCollectionResult
}

func newDecoder(o Options) *decoder {
	return &decoder{
		assembler: history.NewAssembler(o.Options),
		nemesis:   &faultTracker{begun: map[string]bool{}, injecting: map[string]int{}, inForce: map[string]int{}},
		keyed:     o.Keyed,
		functions: o.Functions, keys: map[string]string{}, returnsCollection: map[string]bool{},
	}
}

// add converts the file's next event and passes it to the Assembler. As long as it is unknown whether the
// file's values are [key value] pairs, it buffers the event in d.waiting instead.
func (d *decoder) add(p *rawEvent) error {
	if p.isFromHarness() {
		d.nemesis.observe(p)
	} else if d.layout == layoutUnknown {
		d.layout = d.inferLayout(p)
		if d.keyed && !p.hasKey() { // a :key field, which Encode may write, overrides Options.Keyed
			d.layout = layoutPairs
		}
	}
	if d.layout == layoutUnknown {
		d.waiting = append(d.waiting, *p)
		return nil
	}
	if err := d.flush(); err != nil {
		return err
	}
	return d.convert(p)
}

// isFromHarness reports whether the event comes from the test harness rather than a client. The harness
// consists of the nemesis, which injects faults, and the monitor, which reports changes of leader.
func (e *rawEvent) isFromHarness() bool { return e.Process != nil && *e.Process < 0 }

// flush converts the events that are buffered in d.waiting, and passes them to the Assembler.
func (d *decoder) flush() error {
	for i := range d.waiting {
		if err := d.convert(&d.waiting[i]); err != nil {
			return err
		}
	}
	d.waiting = d.waiting[:0]
	return nil
}

// finish is called at the end of the file. It passes any buffered events to the Assembler, and returns the
// history.
func (d *decoder) finish() (history.History, error) {
	if err := d.checkLayoutKnown(); err != nil {
		return history.History{}, err
	}
	if err := d.flush(); err != nil {
		return history.History{}, err
	}
	return d.assembler.History()
}

// convert turns the EDN forms in p into history values, and then passes the event to the Assembler.
func (d *decoder) convert(p *rawEvent) error {
	if p.isFromHarness() {
		return d.assembler.Add(p.line, p.Event)
	}
	if p.Type == "invoke" || p.Type == "ok" {
		value, err := d.extractKey(p)
		if err == nil && value.Line > 0 {
			p.Value, err = toField(value)
		}
		if err != nil {
			return err
		}
	}
	if p.Type == "info" && p.Process != nil && p.value.Line > 0 {
		// An event without an invocation may be skipped, and its value tells whether that could explain a violation. No
		// operation can have seen a value that does not convert.
		if _, isOpen := d.assembler.Open(&p.Event); !isOpen {
			p.Value, _ = toField(p.value)
		}
	}
	if p.Type != "invoke" && p.Type != "ok" && d.isMicros(p.value) {
		p.Value, _ = toField(p.value.Untagged()) // needed only if the file has no invocations
	}
	var err error
	if p.observed.Line > 0 {
		p.Observed, err = toField(p.observed)
		if err != nil {
			return err
		}
	}
	if p.result.Line > 0 {
		p.Result, err = toField(p.result)
		if err != nil {
			return err
		}
	}
	d.assembler.Inspect(p.line, &p.Event, p.unusedFields())
	return d.assembler.Add(p.line, p.Event)
}
