package txntest

import (
	"fmt"
	"strings"

	"senkei/history"
	"senkei/history/txn"
)

// Describe returns h as lines of text, so that tests can compare histories. There is a line for each
// transaction, for the order of elements in each list (h.Orders), and for each read of an impossible list
// (h.Flaws). Equivalent histories have the same description, however their keys and versions are numbered.
func Describe(h *txn.History) []string {
	version := func(v int32) string {
		if v < 0 {
			return "nothing"
		}
		by := fmt.Sprintf("by T%d", h.Versions[v].Writer)
		switch h.Versions[v].Writer {
		case txn.Nobody:
			by = "by nobody"
		case txn.Several:
			by = "by several"
		}
		return h.Show(h.Versions[v].Value) + " " + by
	}
	var lines []string
	for i, t := range h.Txns {
		var ops []string
		for _, op := range h.OpsOf(int32(i)) {
			switch key := history.ShowKey(h.Keys[op.Key()]); {
			case op.Kind() == txn.Write:
				ops = append(ops, fmt.Sprintf("write %s %s", key, version(op.Version)))
			case h.Lists:
				ops = append(ops, fmt.Sprintf("read %d of %s", op.Version, key))
			default:
				ops = append(ops, fmt.Sprintf("read %s %s", key, version(op.Version)))
			}
		}
		outcome := map[txn.Outcome]string{txn.Unknown: "unknown", txn.Committed: "committed",
			txn.Aborted: "aborted"}[t.Outcome]
		lines = append(lines, fmt.Sprintf("T%d session %d of %s began at %d, %s: %s",
			i, t.Session, h.Sessions[t.Session], t.Began, outcome, strings.Join(ops, ", ")))
	}
	for key, order := range h.Orders {
		line := "order of " + history.ShowKey(h.Keys[key])
		for _, v := range order {
			line += ", " + version(v)
		}
		lines = append(lines, line)
	}
	for _, f := range h.Flaws {
		kind := map[txn.FlawKind]string{txn.Internal: "internal", txn.Duplicate: "duplicate",
			txn.Incompatible: "incompatible"}[f.Kind]
		lines = append(lines, fmt.Sprintf("flaw: %s at operation %d, other %d, element %s, instead %s",
			kind, f.Op, f.Other, version(f.Element), version(f.Instead)))
	}
	return lines
}
