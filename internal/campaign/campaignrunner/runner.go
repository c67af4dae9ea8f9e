// Package campaignrunner runs the shards of a campaign on this machine, and keeps their results in a directory, so that an
// interrupted campaign continues where it stopped. Package campaign defines the shards and merges their results.
//
// Seed sweeps, live runs and history checks run in senkei subprocesses. Stored plans run in this process. Package matrix
// runs the cells of a live shard and saves each outcome, so that an interrupted shard repeats only its unfinished cells.
package campaignrunner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"senkei/internal/base/cmdline"
	"senkei/internal/base/processes"
	"senkei/internal/campaign"
	"senkei/internal/campaign/fingerprint"
	"senkei/internal/campaign/matrix"
	"senkei/internal/run/binaries"
	"senkei/internal/run/tally"
	"senkei/internal/run/usage"
	"senkei/internal/sim/simulation"
	"senkei/internal/sweep"
	"senkei/workloads"
)

// Runner runs a campaign's shards, one after the other. A shard is a piece of a campaign that can run on its own, such
// as a range of seeds. All fields of function type must be set.
type Runner struct {
	Campaign campaign.Campaign
	Dir      Dir    // where results and failed runs are saved
	Jobs     int    // worker processes per seed sweep
	Version  string // Senkei's version

	MatrixOptions matrix.Options     // for live runs
	PlanOptions   simulation.Options // for stored plans
	FindWorkload  func(name string) (workloads.Workload, error)
	// Fingerprint identifies the binaries and files that a shard tests.
	Fingerprint func(context.Context, campaign.Campaign, campaign.Shard) string

	OnSweep  func(*sweep.Totals)   // called when a seed sweep starts, to follow its progress
	OnResult func(campaign.Result) // called for each shard, whether it ran now or earlier

	withBugs       string // path of a senkei with all bugs; set on first use
	removeWithBugs func() // removes that binary
}

// NewRunner returns a runner for the campaign c that shows no progress. It runs stored plans with the given options.
func NewRunner(c campaign.Campaign, dir Dir, version string, jobs int, plans simulation.Options) (*Runner, error) {
	r := &Runner{
		Campaign: c, Dir: dir, Jobs: jobs, Version: version, PlanOptions: plans,
		FindWorkload: usage.FindWorkload, Fingerprint: fingerprint.OfShard,
		OnSweep: func(*sweep.Totals) {}, OnResult: func(campaign.Result) {},
	}
	if c.Runs == nil {
		return r, nil
	}

	var err error
	r.MatrixOptions, err = MatrixOptions(c.Runs.Matrix)
	return r, err
}

// Run runs the shards in order, and returns their results. If it fails, it returns the results so far along
// with the error. They include the unfinished shard if it has a finding, but that result is not saved.
//
// A shard is not run again if it has a saved result, and the binaries and files that it tests have not
// changed (see Runner.Fingerprint).
func (r *Runner) Run(ctx context.Context, shards []campaign.Shard) (results []campaign.Result, err error) {
	r.withBugs, r.removeWithBugs = "", func() {}
	defer func() { r.removeWithBugs() }()
	for _, s := range shards {
		result, err := r.loadOrRun(ctx, s)
		if err != nil {
			if len(result.Done) > 0 && len(result.Done[0].Findings) > 0 {
				results = append(results, result)
			}
			return results, err
		}
		r.OnResult(result)
		results = append(results, result)
	}
	return results, nil
}

// loadOrRun returns a shard's saved result if that result is up to date. Otherwise it runs the shard and
// saves the new result. A result is up to date if the campaign, the Senkei version and the shard's inputs
// (see Runner.Fingerprint) are all unchanged.
func (r *Runner) loadOrRun(ctx context.Context, s campaign.Shard) (campaign.Result, error) {
	name := FileName(s.Number)
	result, err := r.Dir.Read(name, campaign.NewResult(r.Campaign, r.Version))
	inputs := r.Fingerprint(ctx, r.Campaign, s)
	outdated := err == nil && slices.ContainsFunc(result.Done, func(d campaign.Done) bool { return d.Inputs != inputs })
	if err == nil && !outdated {
		return result, nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return campaign.Result{}, err
	}
	result, err = r.runShard(ctx, s)
	if err != nil {
		return result, err
	}
	result.Done[0].Inputs = inputs
	return result, r.Dir.Write(name, result)
}

func (r *Runner) runShard(ctx context.Context, s campaign.Shard) (campaign.Result, error) {
	began := time.Now()
	d := campaign.Done{Facts: campaign.Facts{Number: s.Number, Part: s.Part, Canary: s.Canary}}
	d.Began = began.UTC()
	d.Kept = map[string]string{}
	d.Faults = map[string]int{}
	children := processes.UsedByChildren()
	var err error
	switch {
	case s.Simulation != nil:
		err = r.runSweep(ctx, *s.Simulation, &d)
	case s.Runs != nil:
		err = r.runLive(ctx, s.Runs, &d)
	case s.Files != nil:
		err = r.checkHistories(ctx, s.Files, &d)
	default:
		err = r.runPlans(ctx, s.Plans, &d)
	}
	result := campaign.NewResult(r.Campaign, r.Version)
	d.Findings = campaign.Gather(d.Findings)
	if d.CPU == 0 {
		d.CPU = processes.UsedByChildren() - children
	}
	d.Took = time.Since(began)
	result.Done = []campaign.Done{d}
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return result, fmt.Errorf("shard %d, %s: %w", s.Number, s.Part, err)
	}
	return result, nil
}

// binaryForBug returns the path of a senkei binary in which the named bug can be switched on. If the name is
// empty, it returns the path of the running binary.
//
// The deliberate bugs of Senkei's own Raft node exist only in a special build. That build contains all of them,
// so r obtains it once and reuses it for every bug.
func (r *Runner) binaryForBug(ctx context.Context, bug string) (path string, err error) {
	if bug == "" {
		return os.Executable()
	}
	if r.withBugs != "" {
		return r.withBugs, nil
	}
	path, remove, err := binaries.SelfWithBug(ctx, bug)
	if err == nil {
		r.withBugs, r.removeWithBugs = path, remove
	}
	return path, err
}

// runLive runs each cell against real nodes, and adds the outcomes to d. A cell is one combination of
// settings in the campaign's test matrix.
func (r *Runner) runLive(ctx context.Context, cells []matrix.Cell, d *campaign.Done) error {
	d.Live = true
	o := r.MatrixOptions
	o.Dir = filepath.Join(string(r.Dir), "runs")
	o.Only = cells
	o.Tell = func(int, int, matrix.Outcome, bool) {}
	all, err := matrix.Run(ctx, r.Campaign.Runs.Matrix, o)
	return cmp.Or(err, addOutcomes(d, all, func(o matrix.Outcome) campaign.Finding {
		return campaign.Finding{
			Shape: "live", Place: cmp.Or(o.Cell.Combination(), d.Part), Seeds: []uint64{o.Cell.Seed},
			Replay: cmdline.Senkei("run").Args(o.Args...).String(),
		}
	}))
}

// checkHistories runs "senkei check" on each file, and adds the outcomes to d.
func (r *Runner) checkHistories(ctx context.Context, files []string, d *campaign.Done) error {
	flags := r.Campaign.Histories.Arguments
	var all []matrix.Outcome
	for _, file := range files {
		o := Execute(ctx, slices.Concat([]string{"check", "--json"}, flags, []string{"--", file}))
		if ctx.Err() != nil {
			break
		}
		o.Args = []string{file}
		o.Inconclusive = false // no history makes up for another
		all = append(all, o)
	}
	return addOutcomes(d, all, func(o matrix.Outcome) campaign.Finding {
		file := o.Args[0]
		return campaign.Finding{Shape: "history", Place: file, Replay: cmdline.Senkei("check", file).Args(flags...).String()}
	})
}

// addOutcomes records the outcomes of a shard's runs in d. locate returns the fields of a finding that tell which run
// it is. The error is that of the first run that could not be carried out.
func addOutcomes(d *campaign.Done, all []matrix.Outcome, locate func(matrix.Outcome) campaign.Finding) (err error) {
	t := matrix.Tally(all)
	d.SetTally(t)
	for i, o := range all {
		d.Operations += o.Operations
		d.OK += o.OK
		for kind, n := range o.Faults {
			d.Faults[kind] += n
		}
		f := locate(o)
		f.Finder = cmp.Or(o.Violated, string(o.Status))
		f.Text = o.Reason
		f.Failures = o.Failures
		switch {
		case o.Status == matrix.Failed:
			err = cmp.Or(err, fmt.Errorf("%s: %w", f.Replay, runError(o)))
		case o.Status == matrix.NotOffered:
			err = cmp.Or(err, usage.Errorf("%s: %s", f.Replay, o.Reason))
		case o.Inconclusive:
			if !t.Tolerates(o.Cell.Combination(), tally.Inconclusive) {
				f.Finder = sweep.ClassInconclusive
				addFinding(d, i+1, false, f, o.Run)
			}
		case o.Status != matrix.Valid:
			addFinding(d, i+1, o.Status == matrix.Violation, f, o.Run)
		}
	}
	return err
}

// addFinding records the finding f in d. The remaining arguments describe the run that produced it:
//
//   - number is the run's position in the shard, counted from 1.
//   - violated is true if the run found a violation, and false if its verdict is unknown.
//   - dir is the directory in which the run was saved, or "".
func addFinding(d *campaign.Done, number int, violated bool, f campaign.Finding, dir string) {
	if violated {
		d.First = cmp.Or(d.First, number)
	}
	f.Runs = 1
	d.Findings = append(d.Findings, f)
	if key := f.Bounded().Key(); dir != "" && len(d.Kept) < campaign.FindingsMax {
		d.Kept[key] = cmp.Or(d.Kept[key], dir)
	}
}
