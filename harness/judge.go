package harness

import (
	"context"

	"senkei/checker"
	"senkei/harness/verdict"
	"senkei/nemesis"
	"senkei/workloads"
)

// Judge computes the verdict of a run from the files in dir alone, and writes result.json, report.html and
// timeline.html there.
//
// It checks the following. If several are violated, the verdict reports the first.
//
//   - No acknowledged write was lost.
//   - The workload's own property holds. If that is linearizability, Porcupine checks it too; see [record.SecondOpinion].
//   - The properties in table hold. Most callers pass RunProperties().
//
// Judge normally streams a long history. It holds the history in memory only if a property needs all of it at
// once, if lim.Orders asks for the data of a certificate, or if the run was simulated.
//
// All checks and the report share the memory that lim allows. If ctx has a deadline, the checks end shortly
// before it, and Judge writes the verdict that it has so far. If ctx is cancelled before a violation is found,
// Judge returns an error and changes no files.
//
// [verdict.Judge] takes more options.
func Judge(ctx context.Context, dir Dir, w workloads.Workload, table []RunProperty, lim checker.Limits) (Result, error) {
	return verdict.Judge(ctx, dir, w, verdict.Options{Properties: table, Limits: lim})
}

// RunProperty builds a property from a recorded run. It returns nil if the property does not apply to the run.
type RunProperty = verdict.RunProperty

// Recorded gives a [RunProperty] access to the files of a finished run.
type Recorded = verdict.Recorded

// RunProperties returns the standard properties to pass to [Judge]. Some of them read the run's saved faults, so a caller
// that implements kinds of fault of its own must pass them.
func RunProperties(own ...nemesis.Kind) []RunProperty { return verdict.RunProperties(own...) }
