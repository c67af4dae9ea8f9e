package declared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/history"
)

// This file holds the parts of a Trial that wait: for the store to serve, and for a copy to catch up. Waiting
// tells a slow or faulty store from a mistake in its description.

const (
	// briefTimeout limits a wait that a mistake in the description would only prolong.
	briefTimeout = 3 * time.Second
	// refusalsMax is how often in a row a node must refuse, while another serves, to count as a follower that
	// serves nobody.
	refusalsMax = 4
	// A wait is announced within briefTimeout, and again after each noticeInterval.
	noticeInterval = 10 * time.Second
)

// recoveryTime is how long the nodes may take to elect a leader or to start responding.
func (t *Trial) recoveryTime() time.Duration {
	return cmp.Or(t.d.Times.Recover.Duration, settleTimeout)
}

// poll calls done until it returns true. It gives up after the given time, or if ctx ends or a node exits. Of
// what done logs, it shows only the first attempt and the last.
func (t *Trial) poll(ctx context.Context, within time.Duration, done func() bool) bool {
	w, end := t.w, time.Now().Add(min(within, t.recoveryTime()))
	for attempt := 1; ; attempt++ {
		var log strings.Builder
		if attempt > 1 {
			t.w = &log
		}
		ok := done()
		t.w = w
		if ok || t.reportExits(ctx) || time.Now().After(end) || ctx.Err() != nil {
			if log.Len() > 0 {
				fmt.Fprintf(w, "  attempt %d:\n%s", attempt, &log)
			}
			return ok
		}
		time.Sleep(settleInterval)
	}
}

// await polls for the store's time to recover. If that takes long, it says what it waits for: goal returns a phrase
// such as "n1 to serve".
func (t *Trial) await(ctx context.Context, goal func() string, done func() bool) bool {
	next := time.Now().Add(min(briefTimeout, max(t.recoveryTime()/2, time.Second)))
	return t.poll(ctx, t.recoveryTime(), func() bool {
		ok := done()
		if !ok && time.Now().After(next) {
			next = time.Now().Add(noticeInterval)
			t.logTo(t.out, fmt.Sprintf("  waiting up to %v for %s", t.recoveryTime(), goal()))
		}
		return ok
	})
}

// awaitFirstAnswer is like await, for the first request to a store that may still be starting. Once such a wait has
// been in vain, it makes only one attempt, because the store has had its time.
func (t *Trial) awaitFirstAnswer(ctx context.Context, goal func() string, done func() bool) {
	if t.waitedInVain {
		done()
		return
	}
	t.waitedInVain = !t.await(ctx, goal, done)
}

// reportExits stops the trial if a node has exited, and shows the node's log. It reports whether the trial is
// stopped. Call it only while every node should run. A failure of the runtime stops the trial too.
func (t *Trial) reportExits(ctx context.Context) bool {
	t.stopped = t.stopped || t.runtimeFailure() != nil
	witness, err := cluster.As[traits.ExitReporter](t.cluster)
	if err != nil || t.stopped {
		return t.stopped
	}
	var exited []history.NodeID
	for _, n := range t.survivors(t.cluster.Nodes()) {
		if exit := witness.Exited(ctx, n); exit != nil && ctx.Err() == nil {
			exited = append(exited, n)
			for line := range strings.Lines(fmt.Sprintf("%s: %v", n, exit)) {
				t.logf("    %s", trimNewline(line))
			}
		}
	}
	if len(exited) > 0 {
		if adviser, err := cluster.As[traits.ExitAdviser](t.cluster); err == nil && adviser.ExitAdvice() != "" {
			t.logf("    %s", adviser.ExitAdvice())
		}
		t.reportNoRecovery("%s exited, although nothing stopped it: see its log above. Unless its arguments are wrong",
			joinNames(exited))
		t.stopped = true
	}
	return t.stopped
}

// runtimeFailure returns the failure of a part of the runtime, for which neither the description nor the store is to
// blame, or nil.
func (t *Trial) runtimeFailure() error {
	runtime, err := cluster.As[traits.FailureReporter](t.cluster)
	if err != nil {
		return nil
	}
	return runtime.RuntimeFailure()
}

// reportStartError stops the trial if err says that the client program failed to start, and reports whether so.
//
// After a crash, such an error is left to the caller's retries. The program has started before, and may only have found
// no leader to connect to.
func (t *Trial) reportStartError(err error) bool {
	startErr, ok := errors.AsType[*startError](err)
	if !ok || t.hasCrashed {
		return false
	}
	t.reportProblem("program: %v", startErr.cause)
	t.stopped = true
	return true
}

// tryFirstChange is like tryChange, but gives a client program as long for its first answer as a run does. It sets
// t.warmUp from the time that the program took.
func (t *Trial) tryFirstChange(ctx context.Context, at cluster.Node) error {
	hasRealProgram := t.d.Program != nil && t.o.StartProgram == nil
	if !hasRealProgram || t.hasChanged {
		return t.tryChange(ctx, at)
	}

	// The first attempt is short, because a store that is still starting may lose the request.
	began := time.Now()
	err := t.tryChange(ctx, at)
	if _, isSilent := errors.AsType[programSilence](err); isSilent && !t.reportExits(ctx) {
		t.logTo(t.out, fmt.Sprintf("  waiting up to %v for the client program's first answer", traits.ProgramStartTimeout))
		began = time.Now()
		err = t.tryChangeWithin(ctx, at, traits.ProgramStartTimeout)
	}

	if _, isSilent := errors.AsType[programSilence](err); !isSilent {
		t.warmUp = time.Since(began)
	}
	return err
}

// awaitService waits until t.at accepts a change. If that node keeps refusing while another one serves, as a
// follower may, the trial moves on to the other node. If the store never serves, the trial stops.
func (t *Trial) awaitService(ctx context.Context) {
	if t.stopped {
		return
	}
	try := t.tryFirstChange
	began, refusals := time.Now(), 0
	var server history.NodeID
	var answer string
	var err error
	var isUnavailable bool
	goal := func() string { return fmt.Sprintf("%s to accept a change%s", t.at.ID, answer) }
	t.awaitFirstAnswer(ctx, goal, func() bool {
		err = try(ctx, t.at)
		try = t.tryChange

		answer, isUnavailable = t.quoteFinalExchange(), t.looksUnavailable(err)
		if asked := t.finalExchange().Node; err == nil && asked != "" && !t.d.asksLeader() {
			t.at = t.inner().node(asked) // a not-leader rule may have led to another node, whose faults matter more
		}
		if err == nil || t.reportStartError(err) {
			refusals = 0
			return true
		}
		_, isUnclear := errors.AsType[*unclearError](err)
		mayBeMistake := isUnclear && !isUnavailable
		server = t.findOtherServer(ctx, err)
		if refusals++; server == "" {
			refusals = 0
		}
		return refusals == refusalsMax || server == "" && mayBeMistake && time.Since(began) > briefTimeout
	})

	switch {
	case refusals > 0:
		t.moveTo(ctx, server)
	case isUnavailable && !t.hasChanged:
		t.reportNoService(ctx, err, answer)
	}
}

// looksUnavailable reports whether err, the error of the latest operation, is one that a store gives while it cannot
// serve. Any other error points at the description.
func (t *Trial) looksUnavailable(err error) bool {
	_, isUnclear := errors.AsType[*unclearError](err)
	answer := t.finalExchange().response
	switch {
	case err == nil:
		return false
	case errors.Is(err, cluster.ErrNotLeader) || errors.Is(err, context.DeadlineExceeded):
		return true
	case answer == nil:
		return !isUnclear && !errors.Is(err, cluster.ErrClientFailed)
	case isUnclear:
		isServerError := answer.status >= http.StatusInternalServerError && answer.status != http.StatusNotImplemented
		return isServerError || answer.code == "UNAVAILABLE"
	}
	_, looksGood := conditionsOf(*answer)
	return !looksGood
}

// reportNoService stops the trial, because the store has accepted no change in all its time to start. err and answer
// describe the last attempt. No rule is blamed, since none has had a healthy answer to classify.
func (t *Trial) reportNoService(ctx context.Context, err error, answer string) {
	symptom, cause := "no write succeeded", "the request, its port or its protocol is wrong"
	switch {
	case errors.Is(err, cluster.ErrNotLeader):
		symptom, cause = "no node leads", "not-leader is also said of the leader's answer"
	case t.d.Program != nil:
		cause = "the client program does not reach them, or buffers its answers"
	}

	t.quoteLogs(ctx)
	t.reportSuspicion("the cluster never served: %s%s. See the nodes' logs. %s, the nodes' arguments do not join them "+
		"into one cluster, or %s", symptom, cmp.Or(answer, ": "+err.Error()), t.unlessSlow(), cause)
	t.stopped = true
}

// otherNodes returns the surviving nodes that serve clients, except for t.at.
func (t *Trial) otherNodes() []history.NodeID {
	return slices.DeleteFunc(t.survivors(cluster.RolesOf(t.cluster).ClientNodes()),
		func(n history.NodeID) bool { return n == t.at.ID })
}

// findOtherServer returns another node that accepts a change, if t.at has refused the latest operation with err.
// Otherwise, or if there is none, it returns "".
func (t *Trial) findOtherServer(ctx context.Context, err error) history.NodeID {
	if !t.isRefusal(err) || t.d.asksLeader() {
		return ""
	}
	return t.findServer(ctx, healthyTimeout)
}

// findServer returns a node other than t.at that accepts a change within the given time, or "".
func (t *Trial) findServer(ctx context.Context, within time.Duration) history.NodeID {
	for _, n := range t.otherNodes() {
		if t.tryChangeWithin(ctx, t.inner().node(n), within) == nil {
			return n
		}
	}
	return ""
}

// isRefusal reports whether err, the error of the latest operation, came from an answer.
func (t *Trial) isRefusal(err error) bool {
	_, isUnclear := errors.AsType[*unclearError](err)
	return isUnclear || err != nil && len(t.exchanges) > 0 && !t.finalExchange().unanswered
}

// moveTo lets the trial go on with the node server, unless t.at accepts a change after all.
func (t *Trial) moveTo(ctx context.Context, server history.NodeID) {
	if t.tryChange(ctx, t.at) == nil {
		return
	}
	t.noteRefusal(t.at.ID, server)
	t.at = t.inner().node(server)
}

// readBack repeats a read after a crash until it succeeds. The election may outlast [Trial.awaitService], so it too
// moves on from a node that keeps refusing while another one serves.
func (t *Trial) readBack(ctx context.Context, o history.Object, in history.Input) (op history.Op, err error) {
	op.In = in
	refusals := 0
	goal := func() string { return fmt.Sprintf("the %s %s to succeed again", o, in.F) }
	t.awaitFirstAnswer(ctx, goal, func() bool {
		client := t.sys.Open(t.at, o)
		op.Out, err = t.invoke(ctx, client, o, in, healthyTimeout)
		_ = client.Close() // no request is in flight
		if op.Outcome = cluster.OutcomeOf(err); err == nil {
			return true
		}

		server := t.findOtherServer(ctx, err)
		if refusals++; server == "" {
			refusals = 0
		}
		if refusals == refusalsMax {
			refusals = 0
			t.moveTo(ctx, server)
		}
		return false
	})
	return op, err
}

// tryChange sends a node the first change that the description knows, with a new key, and logs nothing.
func (t *Trial) tryChange(ctx context.Context, at cluster.Node) error {
	return t.tryChangeWithin(ctx, at, healthyTimeout)
}

func (t *Trial) tryChangeWithin(ctx context.Context, at cluster.Node, within time.Duration) error {
	for _, s := range scripts {
		for _, step := range s.steps {
			if step.ReadOnly() || !slices.Contains(t.sys.Functions(s.object), step.F) || !step.needsNoHistory() {
				continue
			}
			w := t.w
			t.w = io.Discard
			t.probes++
			step.Key = fmt.Sprintf("probe%d", t.probes)
			if step.F == history.Txn { // keep away from the rows of the script
				step.Value = history.Transaction(writeTo(step.Key, "1"))
			}
			client := t.sys.Open(at, s.object)
			_, err := t.invoke(ctx, client, s.object, step.Input, within)
			_ = client.Close() // no request is in flight
			t.w = w
			return err
		}
	}
	return nil
}

// needsNoHistory reports whether the step should succeed on a new key, and changes no other.
func (s scriptStep) needsNoHistory() bool {
	return slices.Contains([]history.Func{
		history.Write, history.Add, history.Append, history.Enqueue, history.Acquire, history.Generate, history.Txn,
	}, s.F)
}

// catchesUp repeats a read whose result was wrong, and reports whether the right result follows. Then the
// description reads the right place, and the first result was stale.
func (t *Trial) catchesUp(
	ctx context.Context, client cluster.Client, o *triedObject, in history.Input, within time.Duration,
) bool {
	if !in.F.Looks() || o.firstWrongFunc != "" {
		return false
	}
	w, exchanges := t.w, t.exchanges
	defer func() { t.exchanges = exchanges }()
	return t.poll(ctx, within, func() bool {
		t.w = io.Discard
		out, err := t.invoke(ctx, client, o.object, in, healthyTimeout)
		t.w = w
		return err == nil && o.accept(history.Op{In: in, Out: out, Outcome: history.OK}) == ""
	})
}

// reportStale reports a read that was wrong at first and right a moment later. what names the read.
func (t *Trial) reportStale(what, why string) {
	promise := t.d.Promise
	if promise.Consistency.text != "linearizable" || promise.Reads.text == "stale" {
		t.logRemark("NOTE: this result was stale, which the store's promise may allow")
		return
	}
	if !t.reported[what] {
		t.reported[what] = true
		t.reportSuspicion("%s was stale: %s, and a moment later the same request gave the right result. "+
			"Unless the request asks for a stale or cached read", what, why)
	}
}
