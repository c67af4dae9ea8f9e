package experiment

import (
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/rundir"
	"senkei/internal/gosim/job"
)

// InputFile is the name of the file that holds a run's spec.
const InputFile = "input.json"

// inputVersion is the version of the format that Save writes.
const inputVersion = 1

// input is the content of [InputFile]. The JSON names must not change (see docs/compatibility.md).
//
// It lacks a spec's operations, because the run's history holds the same ones. It lacks the probe, because a replay
// repeats the run from which the probe branched.
type input struct {
	Version       int               `json:"version"`
	Test          record.StoredTest `json:"test"`
	Faults        []job.Step        `json:"faults"`
	Disks         bool              `json:"disks,omitempty"`
	FollowsLeader bool              `json:"follows_leader,omitempty"`
}

// Save stores s in the directory of its run, which must not have begun.
func (s Spec) Save(dir harness.Dir) error {
	steps, err := job.EncodeSchedule(s.Faults)
	if err != nil {
		return fmt.Errorf("store the planned faults: %w", err)
	}

	// The steps refer to users' faults by name, so they cannot be read without the definitions.
	settings := s.Test.Settings()
	settings.Defined = s.Faults.Definitions()

	stored := input{
		Version: inputVersion, Test: record.StoredTest{Record: record.Record{Test: settings}}, Faults: steps,
		Disks: s.Disks, FollowsLeader: s.FollowsLeader,
	}
	return rundir.WriteJSON(filepath.Join(string(dir), InputFile), stored)
}

// ReadSpec returns the spec that the run in dir has stored. The error wraps [io/fs.ErrNotExist] if the run is of a
// release that stored none.
func ReadSpec(dir harness.Dir) (Spec, error) {
	return rundir.ReadFile(filepath.Join(string(dir), InputFile), func(r io.Reader) (Spec, error) {
		var stored input
		if err := json.NewDecoder(r).Decode(&stored); err != nil {
			return Spec{}, err
		}
		if stored.Version != inputVersion {
			return Spec{}, fmt.Errorf("it has version %d, and this senkei reads version %d", stored.Version, inputVersion)
		}

		test := stored.Test.Migrate().Settings()
		faults, err := job.DecodeSchedule(stored.Faults, test.Defined)
		return Spec{Test: test, Faults: faults, Disks: stored.Disks, FollowsLeader: stored.FollowsLeader}, err
	})
}
