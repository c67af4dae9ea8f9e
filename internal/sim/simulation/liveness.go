package simulation

import (
	"fmt"
	"slices"
	"time"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file implements the last phase of a simulated run, which checks liveness. In this phase we heal a
// majority of the nodes, and require them to recover without the help of the others.
//
// To avoid false alarms, a failure to recover may be reported only if Raft guarantees that the majority can
// recover.

// runLivenessPhase picks a majority of the nodes, ends their faults, and cuts off the rest. It then waits for
// the majority to recover. It returns a description of the liveness failure, or "".
func (r *runner) runLivenessPhase() (stuck string) {
	r.loop.Issue(nil)
	r.endFaults()
	// Wait for pending administrative requests, such as membership changes. Each of them is answered or times
	// out within twice the request timeout.
	r.poll(r.plan.Safety+2*r.plan.Settings.RequestTimeout, func() bool { return !r.world.Changing() })
	majority, certain := r.world.Majority(r.plan.Order)
	if err := r.world.Settle(majority); err != nil {
		return err.Error()
	}
	if certain {
		return r.awaitRecovery(majority)
	}
	return r.awaitUncertainRecovery(majority)
}

// awaitUncertainRecovery is the liveness check for a run that lost disks during a membership change. Raft does
// not promise recovery in that case, because a node may still use an old member list, and need votes from
// members that are gone.
//
// Usually the nodes recover anyway. So if they manage to agree on a leader, and are a majority of its members,
// they get the usual check, awaitRecovery. Otherwise the run is counted in Counts.Unsettled and does not fail.
func (r *runner) awaitUncertainRecovery(majority []history.NodeID) (stuck string) {
	// For this kind of run, the hash that identifies the run is taken here, before we wait for recovery. Saved
	// failure.json files contain hashes that were taken at this moment, so moving this line would make their
	// replays mismatch. The early hash is as good as a later one, because the simulation is deterministic.
	r.hash = r.world.Hash()
	r.poll(r.world.Now()+r.plan.Liveness, func() bool { return r.hasConverged(majority) })
	// Agreeing on a leader is not enough. To serve requests, the healed nodes must be a majority of the member
	// list that this leader uses, and that list may be an old one.
	if r.hasConverged(majority) && r.world.LeadsMajority(majority) {
		return r.awaitRecovery(majority)
	}
	r.counts.Unsettled++
	return ""
}

func (r *runner) hasConverged(majority []history.NodeID) bool {
	return r.loop.Open() == 0 && r.world.Disagreement(majority) == ""
}

// awaitRecovery checks that the given nodes, whose faults have ended, become a working cluster again. They must
// agree on a leader and its log, answer the final reads and accept a write. Plan.Liveness is the time limit for
// all of this together. The result describes the failure, or is "" if the nodes recover.
func (r *runner) awaitRecovery(majority []history.NodeID) (stuck string) {
	end := r.world.Now() + r.plan.Liveness
	r.poll(end, func() bool { return r.hasConverged(majority) })
	if !r.hasConverged(majority) {
		return r.describeStall(majority, "agree on a leader and its log")
	}
	members := r.world.Members(majority)
	r.loop.Enlist(len(members), history.Readers, members)
	r.loop.Issue(finalReads(r.plan.Final, len(members)))
	r.poll(end, r.loop.Exhausted)
	if !r.loop.Exhausted() {
		return r.describeStall(majority, "answer the final reads")
	}
	written := false
	r.world.Write(r.plan.Liveness, func(err error) { written = err == nil })
	r.poll(end, func() bool { return written && r.hasConverged(majority) && r.world.LeasesOver() })
	switch {
	case !written:
		return r.describeStall(majority, "accept a write")
	case !r.hasConverged(majority):
		return r.describeStall(majority, "agree after the final reads")
	}
	return ""
}

// recoveryPollInterval is the polling interval of the liveness phase.
const recoveryPollInterval = 50 * time.Millisecond

// poll advances the run until done returns true, or until the virtual time reaches "end".
func (r *runner) poll(end time.Duration, done func() bool) {
	for r.world.Now() < end && !done() && !r.shouldStop() {
		r.advanceTo(min(end, r.world.Now()+recoveryPollInterval))
	}
}

func (r *runner) describeStall(majority []history.NodeID, what string) string {
	why := r.world.Disagreement(majority)
	if why == "" {
		why = r.describeUnservedClients()
	}
	return fmt.Sprintf("%s did not %s within %s after all their faults had ended: %s",
		textfmt.Enumerate(majority), what, textfmt.Duration(r.plan.Liveness), why)
}

// describeUnservedClients explains a liveness failure in which the nodes agree with each other but do not
// serve clients.
func (r *runner) describeUnservedClients() string {
	if open := r.loop.Open(); open > 0 && r.loop.Counts().OK > 0 {
		return textfmt.Count(open, "operation") + " never ended"
	}
	for _, op := range slices.Backward(r.recorder.History(r.world.Now()).Ops) {
		if op.Err == "" {
			continue
		}
		latest := fmt.Sprintf("the latest that ended, %s at %s, ended with %q", op.In, op.Node, op.Err)
		if r.loop.Counts().OK > 0 {
			return latest
		}
		return fmt.Sprintf("in the whole run, no operation was carried out; %s. Does the node reply to requests?",
			latest)
	}
	return "they agree on a leader and its log"
}
