package pipeline

import (
	"fmt"
	"strings"
	"time"

	"senkei/checker/parallel"
	"senkei/checker/specs"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Reading returns a one-line summary of how the file was parsed, for the user. For example:
//
//	read as edn (gzip), model set; ignored: the field "shard" (line 3)
func (r *Result) Reading() string {
	text := "read as " + r.Account.Format
	if r.Account.Compression != "" {
		text += " (" + r.Account.Compression + ")"
	}
	text += ", model " + r.Model
	if r.initial != "" {
		text += ", " + r.initial
	}
	if len(r.Account.Ignored) > 0 {
		text += "; ignored: " + listIgnored(r.Account.Ignored)
	}
	return text
}

func listIgnored(parts []history.Ignored) string {
	const most = 5
	var names []string
	for _, part := range parts {
		names = append(names, part.Brief())
	}
	return textfmt.JoinFirst(names, most)
}

func (p plan) describeInitial() string {
	switch {
	case p.Initial.Every != history.Absent || len(p.Initial.Keys) > 0:
		return "initial state as given"
	case p.spec.ID == specs.Bank.ID:
		return "initial balances inferred from the reads"
	default:
		return ""
	}
}

// lengthOf returns the time from the first operation of a file to the end of the last. The file's clock may have
// started long before, such as when the machine booted.
func lengthOf(h *parallel.History) time.Duration {
	first := h.Duration
	for i := range h.Ops {
		first = min(first, h.Ops[i].Start)
	}
	return h.Duration - first
}

// noteOverdraft returns a note for the user if a read in a bank history shows a negative balance. That is not
// a violation, because Senkei's bank model allows overdrafts. But many bank workloads forbid them, so the
// user should know.
func noteOverdraft(h *parallel.History) []string {
	for _, ops := range h.ByKey() {
		for _, op := range ops {
			if op.In.F != history.Read || !op.Out.Value.IsMap() {
				continue
			}
			for account, balance := range op.Out.Value.Entries() {
				if strings.HasPrefix(string(balance), "-") {
					return []string{fmt.Sprintf("A read of %s shows a negative balance: %s in the account %s. The model bank allows overdrafts.",
						op.ClientName(), balance, account)}
				}
			}
		}
	}
	return nil
}
