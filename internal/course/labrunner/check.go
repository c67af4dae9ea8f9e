package labrunner

import (
	"path/filepath"

	"senkei/checker"
	"senkei/internal/course/labs"
)

// This file decides how a solution is judged: first by the lab's scripts, and then in clusters.

// Grade returns the verdict on a solution, given the finding of [labs.Work.Check], which may be nil. If needsClusters is
// set, that verdict is provisional, and [Solution.RunClusters] gives the final one. canSimulate says whether the
// student has allowed any seeds.
func Grade(found *labs.Finding, canSimulate bool) (_ checker.Status, needsClusters bool) {
	switch {
	case found == nil:
		return checker.Valid, canSimulate
	case found.Differs:
		// A correct solution may act unlike the real code. Only clusters can show whether the difference does harm.
		return checker.Unknown, canSimulate
	case found.Unknown:
		return checker.Unknown, false
	default:
		return checker.Invalid, false
	}
}

// RunClusters simulates the solution with the given seeds, such as "1-300". If those pass, it goes on to real nodes,
// if [Options.RealNodes] is set. It returns nil if all clusters survived.
//
// If the simulation has saved a failure, RunClusters calls onShrink, and shrinks that failure. It then returns the path of
// the smaller failure.json, relative to the working copy, together with the simulation's error.
func (s Solution) RunClusters(seeds string, onShrink func()) (shrunk string, err error) {
	failure, err := s.simulate(seeds)
	if failure == "" {
		if err == nil && s.options.RealNodes {
			err = s.run("run", "--time", "20s")
		}
		return "", err
	}

	// The smaller run still fails, so the exit code of "senkei shrink" only repeats the verdict.
	onShrink()
	shrinkErr := s.run("shrink", failure, "--runs", "300", "--rules", rules)
	if shrinkErr != nil && !s.options.IsExitCode(shrinkErr) {
		return "", shrinkErr
	}
	return filepath.Join(filepath.Dir(failure)+"-shrunk", "failure.json"), err
}
