package scenes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

// CrashPoint is the scene that plays one crash point, such as "kill after rename of CURRENT". A hunt derives such
// scenes from the disk calls that it has seen.
type CrashPoint struct {
	// Crash names a call and its files. Its targets are all nodes, or a follower.
	Crash nemesis.Crash
	// Recurs is set if running nodes make the call often.
	Recurs bool
	// Requests are the maintenance requests that may be needed to bring the call about.
	Requests []nemesis.Fault
}

const (
	// restartDown and catchUpDown are how long nodes stay down before a crash point in their start, or in a catch-up.
	restartDown = nemesis.Duration(100 * time.Millisecond)
	catchUpDown = nemesis.Duration(3 * time.Second)

	// crashHold is how long nodes stay down after a crash point, and failoverHold how long the leader does.
	crashHold    = 200 * time.Millisecond
	failoverHold = 2 * time.Second
	// bystanderHold is how long one follower stays down while another crashes and recovers.
	bystanderHold = 4 * time.Second
	// settleDelay is the time between the steps of the scene.
	settleDelay nemesis.Event = "500ms"
)

// InRestart returns f aimed at the start of all nodes: they are killed first, and crash while they recover.
func InRestart(f nemesis.Crash) nemesis.Crash {
	f.Targets, f.Down = everyNode, restartDown
	return f
}

// InCatchUp returns f aimed at a follower that has been down for some seconds, and crashes while it catches up.
func InCatchUp(f nemesis.Crash) nemesis.Crash {
	f.Targets, f.Down = follower, catchUpDown
	return f
}

// Name returns for instance "power cut before sync of *.wal, without a restart". [Find] accepts it.
func (c CrashPoint) Name() string {
	how := "kill"
	if c.Crash.Power {
		how = "power cut"
	}

	name := fmt.Sprintf("%s %s %s of %s", how, cmp.Or(c.Crash.When, "before"), c.Crash.Call, c.Crash.Files)
	if c.Crash.Down == 0 {
		name += nemesis.WithoutRestart
	}
	return name
}

// AppendTo appends one play on a cluster of so many nodes to s. The play does not begin before the time "at".
func (c CrashPoint) AppendTo(s nemesis.Schedule, nodes int, at time.Duration) nemesis.Schedule {
	for _, step := range c.steps(nodes, nemesis.Events{nemesis.Write}, len(s)+1) {
		step.At, step.Scene = at, c.Name()
		s = append(s, step)
	}
	return s
}

// changesNames reports whether the call changes a directory or the length of a file. An order between two files can go
// wrong only at such a call.
func (c CrashPoint) changesNames() bool {
	return slices.Contains([]cluster.DiskCall{cluster.CallRename, cluster.CallTruncate, cluster.CallRemove}, c.Crash.Call)
}

// steps returns one play, whose first step waits for "after" and will be number firstStep of its schedule.
func (c CrashPoint) steps(nodes int, after nemesis.Events, firstStep int) nemesis.Schedule {
	var s nemesis.Schedule
	// add appends a step and returns its number. Unless "after" is set again, the next step follows when it is over.
	add := func(f nemesis.Fault, hold time.Duration) int {
		number := firstStep + len(s)
		s = append(s, nemesis.Step{After: after, For: hold, Fault: f})
		after = nemesis.Events{stepIsOver(number), settleDelay}
		return number
	}
	one, all := c.Crash, c.Crash
	one.Targets, all.Targets = follower, everyNode

	// Damage to one follower shows only when that node leads, so the follower is made the leader after its crash.
	if c.Crash.Targets.Spec == nemesis.Follower {
		hit := add(one, crashHold)
		return append(s, nemesis.Crown(hit, hit+1, after...)...)
	}

	// A change of names that is part of ordinary work first hits one follower, while the other is down. Nothing commits
	// then without the crashed node, so the leader cannot get far enough ahead to repair it with a snapshot.
	isRunning := c.Crash.Down == 0
	comesByItself := c.Recurs && isRunning && len(c.Requests) == 0
	if nodes >= 3 && c.changesNames() && comesByItself {
		bystander := add(kill(follower), bystanderHold)
		after = nemesis.Events{stepHolds(bystander)}
		add(one, crashHold)
		after = nemesis.Events{stepEnds(bystander)}
		add(kill(leader), failoverHold)
	}

	// All nodes crash together, because damage to one node hides behind the others.
	crash := add(all, crashHold)
	if !isRunning {
		return s
	}
	for _, request := range c.Requests {
		s = append(s, nemesis.Step{After: nemesis.Events{stepBegins(crash), "10ms"}, Fault: request})
	}

	// Damaged files may be read back well once, and go wrong only after further writes.
	if c.changesNames() {
		add(kill(everyNode), crashHold)
	}
	return s
}

// parseCrashPoint returns the scene whose name is a [CrashPoint.Name].
func parseCrashPoint(name string) (scene, bool) {
	point, isRunning := strings.CutSuffix(name, nemesis.WithoutRestart)
	_, files, _ := strings.Cut(point, " of ")
	// A comma and a space separate the names of a list, so they cannot be part of the files.
	if files == "" || strings.Contains(files, ", ") {
		return scene{}, false
	}

	// Only the files are free text, so try each value of the other fields.
	for _, call := range nemesis.DiskCalls {
		for _, side := range nemesis.CrashSides {
			for _, power := range []bool{false, true} {
				crash := nemesis.Crash{Targets: everyNode, When: side, Call: call, Files: files, Power: power}
				if !isRunning {
					crash = InRestart(crash)
				}
				if c := (CrashPoint{Crash: crash}); c.Name() == name && crash.Check() == nil {
					return c.scene(), true
				}
			}
		}
	}
	return scene{}, false
}

// scene returns the registry's entry for a crash point of which only the name is known. The name does not say which
// nodes make the call, or how often. So the plays take turns with the forms that a hunt would choose from.
func (c CrashPoint) scene() scene {
	isRunning := c.Crash.Down == 0
	summary := "nodes restart, and crash at this disk call while they recover or catch up"
	if isRunning {
		summary = "running nodes crash at this disk call"
	}

	kinds := []string{"crash", c.Crash.Halt().Kind()}
	if !isRunning || c.changesNames() {
		kinds = append(kinds, "kill")
	}

	steps := func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
		forms := []CrashPoint{c}
		switch {
		case isRunning:
			forms = append(forms, CrashPoint{Crash: c.Crash, Recurs: true})
		case d.Nodes >= 3 && d.canHave("partition"): // see nemesis.Crown
			forms = append(forms, CrashPoint{Crash: InCatchUp(c.Crash)})
		}
		form := forms[d.Turn(c.Name(), len(forms))]
		return form.steps(d.Nodes, nemesis.Events{startDelay, nemesis.Write}, firstStep)
	}
	return scene{name: c.Name(), summary: summary, kinds: kinds, steps: steps}
}
