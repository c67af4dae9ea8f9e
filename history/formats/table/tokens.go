package table

import (
	"fmt"
	"regexp"
	"slices"

	"senkei/history"
)

// This file decides whether the result of an acquire is a lock token, which is the number or string that a client
// receives with the lock. Some programs put the reason for a failure in the result cell instead, in any human language.
// Mistaking such a reason for a token would claim that the client got the lock.

var (
	// tokenLike matches text that may be a lock token, such as "lease-17", which a successful acquire returns.
	// Such tokens almost always contain a digit.
	tokenLike = regexp.MustCompile(`^\S*\d\S*$`)
	// codeLike matches numbers that may be status codes. failureCodePattern matches the codes that mean failure.
	codeLike           = regexp.MustCompile(`^(?:[01]|[2-5]\d\d)$`)
	failureCodePattern = regexp.MustCompile(`^(?:0|[3-5]\d\d)$`)
	noToken            = regexp.MustCompile(`^$`)
)

// tokenPattern returns a pattern that matches the lock tokens in this table. It infers the pattern from the
// values that the sampled acquire operations returned. By default, a token is any number.
func (s *sample) tokenPattern(l *layout) *regexp.Regexp {
	var results []string
	hasSuccessWord := false
	for _, row := range s.rowsOf(l, history.Acquire) {
		cell := l.cell(row, roleResult)
		outcome := statusWords[normalizeWord(cell)]
		hasSuccessWord = hasSuccessWord || outcome == outcomeOK
		if outcome == outcomeNone && !isNullText(cell) {
			results = append(results, cell)
		}
	}
	isText := func(cell string) bool { return tokenLike.MatchString(cell) && !isNumber(cell) }
	slices.Sort(results)
	switch {
	case slices.ContainsFunc(results, failureCodePattern.MatchString) && all(results, codeLike.MatchString):
		// The acquires returned numbers such as 200 and 409. Those are status codes, so this table's result column
		// does not hold lock tokens.
		return noToken
	case !hasSuccessWord && all(results, isText) && len(slices.Compact(slices.Clone(results))) == len(results):
		// Every acquire returned a different string, such as "lease-17", and none returned "ok". These strings
		// could be status messages or lock tokens. Only tokens are different every time, so treat them as
		// tokens.
		return tokenLike
	}
	return numberPattern
}

func all(cells []string, test func(string) bool) bool {
	return !slices.ContainsFunc(cells, func(cell string) bool { return !test(cell) })
}

// interpretAcquire works out whether an attempt to acquire a lock succeeded, when the file has no status column
// to say so. It judges by the result cell: a lock token means success, and an error message makes the outcome
// unknown.
func (i *interpreter) interpretAcquire(r *row, o *operation) error {
	switch returned := &r.result; {
	case returned.isNull(), returned.isEmpty(), returned.isQuoted, i.isStatusUserAssigned,
		i.tokenPattern.MatchString(returned.text):
		return nil
	case returned.isError():
		o.outcome, o.result = outcomeUnknown, ""
		return nil
	}
	return fmt.Errorf("%w, or pass --columns status= if it is a token", r.unclearResultError())
}

// unclearResultError returns the error for a result that indicates neither success nor failure.
func (r *row) unclearResultError() error {
	return fmt.Errorf("the result of the %s is %s, which says neither that it worked nor that it did not; write ok, "+
		"fail or info, or name the column that does with --columns status=NAME", clip(r.function), clip(r.result.text))
}
