package campaignrunner

import (
	"context"
	"errors"
	"os"
	"syscall"

	"senkei/harness"
	"senkei/harness/record/signature"
	"senkei/internal/campaign"
	"senkei/internal/campaign/matrix"
	"senkei/internal/run/tally"
	"senkei/internal/sweep"
)

// Execute runs a senkei subprocess that prints a JSON result, and converts that to an Outcome.
func Execute(ctx context.Context, args []string) matrix.Outcome {
	self, err := os.Executable()
	if err != nil {
		return matrix.Outcome{Status: matrix.Failed, Reason: err.Error()}
	}
	var result harness.Result
	code, err := sweep.RunWorker(ctx, self, args, func(r harness.Result) { result = r })
	if err != nil {
		status := matrix.Failed
		if code == campaign.ExitUsage {
			status = matrix.NotOffered
		}
		return matrix.Outcome{Status: status, Reason: err.Error(), DiskFull: errors.Is(err, syscall.ENOSPC)}
	}
	if result.Failures == nil { // a history file has only its verdict
		result.Failures = signature.Run{}.Failures(result.Checks)
	}
	return matrix.Outcome{
		Status: statuses[code], Reason: tally.Reason(result.Checks), Notes: tally.Notes(result.Checks, result.SearchWarnings()),
		Violated: tally.ViolatedProperty(result.Checks), Inconclusive: tally.OutcomeOf(result.Checks) == tally.Inconclusive,
		Operations: result.Counts.Total(), OK: result.Counts.OK, Faults: result.Faults, Lasted: result.Duration,
		Failures: result.Failures,
	}
}

// runError returns the error of a run that Senkei failed to carry out.
func runError(o matrix.Outcome) error {
	if o.DiskFull {
		return sweep.DiskFullError(o.Reason)
	}
	return errors.New(o.Reason)
}

// statuses maps the exit code of a run to its status.
var statuses = map[int]matrix.Status{
	campaign.ExitValid: matrix.Valid, campaign.ExitFinding: matrix.Violation, campaign.ExitUnknown: matrix.Unknown,
}
