package certcheck

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"senkei/checker/certificate"
	"senkei/checker/verify/levels"
	"senkei/history"
	"senkei/history/txn"
	"senkei/internal/run/usage"
)

// transactions reads a certificate of isolation levels from "in", and verifies it against h. If "initial" is not
// nil, the certificate must assume those initial values.
//
// The error is a usage.Error if the certificate's format is unknown, or if "initial" does not fit the history. Any
// other error rejects the certificate.
func transactions(in io.Reader, h *txn.History, initial *history.Initial) (certificate.Transactions, error) {
	c, err := certificate.DecodeTransactions(in, h)
	if errors.Is(err, certificate.ErrVersion) {
		return c, usage.Wrap(err)
	}
	if err != nil {
		return c, err
	}
	if err := levels.Certificate(h, c); err != nil || initial == nil {
		return c, err
	}
	return c, checkTransactionInitialValues(h, c, *initial)
}

// checkTransactionInitialValues returns an error if the initial values in c differ from "initial".
//
// It compares the values key by key, because the same initial state can be written in several ways: for
// example, as one value for all keys, or as a value for each key.
func checkTransactionInitialValues(h *txn.History, c certificate.Transactions, initial history.Initial) error {
	given, err := h.WithInitial(initial)
	if err != nil {
		return usage.Errorf("--initial: %w", err)
	}
	assumed, err := h.WithInitial(c.Initial)
	if err != nil {
		return err
	}
	for k, key := range h.Keys {
		if claimed, said := initialValueText(assumed, k), initialValueText(given, k); claimed != said {
			return fmt.Errorf("it says that key %s began with %s, but --initial says %s",
				history.ShowKey(key), claimed, said)
		}
	}
	return nil
}

// initialValueText returns the initial value of the key with index k, as JSON.
func initialValueText(h *txn.History, k int) string {
	var values []string
	if h.Initial != nil {
		for _, version := range h.Initial[k] {
			values = append(values, h.Show(h.Versions[version].Value))
		}
	}
	switch {
	case h.Lists:
		return "[" + strings.Join(values, ",") + "]"
	case len(values) == 0:
		return "null"
	default:
		return values[0]
	}
}

// TransactionsInProof returns the transactions that appear in the proof of a violation. They are sorted in the order in
// which they ended.
func TransactionsInProof(h *txn.History, l certificate.Level) (all []int32) {
	if l.Flaw != nil {
		all = append(all, h.TxnOf(*l.Flaw))
	}
	for _, c := range l.Cases {
		all = append(all, c.Either...)
		for _, s := range c.Cycle {
			if s.Kind == certificate.InSession || s.Kind == certificate.InTime {
				all = append(all, s.From, s.To)
			} else {
				all = append(all, h.TxnOf(s.From), h.TxnOf(s.To))
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
