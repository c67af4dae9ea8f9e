package txnfiles

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strconv"

	"senkei/history"
	"senkei/history/txn"
)

// WritePlume writes a history of registers in the format that ReadPlume reads. The format cannot express everything, so
// WritePlume may renumber keys and values, decide unknown outcomes, and drop times. The returned notes describe these
// changes. If the history has lists or deletes, WritePlume returns a *history.UnwritableError.
func WritePlume(w io.Writer, h *txn.History) (notes []string, err error) {
	n, notes, err := renumberHistory(h)
	if err != nil {
		return nil, err
	}
	out := bufio.NewWriter(w)
	for i, t := range h.Txns {
		transaction := i + 1
		if !n.committed[i] {
			transaction = abortedTxnNumber
		}
		for _, op := range h.OpsOf(int32(i)) {
			letter := 'w'
			if op.Kind() == txn.Read {
				letter = 'r'
			}
			// A write error is reported later, by out.Flush.
			fmt.Fprintf(out, "%c(%s,%d,%d,%d)\n", letter, n.keys[op.Key()], n.value(op), t.Session, transaction)
		}
	}
	return notes, out.Flush()
}

// WriteDbcop is like WritePlume, but writes the format of ReadDbcop.
func WriteDbcop(w io.Writer, h *txn.History) (notes []string, err error) {
	n, notes, err := renumberHistory(h)
	if err != nil {
		return nil, err
	}
	sessions := make([][]int32, len(h.Sessions))
	for i, t := range h.Txns {
		sessions[t.Session] = append(sessions[t.Session], int32(i))
	}
	out := bufio.NewWriter(w)
	out.WriteString("[")
	for s, txns := range sessions {
		out.WriteString(separator(s, ",\n") + "[")
		for at, i := range txns {
			out.WriteString(separator(at, ",\n ") + `{"events":[`)
			for at, op := range h.OpsOf(i) {
				name, version := "Write", strconv.FormatInt(n.value(op), 10)
				if op.Kind() == txn.Read {
					name = "Read"
				}
				if op.Version == txn.Nothing {
					version = "null"
				}
				fmt.Fprintf(out, `%s{"%s":{"variable":%s,"version":%s}}`,
					separator(at, ","), name, n.keys[op.Key()], version)
			}
			fmt.Fprintf(out, `],"committed":%t}`, n.committed[i])
		}
		out.WriteString("]")
	}
	out.WriteString("]\n")
	return notes, out.Flush()
}

// separator returns what to write before the list element with index place: nothing before the first
// element, and text before any other.
func separator(place int, text string) string {
	if place == 0 {
		return ""
	}
	return text
}

// numberedHistory is a history in which keys and values are whole numbers, and every outcome is known.
type numberedHistory struct {
	h         *txn.History
	keys      []string
	renumber  bool // values are replaced by version numbers
	committed []bool
}

// value returns the number that represents op's value in the output file. The initial state is represented by
// 0.
func (n *numberedHistory) value(op txn.Op) int64 {
	if op.Version == txn.Nothing || n.renumber {
		return int64(op.Version) + 1
	}
	return int64(n.h.Versions[op.Version].Value)
}

// renumberHistory adapts h to the formats of Plume and dbcop, which have only numeric keys, positive integer
// values and known outcomes. The returned notes tell the user what was changed.
func renumberHistory(h *txn.History) (n numberedHistory, notes []string, err error) {
	if h.Lists {
		return n, nil, &history.UnwritableError{
			Text: "the format has only registers, and these transactions append to lists; choose jsonl or edn",
		}
	}
	if slices.Contains(h.Texts, "null") {
		return n, nil, &history.UnwritableError{Text: "the format has no deletes; choose jsonl or edn"}
	}
	n = numberedHistory{h: h, keys: h.Keys, committed: make([]bool, len(h.Txns))}
	for _, key := range h.Keys {
		if _, err := strconv.ParseUint(key, 10, 64); err != nil || hasLeadingZero(key) {
			n.keys = nil
		}
	}
	if n.keys == nil {
		notes = append(notes, "The format's keys are whole numbers: they were numbered from 0 on, "+
			"in the order in which they occur.")
		for i := range h.Keys {
			n.keys = append(n.keys, strconv.Itoa(i))
		}
	}
	for _, v := range h.Versions {
		const limit = 1 << 62 // larger values refer to txn.History.Texts
		n.renumber = n.renumber || v.Value <= 0 || v.Value >= limit
	}
	if n.renumber {
		notes = append(notes, "The format's values are whole numbers from 1 on: they were numbered.")
	}
	return n, append(notes, n.decideOutcomes()...), nil
}

// decideOutcomes fills in n.committed. A transaction of unknown outcome counts as committed if some transaction read
// one of its writes.
func (n *numberedHistory) decideOutcomes() (notes []string) {
	for i, t := range n.h.Txns {
		n.committed[i] = n.committed[i] || t.Outcome == txn.Committed
		for _, op := range n.h.OpsOf(int32(i)) {
			if op.Kind() == txn.Read && op.Version != txn.Nothing {
				if by := n.h.Versions[op.Version].Writer; by >= 0 && n.h.Txns[by].Outcome == txn.Unknown {
					n.committed[by] = true
				}
			}
		}
	}
	unknown, committed := 0, 0
	for i, t := range n.h.Txns {
		if t.Outcome == txn.Unknown {
			unknown++
			if n.committed[i] {
				committed++
			}
		}
	}
	if unknown > 0 {
		notes = append(notes, fmt.Sprintf("The format has no unknown outcomes. "+
			"Of the %d in this history, %d count as committed, because something that they wrote was read. "+
			"The others count as aborted.", unknown, committed))
	}
	if n.h.Timed {
		notes = append(notes, "The format has no times: which transactions had ended before others began is "+
			"left out.")
	}
	return notes
}

// WriteEvents writes h as JSON or EDN, with one completion event for each transaction and no invocations.
//
// That form cannot express real-time order, so h.Timed must be false. The keys must also be registers, not
// lists. Otherwise WriteEvents returns a *history.UnwritableError.
func WriteEvents(w io.Writer, h *txn.History, isEDN bool) error {
	if h.Lists || h.Timed {
		return &history.UnwritableError{Text: "only registers without times are written so"}
	}
	out := bufio.NewWriter(w)
	var line []byte
	for i, t := range h.Txns {
		e := txn.Event{Client: h.Sessions[t.Session], Outcome: t.Outcome, Ops: h.Did(int32(i))}
		if isEDN {
			line = AppendEDN(line[:0], i, &e)
		} else {
			line = AppendJSON(line[:0], i, &e)
		}
		out.Write(line) // Flush reports any error
	}
	return out.Flush()
}
