// Package collection explains the violations that sets, lists, queues, stacks and logs have in common: an element that
// is missing, that nobody added, that was returned too often, or that is out of order.
//
// Each function receives the whole history (ops), and the operations that contradict each other. It returns one
// sentence, whose claim must follow from the operations that the sentence names. If the violation fits none of its
// patterns, it returns nil.
package collection
