// Package job defines what the senkei command and the driver of a simulated run tell each other. The command writes a
// [Job] to the driver's standard input, and reads a [Message] from each line of its standard output.
package job

import (
	"fmt"
	"strings"
	"time"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/nodedata"
	"senkei/harness/runner"
	"senkei/internal/base/redact"
	"senkei/internal/gosim/trace"
	"senkei/internal/run/systems"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// Job holds everything that decides a run, apart from the executables. Equal jobs on equal builds give equal runs.
//
// A job is stored in its run's simulation.json, so the JSON names must not change (see docs/compatibility.md).
type Job struct {
	// Test holds the run's settings, and the Notes that it begins with. Its System is a known name or an absolute path.
	Test record.Record `json:"test"`
	// Steps holds the faults as planned, not as applied.
	Steps []Step `json:"steps"`
	// Date is the reading of the wall clocks when the nodes first start. If it is zero, that is 1 January 2027.
	Date time.Time `json:"date,omitzero"`
	// Inputs lists the entries of the real temporary folders that the nodes can read.
	Inputs []string `json:"inputs,omitempty"`
	// Versions holds the versions of the processes whose description asks for them, by their names.
	Versions map[string]string `json:"versions,omitempty"`
	// Probe, if set, makes the run an experiment. Such a run is never stored.
	Probe *trace.Probe `json:"probe,omitempty"`
	// Debug, if set, stops the run for a debugger. Such a run is never stored either.
	Debug *Debug `json:"debug,omitempty"`
	// StacksAt, if positive, ends the run at this time on its clock, and asks for the stacks of all goroutines.
	StacksAt time.Duration `json:"stacks_at,omitempty"`
	// Validation asks for a validation of the store's description in place of a run. It has no Steps, and records nothing.
	Validation bool `json:"trial,omitempty"`
	// VerboseValidation makes the validation log every request and answer.
	VerboseValidation bool `json:"verbose_trial,omitempty"`
}

// Step is a step of a schedule, with the two fields that the YAML of a scene's step lacks.
type Step struct {
	YAML  string           `json:"yaml"`
	Scene string           `json:"scene,omitempty"` // its ID
	At    harness.Duration `json:"at"`
}

// New returns the job that runs t under the faults of s. It leaves out the fields of t that differ between a run and
// its replay.
func New(t harness.Test, s nemesis.Schedule) (Job, error) {
	t = t.Settings()
	t.Name = ""
	t.Defined = s.Definitions()

	steps, err := EncodeSchedule(s)
	return Job{Test: record.Record{Test: t}, Steps: steps}, err
}

// Schedule returns the faults of j.
func (j Job) Schedule() (nemesis.Schedule, error) { return DecodeSchedule(j.Steps, j.Test.Defined) }

// EncodeSchedule returns a planned schedule in the form that is stored.
func EncodeSchedule(s nemesis.Schedule) ([]Step, error) {
	var steps []Step
	for _, step := range s {
		var text strings.Builder
		if err := nemesis.WriteSchedule(&text, nemesis.Schedule{step}); err != nil {
			return nil, err
		}
		steps = append(steps, Step{strings.TrimSpace(text.String()), scenes.ID(step.Scene), harness.Duration(step.At)})
	}
	return steps, nil
}

// DecodeSchedule is the inverse of [EncodeSchedule]. defined holds the users' own faults that the steps name.
func DecodeSchedule(steps []Step, defined []nemesis.Definition) (nemesis.Schedule, error) {
	if len(steps) == 0 {
		return nil, nil
	}

	// The steps refer to each other by number, so they are read as one file.
	var text strings.Builder
	for _, step := range steps {
		fmt.Fprintln(&text, step.YAML)
	}
	s, err := nemesis.ReadSchedule(strings.NewReader(text.String()), nemesis.Kinds().With(defined...))
	if err != nil {
		return nil, err
	}
	if len(s) != len(steps) {
		return nil, fmt.Errorf("%d entries of steps hold %d steps", len(steps), len(s))
	}

	for i, step := range steps {
		s[i].Scene = scenes.Name(step.Scene)
		s[i].At = time.Duration(step.At)
	}
	return s, nil
}

// StopFile is the name of the file that asks the driver to end its run early, by appearing in the scratch directory. A
// signal cannot do that, because only simulated ones reach the driver's code.
const StopFile = "stop"

// Message is one line of the driver's output. Exactly one field is set.
type Message struct {
	Snapshot *runner.Snapshot `json:"snapshot,omitempty"`
	Log      string           `json:"log,omitempty"`     // the next piece of a validation's log
	Outcome  *Outcome         `json:"outcome,omitempty"` // the last message
}

// Outcome says how a run ended.
type Outcome struct {
	// Digest is a hash of every byte that was sent, with its time and sender.
	Digest string `json:"digest"`
	// Unsupported describes the call that the simulation could not carry out, with its place in the store's code.
	Unsupported string `json:"unsupported,omitempty"`
	// Err says why the run failed, as an error of harness.Run does.
	Err string `json:"error,omitempty"`
	// Data holds the nodes' data directories, which lie in the scratch directory.
	Data nodedata.Dirs `json:"data,omitempty"`
	// Secrets holds those that the store has issued during the run. The copy of Data must leave them out too.
	Secrets []redact.Setting `json:"secrets,omitempty"`
	// DiskFull is set if Err is due to a full disk of this machine.
	DiskFull bool `json:"disk_full,omitempty"`
	// Misaddressed is set if the cluster did not start, and Err blames an address that a program used.
	Misaddressed bool `json:"misaddressed,omitempty"`
	// FixedPort is a port on which a program listened without being told to by the description, or 0.
	FixedPort uint16 `json:"fixed_port,omitempty"`
	// Findings answers Job.Validation. It is nil if the validation did not come to its end.
	Findings *systems.ValidationFindings `json:"findings,omitempty"`
	// Trace answers Job.Probe.
	Trace trace.Trace `json:"trace,omitzero"`
	// Stacks answers Job.StacksAt. It is empty if the run ended before that time.
	Stacks string `json:"stacks,omitempty"`
}
