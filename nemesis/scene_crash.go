package nemesis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
)

// CrashScene is the scene that plays one crash point, such as "kill after rename of CURRENT". A hunt derives such
// scenes from the disk calls that it has seen.
type CrashScene struct {
	// Crash names a call and its files. Its targets are all nodes, or a follower.
	Crash Crash
	// Recurs is set if running nodes make the call often.
	Recurs bool
	// Requests are the maintenance requests that may be needed to bring the call about.
	Requests []Fault
}

const (
	// withoutRestart ends the name of a crash point in the running store.
	withoutRestart = ", without a restart"

	// restartDown and catchUpDown are how long nodes stay down before a crash point in their start, or in a catch-up.
	restartDown = Duration(100 * time.Millisecond)
	catchUpDown = Duration(3 * time.Second)

	// crashHold is how long nodes stay down after a crash point, and failoverHold how long the leader does.
	crashHold    = 200 * time.Millisecond
	failoverHold = 2 * time.Second
	// bystanderHold is how long one follower stays down while another crashes and recovers.
	bystanderHold = 4 * time.Second
	// settleDelay is the time between the steps of the scene.
	settleDelay Event = "500ms"
)

// InRestart returns f aimed at the start of all nodes: they are killed first, and crash while they recover.
func (f Crash) InRestart() Crash {
	f.Targets, f.Down = everyNode, restartDown
	return f
}

// InCatchUp returns f aimed at a follower that has been down for some seconds, and crashes while it catches up.
func (f Crash) InCatchUp() Crash {
	f.Targets, f.Down = follower, catchUpDown
	return f
}

// Name returns for instance "power cut before sync of *.wal, without a restart". [Table.FindScene] accepts it.
func (c CrashScene) Name() string {
	how := "kill"
	if c.Crash.Power {
		how = "power cut"
	}

	name := fmt.Sprintf("%s %s %s of %s", how, cmp.Or(c.Crash.When, "before"), c.Crash.Call, c.Crash.Files)
	if c.Crash.Down == 0 {
		name += withoutRestart
	}
	return name
}

// AppendTo appends one play on a cluster of so many nodes to s. The play does not begin before the time "at".
func (c CrashScene) AppendTo(s Schedule, nodes int, at time.Duration) Schedule {
	for _, step := range c.steps(nodes, Events{Write}, len(s)+1) {
		step.At, step.Scene = at, c.Name()
		s = append(s, step)
	}
	return s
}

// changesNames reports whether the call changes a directory or the length of a file. An order between two files can go
// wrong only at such a call.
func (c CrashScene) changesNames() bool {
	return slices.Contains([]cluster.DiskCall{cluster.CallRename, cluster.CallTruncate, cluster.CallRemove}, c.Crash.Call)
}

// steps returns one play, whose first step waits for "after" and will be number firstStep of its schedule.
func (c CrashScene) steps(nodes int, after Events, firstStep int) Schedule {
	var s Schedule
	// add appends a step and returns its number. Unless "after" is set again, the next step follows when it is over.
	add := func(f Fault, hold time.Duration) int {
		number := firstStep + len(s)
		s = append(s, Step{After: after, For: hold, Fault: f})
		after = Events{OfStep(number, Over), settleDelay}
		return number
	}
	one, all := c.Crash, c.Crash
	one.Targets, all.Targets = follower, everyNode

	// Damage to one follower shows only when that node leads, so the follower is made the leader after its crash.
	if c.Crash.Targets.Spec == Follower {
		hit := add(one, crashHold)
		return append(s, Crown(hit, hit+1, after...)...)
	}

	// A change of names that is part of ordinary work first hits one follower, while the other is down. Nothing commits
	// then without the crashed node, so the leader cannot get far enough ahead to repair it with a snapshot.
	isRunning := c.Crash.Down == 0
	comesByItself := c.Recurs && isRunning && len(c.Requests) == 0
	if nodes >= 3 && c.changesNames() && comesByItself {
		bystander := add(Kill{follower}, bystanderHold)
		after = Events{OfStep(bystander, Holds)}
		add(one, crashHold)
		after = Events{OfStep(bystander, Ends)}
		add(Kill{leader}, failoverHold)
	}

	// All nodes crash together, because damage to one node hides behind the others.
	crash := add(all, crashHold)
	if !isRunning {
		return s
	}
	for _, request := range c.Requests {
		s = append(s, Step{After: Events{OfStep(crash, Begins), "10ms"}, Fault: request})
	}

	// Damaged files may be read back well once, and go wrong only after further writes.
	if c.changesNames() {
		add(Kill{everyNode}, crashHold)
	}
	return s
}

// parseCrashScene returns the scene whose name is a [CrashScene.Name].
func parseCrashScene(name string) (scene, bool) {
	point, isRunning := strings.CutSuffix(name, withoutRestart)
	_, files, _ := strings.Cut(point, " of ")
	// A comma and a space separate the names of a list, so they cannot be part of the files.
	if files == "" || strings.Contains(files, ", ") {
		return scene{}, false
	}

	// Only the files are free text, so try each value of the other fields.
	for _, call := range diskCalls {
		for _, side := range crashSides {
			for _, power := range []bool{false, true} {
				crash := Crash{Targets: everyNode, When: side, Call: call, Files: files, Power: power}
				if !isRunning {
					crash = crash.InRestart()
				}
				if c := (CrashScene{Crash: crash}); c.Name() == name && crash.Check() == nil {
					return c.scene(), true
				}
			}
		}
	}
	return scene{}, false
}

// scene returns the registry's entry for a crash point of which only the name is known. The name does not say which
// nodes make the call, or how often. So the plays take turns with the forms that a hunt would choose from.
func (c CrashScene) scene() scene {
	isRunning := c.Crash.Down == 0
	summary := "nodes restart, and crash at this disk call while they recover or catch up"
	if isRunning {
		summary = "running nodes crash at this disk call"
	}

	kinds := []string{"crash", c.Crash.halt().Kind()}
	if !isRunning || c.changesNames() {
		kinds = append(kinds, "kill")
	}

	steps := func(d *Draws, startDelay Event, firstStep int) Schedule {
		forms := []CrashScene{c}
		switch {
		case isRunning:
			forms = append(forms, CrashScene{Crash: c.Crash, Recurs: true})
		case d.Nodes >= 3 && d.canHave("partition"): // see Crown
			forms = append(forms, CrashScene{Crash: c.Crash.InCatchUp()})
		}
		form := forms[d.Turn(c.Name(), len(forms))]
		return form.steps(d.Nodes, Events{startDelay, Write}, firstStep)
	}
	return scene{name: c.Name(), summary: summary, kinds: kinds, steps: steps}
}
