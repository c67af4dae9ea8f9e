// Package formats reads and writes history files in all formats that Senkei supports. It detects the format
// and the compression (gzip or zstd) from a file's content, never from its name.
//
// To read a file, call [Table.Load] on the result of [All]. To write one, look up its format with
// [Table.Find] and call Encode. To add a built-in format, add a [Format] to All. The order there matters,
// because detection takes the first format that matches.
package formats

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/formats/edn"
	"senkei/history/formats/porcupinelog"
	"senkei/history/formats/table"
)

// Format describes one history file format.
type Format struct {
	Name    string
	Summary string
	// Decode reads a history. Invalid input gives a *history.LineError.
	Decode func(io.Reader, Options) (history.History, error)
	// Encode writes a history. It returns a *history.UnwritableError if the format is read-only, or does not support
	// an operation's function, key or value. Other refusals, such as of a line that is too long, are plain errors.
	Encode func(io.Writer, history.History) error
	// Begins reports whether a file is in this format. Its argument is the start of the file, without leading
	// white space.
	Begins func(head string) bool
	// Keyable is set if the format supports Options.Keyed.
	Keyable bool
	// Columned is set if the format supports Options.Columns.
	Columned bool

	isEventLog   bool // its lines are events, in the order in which they happened
	hasOpenLines bool // only the line break ends an event, so a part of a line may pass for a whole one
}

// Writable reports whether the format supports writing. It finds out by encoding an empty history.
func (f Format) Writable() bool { return f.Encode(io.Discard, history.History{}) == nil }

// Options controls how a file is read.
type Options struct {
	// Format names the file's format. If it is empty, the format is detected.
	Format string
	// Keyed declares that the values of an EDN or JSON history are [key, value] pairs. See
	// edn.Options.
	Keyed bool
	// Columns assigns roles to the columns of a table. See table.Options.
	Columns map[string]string
	// RatioMax limits the decompression ratio. If it is zero, the limit is the package-level constant
	// [RatioMax].
	RatioMax int64
	// The Read callback reports progress. If it is not nil, it is called after each read from the file, with
	// the number of bytes read.
	Read func(bytes int)
	// Context cancels the reading; it may be nil.
	Context context.Context
	history.Options
}

// Table is a list of formats, in the order in which detection tries them.
type Table []Format

// All returns the built-in formats. Callers may append their own formats to the result. If two formats have the same
// name, the later one replaces the earlier one.
func All() Table {
	return Table{
		{
			Name: "jsonl", Summary: "JSON Lines, one event a line: what senkei run records",
			Decode: func(r io.Reader, o Options) (history.History, error) {
				o.Paired = o.Keyed
				return o.Options.Decode(r)
			},
			Encode: history.Encode, Keyable: true, isEventLog: true,
			Begins: func(head string) bool { return looksJSON(head) && !table.BeginsObjects(head) },
		},
		{
			Name: "edn", Summary: "Jepsen's history.edn",
			Decode: func(r io.Reader, o Options) (history.History, error) {
				return edn.Decode(r, edn.Options{Keyed: o.Keyed, Options: o.Options})
			},
			Encode: edn.Encode, Begins: looksEDN, Keyable: true, isEventLog: true,
		},
		{
			Name: "jepsen-txt", Summary: "the lines of Jepsen's history.txt and jepsen.log (read, not written)",
			Decode: func(r io.Reader, o Options) (history.History, error) {
				return edn.DecodeText(r, edn.Options{Keyed: o.Keyed, Options: o.Options})
			},
			Encode: readOnlyEncoder("edn"), Begins: edn.BeginsText, Keyable: true, isEventLog: true, hasOpenLines: true,
		},
		{
			Name: "porcupine-etcd", Summary: "the log of Jepsen's etcd test that Porcupine ships: one register",
			Decode: func(r io.Reader, o Options) (history.History, error) {
				return porcupinelog.DecodeEtcd(r, o.Options)
			},
			Encode: porcupinelog.EncodeEtcd, isEventLog: true, hasOpenLines: true,
			Begins: func(head string) bool { return strings.HasPrefix(head, "INFO") },
		},
		{
			Name: "porcupine-kv", Summary: "the log of a key-value store that Porcupine ships: get, put, append",
			Decode: func(r io.Reader, o Options) (history.History, error) {
				return porcupinelog.DecodeKV(r, o.Options)
			},
			Encode: porcupinelog.EncodeKV, Begins: looksKV, isEventLog: true,
		},
		{
			Name: "json-rows", Summary: "objects of JSON, one for each operation, " +
				"such as Porcupine's Operation (read, not written)",
			Decode: func(r io.Reader, o Options) (history.History, error) {
				return table.DecodeObjects(r, table.Options{Columns: o.Columns, Options: o.Options})
			},
			Encode: readOnlyEncoder("jsonl"), Begins: looksJSON, Columned: true,
		},
		{
			Name: "csv", Summary: "a table with a row for each operation, or for each event",
			Decode: decodeTable, Encode: encodeTable(','), Begins: table.Begins, Columned: true,
		},
		{
			Name: "tsv", Summary: "the same, with tabs between the columns",
			Decode: decodeTable, Encode: encodeTable('\t'), Columned: true,
			Begins: func(string) bool { return false }, // detected as csv, whose reader accepts any separator
		},
	}
}

// readOnlyEncoder returns an Encode function for a format that Senkei cannot write. The function always
// fails, with an error that suggests the format named by instead.
func readOnlyEncoder(instead string) func(io.Writer, history.History) error {
	return func(io.Writer, history.History) error {
		return &history.UnwritableError{Text: "it is read only; choose " + instead}
	}
}

func decodeTable(r io.Reader, o Options) (history.History, error) {
	return table.Decode(r, table.Options{Columns: o.Columns, Options: o.Options})
}

func encodeTable(separator rune) func(io.Writer, history.History) error {
	return func(w io.Writer, h history.History) error { return table.Encode(w, h, separator) }
}

// Find returns the format with the given name.
func (t Table) Find(name string) (Format, error) {
	for _, f := range slices.Backward(t) {
		if f.Name == name {
			return f, nil
		}
	}
	return Format{}, fmt.Errorf("unknown format %q; choose one of %s", name, strings.Join(t.names(), ", "))
}

func (t Table) names() (all []string) {
	for _, f := range t {
		all = append(all, f.Name)
	}
	return all
}

// ReadFile reads the history file at path, as Load does, but returns only the History. Unlike Load, it
// rejects a file that has no real-time order (see history.History.Untimed), unless Options.Untimed is set.
func (t Table) ReadFile(path string, o Options) (history.History, error) {
	f, err := t.load(path, o)
	if err != nil {
		return history.History{}, err
	}
	h, err := f.Operations()
	h.Notes = f.Account.allNotes()
	return h, err
}

// Read reads a history from r. Invalid input, including corrupt compression, gives a
// *history.LineError.
func (t Table) Read(r io.Reader, o Options) (history.History, error) {
	f, err := t.decode(r, o)
	if err != nil {
		return history.History{}, err
	}
	return f.Operations()
}
