package runner

import (
	"context"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/workloads"
)

// This file runs the last phase of a test, which reads every key after all faults are healed. These reads
// reveal writes that were lost.

const (
	// finalReadsTimeout is how long the final reads may continue without a success. Their total duration is
	// not bounded, because it depends on the number of keys.
	finalReadsTimeout = time.Minute
	// perNodeReadTimeout bounds the time that readFromEachNode spends issuing reads to one node.
	perNodeReadTimeout = 10 * time.Second
	// followerReadsMax is how often it asks a node that need not serve reads, and has served none of these.
	followerReadsMax = 20
	// The store has a deadline for recovering from the faults. If the reads at the end of the run all fail, we
	// keep retrying them until finalReadsMargin after that deadline, to be certain that the store missed it.
	finalReadsMargin = 2 * time.Second
	// finalReadsPause comes before each repetition, because a node that is down refuses a read at once.
	finalReadsPause = 100 * time.Millisecond
	// finalReadsPauseMax is the limit to which that pause grows if only some keys cannot be read.
	finalReadsPauseMax = 4 * time.Second
)

// runFinalReads runs the reads with which the workload ends a test. If they all fail, it repeats them until
// recoveryDeadline, the time by which the store must have recovered from the faults.
func (r *run) runFinalReads(ctx context.Context, recoveryDeadline time.Duration) error {
	if r.lag != nil {
		r.lag.keepsReads = true
	}
	before, began := r.loop.Counts().OK, r.cluster.Now()
	reads := r.issue(r.phases.Final())
	// Read everything once. That may take a long time, so give up only if finalReadsTimeout passes without a
	// single success. A store that has not served since the healing gets no more than its time to recover.
	for last := -1; !r.loop.Exhausted(); {
		if r.loop.Counts().OK == last {
			cause := "they stopped succeeding"
			if last == before {
				cause = "none of them succeeded"
			}
			r.notef(record.SymptomNote, "the final reads did not end, because %s", cause)
			break
		}
		last = r.loop.Counts().OK
		until := r.cluster.Now() + finalReadsTimeout
		if last == before && followsStore(r.test) {
			until = recoveryDeadline
		}
		over := func() bool { return r.loop.Exhausted() || last == before && r.loop.Counts().OK > before }
		if err := r.drive(ctx, phaseFinalReads, until, over); err != nil {
			return err
		}
	}
	// If every read failed, try again while the store still has time to recover. Otherwise a store that
	// rejects requests quickly would fail the test before its time was up.
	for r.loop.Counts().OK == before && r.cluster.Now() < recoveryDeadline && !reads.isHopeless() {
		if err := r.wait(ctx, phaseFinalReads, min(r.cluster.Now()+finalReadsPause, recoveryDeadline)); err != nil {
			return err
		}
		r.renewClients(began)
		asked := r.loop.Counts().Total()
		reads = r.issue(r.phases.Final())
		if err := r.drive(ctx, phaseFinalReads, recoveryDeadline, r.loop.Exhausted); err != nil {
			return err
		}
		if r.loop.Counts().Total() == asked { // the workload has no final reads
			if err := r.awaitService(ctx, recoveryDeadline); err != nil {
				return err
			}
			break
		}
	}
	if reads.isHopeless() {
		r.notef(record.ProblemNote,
			"the final reads ended early, as none of the answers could be understood, and none had been before; %s",
			checker.Cause(reads.last))
	}
	return r.drainReads(ctx)
}

// awaitService resumes the main phase until an operation succeeds, or until the deadline. In a workload without final
// reads, nothing else shows that the store still serves after the faults.
func (r *run) awaitService(ctx context.Context, deadline time.Duration) error {
	if !followsStore(r.test) {
		return nil
	}
	before := r.loop.Counts().OK
	r.issue(r.phases.Main)
	return r.drive(ctx, phaseFinalReads, deadline, func() bool { return r.loop.Counts().OK > before || r.loop.Exhausted() })
}

// readFromEachNode repeats the final reads on each node. This shows whether a missing write is missing from
// one replica only, or was lost by all of them.
//
// A simulated run normally skips these reads, because the simulator inspects the replicas directly. It does
// them only if the store's guarantees allow replicas to lag.
func (r *run) readFromEachNode(ctx context.Context) error {
	if r.test.Traits().ChecksInvariants && !r.test.Guarantees().MayLag() {
		return nil
	}
	nodes := r.clientNodes
	for _, n := range nodes[:min(len(nodes), r.test.Clients)] {
		asked := r.loop.Counts().Total()
		served := r.loop.Counts().OK
		r.loop.Issue(nodeGenerator{r.phases.Final(), n})

		// In a store where only the leader serves, a follower would refuse for as long as it is asked.
		mayRefuse := r.test.MustRecover() && !r.baseline.OwesReads(n)
		over := func() bool {
			counts := r.loop.Counts()
			return r.loop.Exhausted() || mayRefuse && counts.OK == served && counts.Total()-asked >= followerReadsMax
		}
		if err := r.drive(ctx, phaseFinalReads, r.cluster.Now()+perNodeReadTimeout, over); err != nil {
			return err
		}
		if r.loop.Exhausted() && r.loop.Counts().Total() == asked {
			return nil // the workload has nothing left to read, on this node or any other
		}
		if err := r.drainReads(ctx); err != nil {
			return err
		}
	}
	return nil
}

// readRemainingKeys repeats the final reads of the keys with an acknowledged update, until some node has returned
// each. The keys that none has by the deadline are recorded in Outcome.Recovery.
func (r *run) readRemainingKeys(ctx context.Context, deadline time.Duration) (err error) {
	if !r.test.MustRecover() {
		return nil
	}
	deadline += finalReadsMargin

	// From here on, a request that gets no answer can accuse the store.
	if clients, err := cluster.As[traits.TimeoutExtender](r.cluster); err == nil {
		clients.UseFullTimeout()
	}

	r.exemptDeclinedKeys()
	unread, began := r.baseline.Unread(), r.cluster.Now()
	defer func() { // an interruption must not hide a long wait
		if waited := r.cluster.Now() - began; err != nil && waited >= r.test.RecoveryTime()/2 {
			r.notef(record.SymptomNote, "no node had returned %s for %v after the faults",
				textfmt.JoinFirst(unread, 5), waited.Round(time.Second))
		}
	}()

	for pause := finalReadsPause; len(unread) > 0 && !r.hasDownNodes(); pause = min(2*pause, finalReadsPauseMax) {
		r.renewClients(began)
		isLastRound := r.isOverdue(deadline)
		asked := r.loop.Counts().Total()
		if err := r.readOnce(ctx, r.finalReadsOf(unread), deadline); err != nil {
			return err
		}
		if r.loop.Counts().Total() == asked { // the workload has no final reads
			return nil
		}
		if isLastRound && len(r.baseline.Unread()) == len(unread) {
			if err := r.readAsNewClients(ctx, unread[0]); err != nil {
				return err
			}
		}
		r.outcome.Recovery.Rereads = history.Period{From: began, To: r.cluster.Now()}

		// A store that returns further keys is only slow, and gets more time.
		before := len(unread)
		unread = r.baseline.Unread()
		switch {
		case len(unread) < before:
		case isLastRound:
			r.outcome.Recovery.Gaps = r.baseline.UnreadGaps(r.cluster.Now())
			return nil
		default:
			if err := r.wait(ctx, phaseFinalReads, min(r.cluster.Now()+pause, deadline)); err != nil {
				return err
			}
		}
	}
	return nil
}

// readAsNewClients asks every node for the key, each time in a new session, until that node has failed once. Only then is
// it certain that no node returns the key: the earlier reads may have missed its nodes, or their sessions had expired.
func (r *run) readAsNewClients(ctx context.Context, key string) error {
	failures := func() int { return r.loop.Counts().Total() - r.loop.Counts().OK }
	for _, n := range r.clientNodes[:min(len(r.clientNodes), r.test.Clients)] {
		r.loop.AddProcesses()
		r.loop.Issue(nodeGenerator{r.finalReadsOf([]string{key}), n})

		before := failures()
		over := func() bool { return r.loop.Exhausted() || failures() > before }
		if err := r.drive(ctx, phaseFinalReads, r.cluster.Now()+finalReadsTimeout, over); err != nil {
			return err
		}
	}
	return r.drainReads(ctx)
}

// finalReadsOf returns a generator of final reads that include those of the given keys.
func (r *run) finalReadsOf(keys []string) workloads.Generator {
	if r.phases.FinalAfter == nil {
		return r.phases.Final()
	}
	reads := make([]history.Input, len(keys))
	for i, key := range keys {
		reads[i] = history.Input{F: history.Read, Key: key}
	}
	return r.phases.FinalAfter(reads)
}

// readOnce issues the requests of g until the time "until", but for at least finalReadsMargin, and waits for their end.
func (r *run) readOnce(ctx context.Context, g workloads.Generator, until time.Duration) error {
	r.loop.Issue(g)
	if err := r.drive(ctx, phaseFinalReads, max(until, r.cluster.Now()+finalReadsMargin), r.loop.Exhausted); err != nil {
		return err
	}
	return r.drainReads(ctx)
}

// drainReads issues no further operation, and waits for the open ones.
func (r *run) drainReads(ctx context.Context) error {
	r.loop.Issue(nil)
	return r.drive(ctx, phaseFinalReads, r.cluster.Now()+finalReadsTimeout, func() bool { return r.loop.Open() == 0 })
}

// nodeGenerator wraps a generator so that only the clients of one node are given operations.
type nodeGenerator struct {
	workloads.Generator
	node history.NodeID
}

func (g nodeGenerator) Next(v workloads.View) workloads.Next {
	v.Free = slices.DeleteFunc(slices.Clone(v.Free), func(c workloads.Client) bool { return c.Node != g.node })
	return g.Generator.Next(v)
}

// replyCounter wraps a generator and counts the replies that the client could not parse.
type replyCounter struct {
	workloads.Generator
	succeeded  map[history.Func]bool // kinds of operation that have succeeded in this run
	unparsed   int                   // unparsable replies, for kinds of operation not in succeeded
	last       history.Op            // the latest operation with such an unparsed reply
	others     int                   // all other completed operations
	unanswered int                   // those of the others that a client program did not answer in time
}

// Done counts the reply to op, and passes op on to the wrapped generator.
func (c *replyCounter) Done(op history.Op) {
	if op.Outcome == history.OK {
		c.succeeded[op.In.F] = true
	}
	if cluster.Marked(op, cluster.ErrMayServe) && !c.succeeded[op.In.F] {
		c.unparsed++
		c.last = op
	} else {
		c.others++
	}
	if op.EndedWith(history.ClientSilent) {
		c.unanswered++
	}
	c.Generator.Done(op)
}

// isHopeless reports whether retrying the final reads is pointless, because the client seems unable to parse the
// store's replies. We conclude that if both of these hold:
//   - every reply to the final reads was unparsable;
//   - the same kind of operation, such as a poll, never succeeded earlier in the run.
func (c *replyCounter) isHopeless() bool { return c.unparsed > 0 && c.others == 0 }

// areProgramsSilent reports whether client programs were asked, and have not answered anything in time.
func (c *replyCounter) areProgramsSilent() bool {
	return c.unanswered > 0 && c.unanswered == c.unparsed+c.others
}

// issue makes the clients take their operations from g. The returned replyCounter counts the
// unparsable replies.
func (r *run) issue(g workloads.Generator) *replyCounter {
	l := &replyCounter{Generator: g, succeeded: r.succeeded}
	r.loop.Issue(l)
	return l
}
