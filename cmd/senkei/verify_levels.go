package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"senkei/checker/certificate"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/history"
	"senkei/history/txn"
	"senkei/internal/certcheck"
)

// printLevelsProof prints the outcome of verifying a certificate of isolation levels against the history at path.
func printLevelsProof(out io.Writer, path string, r certcheck.Result) {
	if errors.Is(r.Problem, certcheck.ErrNoTransactions) {
		fmt.Fprintln(out)
		terminal.PrintLine(out, "REJECTED: the certificate is for transactions, but %s holds other operations", path)
		return
	}
	if r.Problem != nil {
		fmt.Fprintln(out)
		terminal.PrintLine(out, "REJECTED: the certificate proves nothing: %v", r.Problem)
		return
	}

	printLevels(out, r.Transactions, r.Levels.Levels)
	if r.MissingEvidence != "" {
		terminal.PrintLine(out, "  unknown: %s", r.MissingEvidence)
	}

	initial := r.Levels.Initial
	if initial.Every != history.Absent {
		terminal.PrintLine(out, "  assuming that keys began with %s", initial.Every)
	}
	for _, key := range slices.Sorted(maps.Keys(initial.Keys)) {
		terminal.PrintLine(out, "  assuming that the key %s began with %s", history.ShowKey(key), initial.Keys[key])
	}
}

// printLevels prints the certificate's verdict on each isolation level.
func printLevels(out io.Writer, h *txn.History, all []certificate.Level) {
	unknown := func(l certificate.Level) bool { return l.Status == certificate.Unknown }
	if len(all) == 0 || !slices.ContainsFunc(all, func(l certificate.Level) bool { return !unknown(l) }) {
		fmt.Fprintln(out, "\nUNKNOWN: the certificate claims nothing")
	} else {
		fmt.Fprintln(out, "\nVERIFIED: the certificate holds, for transactions")
	}
	for _, l := range all {
		switch {
		case unknown(l):
			terminal.PrintLine(out, "  %s: unknown: %s", l.Level, l.Reason)
		case l.Status == certificate.Valid:
			terminal.PrintLine(out, "  %s: valid, proved by an order of the transactions", l.Level)
		case l.Flaw != nil:
			terminal.PrintLine(out, "  %s: violated, proved by a read that no order explains:", l.Level)
		default:
			terminal.PrintLine(out, "  %s: violated, proved by transactions that have no order:", l.Level)
		}
		for n, i := range certcheck.TransactionsInProof(h, l) {
			if n == coreOperationsMax {
				fmt.Fprintln(out, "    …")
				break
			}
			terminal.PrintLine(out, "    process %s, line %d", h.Sessions[h.Txns[i].Session], h.Txns[i].Line)
		}
	}
}
