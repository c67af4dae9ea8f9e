// Package txnfiles reads and writes transaction histories in the formats of the checkers Elle, dbcop and Plume. Its
// readers build a [txn.History] directly. To have the format detected, use package formats.
package txnfiles

import (
	"fmt"
	"strconv"

	"senkei/history"
	"senkei/history/formats/edn"
	"senkei/history/txn"
)

// This file formats single events in the JSON and EDN forms that Elle reads. ReadEvents, in events.go, reads them.

// AppendJSON appends e, with its 0-based index, as a JSON line that Senkei and Elle can read.
func AppendJSON(to []byte, index int, e *txn.Event) []byte {
	return fmt.Appendf(to, `{"index":%d,"time":0,"process":%s,"type":"%s","f":"txn","value":%s}`+"\n",
		index, formatProcess(e), eventType(e), string(history.Transaction(e.Ops...)))
}

// AppendEDN appends an event as a line of EDN, as Jepsen writes it.
func AppendEDN(to []byte, index int, e *txn.Event) []byte {
	return fmt.Appendf(to, "{:index %d, :time 0, :process %s, :type :%s, :f :txn, :value %s}\n",
		index, formatProcess(e), eventType(e), edn.Transaction(e.Ops))
}

// formatProcess formats e.Client for the "process" field. A number is written as it is, and any other name is
// quoted.
func formatProcess(e *txn.Event) string {
	if _, err := strconv.ParseUint(e.Client, 10, 31); err == nil {
		return e.Client
	}
	return string(history.Text(e.Client))
}

func eventType(e *txn.Event) string {
	if e.Begins {
		return "invoke"
	}
	return map[txn.Outcome]string{txn.Unknown: "info", txn.Committed: "ok", txn.Aborted: "fail"}[e.Outcome]
}
