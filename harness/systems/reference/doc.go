// Package reference translates a history's operations into requests to the reference store, and translates the store's
// results back into outputs. The HTTP client for real nodes and the simulator both use this translation, so an
// operation means the same in both.
//
// An operation may take several requests, each of which is a Step. Begin returns the first one, and Step.After
// returns each following one. This package is pure: it performs no I/O and reads no clock.
package reference
