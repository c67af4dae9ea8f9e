//go:build linux && !portable

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"senkei/harness"
	"senkei/harness/cluster/live"
	"senkei/harness/record"
	"senkei/harness/record/nodedata"
	"senkei/harness/runner"
	"senkei/history"
	"senkei/internal/base/output"
	"senkei/internal/gosim/job"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/nemesis"
)

const (
	// snapshotInterval is the virtual time between two reports of progress.
	snapshotInterval = 5 * time.Second
	// stopCheckInterval is the virtual time between two looks for job.StopFile.
	stopCheckInterval = time.Second
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 4 {
		log.Fatal("this program is started by senkei; see its package comment")
	}
	out := json.NewEncoder(os.Stdout)
	var next, nextStopCheck time.Duration
	ctx, interrupt := context.WithCancel(context.Background())
	stopFile := filepath.Join(os.Args[3], job.StopFile)
	var injected []history.FaultInterval // since the last report
	var latest runner.Snapshot
	report := func() {
		latest.Injected, injected = injected, nil
		_ = out.Encode(job.Message{Snapshot: &latest}) // if nobody reads, the last message fails too
	}
	progress := func(s runner.Snapshot) {
		latest, injected = s, append(injected, s.Injected...)
		if s.Elapsed >= nextStopCheck {
			nextStopCheck = s.Elapsed + stopCheckInterval
			if _, err := os.Stat(stopFile); err == nil {
				interrupt()
			}
		}
		if s.Elapsed >= next {
			next = s.Elapsed + snapshotInterval
			report()
		}
	}
	outcome, err := run(ctx, harness.Dir(os.Args[1]), os.Args[2], os.Args[3], progress, func(text string) {
		_ = out.Encode(job.Message{Log: text})
	})
	if len(injected) > 0 {
		report()
	}
	if err != nil {
		outcome.Err = err.Error()
		outcome.DiskFull = errors.Is(err, runner.ErrDiskFull) || errors.Is(err, syscall.ENOSPC)
	}
	if err := out.Encode(job.Message{Outcome: &outcome}); err != nil {
		log.Fatal(err)
	}
}

// run carries out the job on the standard input, and records it in dir. A run reports to progress, and a validation to show.
func run(
	ctx context.Context, dir harness.Dir, programs, scratch string, progress func(runner.Snapshot), show func(string),
) (job.Outcome, error) {
	var j job.Job
	if err := json.NewDecoder(os.Stdin).Decode(&j); err != nil {
		return job.Outcome{}, fmt.Errorf("read the job: %w", err)
	}
	schedule, err := j.Schedule()
	if err != nil {
		return job.Outcome{}, err
	}
	sys, err := findSystem(j.Test.Test, programs, schedule)
	if err != nil {
		return job.Outcome{}, err
	}
	sys.Executables.Versions = j.Versions

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	rt := &runtime{job: j, scratch: scratch, disks: live.WantDisks(schedule.Needs()), endRun: cancel}
	options := systems.Options{
		Runtime: record.GoSim, NodeBinary: filepath.Join(programs, systems.Reference), NodeArgs: j.Test.NodeArgs,
		Isolation: j.Test.Isolation, StartProgram: rt.startClientProgram, ClientLog: filepath.Join(string(dir), "clients.log"),
	}
	if j.Validation {
		return runValidation(ctx, sys, options, rt, show)
	}

	workload, err := usage.FindWorkload(j.Test.Workload)
	if err != nil {
		return job.Outcome{}, err
	}
	defer systems.CountUnsolicitedResponses()()
	err = harness.Run(ctx, j.Test.Test, harness.Parts{
		Runtime: rt, System: sys.New(options), Workload: workload, Schedule: schedule, Progress: progress,
		Warnings:   j.Test.Notes,
		AdmitFault: func() bool { return rt.cluster.world.AdmitFault() },
	}, dir)
	c := rt.cluster
	if c == nil {
		return job.Outcome{}, err
	}
	outcome := job.Outcome{Digest: c.world.Digest(), Stacks: c.secrets.Text(rt.stacks), Misaddressed: c.isMisaddressed}
	outcome.Secrets = c.secrets.Learned()
	if !sys.IsReference() {
		outcome.FixedPort = c.fixedPort(sys.Description)
	}
	if j.Probe != nil {
		outcome.Trace = c.world.Trace()
	}
	outcome.Data = nodedata.Dirs{}
	for id, n := range c.nodes {
		outcome.Data[id] = n.host.Dir()
	}
	if unsupported := c.world.Err(); unsupported != nil {
		outcome.Unsupported = c.secrets.Text(unsupported.Error())
	}
	return outcome, errors.Join(err, output.WriteFile(dir.MergedLog(), c.writeMergedLog))
}

// findSystem returns the store of test t. The folder programs holds an executable for each of its processes, under the
// name of the process.
func findSystem(t harness.Test, programs string, faults nemesis.Schedule) (systems.System, error) {
	sys, err := systems.Find(t.System, t.Set...)
	if err != nil {
		return sys, err
	}
	if !sys.IsReference() {
		enableAssertions(sys.Description, programs, faults)
		sys.Executables.Programs = map[string]string{}
		for _, p := range sys.Description.Packages() {
			sys.Executables.Programs[p.Process] = filepath.Join(programs, p.Process)
		}
	}
	return sys, nil
}
