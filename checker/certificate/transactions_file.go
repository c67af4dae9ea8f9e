package certificate

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"

	"senkei/history"
	"senkei/history/txn"
)

// These constants appear in the header of a certificate file, and show that the file is about isolation levels
// and not about linearizability. They are a stored format, and must not change.
const (
	// transactionsVersion is the format version of a certificate about isolation levels. Linearizability
	// certificates use different numbers. An older Senkei that cannot read certificates about isolation levels
	// therefore reports a version mismatch.
	transactionsVersion = 4
	transactionsMark    = Mark + "4,"
	transactionsModel   = "transactions"
)

// Size limits for untrusted input.
const (
	levelsMax   = 16
	casesMax    = 1 << 18
	txnBytesMax = 128 // per transaction and level
)

// transactionsHead is the first line of a certificate about isolation levels. It reuses the header of a
// linearizability certificate, and adds the initial values of the keys.
//
// Certificates of earlier releases must stay readable, so the JSON names must not change.
type transactionsHead struct {
	// This kind of certificate has one line for each isolation level, and reuses the field head.Keys to store
	// the number of levels.
	head
	Initial     history.Value            `json:"initial,omitempty"`
	InitialKeys map[string]history.Value `json:"initial_keys,omitempty"`
}

// OfTransactions reports whether the certificate in r is about the isolation levels of a history of
// transactions, and so must be read with DecodeTransactions instead of Decode. It only peeks at r, and consumes
// no input.
func OfTransactions(r *bufio.Reader) bool {
	begin, _ := r.Peek(len(transactionsMark))
	return bytes.Equal(begin, []byte(transactionsMark))
}

// EncodeTransactions writes c in the format that DecodeTransactions reads. The format is JSON Lines: a header,
// one line for each isolation level in c, and a SHA-256 checksum of the preceding bytes.
func EncodeTransactions(w io.Writer, c Transactions) error {
	first := head{transactionsVersion, transactionsModel, c.History, len(c.Levels)}
	return encode(w, transactionsHead{first, c.Initial.Every, c.Initial.Keys}, c.Levels)
}

// DecodeTransactions is like Decode, for a certificate that EncodeTransactions wrote.
func DecodeTransactions(r io.Reader, h *txn.History) (Transactions, error) {
	d := newDecoder(r, headerBytesMax+levelsMax*(headerBytesMax+txnBytesMax*int64(len(h.Txns))))
	c, err := d.readTransactions()
	return c, d.withLine(err)
}

func (d *decoder) readTransactions() (c Transactions, err error) {
	sum := sha256.New()
	var first transactionsHead
	if err := d.readObject(sum, &first, "it does not begin a certificate"); err != nil {
		return c, err
	}
	if first.Version != transactionsVersion || first.Model != transactionsModel {
		return c, fmt.Errorf("%w: it has version %d, and one of transactions %d",
			ErrVersion, first.Version, transactionsVersion)
	}
	if first.Keys < 0 || first.Keys > levelsMax {
		return c, fmt.Errorf("a certificate cannot be of %d levels", first.Keys)
	}
	c = Transactions{History: first.History, Levels: make([]Level, first.Keys)}
	c.Initial = history.Initial{Every: first.Initial, Keys: first.InitialKeys}
	for i := range c.Levels {
		if err := d.readObject(sum, &c.Levels[i], "this is not what was found of a level"); err != nil {
			return c, err
		}
		if err := c.Levels[i].validate(); err != nil {
			return c, fmt.Errorf("level %q: %w", c.Levels[i].Level, err)
		}
	}
	return c, d.readChecksum(sum.Sum(nil))
}
