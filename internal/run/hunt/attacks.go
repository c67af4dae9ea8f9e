package hunt

import (
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/batch/tally"
	"senkei/nemesis"
)

// Attack is one scene or crash point, under one workload and on a cluster of one size.
type Attack struct {
	Name     string `json:"name"` // of a scene, its ID; see [Attack.Title]
	Workload string `json:"workload"`
	Nodes    int    `json:"nodes"`
	Status   Status `json:"status"`
	// Reason says why the attack is impossible or undecided.
	Reason string `json:"reason,omitempty"`

	stage     stage
	object    history.Object // of the workload
	crash     *nemesis.Crash // set if the attack is a crash point
	call      *diskCall      // of the crash point
	kind      string         // set if the attack is one of the description's own kinds of fault
	request   string         // the maintenance request, if the attack is one of its scenes
	hitsDisks bool           // its schedule needs Senkei's disks
	tries     int
	retried   bool // a try did not count, so that the attack came again at once
}

// Status is what became of an attack.
type Status string

const (
	NotReached Status = "not reached"
	Played     Status = "played" // in a run that was valid, or that found the violation
	Undecided  Status = "undecided"
	Impossible Status = "impossible here"
	Skipped    Status = "left out" // by the user
)

// Title returns the attack's name for people.
func (a *Attack) Title() string {
	if a.kind != "" {
		return a.kind
	}
	return nemesis.SceneName(a.Name)
}

// subject names the attack's series in Hunt.subjects.
func (a *Attack) subject() string {
	return fmt.Sprintf("%s (%s on %s)", a.Title(), a.Workload, textfmt.Count(a.Nodes, "node"))
}

func (a *Attack) isRuledOut() bool { return a.Status == Impossible || a.Status == Skipped }

func (a *Attack) wasPlayed() bool { return a.Status == Played }

// record updates the attack's status after a try, in a run with the outcome o and the verdict v. completed says
// whether all its faults came into force.
func (a *Attack) record(o tally.Outcome, completed bool, v checker.Verdict) {
	switch decided := o == tally.Passed || o == tally.Violated || o == tally.Known; {
	case decided && completed:
		a.Status, a.Reason = Played, ""
	case !decided && a.Status == NotReached:
		a.Status, a.Reason = Undecided, tally.Reason(v)
	}
}

// sharesRunWith reports whether one run plays both attacks. If acrossStages is set, they may differ in their stages.
func (a *Attack) sharesRunWith(b *Attack, acrossStages bool) bool {
	switch {
	case a.Workload != b.Workload || a.Nodes != b.Nodes || (a.kind == "") != (b.kind == ""):
		return false
	case a.call != nil && b.call != nil && !slices.Equal(a.call.chosen, b.call.chosen):
		return false
	case a.isUndecidedOpening() || b.isUndecidedOpening():
		return a == b // one fault that always fails must not keep the other families from being played
	}
	return acrossStages || a.stage == b.stage && a.request == b.request
}

func (a *Attack) isUndecidedOpening() bool { return a.stage == opening && a.Status == Undecided }

func (a *Attack) takesLocks() bool {
	return slices.Contains([]history.Object{history.OnLock, history.OnFencedLock, history.OnLease}, a.object)
}

// needsDisks reports whether the attack is impossible without Senkei's disks.
func (a *Attack) needsDisks() bool {
	return a.crash != nil || a.hitsDisks || a.scene().needsDisks
}
