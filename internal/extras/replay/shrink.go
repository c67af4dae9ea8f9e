package replay

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"runtime"
	"strings"
	"time"

	"senkei/harness/reproduce"
	"senkei/internal/base/checkout"
	"senkei/internal/base/textfmt"
	"senkei/internal/extras/replay/recording"
	"senkei/internal/extras/shrink"
	"senkei/internal/run/binaries"
	"senkei/internal/run/systems"
)

// ShrinkTime returns the default budget for shrinking r.
func ShrinkTime(r *recording.Recording) time.Duration {
	switch r.Kind {
	case recording.Live:
		return 30 * time.Minute
	case recording.Simulated:
		return 5 * time.Minute
	}
	return time.Minute
}

// CheckShrinkable returns a usage error if the recorded result shows that r cannot be shrunk. That saves a build.
func CheckShrinkable(r *recording.Recording) error {
	target := r.Target()
	if target.IsZero() && r.Kind == recording.Simulated {
		return nil // it may never have been judged, and its repetition will tell
	}
	return shrink.CheckTarget(r.Dir, target.Signature())
}

// Shrink looks for a smaller run within the budget, and keeps it. runsMax bounds the runs, unless it is 0.
func (s *Session) Shrink(ctx context.Context, budget time.Duration, runsMax int) (shrink.Result, error) {
	s.SetBudget(budget)
	o := shrink.Options{RunsMax: runsMax, Known: s.Recording.Known, Progress: s.options.Progress}

	if s.Recording.Kind == recording.Live {
		o.Progress(fmt.Sprintf("Shrinking %v, for at most %v; Ctrl-C ends that.", s.Recorded.Spec.Recorded(), budget.Round(time.Second)))
		result, err := shrink.Live(ctx, s.Loop, s.Recorded, s.violation, s.overhead(), o)
		if result.Best != nil {
			_ = result.Best.Dir.MarkLatest(s.options.Store) // the user is also shown the run's own path
		}
		return result, err
	}

	faults := textfmt.Count(len(shrink.AppliedFaults(s.Recorded.Dir)), "fault")
	o.Progress(fmt.Sprintf("Shrinking %s for at most %v; Ctrl-C ends that.", faults, budget.Round(time.Second)))
	result, err := shrink.Simulated(ctx, s.Loop, s.Recorded, o)
	if err != nil {
		return result, err
	}

	// The smaller run is new to the user. It is also all that an interrupted search has to show.
	s.Simulator.ReviewsKeptRuns = true
	return result, s.Simulator.Keep(context.WithoutCancel(ctx), result.Best)
}

// overhead returns how long the recorded run on real nodes took beyond its main phase, or 0 if that is not known.
func (s *Session) overhead() time.Duration {
	t := s.Recording.Test
	if t.Began.IsZero() || t.Ended.IsZero() {
		return 0
	}
	return max(0, t.Ended.Sub(t.Began)-time.Duration(s.Recorded.Spec.Test.Time))
}

// Bundle adds executables and scripts to a shrunk run on real nodes, so that it can be reproduced on another machine.
// It returns the paths of the user's private files, which it leaves out. A replay looks for those where the run found them.
func (s *Session) Bundle(shrunk shrink.Result) (private []string, _ error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}

	sys, built, setup := s.live.System, s.live.Binaries, s.Recording.Setup
	programs, privatePrograms := splitPrivate(sys.Executables.Programs, setup.Binaries)
	upgrades, privateUpgrades := splitPrivate(sys.Executables.Upgrades, setup.Upgrades)
	private = append(privatePrograms, privateUpgrades...)
	parts := reproduce.Parts{Binaries: []string{self}, Programs: programs, Upgrades: upgrades}

	// The other machine may need the agent for Docker.
	linux := binaries.Platform{OS: "linux", Arch: runtime.GOARCH}
	if agent := cmp.Or(built.Agent, binaries.Sibling(linux.FileName("senkei-agent"))); agent != "" {
		parts.Binaries = append(parts.Binaries, agent)
	}

	switch {
	case sys.IsReference():
		parts.Binaries = append(parts.Binaries, built.Node)
		parts.Nodes = len(shrunk.Best.Spec.Test.Nodes)
	case !systems.IsDescriptionFile(setup.System):
	case checkout.IsPrivate(setup.System, "."), holdsSecret(setup.System, sys):
		private = append(private, setup.System)
	default:
		parts.System = setup.System
	}
	return private, reproduce.Bundle(shrunk.Best.Dir, parts)
}

// holdsSecret reports whether the file at path has a secret of sys. A masked copy could not be run.
func holdsSecret(path string, sys systems.System) bool {
	content, _ := os.ReadFile(path) // the bundle reports a file that it cannot copy
	return sys.Secrets().OccursIn(content)
}

// splitPrivate separates the private programs from the others. Only those count that the user gave, as NAME=PATH. Senkei
// has built the rest, whose modes merely reflect the umask.
func splitPrivate(programs map[string]string, given []string) (others map[string]string, private []string) {
	others = maps.Clone(programs)
	for _, pair := range given {
		name, _, _ := strings.Cut(pair, "=")
		if path, ok := others[name]; ok && checkout.IsPrivate(path, ".") {
			private = append(private, path)
			delete(others, name)
		}
	}
	return others, private
}
