package minimize

import "senkei/checker/linearizable/engine"

// The constant Always is a sentinel that means "no position" or "no index". Pass it to [FirstBad] if no guess
// or no legal position is known. It is also the position just before the first event, up to which every history
// is legal.
const Always = -1

// FirstBad finds the position at which a history stops being linearizable. It bisects between good, a
// position up to which the history is legal, and bad, a position up to which it is illegal. Bisection works
// because a history that has become illegal never turns legal again.
//
// check(at) must say whether the history is legal up to the position "at". If it gives any answer other than
// Legal or Illegal, FirstBad stops and returns the earliest illegal position found so far.
//
// suggested is a guess at the result, or -1 for none. A correct guess ends the search after about two calls
// of check. With each Illegal answer, check may return a new guess.
func FirstBad(good, bad, suggested int, check func(at int) (a engine.Answer, suggested int)) int {
	for minDistance := 0; bad-good > 1; {
		// Choose the next position to test, between the last known legal position (good) and the first known
		// illegal one (bad). Use the caller's guess, but stay below bad. If that gives no position above
		// good, use the midpoint.
		//
		// Poor guesses could turn the bisection into a linear scan: bad-1, bad-2, bad-3, and so on. To prevent
		// that, we move down by at least minDistance, which doubles after each Illegal answer.
		try := min(suggested, bad-max(1, minDistance))
		if try <= good {
			try = good + (bad-good)/2
		}
		a, next := check(try)
		suggested = Always
		switch a {
		case engine.Legal:
			good = try
		case engine.Illegal:
			bad, suggested, minDistance = try, next, max(1, 2*minDistance)
		default:
			return bad
		}
	}
	return bad
}
