package lock

import (
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// FindRival returns the latest acquire that ended before op began, and got a token that is no less than that of op. In
// a history with many unknown outcomes, a search would give up before only these two are left.
func FindRival(ops []history.Op, op history.Op) (rival history.Op, found bool) {
	token, ok := grantedToken(op)
	if !ok {
		return history.Op{}, false
	}

	for _, other := range slices.Backward(ops) {
		earlier, ok := grantedToken(other)
		if ok && earlier >= token && inspect.Precedes(other, op) {
			return other, true
		}
	}
	return history.Op{}, false
}

// grantedToken returns the token that op got, if op is a client's acknowledged acquire and the token is valid.
func grantedToken(op history.Op) (token int64, ok bool) {
	if op.In.F != history.Acquire || !inspect.IsAcked(op) || model.IsStep(op) {
		return 0, false
	}

	token, ok = inspect.ParseInt(op.Out.Value, math.MaxInt64)
	return token, ok && token >= 1
}
