// Package projection, an implementation detail of Senkei, simplifies the history of a register, or of any
// other object that holds a single value (a model.Cell). It reduces the state to one bit: whether the object
// holds one chosen value. [Of] converts the operations, and [Model] is their sequential specification.
package projection
