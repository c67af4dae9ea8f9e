// Package porcupine has the API of github.com/anishathalye/porcupine, and checks with Senkei's search. A project
// that uses Porcupine changes its import, and nothing else:
//
//	import "senkei/senkeitest/porcupine"
//
// Models, operations and events are Porcupine's own types, so other packages can keep importing Porcupine.
//
// The functions differ from Porcupine's in these ways:
//   - A check panics instead of returning a verdict if the history is malformed, such as by a call without a return.
//     It also panics if it finds no linearization and sees that the model's Step changes states.
//   - A check waits for running calls of Step, even after its timeout.
//   - Without Equal, states such as slices, on which == would panic, are compared deeply.
//   - [Visualize] writes Senkei's report, which shows HTML from the model as text.
package porcupine

import (
	"io"
	"time"

	"github.com/anishathalye/porcupine"

	"senkei/checker/blackbox"
	"senkei/internal/base/output"
	"senkei/senkeitest/internal/modelreport"
)

// These are Porcupine's types.
type (
	Annotation            = porcupine.Annotation
	CheckResult           = porcupine.CheckResult
	Event                 = porcupine.Event
	EventKind             = porcupine.EventKind
	Model                 = porcupine.Model
	NondeterministicModel = porcupine.NondeterministicModel
	Operation             = porcupine.Operation
)

// These are Porcupine's constants.
const (
	CallEvent   = porcupine.CallEvent
	ReturnEvent = porcupine.ReturnEvent
	Ok          = porcupine.Ok
	Illegal     = porcupine.Illegal
	Unknown     = porcupine.Unknown
)

// CheckOperations reports whether a history is linearizable.
func CheckOperations(model Model, history []Operation) bool {
	return CheckOperationsTimeout(model, history, 0) == Ok
}

// CheckOperationsTimeout checks whether a history is linearizable, and returns Unknown if the timeout expires first.
// A timeout of 0 means no limit.
func CheckOperationsTimeout(model Model, history []Operation, timeout time.Duration) CheckResult {
	return blackbox.MustCheck(blackbox.Model{Model: model}, history, timeout, blackbox.Options{}).Verdict
}

// CheckOperationsVerbose is like [CheckOperationsTimeout], but also returns the input for [Visualize] and [Explain].
// It checks every partition, even after one has shown a violation.
func CheckOperationsVerbose(model Model, history []Operation, timeout time.Duration) (CheckResult, LinearizationInfo) {
	result := blackbox.MustCheck(blackbox.Model{Model: model}, history, timeout, blackbox.Options{Explain: true})
	return result.Verdict, LinearizationInfo{result: result}
}

// CheckEvents is [CheckOperations] for a history of events.
func CheckEvents(model Model, history []Event) bool {
	return CheckEventsTimeout(model, history, 0) == Ok
}

// CheckEventsTimeout is [CheckOperationsTimeout] for a history of events.
func CheckEventsTimeout(model Model, history []Event, timeout time.Duration) CheckResult {
	return blackbox.MustCheck(blackbox.Model{Model: model}, history, timeout, blackbox.Options{}).Verdict
}

// CheckEventsVerbose is [CheckOperationsVerbose] for a history of events.
func CheckEventsVerbose(model Model, history []Event, timeout time.Duration) (CheckResult, LinearizationInfo) {
	result := blackbox.MustCheck(blackbox.Model{Model: model}, history, timeout, blackbox.Options{Explain: true})
	return result.Verdict, LinearizationInfo{result: result}
}

// LinearizationInfo is what a verbose check has found. The zero value is an empty history, which can still have
// annotations.
type LinearizationInfo struct {
	result      blackbox.Result
	annotations []Annotation
}

// PartialLinearizations returns legal orders for each partition, longest first. An operation is identified by its
// index in the partition, or by the number of earlier calls there if the history consists of events.
//
// A linearizable partition has one complete order. Any other has up to 16 orders that get as far in the history as
// the search did, each with an operation that the longer ones lack.
func (li *LinearizationInfo) PartialLinearizations() [][][]int {
	var all [][][]int
	for i := range li.result.Partitions {
		all = append(all, li.result.Partitions[i].Linearizations())
	}
	return all
}

// PartialLinearizationsOperations is like [LinearizationInfo.PartialLinearizations], but returns the operations
// themselves.
func (li *LinearizationInfo) PartialLinearizationsOperations() [][][]Operation {
	all := make([][][]Operation, len(li.result.Partitions))
	for i, orders := range li.PartialLinearizations() {
		for _, order := range orders {
			ops := make([]Operation, len(order))
			for at, op := range order {
				ops[at] = li.result.Partitions[i].Ops[op]
			}
			all[i] = append(all[i], ops)
		}
	}
	return all
}

// AddAnnotations adds events, such as faults, that [Visualize] shows among the operations.
func (li *LinearizationInfo) AddAnnotations(annotations []Annotation) {
	li.annotations = append(li.annotations, annotations...)
}

func (li *LinearizationInfo) report(model Model) modelreport.Report {
	return modelreport.Report{Model: &blackbox.Model{Model: model}, Result: li.result, Annotations: li.annotations}
}

// Visualize writes an HTML report of a verbose check, whatever its verdict. For each partition, the report lists a
// legal order with the state after each step, and explains a violation.
func Visualize(model Model, info LinearizationInfo, output io.Writer) error {
	return info.report(model).WriteHTML(output)
}

// VisualizePath is like [Visualize], but writes to a file.
func VisualizePath(model Model, info LinearizationInfo, path string) error {
	return output.WriteFile(path, info.report(model).WriteHTML)
}

// Explain returns the verdict of a verbose check and the reason for it, as a few lines of text. Porcupine has no
// such function.
func Explain(model Model, info LinearizationInfo) string {
	return info.report(model).Text()
}
