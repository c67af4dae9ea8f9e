package harness

import (
	"fmt"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/harness/nodelog"
	"senkei/internal/harness/recovery"
	"senkei/nemesis"
)

// noCrashes checks that no server crashed with a failed assertion or a panic. Some are exempt; see
// excusedNodes. An exception or a panic that a server outlived gets a warning.
func noCrashes(kinds nemesis.Table) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		if r.Test.traits().ChecksInvariants { // the simulator detects crashes itself
			return nil, nil
		}
		applied, err := r.applied(kinds)
		if err != nil {
			return nil, err
		}
		allowed, err := nodelog.Compile(r.Test.Logs.Allow)
		if err != nil {
			return nil, err
		}
		return asProperty(metadataProperty{"no server crashed", func() checker.Verdict {
			v := r.checkNoCrashes(excusedNodes(applied, r.Test.Deviations, r.Test.HeldStarts), allowed)
			if v.Status != checker.Valid || len(r.Test.Deviations) == 0 {
				return v
			}

			if crash := r.checkNoCrashes(excusedNodes(applied, nil, r.Test.HeldStarts), allowed); crash.Status == checker.Invalid {
				return unproved("%s A fault that was not confirmed may be the cause.", crash.Reason)
			}
			return v
		}})
	}
}

func (r Recorded) checkNoCrashes(excused map[history.NodeID]bool, allowed nodelog.Patterns) checker.Verdict {
	for _, n := range r.Test.Nodes {
		if excused[n] {
			continue
		}
		fatalLine, _, err := nodelog.FindFatal(r.Dir.files(), n, 0, allowed...)
		switch {
		case err != nil:
			return unproved("the log of %s was not read: %v", n, err)
		case fatalLine != "":
			return checker.Verdict{
				Status: checker.Invalid, Kind: recovery.Crashed, Summary: "a server crashed on its own",
				Reason: fmt.Sprintf("%s crashed: it logged %s.", n, fatalLine),
			}
		}
	}
	if found := nodelog.DescribeExceptions(r.Dir.files(), r.Test.Nodes, allowed); found != "" {
		return checker.Verdict{Status: checker.Valid, Reason: "Warning: " + found + "."}
	}
	return checker.Verdict{Status: checker.Valid}
}
