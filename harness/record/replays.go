package record

import (
	"fmt"

	"senkei/harness/record/rundir"
)

// Replays counts how often a run was replayed, and how many of the replays reproduced the violation.
//
// It is stored in a run's replays.json, so the JSON names must not change (see docs/compatibility.md).
type Replays struct {
	// Tries counts the replays that passed or reproduced the violation, and Found the latter. See also [Replays.Total].
	Tries int `json:"tries"`
	Found int `json:"found"`
	// Inconclusive counts further replays, which tested too little.
	Inconclusive int `json:"starved,omitempty"`
	// Other counts further replays, which failed only in other ways.
	Other int `json:"other,omitempty"`
	// Undecided counts further replays, which had no verdict.
	Undecided int `json:"undecided,omitempty"`
	// Fired says how often each step took effect in the Tries. For example, "1.1=10 1.2=7" says that step 1 did so ten
	// times, and its second repetition seven times. Earlier releases left it empty.
	Fired string `json:"fired,omitempty"`
	// Failovers counts the Tries that had a failover. Earlier releases left it 0.
	Failovers int `json:"failovers,omitempty"`
	// Build identifies the store on which all of them ran, and LastSeed is the highest of their seeds. Both may be unset.
	Build    string `json:"build,omitempty"`
	LastSeed uint64 `json:"last_seed,omitempty"`
}

// Total returns the number of all replays, whatever their outcome.
func (r Replays) Total() int { return r.Tries + r.Inconclusive + r.Other + r.Undecided }

// String returns the counts as a sentence.
func (r Replays) String() string {
	return fmt.Sprintf("The violation came back in %d of %d tries%s.", r.Found, r.Total(), r.Breakdown())
}

// Breakdown accounts for the replays without the violation, as in " (2 passed, 7 failed in other ways)". It returns ""
// if all of them passed.
func (r Replays) Breakdown() string {
	if r.Total() == r.Tries {
		return ""
	}

	text := fmt.Sprintf("%d passed", r.Tries-r.Found)
	if r.Other > 0 {
		text += fmt.Sprintf(", %d failed in other ways", r.Other)
	}
	if r.Inconclusive > 0 {
		text += fmt.Sprintf(", %d tested too little", r.Inconclusive)
	}
	if r.Undecided > 0 {
		text += fmt.Sprintf(", %d had no verdict", r.Undecided)
	}
	return " (" + text + ")"
}

// ReadReplays returns how often the run in d was replayed, and how many replays reproduced its violation.
func (d Dir) ReadReplays() (Replays, error) {
	return rundir.Optional(rundir.ReadJSON[Replays](d.Files().Replays()))
}

// WriteReplays replaces the counts that are saved in d.
func (d Dir) WriteReplays(r Replays) error { return rundir.WriteJSON(d.Files().Replays(), r) }
