package senkeitest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"senkei/checker"
	"senkei/checker/blackbox"
	"senkei/checker/parallel"
	"senkei/senkeitest/internal/modelreport"
)

// This file checks a porcupine.Model and its history with Senkei's own checker (checker/blackbox). The Check
// functions are drop-in replacements for Porcupine's, so they must keep accepting the same arguments.

// A Hint states a fact about a Porcupine model, so that the checker can search faster. See [ReadOnly] and
// [Overwrites].
//
// A wrong hint can cause a wrong verdict. If a call of the model's Step function contradicts a hint, the
// check fails. But the checker does not try every operation in every state, so a wrong hint may go unnoticed.
type Hint struct{ addTo func(*blackbox.Model) }

// ReadOnly returns a hint that some operations, such as gets, never change the state. The given function
// reports whether an operation is one of them.
func ReadOnly(is func(input, output any) bool) Hint {
	return Hint{func(m *blackbox.Model) { m.ReadOnly = either(m.ReadOnly, is) }}
}

// Overwrites returns a hint that some operations behave like a write to a register: they are allowed in every
// state, and the model's state afterwards does not depend on its state before. If the model has a Partition
// function, for example to check each key separately, this refers to the state of one key.
//
// The given function reports whether an operation is of that kind.
func Overwrites(is func(input, output any) bool) Hint {
	return Hint{func(m *blackbox.Model) { m.Overwrites = either(m.Overwrites, is) }}
}

// either returns the disjunction of two predicates. The first may be nil.
func either(first, second func(input, output any) bool) func(input, output any) bool {
	if first == nil {
		return second
	}
	return func(input, output any) bool { return first(input, output) || second(input, output) }
}

// CheckOperations is a drop-in replacement for porcupine.CheckOperations. See [CheckOperationsTimeout].
func CheckOperations(model porcupine.Model, history []porcupine.Operation, hints ...Hint) bool {
	return CheckOperationsTimeout(model, history, 0, hints...) == porcupine.Ok
}

// CheckOperationsTimeout is a drop-in replacement for porcupine.CheckOperationsTimeout. It checks whether a
// history is linearizable, and returns porcupine.Unknown if the timeout expires first. A timeout of 0 means
// no limit. It always waits for running calls of model.Step to finish, even after a timeout.
//
// Partitions are checked concurrently. If the model has no Equal function, states are compared with ==, or
// with reflect.DeepEqual where == does not work, as with slices.
//
// Optional hints speed up the search (see [Hint]). CheckOperationsTimeout panics if it finds that a hint is
// false, or if an operation's Return time is before its Call time. It also panics if it finds no linearization and
// sees that model.Step changes states.
func CheckOperationsTimeout(
	model porcupine.Model, history []porcupine.Operation, timeout time.Duration, hints ...Hint,
) porcupine.CheckResult {
	return blackbox.MustCheck(withHints(model, hints), history, timeout, blackbox.Options{}).Verdict
}

// CheckEvents is a drop-in replacement for porcupine.CheckEvents. See [CheckEventsTimeout].
func CheckEvents(model porcupine.Model, history []porcupine.Event, hints ...Hint) bool {
	return CheckEventsTimeout(model, history, 0, hints...) == porcupine.Ok
}

// CheckEventsTimeout is a drop-in replacement for porcupine.CheckEventsTimeout. It is like
// [CheckOperationsTimeout], but also panics unless each call event has exactly one return event.
func CheckEventsTimeout(
	model porcupine.Model, history []porcupine.Event, timeout time.Duration, hints ...Hint,
) porcupine.CheckResult {
	return blackbox.MustCheck(withHints(model, hints), history, timeout, blackbox.Options{}).Verdict
}

// AssertLinearizable checks a Porcupine history, and fails the test unless the history is proved linearizable
// within CheckTime and the default memory limit. An empty or malformed history fails too.
//
// If the history is not linearizable, the failure message explains why. It gives the shortest prefix that is
// not linearizable, and the operation that the model rejects at the end of that prefix. It also lists the
// states that the model could be in at that point. The message uses the model's Describe functions.
//
// A failed test keeps an HTML report, and with "go test -artifacts" so does one that passes; see [Artifacts]. For
// another time limit or for annotations, use package senkei/senkeitest/porcupine.
func AssertLinearizable[E porcupine.Operation | porcupine.Event](
	t testing.TB, model porcupine.Model, history []E, hints ...Hint,
) porcupine.CheckResult {
	t.Helper()
	if len(history) == 0 {
		t.Errorf("senkeitest: UNKNOWN: the history is empty")
		return porcupine.Unknown
	}
	m := withHints(model, hints)
	checkMu.Lock()
	defer checkMu.Unlock()
	ctx, cancel := withTimeLimit(t, 0)
	defer cancel()
	ctx, release := parallel.GuardMemory(ctx, checker.Limits{})
	defer release()
	result, err := blackbox.Check(ctx, m, history, blackbox.Options{Explain: true, AfterViolation: time.Second})
	if err != nil {
		t.Errorf("senkeitest: %s", err)
		return result.Verdict
	}
	page := modelreport.Report{Name: t.Name(), Model: &m, Result: result}
	switch result.Verdict {
	case porcupine.Illegal:
		t.Errorf("senkeitest: %s%s", page.Text(), saveModelReport(t, page))
	case porcupine.Unknown:
		limit := "time"
		if errors.Is(context.Cause(ctx), checker.ErrMemory) {
			limit = "memory"
		}
		t.Errorf("senkeitest: UNKNOWN: the check ran out of %s; partition the model, or give it a Hash or hints\n%s",
			limit, saveModelReport(t, page))
	default:
		if keepsArtifacts() {
			t.Log(saveModelReport(t, page))
		}
	}
	return result.Verdict
}

// saveModelReport writes the page among the test's artifacts, and returns a line with its path or the error.
func saveModelReport(t testing.TB, page modelreport.Report) string {
	dir, err := Artifacts(t)
	if err != nil {
		return fmt.Sprintf("Nothing could be left: %s\n", err)
	}
	var b strings.Builder
	saveArtifact(&b, dir, "Report", "report.html", page.WriteHTML)
	return b.String()
}

// withHints returns the model with its hints.
func withHints(model porcupine.Model, hints []Hint) blackbox.Model {
	m := blackbox.Model{Model: model}
	for _, h := range hints {
		if h.addTo != nil {
			h.addTo(&m)
		}
	}
	return m
}
