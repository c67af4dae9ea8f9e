package converge

import "senkei/checker"

// The kinds of the violations.
const (
	unexplainedAnswer checker.Kind = "unexplained-answer"
	unexplainedSum    checker.Kind = "unexplained-sum"
	wrongFinalSum     checker.Kind = "wrong-final-sum"
	skippedMessage    checker.Kind = "skipped-message"
	foreignMessage    checker.Kind = "foreign-message"
	appendWentBack    checker.Kind = "append-went-back"
	pollWentBack      checker.Kind = "poll-went-back"
	lostMessage       checker.Kind = "lost-message"
	sharedOffset      checker.Kind = "shared-offset"
	repeatedMessage   checker.Kind = "repeated-message"
	foreignValue      checker.Kind = "foreign-value"
	finalValuesDiffer checker.Kind = "final-values-differ"
	foreignElement    checker.Kind = "foreign-element"
	repeatedElement   checker.Kind = "repeated-element"
	lostElement       checker.Kind = "lost-element"
)

var summaries = map[checker.Kind]string{
	unexplainedAnswer: "no requests explain an answer",
	unexplainedSum:    "a read returned a sum that no adds explain",
	wrongFinalSum:     "the counter is wrong at the end",
	skippedMessage:    "a poll skipped a message",
	foreignMessage:    "a poll returned a message that was not appended",
	appendWentBack:    "the offsets of a client's appends went back",
	pollWentBack:      "a poll went back",
	lostMessage:       "a message is missing at the end",
	sharedOffset:      "two messages have the same offset",
	repeatedMessage:   "a message has more offsets than appends",
	foreignValue:      "no writes explain an answer",
	finalValuesDiffer: "the replicas differ at the end",
	foreignElement:    "a read returned an element that was not added",
	repeatedElement:   "a read returned an element twice",
	lostElement:       "an element is missing at the end",
}
