package campaignrunner

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"senkei/harness/record/signature"
	"senkei/internal/base/processes"
	"senkei/internal/campaign"
	"senkei/internal/run/binaries"
	"senkei/internal/run/tally"
	"senkei/internal/run/usage"
	"senkei/internal/sim/seedloop"
	"senkei/internal/sim/simulation"
	"senkei/internal/sweep"
	"senkei/node/marks"
	"senkei/workloads"
)

// This file runs the two kinds of shard that use the simulator: a sweep over a range of seeds, and a list of
// stored plans.

const (
	// shrinksMax limits shrinking, the search for a smaller plan that still fails. Within one shard (a batch of
	// seeds), at most this many plans are shrunk for each signature.
	shrinksMax = 2
	// shrinkRuns is the maximum number of simulated runs to spend on shrinking one seed. It is small, because
	// the time is better spent on new seeds, which may find new failures.
	shrinkRuns = 400
)

// runSweep simulates the seeds in s.Range(), and adds the results to d. It also tries to reduce the first few
// failures of each signature to smaller plans; see shrinksMax.
func (r *Runner) runSweep(ctx context.Context, s campaign.Simulation, d *campaign.Done) error {
	bug, keep := s.Bug, []string{"--keep=0"}
	if s.System != "" {
		// The worker builds the store, with any bug. It also replays and keeps failures, which are not shrunk here.
		bug, keep = "", []string{fmt.Sprintf("--keep=%d", shrinksMax), "--results=" + string(r.Dir)}
	}
	path, err := r.binaryForBug(ctx, bug)
	if err != nil {
		return err
	}
	first, last := s.Range()
	t := &sweep.Totals{Began: d.Began, Planned: int(last-first) + 1}
	r.OnSweep(t)
	args := slices.Concat([]string{"sim", "--seeds=" + s.Seeds}, keep, s.Args())
	err = t.RunWorkers(ctx, path, args, min(r.Jobs, t.Planned)) // the runs so far count even after an error
	copyTotals(d, t)
	d.Bug = s.Bug
	shrinks := shrinksMax
	if s.Bug != "" {
		shrinks = 1 // one example is enough, because the injected bug is the known cause
	}
	times := map[signature.Signature]int{}
	for _, failure := range t.Failures() {
		f := campaign.Finding{
			Finder: failure.Class, Shape: campaign.NotShrunk, Place: s.Place(), Failures: failure.Failures,
			Text:   strings.Join(append([]string{failure.Text}, failure.Doubts...), " "),
			Seeds:  []uint64{failure.Seed},
			Replay: sweep.ReplayCommand(fmt.Sprint(failure.Seed), s).String(),
		}
		times[failure.Failures.First()]++
		dir := failure.Dir
		violated := failure.Outcome() == tally.Violated
		if err == nil && s.System == "" && violated && times[failure.Failures.First()] <= shrinks {
			dir, err = r.shrink(ctx, path, s, failure.Seed, &f)
		}
		addFinding(d, int(failure.Seed-first)+1, violated, f, dir)
	}
	return err
}

// shrink searches for a smaller plan that fails like the given seed. The search runs in a subprocess, using
// the senkei binary at path. shrink stores the smaller plan in f, and returns the directory in which that
// plan's run was saved.
func (r *Runner) shrink(
	ctx context.Context, path string, s campaign.Simulation, seed uint64, f *campaign.Finding,
) (dir string, err error) {
	args := []string{
		"shrink", fmt.Sprint(seed), "--json", "--results=" + string(r.Dir), "--budget=1h",
		fmt.Sprintf("--runs=%d", shrinkRuns),
	}
	var shrunk sweep.Shrunk
	_, err = sweep.RunWorker(ctx, path, append(args, s.Args()...), func(result sweep.Shrunk) { shrunk = result })
	if err != nil {
		return "", fmt.Errorf("shrink seed %d: %w", seed, err)
	}
	f.Shape, f.Text = simulation.Shape(shrunk.Failure.Plan), shrunk.Text
	for _, other := range shrunk.Others {
		f.Text += fmt.Sprintf(" A smaller plan had another failure: %s.", other.Signature)
	}
	f.Plan, err = json.Marshal(shrunk.Failure)
	return shrunk.Dir, err
}

// runPlans reruns stored plans that once failed, as regression tests. It refuses a plan whose original run
// had a bug injected on purpose.
//
// Results normally identify a run by its seed. Here they use the plan's position in the list instead, counted
// from 1.
func (r *Runner) runPlans(ctx context.Context, plans []string, d *campaign.Done) error {
	began := processes.Used()
	t := &sweep.Totals{}
	var current simulation.Failure // needs no lock, because the runner uses a single goroutine
	load := func(position uint64) (p simulation.Plan, w workloads.Workload, err error) {
		current, err = simulation.ReadFailure(strings.NewReader(plans[position-1]))
		if err != nil {
			return p, w, usage.Wrap(err)
		}
		if current.Bug != "" || !binaries.ActivateBug("") {
			return p, w, usage.Errorf("a plan of the corpus was found with the bug %q: "+
				"only plans of the node without bugs can be rerun; list the bug under simulations instead", current.Bug)
		}
		w, err = r.FindWorkload(current.Plan.Workload)
		return current.Plan, w, err
	}
	record := func(run *seedloop.Run) error {
		o := run.Outcome
		result := sweep.NewSeedResult(run.Seed, o)
		if sweep.MissesFailure(current, o) {
			result.Notes = append(result.Notes, "A plan of the corpus no longer runs as it was recorded, so its pass proves no fix.")
		}
		t.Add(result)

		if o.Class == "" {
			return nil
		}
		plan, err := json.Marshal(simulation.NewFailure(run.Plan, o, "", r.Version))
		if err != nil {
			return err
		}
		f := campaign.Finding{
			Finder: o.Class, Shape: simulation.Shape(run.Plan), Place: "plans", Text: o.Text(), Plan: plan,
			Failures: o.Failures(),
		}
		addFinding(d, int(run.Seed), o.Class != simulation.ClassUnknown, f, "")
		return nil
	}
	runner := seedloop.Runner{
		First: 1, Last: uint64(len(plans)), Source: load, Options: r.PlanOptions, After: record,
		Before: func(run *seedloop.Run) {
			run.Options.Blind, run.Options.Rules = current.Blind, current.Rules
			run.Options.Marks = &t.Marks
		},
	}
	err := runner.Run(ctx)
	t.CPU = processes.Used() - began
	copyTotals(d, t)
	return err
}

// copyTotals copies a sweep's totals into a shard's result.
func copyTotals(d *campaign.Done, t *sweep.Totals) {
	d.SetTally(&t.Tally)
	d.Digest = t.Digest
	d.CPU = t.CPU
	d.Marks = map[string]uint64{}
	d.Operations = t.Counts.Operations
	d.OK = t.Counts.OK
	d.Events = t.Counts.Events
	d.Faults = t.Counts.Faults
	for _, m := range marks.All() {
		if t.Marks[m] > 0 {
			d.Marks[m.String()] = t.Marks[m]
		}
	}
}
