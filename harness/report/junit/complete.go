package junit

import (
	"slices"
	"time"

	"senkei/checker"
)

// Command describes a command that has ended.
type Command struct {
	Name     string
	ExitCode int   // of its verdict, if Err is nil
	Err      error // why it reached no verdict
	Took     time.Duration
}

// Complete returns the test cases to write for c, given those that it has recorded. They must agree with its exit code.
// So a case for the command as a whole is added if:
//
//   - it recorded no cases, or
//   - it failed with an error, or
//   - its verdict is invalid or unknown, and no recorded case says so.
func (c Command) Complete(recorded []Case) []Case {
	cases := slices.Clone(recorded)
	own := c.ownCase()
	isShown := slices.ContainsFunc(cases, func(other Case) bool { return other.Status == own.Status })
	isHidden := own.Status != Passed && !isShown
	if len(cases) == 0 || c.Err != nil || isHidden {
		cases = append(cases, own)
	}

	// A CI server adds up the times of the cases. If none has its own, the first stands for the whole command.
	if !slices.ContainsFunc(cases, func(other Case) bool { return other.Time > 0 }) {
		cases[0].Time = c.Took
	}
	return cases
}

// ownCase returns the test case for the command as a whole.
func (c Command) ownCase() Case {
	own := Case{Class: "senkei", Name: c.Name}
	switch {
	case c.Err != nil:
		return FromError(own.Class, own.Name, c.Err, 0)
	case c.ExitCode == checker.Valid.ExitCode():
		own.Status = Passed
	case c.ExitCode == checker.Invalid.ExitCode():
		own.Status, own.Type, own.Message = Failed, "violation", "a violation was found; see the job's log"
	default:
		own.Status, own.Type, own.Message = Errored, "unknown", "no verdict was reached; see the job's log"
	}
	return own
}
