package formats

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/txn"
	"senkei/history/txn/files"
)

// Transactional is a format of transactions on registers that knows no times, and so no history.History.
type Transactional struct {
	Name, Summary string
	// Encode writes a history, and returns what the format has no words for, each a sentence for people.
	Encode func(io.Writer, *txn.History) ([]string, error)

	begins func(head string) bool
	decode func(r io.Reader, sizeBytes int64) (*txn.History, error)
}

// ForTransactions returns the formats that only Table.ReadTransactions reads.
func ForTransactions() []Transactional {
	return []Transactional{
		{"plume", "a line for each operation, such as w(7,41,1,3): Plume, AWDIT, PolySI", files.WritePlume, files.BeginsPlume, files.ReadPlume},
		{"dbcop", "dbcop's sessions in JSON", files.WriteDbcop, files.BeginsDbcop, files.ReadDbcop},
	}
}

// ReadTransactions reads the transactions that the file at path holds, as events of Senkei, Jepsen or Elle, as a table or in
// a format of ForTransactions. It returns nil if it finds others than transactions, or no regular file: then
// ReadFile may read it. What is wrong in the file is a *history.LineError that names it.
func (t Table) ReadTransactions(path string, o Options) (*txn.History, error) {
	h, err := readTransactions(path, o)
	wrong, isWrong := errors.AsType[*history.LineError](err)
	if isWrong {
		wrong.Path = path
	}
	if !errors.Is(err, errCareful) {
		return h, err
	}
	o.Read = nil // it was read already
	whole, careful := t.ReadFile(path, o)
	switch {
	case careful != nil && isWrong:
		return nil, wrong
	case careful != nil:
		return nil, careful
	case slices.ContainsFunc(whole.Ops, func(op history.Op) bool { return op.In.F != history.Txn }):
		return nil, nil
	}
	switch h, err = txn.Of(whole); {
	case err != nil && isWrong:
		return nil, wrong
	case err != nil:
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	h.Notes = append(whole.Notes, h.Notes...)
	return h, nil
}

// errCareful says that events may be right, but have to be read with more care.
var errCareful = errors.New("the events are unusual")

// operations matches the first value that holds operations of a transaction, in JSON, in EDN or in the cell of a table.
var operations = regexp.MustCompile(`(?:[":]value"?\s*:?\s*\[\s*\[\s*(?:":?|:)|"\[\["")(?:r|w|append|read|write)["\s,]`)

func readTransactions(path string, o Options) (*txn.History, error) {
	f, err := begin(path, o)
	if err != nil || f == nil {
		return nil, err
	}
	defer f.Close()
	var h *txn.History
	alone := f.transactional()
	switch {
	case alone != nil:
		h, err = alone.decode(f.in, f.sizeBytes)
	case !operations.MatchString(f.head):
		return nil, nil
	case !looksJSON(f.head) && !looksEDN(f.head), o.Format != "" || o.Keyed || o.Order != history.AsIs || len(o.Functions) > 0 || len(o.Columns) > 0:
		return nil, errCareful
	default:
		if h, err = files.ReadEvents(f.in, looksEDN(f.head), f.sizeBytes); err != nil {
			err = errors.Join(errCareful, err)
		}
	}
	if p, isPacked := f.ReadCloser.(*packed); isPacked && p.cut && err == nil {
		h.Notes = append(h.Notes, fmt.Sprintf("The %s data ends too early: what is missing was left out.", p.name))
	}
	return h, err
}

// TransactionsAlone reports whether the file at path is in a format of ForTransactions.
func TransactionsAlone(path string) bool {
	f, err := begin(path, Options{})
	if err != nil || f == nil {
		return false
	}
	defer f.Close()
	return f.transactional() != nil
}

// begun is a regular file that was opened and unpacked.
type begun struct {
	io.ReadCloser // what it holds
	file          *os.File
	in            *bufio.Reader
	head          string // without blanks before it
	sizeBytes     int64  // 0 if unknown
}

// begin returns nil for what is no regular file.
func begin(path string, o Options) (*begun, error) {
	info, err := os.Stat(path)
	if err == nil && !info.Mode().IsRegular() { // opening a pipe waits for somebody who writes
		return nil, nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("read history: %w", err)
	}
	var in io.Reader = file
	if o.Read != nil {
		in = told{file, o.Read}
	}
	plain, err := decompress(in, cmp.Or(o.RatioMax, RatioMax))
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	f := &begun{ReadCloser: plain, file: file, in: textOf(bufio.NewReaderSize(plain, headBytes))}
	if _, isPacked := plain.(*packed); !isPacked {
		f.sizeBytes = info.Size()
	}
	head, _ := f.in.Peek(headBytes) // an error comes again
	f.head = strings.TrimLeft(string(head), " \t\r\n")
	return f, nil
}

// Close closes the file, too.
func (f *begun) Close() error { return errors.Join(f.ReadCloser.Close(), f.file.Close()) }

func (f *begun) transactional() *Transactional {
	for _, one := range ForTransactions() {
		if one.begins(f.head) {
			return &one
		}
	}
	return nil
}
