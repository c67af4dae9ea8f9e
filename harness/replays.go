package harness

import (
	"fmt"

	"senkei/checker"
	"senkei/harness/internal/rundir"
	"senkei/internal/base/cmdline"
)

// Replays counts how often a run was replayed, and how many of the replays reproduced the violation.
//
// It is stored in a run's replays.json, so the JSON names must not change (see docs/compatibility.md).
type Replays struct {
	Tries int `json:"tries"`
	Found int `json:"found"`
	// Starved counts further replays, which tested too little.
	Starved int `json:"starved,omitempty"`
	// Other counts further replays, which failed only in other ways.
	Other int `json:"other,omitempty"`
	// Build identifies the store on which all of them ran, and LastSeed is the highest of their seeds. Both may be unset.
	Build    string `json:"build,omitempty"`
	LastSeed uint64 `json:"last_seed,omitempty"`
}

// String returns the counts as a sentence.
func (r Replays) String() string {
	return fmt.Sprintf("The violation came back in %d of %d tries.", r.Found, r.Tries)
}

// ReadReplays returns how often the run in d was replayed, and how many replays reproduced its violation.
func (d Dir) ReadReplays() (Replays, error) {
	return rundir.Optional(rundir.ReadJSON[Replays](d.files().Replays()))
}

// describeReplays returns a sentence that says how many replays of the run in d reproduced its violation. It
// returns "" if the run was never replayed.
func (d Dir) describeReplays() string {
	if r, err := d.ReadReplays(); err == nil && r.Tries > 0 {
		return r.String()
	}
	return ""
}

// AddReplays records further replays of the run in d. It adds the given counts to the totals that are saved
// in d.
func (d Dir) AddReplays(more Replays) error {
	all, err := d.ReadReplays()
	if err != nil {
		return err
	}
	all.Tries += more.Tries
	all.Found += more.Found
	all.Starved += more.Starved
	all.Other += more.Other
	return d.WriteReplays(all)
}

// WriteReplays replaces the counts that are saved in d.
func (d Dir) WriteReplays(r Replays) error { return WriteJSON(d.files().Replays(), r) }

// replayCommand returns a command that replays the run's recorded operations and faults, or "" if there is
// nothing to replay.
//
// This is the likeliest way to reproduce a violation. Reusing the seed would not be enough, because the
// timing of real nodes differs from run to run.
func (d Dir) replayCommand(t Test, v checker.Verdict) string {
	repeatsExactly := t.Runtime == Simulated && t.Replay != ""
	if t.Runtime == Maelstrom || repeatsExactly {
		return ""
	}
	if v.Status == checker.Invalid || v.Status == checker.Unknown && t.Runtime == Virtual {
		return cmdline.Senkei("replay", d).String()
	}
	return ""
}
