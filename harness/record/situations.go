package record

import (
	"fmt"
	"time"

	"senkei/internal/base/textfmt"
)

// Situation says whether a run reached one of the situations that Raft has rules for.
//
// Situations are stored in test.json and result.json, so the JSON names must not change (see docs/compatibility.md).
type Situation struct {
	Name    string        `json:"name"` // such as "leader-in-minority"
	Summary string        `json:"summary"`
	Seen    bool          `json:"seen"`
	At      time.Duration `json:"at,omitempty"` // when it was first seen, in nanoseconds since the run began
	// Obstacle says why the situation could not arise in this run, or could not be seen. It is empty if it could.
	Obstacle string `json:"obstacle,omitempty"`
}

// Outcome returns for instance "seen at 4.2 s" or "not seen".
func (s Situation) Outcome() string {
	switch {
	case s.Seen:
		return "seen at " + textfmt.Duration(s.At)
	case s.Obstacle != "":
		return "cannot be seen, because " + s.Obstacle
	default:
		return "not seen"
	}
}

// CountSituations returns for instance "9 of 10 situations". It returns "" if most of them could not be seen, because the
// count would then say little about the run.
func CountSituations(all []Situation) string {
	seen, possible := 0, 0
	for _, s := range all {
		if s.Seen {
			seen++
		}
		if s.Obstacle == "" {
			possible++
		}
	}

	if 2*possible <= len(all) {
		return ""
	}
	return fmt.Sprintf("%d of %s", seen, textfmt.Count(len(all), "situation"))
}
