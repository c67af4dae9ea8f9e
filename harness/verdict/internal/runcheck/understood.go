package runcheck

import (
	"fmt"
	"iter"
	"strings"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Understood checks whether Senkei understood all of the store's replies. If some could not be parsed, the
// verdict carries a warning in its Reason, so that the user can add parsing rules to the store's description
// file. It also warns of the replies that a client program lost by crashing or hanging.
//
// The verdict is always Valid. An unparsed reply is not a violation: it merely leaves the operation's outcome
// unknown. If there are many, the general rule for evidence makes the run's verdict Unknown. That rule also reports
// each unreadable value, so those are left out here.
type Understood struct{}

func (Understood) Name() string { return "understood answers" }

// Scan counts the operations whose replies could not be parsed, and quotes the first such reply. The count
// includes errors of the store that no rule names, but those alone are no reason to warn.
func (u Understood) Scan(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	v := checker.Verdict{Property: u.Name(), Status: checker.Valid}
	var first history.Op
	count, unlisted := 0, 0
	for _, ops := range keys {
		for i := range ops {
			if ops[i].EndedWith(history.ErrorUnlisted) {
				unlisted++
			}
			isReportedElsewhere := ops[i].ErrKind == history.ValueUnreadable || ops[i].EndedWith(history.ClientFailed)
			if !cluster.Marked(ops[i], cluster.ErrMayServe) || isReportedElsewhere {
				continue
			}
			count++
			if count == 1 || ops[i].Invoke < first.Invoke {
				first = ops[i]
			}
		}
	}

	sentences := describeLostAnswers(keys, faults)
	if count > 0 {
		sentences = append(sentences, fmt.Sprintf("%s had an answer that could not be understood. The first: %s",
			textfmt.Count(count+unlisted, "operation"), checker.Cause(first)))
	}
	v.Reason = strings.Join(sentences, ". ")
	return v
}
