package minimize

import "senkei/checker/linearizable/engine"

// The constant Always means "no position" or "no index" in this package. It is named after its use as the end
// of the empty prefix of a history, which is always linearizable.
const Always = -1

// FirstBad finds the shortest illegal prefix of a history, and returns the position at which it ends. It
// bisects, which works because every prefix of a linearizable history is linearizable.
//
// The prefix that ends at `good` must be legal, and the one that ends at `bad` must be illegal. check(at)
// decides the prefix that ends at a position between them. If `check` cannot decide, FirstBad returns the end
// of the shortest illegal prefix found so far.
//
// A good guess at the result saves most of the work, because two checks confirm it. Pass a guess as
// `suggested`, or -1 for none. Along with an Illegal answer, `check` may return a new guess.
func FirstBad(good, bad, suggested int, check func(at int) (a engine.Answer, suggested int)) int {
	for minDistance := 0; bad-good > 1; {
		// Try the guessed position if there is a usable one, and the midpoint otherwise.
		//
		// Poor guesses could make this a linear search: bad-1, bad-2, bad-3, and so on. To prevent that, stay
		// at least minDistance below `bad`, and double that distance after each Illegal answer.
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
