package kv

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"senkei/checker/models/internal/collection"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/prose"
	"senkei/checker/models/internal/register"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file puts violations that involve string appends into words. Its functions use two terms. The
// essential operations are a few operations whose results contradict each other, whatever the other
// operations did. The culprit is the operation whose completion made the history non-linearizable.

// Explain describes a read whose result lacks some text, has text in the wrong order, or has text that no
// write or append supplied. If appends play no part in the violation, it defers to register.Explain.
func Explain(ops, essential []history.Op, culprit history.Op) *prose.Narrative {
	appends := func(op history.Op) bool { return op.In.F == history.Append }
	appended := func(op history.Op) bool {
		found, _ := inspect.ObservedValue(op)
		_, isText := found.Text()
		return isText || appends(op)
	}
	if !slices.ContainsFunc(ops, appends) ||
		!slices.ContainsFunc(append([]history.Op{culprit}, essential...), appended) {
		return register.Explain(ops, essential, culprit)
	}
	last := essential[len(essential)-1]
	found, ok := inspect.ObservedValue(last)
	text, isText := found.Text()
	textOrAbsent := isText || found == history.Absent
	if !ok || len(essential) > 2 || !textOrAbsent {
		return nil
	}
	if len(essential) == 1 {
		if rest := unexplainedSuffix(ops, last, text); rest != "" {
			return explainForeignText(ops, last, found, rest)
		}
		if told := collection.ExplainAppendOrder(ops, last, pieceOffsets(ops, text)); told != nil {
			return told
		}
		return prose.Tell(prose.DescribeObservation(last, found) +
			", but no order of the writes and appends gives that text")
	}
	before := essential[0]
	piece, _ := before.In.Value.Text()
	earlier, known := inspect.ValueAfter(before)
	shown := prose.DescribeResult(before, earlier)
	if _, stored := inspect.StoredValue(before); stored {
		shown = before.Request() + " had been acknowledged"
	}
	switch {
	case !inspect.Precedes(before, last):
		return nil
	case appends(before) && !strings.Contains(text, piece):
		return prose.Tell(fmt.Sprintf("%s without %s, which %s had appended%s %s the %s began",
			prose.DescribeObservation(last, found), before.In.Value, before.ClientName(), before.On(),
			textfmt.RelativeTime(last.Start-before.End, "before"), last.In.F.Noun()))
	case known && !appends(before):
		return prose.Tell(fmt.Sprintf("%s after %s, and nothing in between can have made the one of the other",
			prose.DescribeObservation(last, found), shown))
	default:
		return nil
	}
}

// explainForeignText describes a read that found a text whose end, rest, begins with nothing that was stored.
func explainForeignText(ops []history.Op, read history.Op, found history.Value, rest string) *prose.Narrative {
	seen := prose.DescribeObservation(read, found)

	cutPiece := func(text string, op history.Op) (after string, found bool) {
		piece, _ := op.In.Value.Text()
		after, found = strings.CutPrefix(text, piece)
		return after, found && piece != ""
	}

	// Of the failed requests that fit, the longest is the likeliest. A request does not fit if it ends within a
	// foreign word, as "9" does in "99".
	var failed history.Value
	for _, op := range ops {
		after, begins := cutPiece(rest, op)
		if !begins || op.Outcome != history.Failed || inspect.Precedes(read, op) || len(op.In.Value) <= len(failed) {
			continue
		}
		continues := func(next history.Op) bool {
			_, found := cutPiece(after, next)
			return found
		}
		if !splitsWord(rest, len(rest)-len(after)) || slices.ContainsFunc(ops, continues) {
			failed = op.In.Value
		}
	}
	if failed != history.Absent {
		if told := prose.ExplainFailedWrite(seen, ops, read, failed); told != nil {
			return told
		}
	}
	return prose.Tell(fmt.Sprintf("%s, but nobody had stored or appended%s what %s begins with",
		seen, prose.KeyPhrase("in", read), history.Text(rest)))
}

// splitsWord reports whether text has a letter or a digit on both sides of an offset.
func splitsWord(text string, offset int) bool {
	isInWord := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	before, _ := utf8.DecodeLastRuneInString(text[:offset])
	after, _ := utf8.DecodeRuneInString(text[offset:])
	return isInWord(before) && isInWord(after)
}

// pieceOffsets splits a text into pieces, each of which is a string that some operation wrote or appended. It
// returns the offset of each piece. For example, after appends of "a" and "bc", the text "abc" has "a" at 0
// and "bc" at 1.
//
// It returns nil if a piece occurs twice in the text, if the pieces do not add up to the text, or if the text
// is longer than splitBytesMax.
func pieceOffsets(ops []history.Op, text string) map[history.Value]int {
	places, taken := map[history.Value]int{}, 0
	if len(text) > splitBytesMax {
		return nil
	}
	for _, op := range ops {
		piece, _ := op.In.Value.Text()
		_, known := places[op.In.Value]
		at := strings.Index(text, piece)
		isNewPiece := piece != "" && !known
		if !isNewPiece || at < 0 || op.Outcome == history.Failed {
			continue
		}
		if strings.Contains(text[at+1:], piece) {
			return nil
		}
		places[op.In.Value] = at
		taken += len(piece)
	}
	if taken != len(text) { // pieces overlap, or part of the text has no source
		return nil
	}
	return places
}

// splitBytesMax limits the length of a text that pieceOffsets and unexplainedSuffix analyze.
const splitBytesMax = 10_000

// unexplainedSuffix finds the part of a read's result, text, that came from nowhere. It builds as much of the
// text as it can from the strings that were written or appended before the read ended, and returns the rest. If
// only "a" and "b" were appended, the result for "abx" is "x".
//
// It returns "" if the text is longer than splitBytesMax.
func unexplainedSuffix(ops []history.Op, read history.Op, text string) string {
	if len(text) > splitBytesMax {
		return ""
	}
	var pieces []string
	for _, op := range ops {
		mayPrecede := op.Outcome != history.Failed && !inspect.Precedes(read, op)
		if piece, isText := op.In.Value.Text(); isText && piece != "" && mayPrecede {
			pieces = append(pieces, piece)
		}
	}
	reached := make([]bool, len(text)+1)
	reached[0] = true
	furthest := 0
	for at := range text {
		if !reached[at] {
			continue
		}
		furthest = at
		for _, piece := range pieces {
			if strings.HasPrefix(text[at:], piece) {
				reached[at+len(piece)] = true
			}
		}
	}
	if reached[len(text)] {
		return ""
	}
	return text[furthest:]
}
