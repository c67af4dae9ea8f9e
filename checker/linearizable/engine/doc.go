// Package engine defines the interface of a linearizability search engine and the types that all engines share.
//
// An [Engine] runs for a limited number of steps at a time, so that several engines can take turns under one
// budget.
//
// An engine works with any model, without knowing the Go type of the model's state. [Object] wraps the model
// to hide that type, and [States] gives each state an integer ID for the engine to use instead.
package engine
