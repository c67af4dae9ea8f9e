package hunt

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/tally"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// Attack is one scene or crash point, under one workload and on a cluster of one size.
type Attack struct {
	Name     string `json:"name"` // JSON has the ID of a scene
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
	tries     []*try         // on real nodes, in the order in which they began

	// killsForGood is set if the attack kills a node of a store that promises only crash-stop.
	killsForGood bool
	// swapsAddresses is set if nodes return at each other's addresses.
	swapsAddresses bool
}

// MarshalJSON writes the attack with the ID of its scene.
func (a *Attack) MarshalJSON() ([]byte, error) {
	type plain Attack // without this method
	stored := plain(*a)
	if a.kind == "" {
		stored.Name = scenes.ID(a.Name)
	}

	// The caller's encoder decides whether to escape a reason such as "n1>n2".
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(stored)
	return text.Bytes(), err
}

// Status is what became of an attack.
//
//	NotReached ──► Undecided ──► Impossible ──► Played
//	    │
//	    └──► Skipped
//
// An attack may leap over any status of the upper row, but never goes back. So one run that plays it is enough, whatever
// its other runs show; those count in the tally.
type Status string

const (
	// NotReached means that no run has shown anything about the attack.
	NotReached Status = "not reached"
	// Undecided means that a run with the attack had no verdict.
	Undecided Status = "undecided"
	// Impossible means that the store or this machine lacks something. The attack gets no further try, but a run that
	// is under way may still play it.
	Impossible Status = "impossible here"
	// Played means that all its faults came into force, in a run that was valid or found a violation.
	Played Status = "played"
	// Skipped means that the user has left the attack out.
	Skipped Status = "left out"
)

func (a *Attack) becomeUndecided(reason string) { a.changeStatus(Undecided, reason, NotReached) }

func (a *Attack) becomeImpossible(reason string) {
	a.changeStatus(Impossible, reason, NotReached, Undecided)
}

func (a *Attack) becomePlayed() {
	a.changeStatus(Played, "", NotReached, Undecided, Impossible, Played)
}

func (a *Attack) becomeSkipped() { a.changeStatus(Skipped, "", NotReached) }

// changeStatus panics unless the attack has one of the statuses in "from".
func (a *Attack) changeStatus(to Status, reason string, from ...Status) {
	if !slices.Contains(from, a.Status) {
		panic(illegalTransition(a.subject(), a.Status, to))
	}
	a.Status, a.Reason = to, reason
}

// record updates the attack's status after a run with the outcome o and the verdict v. completed says whether all its
// faults came into force.
func (a *Attack) record(o tally.Outcome, completed bool, v checker.Verdict) {
	isDecided := o == tally.Passed || hasFailed(o)
	switch {
	case isDecided && completed:
		a.becomePlayed()
	case !isDecided && a.Status == NotReached:
		a.becomeUndecided(tally.Reason(v))
	}
}

// hasFailed reports whether a run with the outcome o had a violation or a known failure.
func hasFailed(o tally.Outcome) bool { return o == tally.Violated || o == tally.Known }

// subject names the attack's series in Hunt.subjects.
func (a *Attack) subject() string {
	return fmt.Sprintf("%s (%s on %s)", a.Name, a.Workload, textfmt.Count(a.Nodes, "node"))
}

func (a *Attack) isRuledOut() bool { return a.Status == Impossible || a.Status == Skipped }

func (a *Attack) wasPlayed() bool { return a.Status == Played }

func (a *Attack) testsAvailability() bool { return a.Name == scenes.Availability }

func (a *Attack) takesLocks() bool {
	return slices.Contains([]history.Object{history.OnLock, history.OnFencedLock, history.OnLease}, a.object)
}

// needsDisks reports whether the attack is impossible without Senkei's disks.
func (a *Attack) needsDisks() bool {
	return a.crash != nil || a.hitsDisks || a.scene().needsDisks
}
