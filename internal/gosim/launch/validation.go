package launch

import (
	"context"
	"errors"
	"fmt"
	"io"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/gosim/job"
	"senkei/internal/run/experiment"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// validationSeed is the seed of every validation, so that a description that is checked again meets the same run.
const validationSeed = 1

// Validate tries the store's description in a simulation, as [systems.RunValidation] does on real nodes, and writes its
// log to out. system and set are the values of --system and --set from which the build was made.
//
// If a node makes a call that cannot be simulated, Validate returns a usage error that names its place.
func (b *Build) Validate(
	ctx context.Context, system string, set []string, out io.Writer, verbose bool,
) (systems.ValidationFindings, error) {
	j, err := b.newJob(experiment.Spec{Test: harness.Test{
		System: system, Set: set, Runtime: record.GoSim, Seed: validationSeed, Nodes: systems.ValidationNodes(b.system),
		OpTimeout: harness.Duration(systems.ValidationOpTimeout),
	}})
	if err != nil {
		return systems.ValidationFindings{}, err
	}
	j.Validation, j.VerboseValidation = true, verbose
	j.Test.System = system // the log quotes it, and the job is not stored

	dir, err := b.TempRun()
	if err != nil {
		return systems.ValidationFindings{}, err
	}

	outcome, err := b.drive(ctx, j, dir, func(m job.Message) { fmt.Fprint(out, m.Log) })
	switch {
	case ctx.Err() != nil:
		return systems.ValidationFindings{}, ctx.Err()
	case err != nil:
		return systems.ValidationFindings{}, err
	case outcome.Unsupported != "":
		return systems.ValidationFindings{}, unsupportedError(system, outcome.Outcome)
	case outcome.Findings == nil:
		return systems.ValidationFindings{}, errors.New(outcome.Err)
	}
	return *outcome.Findings, nil
}

// unsupportedError returns the usage error for a store whose node made a call that cannot be simulated.
func unsupportedError(system string, o job.Outcome) error {
	return usage.Errorf("%s cannot be simulated: %s", system, o.Unsupported)
}
