package harness

import (
	"fmt"
	"reflect"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/report"
	"senkei/harness/runner/loop"
	"senkei/harness/verdict/expect"
	"senkei/harness/verdict/recovery"
	"senkei/history"
	"senkei/nemesis"
)

// outcome holds everything that a run finds out. The run never changes its [Test], but fills an outcome, which
// saveOutcome copies into test.json in the end.
//
// Each exported field is copied to the field of Test that has its name, and is described there.
type outcome struct {
	notes []note

	// The settings that the run revises, so that it is held only to the steps that it got to.
	Time    Duration
	Nemesis []string
	Expect  []expect.Expectation

	// The course of the run.
	Began, Ended             time.Time
	StartUp, Healed          Duration
	Interrupted              bool
	FullDisk, RuntimeFailure string
	ClosedConnections        int
	FileSizes                map[string]int64

	// The faults, and how much they tested.
	Fired                                   []int
	Played, Missed, Unanswered, DisksUnused []string
	PartialFaults                           []time.Duration
	UnseenFaults                            []loop.UnseenFault
	Deviations                              []nemesis.Deviation
	Bypass                                  string
	Outages                                 []Outage
	Compactions                             []history.Period
	Situations                              []report.Situation
	Failover                                bool
	NotTested                               []report.Omission

	// The nodes and the clients.
	Recovery                recovery.Record
	Silent                  map[history.NodeID]Duration
	Crashed                 []history.NodeID
	Exited, PeerListsDiffer bool
	HeldStarts              []cluster.HeldStart
	GivenFiles              []string
	DiskCalls               []cluster.DiskCallCount
	Kept                    map[history.NodeID]string
	Observed                Observed
	IdleRemedies            map[history.NodeID]string
	Repeated                []time.Duration
	ProgramOutcome          ProgramOutcome

	// The invariant that a simulated node violated.
	Broken, BrokenRule, BrokenMessage string
	BrokenAt                          Duration
}

// newOutcome returns the outcome with which a run of t begins: the planned settings, and any field that the caller of
// [Run] has filled in.
func newOutcome(t Test) (o outcome) {
	copyFields(&o, t, reflect.StructField.IsExported)
	return o
}

// withOutcome returns t as test.json stores it after the run.
func (t Test) withOutcome(o outcome) Test {
	copyFields(&t, o, reflect.StructField.IsExported)
	return t.withNotes(o.notes)
}

// note records a note of the given kind for each text.
func (r *run) note(kind noteKind, texts ...string) {
	for _, text := range texts {
		if kind.isProblem() {
			text = dedupeLines(text, r.test.Nodes)
		}
		r.outcome.notes = append(r.outcome.notes, note{Kind: kind, Text: text})
	}
}

// notef records one note, whose text is formatted as by [fmt.Sprintf].
func (r *run) notef(kind noteKind, format string, args ...any) {
	r.note(kind, fmt.Sprintf(format, args...))
}

// noteError records err as a problem, along with the exits of nodes that it reports. It ignores nil.
func (r *run) noteError(err error) {
	if err != nil {
		text := dedupeLines(err.Error(), r.test.Nodes)
		r.outcome.notes = append(r.outcome.notes, note{Kind: problemNote, Text: text, Exits: r.test.exitsIn(text, err)})
	}
}
