package search

import "senkei/checker/model"

// An effect says what an operation does to the model's state: a read only observes it, a write overwrites it,
// and an append extends it. The search uses this to skip orders that make no difference, such as the
// different orders of two reads.
type effect uint8

const (
	updates    effect = iota // the general case
	observes                 // never changes the state
	overwrites               // always legal; the next state does not depend on the previous one
	extends                  // always legal; the result reveals nothing about the state
)

func effectOf(k model.Kind) effect {
	switch k {
	case model.Nothing, model.Finds, model.Contradicts:
		return observes
	case model.Stores:
		return overwrites
	case model.Extends:
		return extends
	default:
		return updates
	}
}
