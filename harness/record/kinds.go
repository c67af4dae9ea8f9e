package record

import "senkei/checker"

// ForbiddenLine is the kind of the verdict on a line that fails the run.
const ForbiddenLine checker.Kind = "forbidden-line"

// BrokenInvariant is the kind of the verdict on a broken rule of the simulator.
const BrokenInvariant checker.Kind = "broken-invariant"

// CheckersDisagree is the kind of an unknown verdict on which Porcupine and Senkei's checker disagree.
const CheckersDisagree checker.Kind = "checkers-disagree"

// RunHadProblems is the kind of the verdict whose reason lists Outcome.Problems.
const RunHadProblems checker.Kind = "run-problems"

// PromptUnknowns is the kind of the verdict of the check of unknown outcomes if the outcomes were not timeouts. Some stores answer in ways
// that leave the outcome open, and no setting changes that. The reason is then a remark, and not a warning.
const PromptUnknowns checker.Kind = "prompt-unknowns"
