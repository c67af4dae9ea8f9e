package schedulefile

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"

	"senkei/nemesis"
)

// checkCrashStop reports the steps of a handwritten schedule that exceed the promise crash-stop, as far as that shows
// before the run. s holds the resolved steps.
func (f *scheduleFile) checkCrashStop(s nemesis.Schedule) {
	if !f.CrashStop || len(f.mistakes) > 0 {
		return
	}
	hasExpectations := slices.ContainsFunc(s, func(step nemesis.Step) bool { return len(step.Expect) > 0 })

	// Play the crashes on paper. The first survivor that can lead stands in for the leader.
	v := f.View()
	v.Rand = rand.New(rand.NewPCG(0, 0))
	for i, step := range s {
		if step.Fault == nil {
			continue
		}
		d := f.steps[cmp.Or(step.Written, i+1)-1]
		if err := nemesis.CheckNoRestart(step.Fault); err != nil {
			d.fail(d.node, "%s: %w", step.Fault, err)
		}
		if !nemesis.StopsForGood(step.Fault) {
			continue
		}

		v.Leader = nemesis.OtherNodes(v.LeaderNodes(), v.Crashed)[0]
		v.Trigger = v.Leader
		bound, err := nemesis.BindCrashStop(step.Fault, v)
		if err == nil {
			v.Crashed = append(v.Crashed, nemesis.HitBy(bound)...)
		}

		switch endsEarly := len(step.After) > 0 || step.End() < f.Duration; {
		case errors.Is(err, nemesis.ErrBeyondCrashStop):
			d.fail(d.node, "%w", err)
		case step.RepeatsAfter(1):
			d.fail(d.node, "%w, so a crash cannot repeat: write one step for each", nemesis.ErrBeyondCrashStop)
		case endsEarly && hasExpectations: // they may count on the node's return
			d.fail(d.node, "%w, so its targets stay down: give this step a time, and no end", nemesis.ErrBeyondCrashStop)
		case endsEarly:
			d.remark("its targets stay down, because the store promises only crash-stop")
		}
	}
}
