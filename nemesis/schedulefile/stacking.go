package schedulefile

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

// This file lets the faults of a handwritten schedule overlap, by setting Route.OnTop and Disk.Crashable. Drawn schedules
// lack these fields, so their faults wait for each other.

// markCrashable sets Disk.Crashable in the steps that stall a disk, if another step may end a node's processes. A crash
// that waited for the disk would let it save everything first.
func (f *scheduleFile) markCrashable() {
	endsProcesses := func(d *parsedStep) bool { return nemesis.EndsProcesses(d.Fault) }
	if !slices.ContainsFunc(f.steps, endsProcesses) {
		return
	}

	for _, d := range f.steps {
		if disk, ok := d.Fault.(nemesis.Disk); ok && disk.Trouble == cluster.DiskStalled {
			disk.Crashable = true
			d.Fault = disk
		}
	}
}

// mayStack reports whether two faults can be in force on the same link.
func (f *scheduleFile) mayStack(a, b nemesis.Fault) bool {
	first, ok1 := nemesis.RouteOf(a)
	second, ok2 := nemesis.RouteOf(b)
	if !ok1 || !ok2 {
		return false
	}
	_, flaps1 := a.(nemesis.Flap)
	_, flaps2 := b.(nemesis.Flap)
	avoidsOthers := first.Part == nemesis.Rest || second.Part == nemesis.Rest
	return !avoidsOthers && !(flaps1 && flaps2)
}

// describeSum says how two packet faults combine on a link; see addTraffic.
func describeSum(a, b nemesis.Fault) string {
	_, resets1 := a.(nemesis.Reset)
	_, resets2 := b.(nemesis.Reset)
	if resets1 || resets2 {
		return "the reset hides all other effects"
	}
	return "their effects add up"
}

// markStacked sets Route.OnTop in the steps of s that may shape a link at the same time. Both steps of such a pair get
// it, because either may be the later one: a step can wait for its targets.
func (f *scheduleFile) markStacked(s nemesis.Schedule) {
	var shaping []int
	for i, step := range s {
		if _, ok := nemesis.RouteOf(step.Fault); ok {
			shaping = append(shaping, i)
		}
	}
	slices.SortStableFunc(shaping, func(i, j int) int {
		return cmp.Or(cmp.Compare(len(s[i].After), len(s[j].After)), cmp.Compare(s[i].At, s[j].At))
	})

	parsedStepOf := func(i int) *parsedStep { return f.steps[cmp.Or(s[i].Written, i+1)-1] }
	onTop := map[int]bool{}
	for n, later := range shaping {
		isExplained := false
		for _, earlier := range shaping[:n] {
			if isExplained && onTop[earlier] {
				continue
			}
			a, b := s[earlier], s[later]
			if !f.mayCoincide(a, b, earlier+1) || !f.mayStack(a.Fault, b.Fault) || !f.mayShareLink(a.Fault, b.Fault) {
				continue
			}
			if d, other := parsedStepOf(later), parsedStepOf(earlier); !isExplained && d != other {
				d.remark(fmt.Sprintf("where it meets the fault of line %d, %s", other.line(), describeSum(a.Fault, b.Fault)))
			}
			onTop[earlier], onTop[later], isExplained = true, true, true
		}
	}

	for _, i := range shaping {
		if onTop[i] {
			s[i].Fault = withOnTop(s[i].Fault)
		}
	}
}

// mayCoincide reports whether the faults of two steps can be in force at once. Step a has the given number.
func (f *scheduleFile) mayCoincide(a, b nemesis.Step, number int) bool {
	if len(a.After) > 0 || len(b.After) > 0 {
		follows := slices.Contains(b.After, nemesis.OfStep(number, nemesis.Ends)) ||
			slices.Contains(b.After, nemesis.OfStep(number, nemesis.Over))
		return !follows
	}

	for turn, at := 0, a.At; at < f.Duration && (turn == 0 || a.RepeatsAfter(turn)); turn, at = turn+1, at+a.Every {
		if start, ok := lastStartBefore(b, at+a.For); ok && start+b.For > at {
			return true
		}
	}
	return false
}

// lastStartBefore returns when the last repetition of s begins, of those that begin before the given time.
func lastStartBefore(s nemesis.Step, t time.Duration) (start time.Duration, ok bool) {
	if s.At >= t || s.Every == 0 {
		return s.At, s.At < t
	}
	start = s.At + (t-s.At-1)/s.Every*s.Every
	if s.Times > 0 {
		start = min(start, s.LastStart())
	}
	return start, true
}

// mayShareLink reports whether two faults can shape the same link. Those with listed links or nodes may be known not to.
func (f *scheduleFile) mayShareLink(a, b nemesis.Fault) bool {
	routeA, _ := nemesis.RouteOf(a)
	routeB, _ := nemesis.RouteOf(b)
	if nemesis.TargetsOf(a).Spec != "" || nemesis.TargetsOf(b).Spec != "" || routeA.Part != "" || routeB.Part != "" {
		return true
	}
	first, err1 := a.Bind(f.View())
	second, err2 := b.Bind(f.View())
	if err1 != nil || err2 != nil {
		return true
	}
	return slices.ContainsFunc(first.Damage().Shaped, func(l cluster.Link) bool {
		return slices.Contains(second.Damage().Shaped, l)
	})
}

// withOnTop returns a copy of f, which embeds a Route, with Route.OnTop set.
func withOnTop(f nemesis.Fault) nemesis.Fault {
	own := reflect.New(reflect.TypeOf(f)).Elem()
	own.Set(reflect.ValueOf(f))
	own.FieldByName("OnTop").SetBool(true)
	return own.Interface().(nemesis.Fault)
}
