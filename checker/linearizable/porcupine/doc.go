// Package porcupine adapts the Porcupine linearizability checker. [New] wraps it as an engine, to
// cross-check the others, [Check] runs it on a model of its own within a budget, and [Visualize] writes its HTML view
// of a history.
package porcupine
