package record

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"senkei/harness/record/recovery"
	"senkei/harness/record/rundir"
	"senkei/internal/base/logline"
)

// This file brings the settings and the outcome of a stored run into their current form, as they are read.

// DecodeTest decodes the test.json of any release into its current form.
func DecodeTest(r io.Reader) (Record, error) {
	stored, err := rundir.DecodeJSON[StoredTest](r)
	if err != nil {
		return Record{}, err
	}
	return stored.Migrate(), nil
}

// StoredTest decodes a [Record] that any release has stored, in test.json, input.json or a scenario. It has the fields that
// Record lacks, so a decoder may refuse unknown ones.
type StoredTest struct {
	Record

	// These three selected the rules by which the run was played.
	LoopVersion  int  `json:"loop_version,omitempty"`
	SeededTimers bool `json:"seeded_timers,omitempty"`
	SharedKeys   bool `json:"shared_keys,omitempty"`
	// Dialect was set for a run with a handwritten schedule.
	Dialect int `json:"dialect,omitempty"`
}

// Migrate returns the test in its current form. It leaves a current test as it is.
func (s StoredTest) Migrate() Record {
	t := s.Record
	t.WrittenSchedule = t.WrittenSchedule || s.Dialect > 0
	if t.RulesVersion == 0 {
		t.RulesVersion = s.inferRulesVersion()
	}

	t.Replay = migrateCommand(t.Replay)
	t.migrateTexts()
	t.migrateNotes()
	t.migrateGaps()
	return t
}

// migrateTexts fills the fields whose facts were stored only within a text.
func (t *Record) migrateTexts() {
	// Only a description gave a run its promise.
	t.Described = t.Described || t.PromiseText != ""

	// The text reads "leader completeness (I3): n2 lacks entry 7 (at 2s)".
	if t.BrokenRule == "" {
		t.BrokenRule, t.BrokenMessage, _ = strings.Cut(t.Broken, ": ")
	}

	t.Recovery.Exits = slices.Clone(t.Recovery.Exits)
	for i, exit := range t.Recovery.Exits {
		t.Recovery.Exits[i].Line = cmp.Or(exit.Line, logline.Quoted(exit.Text))
	}
}

// unmarkedRemarks are the remarks that were stored like warnings or problems.
var unmarkedRemarks = []string{EarlyStopText, "A replay of this run was the same, byte for byte."}

// migrateNotes marks the remarks and the early stop of a test whose notes have no kinds.
func (t *Record) migrateNotes() {
	if len(t.NoteKinds) > 0 {
		return
	}

	for _, text := range slices.Concat(t.Problems, t.Notes) {
		if slices.Contains(unmarkedRemarks, text) && !slices.Contains(t.Remarks, text) {
			t.Remarks = append(slices.Clip(t.Remarks), text)
		}
	}
	if slices.Contains(t.Problems, EarlyStopText) {
		t.NoteKinds = []Note{{Kind: EarlyStopNote, Text: EarlyStopText}}
	}
}

// migrateGaps marks the conclusive gaps of a run that recorded neither that fact nor the sizes of its files. On virtual
// time, such a gap is conclusive if it is about all nodes.
func (t *Record) migrateGaps() {
	if t.FileSizes != nil || !t.Traits().SimulatesPrograms() {
		return
	}

	t.Recovery.Gaps = slices.Clone(t.Recovery.Gaps)
	for i, g := range t.Recovery.Gaps {
		isAboutAll := len(g.Nodes) == 0 || len(g.Nodes) >= len(t.SurvivingClientNodes())
		t.Recovery.Gaps[i].Conclusive = isAboutAll && g.Kind != recovery.Unresponsive
	}
}

// keySharingWorkloads lists the workloads whose requests depended on [StoredTest.SharedKeys].
var keySharingWorkloads = []string{"register", "versioned-register", "delete", "lasting-watch"}

// inferRulesVersion returns the [RulesVersion] of a test that names none. That is 2 if each rule that bears on the run was
// the one of version 2, and otherwise 1.
func (s StoredTest) inferRulesVersion() int {
	runtime := s.Traits()

	// Real nodes always got the latest loop, and only simulated programs have timers to seed. Under a weak promise, the
	// clients of version 2 do not share their keys either.
	hasOtherLoop := runtime.VirtualClock && s.LoopVersion < 2
	hasOtherTimers := runtime.SimulatesPrograms() && !s.SeededTimers
	hasOtherKeys := slices.Contains(keySharingWorkloads, s.Workload) && !s.SharedKeys && !s.Guarantees().IsWeak()
	if hasOtherLoop || hasOtherTimers || hasOtherKeys {
		return 1
	}
	return 2
}
