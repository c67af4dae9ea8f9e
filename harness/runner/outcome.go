package runner

import (
	"fmt"

	"senkei/harness/record"
	"senkei/nemesis"
)

// outcome collects everything that a run finds out. The run never changes its test, but fills an outcome, which
// saveOutcome stores in the end.
type outcome struct {
	record.Outcome
	notes []record.Note

	// The settings that the run revises, so that it is held only to the steps that it got to.
	Time    record.Duration
	Nemesis []string
	Expect  []nemesis.StepExpectation
}

// newOutcome returns the outcome with which the planned run t begins.
func newOutcome(t record.Record) outcome {
	return outcome{Outcome: t.Outcome, Time: t.Time, Nemesis: t.Nemesis, Expect: t.Expect}
}

// recorded returns the run as test.json would store it, if it ended here.
func (r *run) recorded() record.Record {
	t, o := r.test, r.outcome
	t.Time, t.Nemesis, t.Expect = o.Time, o.Nemesis, o.Expect
	t.Outcome = o.Outcome
	return t.WithNotes(o.notes)
}

// note records a note of the given kind for each text.
func (r *run) note(kind record.NoteKind, texts ...string) {
	for _, text := range texts {
		r.outcome.notes = append(r.outcome.notes, r.test.NewNote(kind, text))
	}
}

// notef records one note, whose text is formatted as by [fmt.Sprintf].
func (r *run) notef(kind record.NoteKind, format string, args ...any) {
	r.note(kind, fmt.Sprintf(format, args...))
}

// noteError records err as a problem, along with the exits of nodes that it reports. It ignores nil.
func (r *run) noteError(err error) {
	if err != nil {
		r.outcome.notes = append(r.outcome.notes, r.test.NewProblem(err))
	}
}
