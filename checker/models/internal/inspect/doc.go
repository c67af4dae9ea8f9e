// Package inspect answers the questions that the models and their algorithms ask about operations: whether one was
// acknowledged, which value it stored or observed, and whether it ended before another began. It changes no operation.
package inspect
