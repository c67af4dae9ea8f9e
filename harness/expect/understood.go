package expect

import (
	"fmt"
	"iter"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
)

// Understood reports answers that Senkei could not understand. Their operations are unknown, which breaks no promise,
// so the verdict is always Valid. The author of the store's description can add rules for such answers.
type Understood struct{}

func (Understood) Name() string { return "understood answers" }

// Scan counts the operations with such answers and quotes the first one.
func (u Understood) Scan(keys iter.Seq2[string, []history.Op], _ []history.Span) checker.Verdict {
	v := checker.Verdict{Property: u.Name(), Status: checker.Valid}
	var first history.Op
	count := 0
	for _, ops := range keys {
		for i := range ops {
			if !cluster.Marked(ops[i], cluster.ErrMayServe) {
				continue
			}
			if count++; count == 1 || ops[i].Invoke < first.Invoke {
				first = ops[i]
			}
		}
	}
	if count > 0 {
		v.Reason = fmt.Sprintf("%s had an answer that could not be understood. The first: %s", history.Count(count, "operation"), checker.Cause(first))
	}
	return v
}
