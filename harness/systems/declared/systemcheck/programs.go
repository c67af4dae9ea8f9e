package systemcheck

import (
	"context"
	"fmt"
	"strings"
	"time"

	"senkei/internal/base/textfmt"
)

// This file holds the part of a Validation that tries the workload program, and looks at the assertions of all programs.

// checkPrograms takes the workload program, if there is one, through a short run without faults.
func (v *Validation) checkPrograms(ctx context.Context) {
	var err error
	if v.d.Workload != nil {
		v.logHeading("The workload program, without faults:")
		err = v.runWorkloadProgram(ctx)
	}

	checks := v.inner().ProgramChecks()
	switch f := checks.Failure; {
	case v.reportExits(ctx):
	case f != nil && f.Pattern != "":
		v.reportSuspicion("a program printed %q without any fault, which matches `%s` of logs.fail. Unless that line "+
			"belongs under logs.allow", f.Message, f.Pattern)
	case f != nil:
		v.reportSuspicion("a program's assertion failed without any fault: %s. Unless the assertion is wrong",
			strings.TrimSpace(fmt.Sprintf("%q %s %s", f.Message, f.Place, f.Details)))
	case v.d.Workload == nil:
	case err != nil:
		v.quoteLogs(ctx)
		v.reportProblem("workload: %v", err)
	case checks.Doubt != "":
		v.reportProblem("workload: %s", checks.Doubt)
	default:
		v.logResult(textfmt.Count(len(checks.Held), "assertion")+" held", "held: "+strings.Join(checks.Held, "; "))
	}
}

// runWorkloadProgram returns an error if the program crashes, hangs or reports no check.
func (v *Validation) runWorkloadProgram(ctx context.Context) error {
	const seed = 1
	program, err := v.inner().StartWorkloadProgram(v.at.ID, seed)
	if err != nil {
		return err
	}
	defer program.Kill()

	isOver := func() bool {
		exited, _ := program.Exited()
		return exited || v.inner().ProgramChecks().Failure != nil || ctx.Err() != nil
	}

	// The store may still be starting. But some programs assert nothing until the end, so the wait is short.
	v.poll(ctx, healthyTimeout, func() bool { return isOver() || len(v.inner().ProgramChecks().Held) > 0 })
	v.poll(ctx, briefTimeout, isOver)
	program.Stop()
	program.Finish()

	// As in a run, the program may retry for all of the time to recover.
	limit := v.recoveryTime() + settleTimeout
	for end := time.Now().Add(limit); !isOver(); time.Sleep(settleInterval) {
		if time.Now().After(end) {
			return fmt.Errorf(`the program did not exit within %v of the line "final" on its standard input`, limit)
		}
	}
	_, err = program.Exited()
	return err
}
