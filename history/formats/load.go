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
	"senkei/history/formats/txnfiles"
	"senkei/history/txn"
	"senkei/internal/base/textfmt"
)

// This file loads a history file. First, the open and openText functions open the file, decompress it and
// convert it to UTF-8. Then one of two paths reads the text. The general path, Table.load, calls the format's
// Decode function. The fast path, Table.loadCompact, handles only files of transactions. Both paths must give
// the same result.

// File is the content of a history file.
type File struct {
	// History holds the file's operations. History.Ops is empty in two cases:
	//   - The operations were streamed through Options.Each.
	//   - The file holds only transactions, and Load read them straight into the Transactions field. Call
	//     [File.Operations] to get them as operations.
	History history.History
	// Transactions is set by Load if the file holds transactions and nothing else.
	Transactions *txn.History
	Account      Account

	reload func() (*File, error) // nil if History is complete
}

// Account is a report on how a file was read: its format, its compression, and the parts that were ignored.
// The report does not depend on whether the file was streamed, or on whether Load or LoadOperations read it.
//
// "senkei check --json" prints an Account, so its JSON names must not change.
type Account struct {
	Format      string            `json:"format"`
	Compression string            `json:"compression,omitempty"` // gzip or zstd
	Ignored     []history.Ignored `json:"ignored,omitempty"`
	Notes       []string          `json:"notes,omitempty"`

	isPrefix bool // the file is truncated, and all that it lacks happened after all that it holds
}

// IsTruncated reports whether the file's compressed data lacks its end.
func (a Account) IsTruncated() bool {
	return slices.ContainsFunc(a.Ignored, func(part history.Ignored) bool { return part.IsMissingEnd })
}

// MayLackEarlierEvents reports whether the file is truncated, and its lost part may hold events that happened before
// the last one that was read. For example, the rows of a table may come in any order.
func (a Account) MayLackEarlierEvents() bool { return a.IsTruncated() && !a.isPrefix }

// Decisive returns the ignored parts that could change the verdict.
func (a Account) Decisive() []history.Ignored {
	return slices.DeleteFunc(slices.Clone(a.Ignored), func(part history.Ignored) bool { return !part.Decisive })
}

// allNotes returns a.Notes, plus a sentence for each ignored part of the file that could change the verdict.
// It is for callers that can pass on only plain text.
func (a Account) allNotes() []string {
	notes := slices.Clone(a.Notes)
	for _, part := range a.Decisive() {
		// Add only the parts that have a Remedy. A part without one, such as a truncated end of the file, is
		// already described in a.Notes.
		if part.Remedy != "" {
			notes = append(notes, part.String())
		}
	}
	return notes
}

// Operations returns the file's content as a history of operations. The file must have been loaded without
// streaming.
//
// Usually the result is simply f.History. But Load may read a file of transactions straight into
// f.Transactions, and leave f.History empty. In that case Operations builds the history, which may mean
// reading the file again.
//
// To find the operation that corresponds to each transaction, use [txn.OpIDs].
func (f *File) Operations() (history.History, error) {
	if f.reload != nil {
		whole, err := f.reload()
		if err != nil {
			return history.History{}, err
		}
		f.History, f.reload = whole.History, nil
	}
	return f.History, nil
}

// Load reads the history file at path. The file may be in any format in t, or in any format that
// [ForTransactions] returns. Invalid content gives a *history.LineError with the path.
//
// # Streaming
//
// If Options.Each is set, Load passes the operations to that function as it reads them. If Load then returns
// history.ErrNotStreamed, the caller must discard those operations, and load the file again without
// Options.Each.
//
// Transactions are not streamed. If the first operation is a transaction, Load starts over without Options.Each,
// and returns the whole history.
//
// # Pipes
//
// A pipe can be read only once, so nothing that needs a second reading works with one. If a regular file's
// events turn out to need sorting, Load starts over and sorts them. For a pipe, the caller must ask for sorting
// in advance, with Options.Order. Likewise, a pipe cannot be loaded again after history.ErrNotStreamed.
func (t Table) Load(path string, o Options) (*File, error) {
	if f := t.loadCompact(path, o); f != nil {
		return f, nil
	}
	f, err := t.loadWithStreaming(path, o)
	if err != nil {
		return nil, err
	}
	isOther := func(op history.Op) bool { return op.In.F != history.Txn }
	if f.Transactions != nil || len(f.History.Ops) == 0 || slices.ContainsFunc(f.History.Ops, isOther) {
		return f, nil
	}
	f.Transactions, err = txn.Of(f.History)
	if err != nil {
		return nil, withPath(path, err)
	}
	f.Transactions.Notes, f.Transactions.Ignored = f.Account.Notes, f.Account.Ignored
	return f, nil
}

// loadWithStreaming reads a file, and streams its operations to o.Each if that is set. If the first operation
// is a transaction, it ignores o.Each and returns the whole history instead.
func (t Table) loadWithStreaming(path string, o Options) (*File, error) {
	o.Origins, o.Untimed = true, true
	each, streamed := o.Each, false
	if each == nil {
		return t.load(path, o)
	}
	o.Each = func(op *history.Op) error {
		if !streamed && op.In.F == history.Txn {
			return history.ErrNotStreamed
		}
		streamed = true
		return each(op)
	}
	f, err := t.load(path, o)
	if errors.Is(err, history.ErrNotStreamed) && !streamed {
		o.Each = nil
		whole, err := t.load(path, o)
		if err != nil {
			return nil, err
		}
		if ops := whole.History.Ops; len(ops) > 0 && ops[0].In.F == history.Txn {
			return whole, nil
		}
		return nil, history.ErrNotStreamed
	}
	return f, err
}

// LoadOperations is like Load, but returns operations even if the file holds transactions.
func (t Table) LoadOperations(path string, o Options) (*File, error) {
	o.Origins, o.Untimed = true, true
	f, err := t.load(path, o)
	if err != nil {
		return nil, err
	}
	_, err = f.Operations()
	return f, err
}

// load reads a file with the Decode function of its format. This is the general path, as opposed to the fast
// path in loadCompact.
//
// It first takes the events in file order. If that fails at an event that has an index, the lines may simply
// be out of order. The file is then read again, with its events sorted by index.
func (t Table) load(path string, o Options) (*File, error) {
	file, in, err := open(path, &o)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	f, err := t.decode(in, o)
	lineErr, isLineErr := errors.AsType[*history.LineError](err)
	if isLineErr && lineErr.Ordered && o.Order == history.AsIs {
		if o.Each != nil {
			return nil, errors.Join(history.ErrNotStreamed, withPath(path, err))
		}
		o.Order = history.ByIndex
		if _, err := file.Seek(0, io.SeekStart); err == nil {
			if sorted, err := t.decode(file, o); err == nil {
				return sorted, nil
			}
		}
	}
	if err != nil {
		return nil, withPath(path, err)
	}
	return f, nil
}

// withPath adds the name of the file to an error.
func withPath(path string, err error) error {
	if lineErr, isLineErr := errors.AsType[*history.LineError](err); isLineErr {
		lineErr.Path = path
		return lineErr
	}
	return fmt.Errorf("%s: %w", path, err)
}

// open opens a regular file or a pipe, and sets o.SizeBytes. It returns the file, which the caller must
// close, and a reader for the file's content. The caller must read from that reader rather than from the
// file, because the reader reports progress and limits how much is read from a pipe.
func open(path string, o *Options) (file *os.File, in io.Reader, err error) {
	file, err = os.Open(path)
	if err != nil {
		return nil, nil, fmt.Errorf("read history: %w", err)
	}
	info, err := file.Stat()
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("read history: %w", err), file.Close())
	}
	in = file
	switch mode := info.Mode(); {
	case mode.IsRegular():
		o.SizeBytes = info.Size()
	case mode.IsDir(), mode&os.ModeDevice != 0:
		_ = file.Close() // nothing was written
		return nil, nil, &history.LineError{
			Path: path, Text: "this is not a regular file and may never end; name a file",
		}
	default: // a pipe, whose writer may never stop
		in = &boundedReader{Reader: file}
	}
	if o.Read != nil {
		in = progressReader{in, o.Read}
	}
	return file, in, nil
}

// textStream is the content of a file, decompressed and converted to UTF-8.
type textStream struct {
	*bufio.Reader
	io.Closer
	decompressor *decompressor // nil for a plain file
	head         string        // the beginning of the text, without leading white space
	sizeBytes    int64         // 0 if unknown
}

func openText(r io.Reader, o Options) (*textStream, error) {
	plain, err := decompress(r, cmp.Or(o.RatioMax, RatioMax))
	if err != nil {
		return nil, err
	}
	in := &textStream{Closer: plain}
	in.decompressor, _ = plain.(*decompressor)
	if in.decompressor == nil {
		in.sizeBytes = o.SizeBytes
	}
	var content io.Reader = plain
	if o.Context != nil {
		content = contextReader{o.Context, plain}
	}
	in.Reader = newTextReader(content)
	head, err := in.Peek(headBytes)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, errors.Join(err, plain.Close())
	}
	in.head = strings.TrimLeft(string(head), " \t\r\n")
	return in, nil
}

// buildAccount returns the Account that tells the user how the file was read. If the file was compressed, the
// Account names the compression, and says whether the compressed data was truncated. Call buildAccount only after the
// format's reader is done, because it consumes the rest of the stream.
func (in *textStream) buildAccount(format string, notes []string, ignored []history.Ignored) (Account, error) {
	a := Account{Format: format, Notes: notes, Ignored: ignored}
	if in.decompressor == nil {
		return a, nil
	}
	a.Compression = in.decompressor.name

	// A reader may stop after its last event, but only the end of the stream shows whether that is whole.
	if _, err := io.Copy(io.Discard, in); err != nil {
		return a, err
	}
	if in.decompressor.isTruncated {
		a.Notes = append(a.Notes, fmt.Sprintf("The %s data ends too early: what is missing was left out.",
			a.Compression))
		a.Ignored = append(a.Ignored, history.Ignored{
			What: "the missing end of the " + a.Compression + " data", Count: 1, Decisive: true, IsMissingEnd: true,
		})
	}
	return a, nil
}

// decode reads a history from r, in the format o.Format. If o.Format is empty, decode detects the format from the
// beginning of the stream.
func (t Table) decode(r io.Reader, o Options) (*File, error) {
	var format Format
	if o.Format != "" && findTransactional(o.Format) == nil {
		var err error
		format, err = t.Find(o.Format)
		if err != nil {
			return nil, err
		}
	}
	in, err := openText(r, o)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	if only := in.transactionalFormat(o); only != nil {
		return in.decodeTransactional(only, o)
	}
	if o.Format == "" {
		format, err = t.candidates(o).detect(in.head)
		if err != nil {
			return nil, err
		}
	}
	if o.Keyed && !format.Keyable {
		keyable := slices.DeleteFunc(slices.Clone(t), func(f Format) bool { return !f.Keyable })
		return nil, history.NewLineError(0, "the file is %s, and only the values of %s can be keyed; leave out --keyed",
			format.Name, textfmt.Enumerate(keyable.names()))
	}
	var text io.Reader = in.Reader
	if format.hasOpenLines && in.decompressor != nil {
		text = &wholeLineReader{in: in.Reader, source: in.decompressor}
	}
	h, err := format.Decode(text, o)
	if err != nil {
		return nil, err
	}
	account, err := in.buildAccount(format.Name, h.Notes, h.Ignored)
	if err != nil {
		return nil, err
	}
	account.isPrefix = account.IsTruncated() && format.isEventLog && o.Order == history.AsIs && isInOrder(h)
	h.Notes, h.Ignored = account.Notes, account.Ignored
	return &File{History: h, Account: account}, nil
}

// isInOrder reports whether the log from which h was read lists the events of all clients in the order of time.
func isInOrder(h history.History) bool {
	isDisorder := func(part history.Ignored) bool { return part.IsDisorder }
	return !h.Untimed && !h.HasIndexGaps && !slices.ContainsFunc(h.Ignored, isDisorder)
}

// candidates returns the formats that detection should try. If the user has set Options.Columns, only the
// formats that support that option qualify.
func (t Table) candidates(o Options) Table {
	if len(o.Columns) == 0 {
		return t
	}
	return slices.DeleteFunc(slices.Clone(t), func(f Format) bool { return !f.Columned })
}

// loadCompact is a fast path for JSON and EDN files that hold only transactions. It reads their events
// directly into a txn.History, in a fraction of the time and memory that the general path, Table.load, needs.
//
// It returns nil to make the caller fall back to Table.load, which happens in two cases:
//   - The file or the options need a feature that txnfiles.ReadEvents lacks. Both paths must give the same result.
//   - Reading fails. This way, all error messages come from Table.load.
func (t Table) loadCompact(path string, o Options) *File {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || o.needsGeneralPath() {
		return nil
	}
	file, r, err := open(path, &o)
	if err != nil {
		return nil
	}
	defer file.Close()
	in, err := openText(r, o)
	if err != nil {
		return nil
	}
	defer in.Close()
	format := o.Format
	if format == "" && in.transactionalFormat(o) == nil {
		detected, _ := t.detect(in.head)
		format = detected.Name
	}
	hasFastPath := format == "jsonl" || format == "edn"
	if !hasFastPath || !microList.MatchString(in.head) {
		return nil
	}
	h, err := txnfiles.ReadEvents(in, format == "edn", in.sizeBytes)
	if err != nil || len(h.Txns) == 0 {
		return nil
	}
	account, err := in.buildAccount(format, h.Notes, h.Ignored)
	if err != nil || account.IsTruncated() { // only the general path can tell whether the rest is a prefix
		return nil
	}
	h.Notes, h.Ignored = account.Notes, account.Ignored
	o.Each, o.Read = nil, nil
	return &File{Transactions: h, Account: account, reload: func() (*File, error) { return t.LoadOperations(path, o) }}
}

// needsGeneralPath reports whether o has a setting that the fast path, loadCompact, does not implement.
func (o Options) needsGeneralPath() bool {
	isPaired := o.Keyed || o.Paired
	changesTimes := o.Order != history.AsIs || o.Unit != 0
	renames := len(o.Functions)+len(o.Columns)+len(o.Ignore) > 0
	return isPaired || changesTimes || renames
}
