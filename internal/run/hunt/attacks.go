package hunt

import (
	"fmt"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/scenename"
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

	stage   stage
	object  history.Object // of the workload
	crash   *nemesis.Crash // set if the attack is a crash point
	calls   int            // how often the nodes made the crash point's call
	kind    string         // set if the attack is one of the description's own kinds of fault
	isScout bool           // the crash point is a guess, from whose run the others are learned
	tries   int
	retried bool // a try did not count, so that the attack came again at once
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
	return scenename.Of(a.Name)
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

const (
	// rareCrashPointsMax is how many crash points are played before the other scenes get their turn.
	rareCrashPointsMax = 8
	// singleNodeCrashPointsMax is how many are played at all on a cluster of one node.
	singleNodeCrashPointsMax = 3
	// A node makes some calls several times at each start. From recurringCalls calls in a run on, a kind of call
	// may also be part of ordinary work, and from frequentCalls on it surely is.
	recurringCalls, frequentCalls = 30, 200
	// catchUpDown is how long a node stays down before a crash point that only a catch-up reaches.
	catchUpDown = nemesis.Duration(3 * time.Second)
	// crashHold is how long nodes stay down after a crash point, and failoverHold how long the leader does.
	crashHold, failoverHold = 200 * time.Millisecond, 2 * time.Second
	// bystanderHold is how long one follower stays down while another crashes and recovers.
	bystanderHold = 4 * time.Second
	// settleDelay is the time between the steps of a crash point's scene.
	settleDelay nemesis.Event = "500ms"
	restartDown               = nemesis.Duration(100 * time.Millisecond)
)

// crashAttacks returns the crash points for the disk calls that the nodes made during the attack "learned". calls has
// the rarest first, and restarts says how often a node was restarted meanwhile.
//
// Each kind of call gets two points. The first is the likelier to do harm: a kill right after the directory or a
// file's length has changed, a kill before a write, or a power cut before a sync. The second is on the other side of
// the call, with the other kind of crash.
func crashAttacks(learned *Attack, calls []cluster.DiskCallCount, restarts int) []*Attack {
	var first, second []*Attack
	for _, c := range calls {
		if truncatesLeftovers(c, calls) {
			continue
		}
		f := nemesis.Crash{Targets: nemesis.Targets{Spec: nemesis.All}, When: "after", Call: c.Call, Files: c.Files}
		other := f
		other.When = "before"
		if c.Call == cluster.CallWrite || c.Call == cluster.CallSync {
			f, other = other, f
		}
		f.Power = c.Call == cluster.CallSync
		other.Power = !f.Power
		first = append(first, crashAttack(learned, f, c.Count))
		second = append(second, crashAttack(learned, other, c.Count))
	}
	early, limit := rareCrashPoints, rareCrashPointsMax
	if learned.Nodes == 1 {
		// A single node has nobody to wait for, so it may answer before its most ordinary write or sync.
		early, limit = singleNodeCrashPoints, singleNodeCrashPointsMax
		slices.Reverse(first)
		first, second = first[:min(limit, len(first))], nil
	} else {
		// An order between two files can go wrong only at a call that names one.
		slices.SortStableFunc(first, func(a, b *Attack) int { return crashRank(a) - crashRank(b) })
	}
	for _, a := range first[:min(limit, len(first))] {
		a.stage = early
	}
	return withRunningStore(append(first, second...), restarts)
}

// withRunningStore adds a twin without the restart for each crash point that restarts the nodes first. A store may
// trim its log harmlessly at each start, and truncate it again later to compact it. The restart would always meet the
// first call. A call that was made no more often than nodes restarted is only one of the two, and needs no twin.
//
// A twin comes first if its call is likely to be part of ordinary work. Otherwise it may wait in vain, and comes last.
func withRunningStore(points []*Attack, restarts int) []*Attack {
	var all, last []*Attack
	for _, a := range points {
		if a.crash.Down == restartDown && a.calls > restarts {
			twin := *a
			twin.Name += ", without a restart"
			twin.crash = new(*a.crash)
			twin.crash.Down = 0
			if crashRank(a) > 0 {
				twin.stage = otherCrashPoints
			}
			if a.calls >= recurringCalls {
				all = append(all, &twin)
			} else {
				last = append(last, &twin)
			}
		}
		all = append(all, a)
	}
	return append(all, last...)
}

// truncatesLeftovers reports whether c truncates files that the nodes more often create. Such a call only reuses a
// temporary file that a crash has left behind, and is seldom made again.
func truncatesLeftovers(c cluster.DiskCallCount, calls []cluster.DiskCallCount) bool {
	return c.Call == cluster.CallTruncate && slices.ContainsFunc(calls, func(other cluster.DiskCallCount) bool {
		return other.Call == cluster.CallCreate && other.Files == c.Files && other.Count > 3*c.Count
	})
}

// crashRank orders crash points by their call. Changes of names come first, with rank 0, and then syncs.
func crashRank(a *Attack) int {
	switch a.crash.Call {
	case cluster.CallRename, cluster.CallTruncate, cluster.CallRemove:
		return 0
	case cluster.CallSync:
		return 1
	default:
		return 2
	}
}

// crashAttack returns the attack that crashes nodes at f's point. count is how often they made the call.
//
// All nodes crash together if they can, because damage to one node hides behind the others.
func crashAttack(learned *Attack, f nemesis.Crash, count int) *Attack {
	switch {
	case count < learned.Nodes: // not every node made the call
		f.Targets.Spec, f.Down = nemesis.Follower, catchUpDown
	case count < frequentCalls:
		f.Down = restartDown
	}
	how := "kill"
	if f.Power {
		how = "power cut"
	}
	return &Attack{
		Name: fmt.Sprintf("%s %s %s of %s", how, f.When, f.Call, f.Files), Workload: learned.Workload,
		Nodes: learned.Nodes, Status: NotReached, stage: otherCrashPoints, object: learned.object, crash: &f, calls: count,
	}
}

// appendCrashScene appends the scene that plays a crash point to s. It does not begin before the time "at".
//
// Damage to one follower shows only when that node leads, so it is made to after its crash; see
// [nemesis.Crown]. A change of names that is not just part of a start gets both: first one follower crashes there,
// and then all nodes.
//
// Where the call is part of ordinary work, the other follower goes down even before the crash. Nothing commits then
// without the crashed node, so the leader cannot get far enough ahead to repair it with a snapshot.
func (a *Attack) appendCrashScene(s nemesis.Schedule, at time.Duration) nemesis.Schedule {
	after := nemesis.Events{nemesis.Write}
	add := func(f nemesis.Fault, hold time.Duration) {
		s = append(s, nemesis.Step{At: at, After: after, For: hold, Scene: a.Name, Fault: f})
		after = nemesis.Events{nemesis.OfStep(len(s), nemesis.Over), settleDelay}
	}
	one, all := *a.crash, *a.crash
	one.Targets.Spec, all.Targets.Spec = nemesis.Follower, nemesis.All
	isRare, changesNames := a.crash.Targets.Spec == nemesis.Follower, crashRank(a) == 0
	switch {
	case isRare:
		add(one, crashHold)
		for _, step := range nemesis.Crown(len(s), len(s)+1, after...) {
			after = step.After
			add(step.Fault, step.For)
		}
	case a.Nodes >= 3 && changesNames && a.calls >= recurringCalls && a.crash.Down == 0:
		add(nemesis.Kill{Targets: one.Targets}, bystanderHold)
		bystander := len(s)
		after = nemesis.Events{nemesis.OfStep(bystander, nemesis.Holds)}
		add(one, crashHold)
		after = nemesis.Events{nemesis.OfStep(bystander, nemesis.Ends)}
		add(nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.Leader}}, failoverHold)
	}
	if isRare {
		all.Down = 0 // the call may belong to a snapshot that is seldom due, rather than to a catch-up
	}
	if !isRare || changesNames {
		add(all, crashHold)
	}
	// Damaged files may be read back well once, and go wrong only after further writes.
	if changesNames && all.Down == 0 {
		add(nemesis.Kill{Targets: all.Targets}, crashHold)
	}
	return s
}

// sharesRunWith reports whether one run can play both attacks.
func (a *Attack) sharesRunWith(b *Attack) bool {
	return a.stage == b.stage && a.Workload == b.Workload && a.Nodes == b.Nodes
}

func (a *Attack) takesLocks() bool {
	return slices.Contains([]history.Object{history.OnLock, history.OnFencedLock, history.OnLease}, a.object)
}

// needsDisks reports whether the attack's run gives the nodes Senkei's disks.
func (a *Attack) needsDisks() bool {
	return a.crash != nil || a.scene().needsDisks
}
