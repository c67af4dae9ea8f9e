package workloads

import (
	"fmt"
	"slices"
	"strings"

	"senkei/history"
)

// Options are the run's parameters that a workload may use.
type Options struct {
	Clients   int // number of clients, at least 1
	Nodes     int // nodes under test, at least 1; client i talks to node i mod Nodes
	Keys      int // keys in use at the same time, 1 to Clients
	OpsPerKey int // operations on a key before a new key takes its place, at least 1
	// Rate is the number of operations that all clients together start per second, without waiting for outstanding
	// replies. A Rate of 0 means closed-loop: each client starts its next operation when it gets a reply.
	Rate float64
	// Skew makes some keys busier than others, following a Zipf distribution. The nth key's share of the load
	// is roughly proportional to 1/n^Skew. The range is 0 (uniform) to skewMax.
	Skew float64
	// The fraction of operations that are reads, in workloads that have reads. 0 selects the workload's
	// default, about half.
	Reads float64
	// ValueBytes is the minimum length of a written value, from 0 to ValueBytesMax. It does not apply to
	// numbers that have a meaning in the workload, such as a counter's increments or a bank's amounts.
	ValueBytes int
	// TxnLength is the maximum number of operations in a transaction, up to txnLengthMax. 0 selects
	// the workload's default.
	TxnLength int
	// The kinds of operation that the store does not support, such as history.CAS. A workload leaves these out
	// if it can do without them (see Workload.Spares). It still issues an operation that it cannot do without.
	Without []history.Func
	// With lists those of Workload.Extras that the store supports. For [Register], it lists the operations that also
	// test empty keys.
	With []history.Func
	// KeyPerClient keeps each client of [Register] and its variants on the key of its group. Otherwise each client uses all
	// current keys, so each node is asked to read and to write each key, and any two nodes can contradict each other.
	KeyPerClient bool
}

func (o Options) has(f history.Func) bool { return slices.Contains(o.With, f) }

func (o Options) lacks(f history.Func) bool { return slices.Contains(o.Without, f) }

const (
	skewMax      = 5
	txnLengthMax = 100
)

// ValueBytesMax is the upper limit of Options.ValueBytes.
const ValueBytesMax = 64 << 10

// value returns the nth value of a run: the number n or, if ValueBytes is set, a padded string.
func (o Options) value(n int64) history.Value {
	if o.ValueBytes == 0 {
		return history.Int(n)
	}
	return o.text(n)
}

// text formats n as a string value, such as " 17". If ValueBytes asks for a longer value, it pads
// the string with dots, as in " 17...".
//
// The leading space lets us split appended values apart again. Without it, "17" could also be read as "1"
// followed by "7".
func (o Options) text(n int64) history.Value {
	text := fmt.Sprintf(" %d", n)
	return history.Text(text + strings.Repeat(".", max(0, o.ValueBytes-len(text))))
}

// These are the bounds of a nonzero Options.Rate, in operations per second.
const (
	rateLow  = 0.01
	rateHigh = 1e6
)

// Validate returns an error that describes the first invalid option, if any.
func (o Options) Validate() error {
	switch {
	case o.Clients < 1:
		return fmt.Errorf("there must be at least 1 client, not %d", o.Clients)
	case o.Nodes < 1:
		return fmt.Errorf("there must be at least 1 node, not %d", o.Nodes)
	case o.Keys < 1:
		return fmt.Errorf("there must be at least 1 key, not %d", o.Keys)
	case o.Keys > o.Clients:
		return fmt.Errorf("%d keys need at least as many clients, not %d", o.Keys, o.Clients)
	case o.OpsPerKey < 1:
		return fmt.Errorf("there must be at least 1 operation per key, not %d", o.OpsPerKey)
	case o.Rate != 0 && !(o.Rate >= rateLow && o.Rate <= rateHigh): // negated so that NaN is rejected too
		return fmt.Errorf("a rate of %g operations a second is neither 0 nor between %g and %g",
			o.Rate, rateLow, rateHigh)
	case !(o.Skew >= 0 && o.Skew <= skewMax):
		return fmt.Errorf("a skew of %g is not between 0 and %d", o.Skew, skewMax)
	case !(o.Reads >= 0 && o.Reads < 1):
		return fmt.Errorf("a share of %g reads is not from 0 to below 1: some operations must write", o.Reads)
	case o.ValueBytes < 0 || o.ValueBytes > ValueBytesMax:
		return fmt.Errorf("values of %d bytes are not between 0 and %d", o.ValueBytes, ValueBytesMax)
	case o.TxnLength < 0 || o.TxnLength > txnLengthMax:
		return fmt.Errorf("%d operations are too many or too few for a transaction: there can be 1 to %d",
			o.TxnLength, txnLengthMax)
	}
	return nil
}
