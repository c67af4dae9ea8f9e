// Package queue checks and explains the histories of FIFO, unordered and priority queues, and of stacks. An element is
// certainly present from the end of its insertion to the start of its removal, and the decision procedures check each
// removal against those times.
//
// Start with history.go, which arranges a history by element. fifo.go, unordered.go, priority.go and stack.go each add
// the rule of one collection. The procedures need distinct elements; duplicates.go handles values that repeat.
package queue
