// Package convert writes a history in another format, for "senkei convert". Package formats defines the formats. This
// package decides which of them can hold a given history, and what becomes of its initial values.
package convert

import (
	"context"
	"io"
	"slices"

	"senkei/checker/pipeline"
	"senkei/checker/specs"
	"senkei/history"
	"senkei/history/formats"
	"senkei/history/formats/txnfiles"
	"senkei/history/txn"
	"senkei/internal/run/usage"
)

// Request describes a conversion.
type Request struct {
	Path    string // of the history
	Options formats.Options
	To      string           // name of the format to write
	Initial *history.Initial // the values with which the keys began; nil if none were given
	// OnNotes is called with the notes on reading the history, and later with those on writing it.
	OnNotes func([]string)
}

// Encoder writes a converted history. It may be called more than once. Its error is a [history.UnwritableError] if the
// format cannot express the history.
type Encoder func(io.Writer) error

// CheckFormat returns an error unless there is a format with the given name.
func CheckFormat(name string) error {
	if _, isTransactional := findTransactional(name); isTransactional {
		return nil
	}
	_, err := formats.All().Find(name)
	return err
}

func findTransactional(name string) (_ formats.Transactional, found bool) {
	for _, f := range formats.ForTransactions() {
		if f.Name == name {
			return f, true
		}
	}
	return formats.Transactional{}, false
}

// Read reads the history, and returns its encoder. req.To must have passed [CheckFormat].
func Read(ctx context.Context, req Request) (Encoder, error) {
	in, err := pipeline.Read(ctx, req.Path, pipeline.ReadOptions{Options: req.Options, Hold: true})
	if err != nil {
		return nil, err
	}
	defer in.Close()

	// No format records that its source was cut off, so the copy would pass for a whole history.
	if in.Account.IsTruncated() {
		return nil, usage.Errorf("%s: the compressed history lacks its end; convert a whole copy, "+
			"or unpack this one to convert only its beginning", req.Path)
	}
	req.OnNotes(in.Notes)

	// Transactions without times cannot be written as operations, which would give them an order in real time.
	format, _ := formats.All().Find(req.To) // zero for a format that holds only transactions
	isUntimed := in.Transactions != nil && !in.Transactions.Timed
	if format.Encode == nil || isUntimed {
		return req.transactionEncoder(in.Transactions)
	}

	h, err := in.Whole(ctx)
	if err != nil {
		return nil, err
	}
	var initial history.Initial
	if req.Initial != nil {
		initial = *req.Initial
	}
	h, err = withFirstWrites(h, initial)
	if err != nil {
		return nil, err
	}
	return func(w io.Writer) error { return format.Encode(w, h) }, nil
}

// withFirstWrites returns h, preceded by writes that set the initial values. It returns an error if h's model has no
// write operation, as with a queue.
func withFirstWrites(h history.History, initial history.Initial) (history.History, error) {
	written := initial.Written(h)
	if specs.Register.Supports(h) {
		return written, nil
	}

	// The operations alone do not always tell which model h has. Appends and reads fit both a string, which can be
	// written, and a list, which cannot. The type of the initial value then picks the model: "a" means a string and is
	// accepted, while [1] means a list and is refused.
	someModelFits := slices.ContainsFunc(specs.All(), func(m specs.Spec) bool { return m.Supports(written) })
	for _, m := range specs.All() {
		_, wrongType := m.Beginning(initial)
		isIntended := wrongType == nil || !someModelFits
		lacksWrites := m.Supports(h) && !m.Supports(written)
		if isIntended && lacksWrites {
			return h, usage.Errorf("--initial: the model %s has no writes that could set an initial value; "+
				"pass --initial to senkei check instead", m.ID)
		}
	}
	return written, nil
}

// transactionEncoder returns an encoder that writes the transactions in h, without their times. h is nil if the file
// holds other operations.
func (req Request) transactionEncoder(h *txn.History) (Encoder, error) {
	if req.Initial != nil {
		return nil, usage.Errorf("--initial: the keys of transactions start empty; omit it")
	}
	if h == nil {
		return nil, usage.Errorf("%s cannot be written as %s, which holds only transactions on registers; "+
			"choose another format", req.Path, req.To)
	}

	format, isTransactional := findTransactional(req.To)
	switch {
	case isTransactional:
		isFirstCall := true // every call has the same notes
		return func(w io.Writer) error {
			notes, err := format.Encode(w, h)
			if isFirstCall && err == nil {
				req.OnNotes(notes)
			}
			isFirstCall = false
			return err
		}, nil

	case req.To == "jsonl", req.To == "edn":
		return func(w io.Writer) error { return txnfiles.WriteEvents(w, h, req.To == "edn") }, nil

	default:
		return func(io.Writer) error {
			return &history.UnwritableError{Text: "the history has no times; choose jsonl or edn"}
		}, nil
	}
}
