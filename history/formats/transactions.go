package formats

import (
	"io"
	"regexp"

	"senkei/history"
	"senkei/history/formats/txnfiles"
	"senkei/history/txn"
)

// Transactional describes a file format that holds only transactions on registers, and has no timestamps. A
// file in such a format is read into a txn.History instead of a history.History.
type Transactional struct {
	Name, Summary string
	// Encode writes a history in this format. If the format cannot express something, Encode may change or
	// drop it, and returns notes for the user that describe those changes.
	Encode func(io.Writer, *txn.History) ([]string, error)

	begins func(head string) bool
	decode func(r io.Reader, sizeBytes int64) (*txn.History, error)
}

// ForTransactions returns the file formats that can hold only transactions. [Table.Load] reads these formats
// in addition to those in the Table.
func ForTransactions() []Transactional {
	return []Transactional{
		{"plume", "a line for each operation, such as w(7,41,1,3): Plume, AWDIT, PolySI",
			txnfiles.WritePlume, txnfiles.BeginsPlume, txnfiles.ReadPlume},
		{"dbcop", "dbcop's sessions in JSON", txnfiles.WriteDbcop, txnfiles.BeginsDbcop, txnfiles.ReadDbcop},
	}
}

func findTransactional(name string) *Transactional {
	for _, format := range ForTransactions() {
		if format.Name == name {
			return &format
		}
	}
	return nil
}

// microList matches a value that holds the operations of a transaction, in JSON or EDN.
var microList = regexp.MustCompile(`[":]value"?\s*:?\s*\[\s*\[\s*[":](?:r|w|append|read|write)["\s,]`)

// transactionalFormat checks whether the file is in one of the special formats for transactions (see
// ForTransactions). It returns that format, or nil for any other file. It uses o.Format if that is set, and
// otherwise looks at the beginning of the text.
func (in *textStream) transactionalFormat(o Options) *Transactional {
	if o.Format != "" || len(o.Columns) > 0 {
		return findTransactional(o.Format)
	}
	for _, format := range ForTransactions() {
		if format.begins(in.head) {
			return &format
		}
	}
	return nil
}

func (in *textStream) decodeTransactional(format *Transactional, o Options) (*File, error) {
	switch {
	case !o.Untimed:
		return nil, history.NewLineError(0, "the file is %s, which has no times; check it against an isolation level",
			format.Name)
	case o.Keyed || o.Order != history.AsIs:
		return nil, history.NewLineError(0, "the file is %s, which has neither times nor indexes nor keyed values; "+
			"leave out --order and --keyed", format.Name)
	}
	h, err := format.decode(in, in.sizeBytes)
	if err != nil {
		return nil, err
	}
	account, err := in.buildAccount(format.Name, h.Notes, h.Ignored)
	if err != nil {
		return nil, err
	}
	h.Notes, h.Ignored = account.Notes, account.Ignored
	return &File{Transactions: h, Account: account,
		reload: func() (*File, error) { return &File{History: h.Recorded()}, nil }}, nil
}
