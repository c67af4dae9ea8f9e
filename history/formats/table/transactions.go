package table

import (
	"regexp"
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/internal/fields"
)

// This file recognizes transactions in a table. They come in two forms. In the first, each row has a list of
// operations. In the second, each row is one statement, and the statements are grouped by a column of ids or by control
// statements such as commit. The Assembler does that grouping.

// microList matches the beginning of a list of operations, such as [["r","x",null]].
var microList = regexp.MustCompile(`^\[\s*(?:\[\s*"|\]$)`)

func (s *sample) holdsMicros(column int) bool {
	return s.hasData(column) && s.all(column, func(cell string) bool {
		return isNullText(cell) || microList.MatchString(cell)
	})
}

// findTransactions detects either form of transactions, and records it in l.
func (s *sample) findTransactions(l *layout) {
	if !l.has(roleFunction) && !s.isUserAssigned(roleFunction) {
		if !l.has(roleValue) && !s.isUserAssigned(roleValue) {
			if at := s.findUnique(l, s.holdsMicros); at >= 0 {
				s.assign(l, roleValue, at)
			}
		}
		l.onlyTransactions = s.holdsMicros(l.column[roleValue])
	}
	if !s.isUserAssigned(roleTxnID) {
		if at := s.findFree(l, 0, func(i int) bool { return fields.IsTransactionID(s.canonicalName(i)) }); at >= 0 {
			s.assign(l, roleTxnID, at)
		}
	}
	l.hasStatements = l.has(roleTxnID) || s.some(l.column[roleFunction], isControl)
}

func isControl(function string) bool { return fields.ControlOf(function) != 0 }

var (
	// abortWords lists the status words that prove a failure only for a transaction. For any other operation,
	// they may just mean that the connection was aborted.
	abortWords = []string{"abort", "aborted"}
	// rollbackWords are the words for a transaction that had no effect.
	rollbackWords = append(strings.Split("rollback,rolled back,rolledback,rolled_back,rolled-back", ","), abortWords...)
)

// applyRollback sets the row's status to failed if the row is a transaction or a statement that was rolled back.
func (i *interpreter) applyRollback(r *row, f history.Func) {
	if f != history.Txn && !i.hasStatements {
		return
	}
	if r.result.outcome == outcomeUnknown && slices.Contains(rollbackWords, normalizeWord(r.result.text)) {
		r.rolledBack, r.result = true, cell{}
	}
	if r.rolledBack {
		r.status = outcomeFailed
	}
}
