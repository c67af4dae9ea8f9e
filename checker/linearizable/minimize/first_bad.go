package minimize

import "senkei/checker/linearizable/engine"

// Always is -1, and stands for "none" wherever this package expects a position or an index. As the end of a
// prefix, it denotes the empty prefix, which is always linearizable.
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
		// Test the guessed position if there is one, and bisect otherwise. A series of poor guesses could
		// shorten the known illegal prefix by just one position at a time. To prevent that, shorten it by at
		// least minDistance, which doubles after each Illegal answer.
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
