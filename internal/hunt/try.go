package hunt

import "slices"

// A try is the part of one attack in one run. An attack may have tries in several runs at a time.
type try struct {
	attack *Attack
	state  tryState
}

// tryState says whether a try has used its attack's turn. Each turn that an attack uses moves it back in the hunt's order;
// see [Attack.turn].
//
//	             ┌──► tryCounted
//	tryUnderWay ─┼──► tryReturned
//	             └──► tryForgiven
//
// Invariant: at most one try of an attack is forgiven, so that an attack that always fails cannot hold up the others.
type tryState uint8

const (
	// tryUnderWay means that the run has not been recorded. The try holds the turn meanwhile, so that the next run plays
	// other attacks.
	tryUnderWay tryState = iota
	// tryCounted means that the try has used the turn.
	tryCounted
	// tryReturned means that the attack had no chance, for example because its run ended before it. It keeps its turn.
	tryReturned
	// tryForgiven means that the attack had its chance, and was not played. It keeps its turn this once.
	tryForgiven
)

func (s tryState) String() string {
	return [...]string{"under way", "counted", "returned", "forgiven"}[s]
}

// beginTry returns a new try that is under way.
func (a *Attack) beginTry() *try {
	t := &try{attack: a, state: tryUnderWay}
	a.tries = append(a.tries, t)
	return t
}

func (t *try) becomeCounted() { t.settle(tryCounted) }

func (t *try) becomeReturned() { t.settle(tryReturned) }

func (t *try) becomeForgiven() {
	if t.attack.wasForgiven() {
		panic(illegalTransition("a second try of "+t.attack.subject(), t.state, tryForgiven))
	}
	t.settle(tryForgiven)
}

func (t *try) settle(to tryState) {
	if t.state != tryUnderWay {
		panic(illegalTransition("a try of "+t.attack.subject(), t.state, to))
	}
	t.state = to
}

// turnsUsed returns the number of the attack's tries that are counted or under way.
func (a *Attack) turnsUsed() (n int) {
	for _, t := range a.tries {
		if t.state == tryUnderWay || t.state == tryCounted {
			n++
		}
	}
	return n
}

// isUntried reports whether the attack has yet to use its first turn.
func (a *Attack) isUntried() bool { return a.turnsUsed() == 0 }

func (a *Attack) isUnderWay() bool { return a.hasTry(tryUnderWay) }

func (a *Attack) wasForgiven() bool { return a.hasTry(tryForgiven) }

func (a *Attack) hasTry(s tryState) bool {
	return slices.ContainsFunc(a.tries, func(t *try) bool { return t.state == s })
}
