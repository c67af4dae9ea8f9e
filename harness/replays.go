package harness

import (
	"fmt"
	"path/filepath"

	"senkei/checker"
	"senkei/history"
)

// Replays says how often the violation of a run came back when clients and faults did the same again.
type Replays struct {
	Tries int `json:"tries"`
	Found int `json:"found"`
}

// String says it in a sentence.
func (r Replays) String() string {
	return fmt.Sprintf("The violation came back in %d of %d tries.", r.Found, r.Tries)
}

func (d Dir) replays() string { return filepath.Join(string(d), "replays.json") }

// readReplays returns the counts that AddReplays has left.
func (d Dir) readReplays() (Replays, error) { return optional(readJSON[Replays](d.replays())) }

// replayed says how often the violation came back, if anybody has tried.
func (d Dir) replayed() string {
	if r, err := d.readReplays(); err == nil && r.Tries > 0 {
		return r.String()
	}
	return ""
}

// AddReplays adds tries to the saved counts.
func (d Dir) AddReplays(more Replays) error {
	all, err := d.readReplays()
	if err != nil {
		return err
	}
	return WriteJSON(d.replays(), Replays{all.Tries + more.Tries, all.Found + more.Found})
}

// again is the command that is most likely to show the violation of a run once more: clients and faults do what
// they did. The same seed alone meets other timing on real nodes. It is empty where there is nothing to do again.
func (d Dir) again(t Test, v checker.Verdict) string {
	if t.Runtime == Simulated || v.Status != checker.Invalid || checker.CoreOf(v.Evidence) == nil {
		return ""
	}
	return "senkei run --replay " + history.ShellWord(string(d)) + " --tries 10"
}
