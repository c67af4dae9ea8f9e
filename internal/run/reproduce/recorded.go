package reproduce

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/history/formats"
	"senkei/internal/base/textfmt"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
)

// Recorded holds the operations and faults of a run in a form that can be replayed and shrunk. Times are
// relative to the start of the run.
type Recorded struct {
	Test       harness.Test
	Operations []simulation.Operation // all operations before the final reads, sorted by At
	Final      []history.Input        // the final reads
	Faults     nemesis.Schedule       // at the times when their injection began, with targets given by node name
	Violation  Violation
}

// Violation says where the original run went wrong: on which key, at what time, and for which clients. If no
// operation shows a violation, as after a crash, it holds only the time at which the main phase ended.
type Violation struct {
	Key     string
	At      time.Duration // end time of the operation that fits no legal order
	Clients []int         // the clients whose operations are in the proof
}

// Read loads the run in dir, whatever its verdict.
func Read(dir harness.Dir) (Recorded, error) {
	t, err := dir.ReadTest()
	if err != nil {
		return Recorded{}, err
	}

	// A replay without some of the operations or faults could pass for a fix.
	files := rundir.Dir(dir)
	if err := files.CheckSizesOf(t.FileSizes, files.History(), files.Schedule()); err != nil {
		return Recorded{}, err
	}

	result, err := dir.ReadResult()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Recorded{}, err
	}
	h, err := formats.All().ReadFile(dir.History(), formats.Options{Format: "jsonl"})
	if err != nil {
		return Recorded{}, err
	}
	applied, err := dir.Schedule(nemesis.Kinds())
	switch {
	case err != nil:
		return Recorded{}, err
	case t.Ended.IsZero() && len(applied) < len(h.Faults):
		return Recorded{}, errors.New("the run was cut short before it saved its faults")
	case t.Clients < 1:
		return Recorded{}, errors.New("the run has no clients")
	}
	r := newRecorded(t, h, applied, checker.CoreOf(result.Checks.Evidence))
	if len(r.Operations) == 0 && !t.WorkloadProgram {
		return Recorded{}, errors.New("the run has no operations")
	}
	return r, nil
}

// newRecorded converts the records of a run. core may be nil.
func newRecorded(t record.Record, h history.History, applied nemesis.Schedule, core *checker.Core) Recorded {
	// A replay takes its expectations from the test, so it has no use for a step without a fault.
	applied = slices.DeleteFunc(applied, func(s nemesis.Step) bool { return s.Fault == nil })
	end := mainPhaseEnd(t, h.Ops, applied)
	r := Recorded{Test: verbatimSettings(t.Test), Violation: Violation{At: end}}
	r.Test.Time = harness.Duration(end)
	if failedAt := time.Duration(t.ProgramOutcome.FailedAt); failedAt > 0 {
		r.Violation.At = min(end, failedAt)
	}
	client := func(op history.Op) int { return int(op.Process) % t.Clients }
	if core != nil {
		r.Violation = Violation{Key: core.Key, At: core.Culprit.End}
		for _, op := range append(core.Ops, core.Culprit) {
			if !slices.Contains(r.Violation.Clients, client(op)) {
				r.Violation.Clients = append(r.Violation.Clients, client(op))
			}
		}
	}

	homes := t.Roles.For(t.Nodes).ClientNodes()
	isRepeated := make(map[time.Duration]bool, len(t.Repeated))
	for _, start := range t.Repeated {
		isRepeated[start] = true
	}
	for _, op := range h.Ops {
		if op.Start < end {
			again := simulation.Operation{At: op.Start, Client: client(op), Node: op.Node, Input: op.In}
			if isRepeated[op.Start] { // the history names only the second node
				again.Node, again.Fallback = homes[again.Client%len(homes)], op.Node
			}
			r.Operations = append(r.Operations, again)
		} else if !slices.Contains(r.Final, op.In) {
			r.Final = append(r.Final, op.In)
		}
	}

	if t.FailFast {
		// The stop may have cut a later fault so short that it meets no operation, and no replay could be valid.
		applied = slices.DeleteFunc(applied, func(s nemesis.Step) bool { return s.Start() > r.Violation.At })
	}
	sortByInjection(applied, h.Faults)
	r.Test.Expect = renumberExpectations(t.Expect, h.Faults, applied)
	for _, step := range applied {
		if !step.Fault.Damage().Momentary {
			step.Onset = step.At - step.Start()
		}
		// A recorded At is when the fault was confirmed. Injecting it then would make each replay of a replay later.
		step.At = step.Start()
		step.Begun = 0
		step.Triggered = "" // a replay goes by the time
		r.Faults = append(r.Faults, step)
	}
	return r
}

// sortByInjection puts the applied faults in the order in which their injections began. That matters even among faults
// of one moment: a node can be cut off and then paused, but a partition waits for a node that is paused.
func sortByInjection(applied nemesis.Schedule, spans []history.FaultInterval) {
	type confirmation struct {
		kind string
		at   time.Duration
	}
	positions := map[confirmation]int{}
	for _, span := range spans {
		positions[confirmation{span.Kind, span.Certain().Start}] = span.From
	}
	position := func(s nemesis.Step) int { return positions[confirmation{s.Fault.Kind(), s.At}] }
	slices.SortStableFunc(applied, func(a, b nemesis.Step) int {
		return cmp.Or(cmp.Compare(a.Start(), b.Start()), cmp.Compare(position(a), position(b)))
	})
}

// mainPhaseEnd returns the length of a replay's main phase. Test.Time is only the plan: a run may have gone on for an
// overdue fault, or stopped at a violation long before.
func mainPhaseEnd(t record.Record, ops []history.Op, applied nemesis.Schedule) time.Duration {
	var lastFault, lastOp time.Duration
	for _, step := range applied {
		lastFault = max(lastFault, step.At+step.For)
	}
	for _, op := range ops {
		lastOp = max(lastOp, op.Start)
	}
	if program := t.ProgramOutcome; t.WorkloadProgram { // its requests are not in the history
		lastOp = max(lastOp, time.Duration(cmp.Or(program.FailedAt, t.Time)))
	}
	return max(lastFault, min(time.Duration(t.Time), lastOp+coolDown))
}

// renumberExpectations moves expectations from the steps of the planned schedule to those of the applied one, which
// has a step for each repetition of a fault.
func renumberExpectations(
	planned []nemesis.StepExpectation, spans []history.FaultInterval, applied nemesis.Schedule,
) []nemesis.StepExpectation {
	var all []nemesis.StepExpectation
	for _, e := range planned {
		if !e.Fault {
			all = append(all, e)
			continue
		}
		for i, step := range applied {
			isStep := func(s history.FaultInterval) bool { return s.ID == e.Step && s.Certain().Start == step.At }
			if slices.ContainsFunc(spans, isStep) {
				all = append(all, nemesis.StepExpectation{Step: i + 1, Expectation: e.Expectation, Fault: true})
			}
		}
	}
	return all
}

// verbatimSettings returns the settings for a replay of the run that t describes.
//
// They include its promises. With stricter ones, a weakly consistent store could fail every replay for an unrelated
// reason, and that would look like a successful reproduction.
func verbatimSettings(t harness.Test) harness.Test {
	t = t.Settings()
	t.Verbatim = true

	// The faults are the recorded ones, and are neither drawn nor read from a file.
	t.Profile = ""
	t.WrittenSchedule = false
	t.TimeMin = 0

	// A replay runs to its end, and leaves no nodes behind.
	t.FailFast = false
	t.Discard = false
	return t
}

// String describes the size of the run.
func (r Recorded) String() string {
	faults := fmt.Sprintf("%s in %v", textfmt.Count(len(r.Faults), "fault"), time.Duration(r.Test.Time).Round(100*time.Millisecond))
	if r.Test.HasOnlyProgram() {
		return "the workload program and " + faults
	}

	clients := map[int]bool{}
	for _, op := range r.Operations {
		clients[op.Client] = true
	}
	return fmt.Sprintf("%s of %s and %s",
		textfmt.Count(len(r.Operations), "operation"), textfmt.Count(len(clients), "client"), faults)
}
