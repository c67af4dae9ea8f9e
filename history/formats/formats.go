// Package formats reads a history file of any format that Senkei knows, plain or compressed,
// and writes one. It goes by what a file holds, never by its name. Start at All and
// Table.ReadFile.
package formats

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/edn"
	"senkei/history/porcupinelog"
	"senkei/history/table"
)

// Format is one way to write a history.
type Format struct {
	Name    string
	Summary string
	// Decode reads a history. What is wrong in it is a *history.LineError.
	Decode func(io.Reader, Options) (history.History, error)
	// Encode writes one. What the format has no words for is a *history.UnwritableError.
	Encode func(io.Writer, history.History) error
	// Begins reports whether a file that begins like this, blanks left out, is of the format.
	Begins func(head string) bool
	// Keyable is set where values may be pairs of a key and a value, see Options.Keyed.
	Keyable bool
	// Columned is set where it may have to be said which column holds what, see Options.Columns.
	Columned bool
}

// Writable reports whether histories can be written in the format. An empty one can then.
func (f Format) Writable() bool { return f.Encode(io.Discard, history.History{}) == nil }

// Options say how to read a file.
type Options struct {
	// Format is the name of the file's format; empty means what its content says.
	Format string
	// Keyed means that the values of a history in EDN or JSON are pairs of a key and a value, see
	// edn.Options.
	Keyed bool
	// Columns says which column of a table holds what, see table.Options.
	Columns map[string]string
	// RatioMax is how many times as long what is packed may be as the file; 0 means RatioMax.
	RatioMax int64
	// Read is called with how many bytes of the file were read, again and again; it may be nil.
	Read func(bytes int)
	history.Options
}

// Table holds the formats that a file may have, the likeliest first.
type Table []Format

// All is the table of this package's formats. A program that has formats of its own appends
// them; one that has the name of another takes its place.
func All() Table {
	return Table{
		{
			Name: "jsonl", Summary: "JSON Lines, one event a line: what senkei run records",
			Decode: func(r io.Reader, o Options) (history.History, error) {
				o.Paired = o.Keyed
				return o.Options.Decode(r)
			},
			Encode: history.Encode, Keyable: true,
			Begins: func(head string) bool { return looksJSON(head) && !table.BeginsObjects(head) },
		},
		{
			Name: "edn", Summary: "Jepsen's history.edn",
			Decode: func(r io.Reader, o Options) (history.History, error) {
				return edn.Decode(r, edn.Options{Keyed: o.Keyed, Options: o.Options})
			},
			Encode: edn.Encode, Begins: looksEDN, Keyable: true,
		},
		{
			Name: "jepsen-txt", Summary: "the lines of Jepsen's history.txt and jepsen.log (read, not written)",
			Decode: func(r io.Reader, o Options) (history.History, error) {
				return edn.DecodeText(r, edn.Options{Keyed: o.Keyed, Options: o.Options})
			},
			Encode: unwritten("edn"), Begins: edn.BeginsText, Keyable: true,
		},
		{
			Name: "porcupine-etcd", Summary: "the log of Jepsen's etcd test that Porcupine ships: one register",
			Decode: func(r io.Reader, o Options) (history.History, error) { return porcupinelog.DecodeEtcd(r, o.Options) },
			Encode: porcupinelog.EncodeEtcd, Begins: func(head string) bool { return strings.HasPrefix(head, "INFO") },
		},
		{
			Name: "porcupine-kv", Summary: "the log of a key-value store that Porcupine ships: get, put, append",
			Decode: func(r io.Reader, o Options) (history.History, error) { return porcupinelog.DecodeKV(r, o.Options) },
			Encode: porcupinelog.EncodeKV, Begins: looksKV,
		},
		{
			Name: "json-rows", Summary: "objects of JSON, one for each operation, such as Porcupine's Operation (read, not written)",
			Decode: func(r io.Reader, o Options) (history.History, error) {
				return table.DecodeObjects(r, table.Options{Columns: o.Columns, Options: o.Options})
			},
			Encode: unwritten("jsonl"), Begins: looksJSON, Columned: true,
		},
		{
			Name: "csv", Summary: "a table with a row for each operation, or for each event",
			Decode: decodeTable, Encode: encodeTable(','), Begins: table.Begins, Columned: true,
		},
		{
			Name: "tsv", Summary: "the same, with tabs between the columns",
			Decode: decodeTable, Encode: encodeTable('\t'), Columned: true,
			Begins: func(string) bool { return false }, // csv reads any separator
		},
	}
}

// unwritten is the Encode of a format that is read only.
func unwritten(instead string) func(io.Writer, history.History) error {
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

// Find returns the format of this name.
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

// ReadFile reads the history file at path. What is wrong in it is a *history.LineError that
// names the file. If it would be right in the order of its indexes, it is read in that.
func (t Table) ReadFile(path string, o Options) (history.History, error) {
	file, err := os.Open(path)
	if err != nil {
		return history.History{}, fmt.Errorf("read history: %w", err)
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return history.History{}, fmt.Errorf("read history: %w", err)
	}
	var in io.Reader = file
	switch mode := info.Mode(); {
	case mode.IsRegular():
		o.SizeBytes = info.Size()
	case mode.IsDir(), mode&os.ModeDevice != 0:
		return history.History{}, &history.LineError{Path: path, Text: "this is not a regular file and may never end; name a file"}
	default: // it has an end when what writes to it ends
		in = &unended{Reader: file}
	}
	if o.Read != nil {
		in = told{in, o.Read}
	}
	h, err := t.Read(in, o)
	var wrong *history.LineError
	if errors.As(err, &wrong) && wrong.Ordered && o.Order == history.AsIs && o.Each == nil {
		o.Order = history.ByIndex
		if _, seek := file.Seek(0, io.SeekStart); seek == nil {
			if sorted, err := t.Read(file, o); err == nil {
				return sorted, nil
			}
		}
	}
	if wrong != nil {
		wrong.Path = path
		return history.History{}, wrong
	}
	if err != nil {
		return history.History{}, fmt.Errorf("%s: %w", path, err)
	}
	return h, nil
}

// Read reads a history as a stream. What is wrong in it, damaged compression included, is a
// *history.LineError.
func (t Table) Read(r io.Reader, o Options) (history.History, error) {
	var f Format
	if o.Format != "" {
		var err error
		if f, err = t.Find(o.Format); err != nil {
			return history.History{}, err
		}
	}
	plain, err := decompress(r, cmp.Or(o.RatioMax, RatioMax))
	if err != nil {
		return history.History{}, err
	}
	defer plain.Close()
	in := textOf(bufio.NewReaderSize(plain, headBytes))
	if o.Format == "" {
		likely := t
		if len(o.Columns) > 0 {
			likely = slices.DeleteFunc(slices.Clone(t), func(f Format) bool { return !f.Columned })
		}
		if f, err = likely.detect(in); err != nil {
			return history.History{}, err
		}
	}
	if o.Keyed && !f.Keyable {
		keyable := slices.DeleteFunc(slices.Clone(t), func(f Format) bool { return !f.Keyable })
		return history.History{}, history.Wrong(0, "the file is %s, and only the values of %s can be keyed; leave out --keyed", f.Name, history.Enumerate(keyable.names()))
	}
	h, err := f.Decode(in, o)
	if err == nil && o.Each == nil && len(h.Ops) == 0 {
		h.Notes = append(h.Notes, fmt.Sprintf("The file, read as %s, has no operations.", f.Name))
	}
	if p, isPacked := plain.(*packed); isPacked && p.cut && err == nil {
		h.Notes = append(h.Notes, fmt.Sprintf("The %s data ends too early: what is missing was left out.", p.name))
	}
	return h, err
}
