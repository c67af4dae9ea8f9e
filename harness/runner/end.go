package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"syscall"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/harness/record/nodedata"
	"senkei/harness/record/rundir"
	"senkei/harness/runner/loop"
	"senkei/history"
	"senkei/internal/base/output"
	"senkei/nemesis"
)

// This file ends a run: it stops the tasks, collects the logs, releases the cluster and saves the outcome.

// stopTasks stops the work beside the event loop. It takes the error that ended the phases, and returns it unless it
// stands for a violation or an interrupt, which are no failures of the harness.
func (r *run) stopTasks(ctx context.Context, failure error) error {
	if errors.Is(failure, errViolated) {
		failure = r.freeze(ctx)
	}

	r.programs.close()
	r.progress.flush()
	r.online.Close()
	r.requests.Close()

	switch {
	case isDiskFull(failure):
		r.note(record.ProblemNote, "the disk was full, and the run was ended")
	case errors.Is(failure, loop.ErrInterrupted):
		r.note(record.ProblemNote, "the run was interrupted")
		r.outcome.Interrupted = true
		r.noteStalledWrites()
		return nil
	}
	return failure
}

func isDiskFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, ErrDiskFull) }

// freeze ends a run at a violation. It starts no further operations or faults, leaves active faults
// in place, and waits for open operations to finish.
func (r *run) freeze(ctx context.Context) error {
	r.detach = !r.test.Discard
	r.note(record.EarlyStopNote, record.EarlyStopText)
	r.loop.Issue(nil)
	r.progress.failFast = false
	r.injector.Freeze()
	settled := func() bool { return r.loop.Open() == 0 && r.injector.Settled() }
	return r.drive(ctx, "stopping", r.cluster.Now()+settleTimeout, settled)
}

// finish collects the logs, releases the cluster and completes r.outcome.
func (r *run) finish(p Parts) {
	c, dir, sys := r.cluster, r.dir, p.System
	r.outcome.GivenFiles = givenFiles(sys)
	if versioned, err := cluster.SystemAs[traits.VersionWarner](sys); err == nil {
		r.note(record.WarningNote, versioned.VersionWarnings()...)
	}
	r.noteInterventions()

	if invariants, err := cluster.As[cluster.InvariantReporter](c); err == nil {
		if broken := invariants.BrokenInvariant(); broken != nil {
			r.outcome.Broken = broken.Error()
			if moment := (*cluster.Broken)(nil); errors.As(broken, &moment) {
				r.outcome.BrokenRule, r.outcome.BrokenMessage = moment.Rule, moment.Message
				r.outcome.BrokenAt = record.Duration(moment.At)
				r.noteError(rundir.WriteJSON(dir.Files().Trace(), messagesBefore(moment, r.test.Test)))
			}
		}
	}

	// These facts and files are gone once the nodes are.
	r.noteUnusedDisks()
	r.noteCrashStop()
	r.outcome.Played, r.outcome.DiskCalls = r.injector.Played(), r.takeDiskCalls()
	r.outcome.Unanswered = r.injector.Unanswered()
	if r.test.CompactsOnRequest {
		r.outcome.Compactions = r.injector.Requests(record.CompactRequest)
	}
	r.checkFreeSpace()
	logErr := errors.Join(r.collectLogs(dir), r.savePowerCuts())
	r.saveData()
	r.outcome.HeldStarts = heldStarts(c)
	r.outcome.PeerListsDiffer = peerListsDiffer(c)

	closeErr := r.exemptExits(r.exemptRemovedNodes(r.releaseCluster(c)))
	r.recordRecovery(closeErr)
	r.checkExitsForFullDisk()
	r.noteError(logErr)
	r.noteError(closeErr)

	r.note(record.ProblemNote, r.injector.Vanished()...)
	unhealed := record.ProblemNote
	if _, nodesAreToBlame := r.injector.HealedBut(cluster.ErrExited, cluster.ErrSilent); nodesAreToBlame {
		unhealed = record.SymptomNote
	}
	r.note(unhealed, r.injector.Unhealed()...)

	r.outcome.Deviations = r.injector.Deviations()
	if r.test.Crash == record.KeepsNothing {
		r.recordOutages()
	}
	r.outcome.Missed = slices.DeleteFunc(r.injector.Missed(), func(step string) bool {
		return slices.Contains(r.needlessSteps, step)
	})
	r.outcome.Bypass = r.injector.Bypass()
	r.outcome.Fired = r.injector.Fired()
	r.outcome.PartialFaults = r.injector.Partial()
	if r.test.Crash == record.KeepsAcknowledged && r.recorded().CrashFinder().Unconfirmed {
		r.note(record.ProblemNote, "a crash that was not confirmed may have let the store take back unacknowledged writes")
	}
	r.note(record.WarningNote, r.injector.Unobserved()...)
	r.recordUnseenFaults()
	r.recordMajority(p.Schedule)
	r.noteExitAdvice()
}

// recordMajority records what is left to judge of the scenes that waited for a bare majority.
func (r *run) recordMajority(planned nemesis.Schedule) {
	// Such a fault ends when the majority serves, or when the run is stopped. Only one that has lasted longer than the
	// store may take can show a broken promise.
	r.outcome.Expect = slices.DeleteFunc(slices.Clone(r.outcome.Expect), func(e nemesis.StepExpectation) bool {
		return planned[e.Step-1].Scene != "" && !r.injector.Outlasted(e.Step, e.Within())
	})

	if warning := r.injector.UnservedMajority(); warning != "" && r.test.CanTestMajority() {
		r.note(record.WarningNote, warning)
	}
}

// noteExitAdvice passes on the runtime's advice if a node may have exited for lack of a file of its program. A node
// may miss one only after its start, as when it has no readiness check, or loads the file for its first request.
func (r *run) noteExitAdvice() {
	adviser, err := cluster.As[traits.ExitAdviser](r.cluster)
	if err != nil {
		return
	}

	// The program of a node that has served is complete. So is that of a node that cannot come back from a fault while
	// the store has served: all that differs from the first start is its data.
	mayLackFile := func(exit cluster.ExitError) bool {
		_, hasServed := r.successes.byNode[exit.Node]
		_, isRestarting, _ := r.injector.Restarting(exit.Node)
		storeHasServed := r.loop.Counts().OK > 0 && slices.Contains(r.clientNodes, exit.Node)
		return !hasServed && !(isRestarting && storeHasServed)
	}
	if !slices.ContainsFunc(r.outcome.notes, func(n record.Note) bool { return slices.ContainsFunc(n.Exits, mayLackFile) }) {
		return
	}
	if advice := adviser.ExitAdvice(); advice != "" {
		r.note(record.WarningNote, advice)
	}
}

// releaseCluster removes the cluster, or leaves it running if r.detach is set and the cluster supports that.
func (r *run) releaseCluster(c cluster.Cluster) error {
	detacher, err := cluster.As[cluster.Detacher](c)
	if !r.detach || r.outcome.FullDisk != "" || err != nil {
		return c.Close()
	}
	r.outcome.Kept, err = detacher.Detach()
	return err
}

// collectLogs copies the logs that the runtime has not already written to the run directory, and masks their
// secrets. It must be called before the nodes are removed.
func (r *run) collectLogs(dir record.Dir) error {
	c := r.cluster
	logger, err := cluster.As[cluster.Logger](c)
	if errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	// Use a fresh context, because the logs of an interrupted run are needed too.
	ctx, cancel := context.WithTimeout(context.Background(), logCopyTimeout*time.Duration(len(c.Nodes())))
	defer cancel()
	for _, n := range c.Nodes() {
		path := dir.Files().NodeLog(n)
		if _, err := os.Stat(path); err == nil {
			continue
		}
		err := output.WriteFile(path, func(w io.Writer) error {
			masked := r.secrets.NewLogWriter(w)
			return errors.Join(logger.Log(ctx, n, masked), masked.Flush())
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// saveOutcome closes the files, and writes the applied faults and the final test.json. It returns the error of [Run].
func (r *run) saveOutcome(files runFiles, failure error) error {
	// A full disk does not excuse a violation that came before it, so such a run is judged.
	if r.outcome.FullDisk != "" && r.violatedWithSpace {
		r.notef(record.ProblemNote, "this machine's disk was full: %s", r.outcome.FullDisk)
		r.outcome.FullDisk = ""
		if errors.Is(failure, ErrDiskFull) {
			failure = nil
		}
	}
	wasFull := isDiskFull(failure)

	failure = r.recordRuntimeFailure(failure)
	r.outcome.Observed = files.observed.counts
	r.outcome.Observed.MembershipChanges = max(r.outcome.Observed.MembershipChanges, countMemberChanges(r.cluster))
	r.outcome.Ended = time.Now().UTC()

	// test.json comes last, because it holds the sizes of the other files.
	failure = errors.Join(failure, files.close(), r.dir.Files().WriteSchedule(r.injector.Applied()))
	r.outcome.FileSizes = r.dir.Files().Sizes()
	failure = errors.Join(failure, r.dir.WriteTest(r.recorded()))

	if wasFull || r.outcome.FullDisk != "" {
		return fmt.Errorf("%w: %s", ErrDiskFull, cmp.Or(r.outcome.FullDisk, "no space was left for "+string(r.dir)))
	}
	return failure
}

// messagesBefore returns the messages that led up to a broken invariant, with a mark at the moment when it
// broke.
func messagesBefore(b *cluster.Broken, t record.Test) *record.Trace {
	d := record.Messages(b.Trace, b.At, t)
	first := slices.IndexFunc(d.Messages, func(m history.TraceEvent) bool { return m.At >= d.From })
	first = max(first, 0)
	d.Messages, d.Dropped = d.Messages[first:], d.Dropped+first
	d.Mark(b.Node, b.At, cmp.Or(b.Message, b.Text))
	return d
}

// saveData copies the data of real nodes, for the verdict to keep or discard.
func (r *run) saveData() {
	t := r.test
	source, err := cluster.As[nodedata.Source](r.cluster)
	isAbandoned := r.outcome.Interrupted && !r.violatedWithSpace // it may never be judged
	if err == nil && r.outcome.FullDisk == "" && !isAbandoned {
		withheld := nodedata.NewWithheld(r.secrets, t.System, r.outcome.GivenFiles)
		nodedata.Save(string(r.dir), source, t.Nodes, withheld)
	}
}
