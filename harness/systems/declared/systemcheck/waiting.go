package systemcheck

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
	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/harness/systems/declared/program"
	"senkei/history"
)

// This file holds the parts of a Validation that wait: for the store to serve, and for a copy to catch up. Waiting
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
func (v *Validation) recoveryTime() time.Duration {
	return cmp.Or(v.d.Times.Recover.Duration, settleTimeout)
}

// poll calls done until it returns true. It gives up after the given time, or if ctx ends or a node exits. Of
// what done logs, it shows only the first attempt and the last.
func (v *Validation) poll(ctx context.Context, within time.Duration, done func() bool) bool {
	w, end := v.w, time.Now().Add(min(within, v.recoveryTime()))
	for attempt := 1; ; attempt++ {
		var log strings.Builder
		if attempt > 1 {
			v.w = &log
		}
		ok := done()
		v.w = w
		if ok || v.reportExits(ctx) || time.Now().After(end) || ctx.Err() != nil {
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
func (v *Validation) await(ctx context.Context, goal func() string, done func() bool) bool {
	next := time.Now().Add(min(briefTimeout, max(v.recoveryTime()/2, time.Second)))
	return v.poll(ctx, v.recoveryTime(), func() bool {
		ok := done()
		if !ok && time.Now().After(next) {
			next = time.Now().Add(noticeInterval)
			v.logTo(v.out, fmt.Sprintf("  waiting up to %v for %s", v.recoveryTime(), goal()))
		}
		return ok
	})
}

// awaitFirstAnswer is like await, for the first request to a store that may still be starting. Once such a wait has
// been in vain, it makes only one attempt, because the store has had its time.
func (v *Validation) awaitFirstAnswer(ctx context.Context, goal func() string, done func() bool) {
	if v.waitedInVain {
		done()
		return
	}
	v.waitedInVain = !v.await(ctx, goal, done)
}

// reportExits stops the validation if a node has exited, and shows the node's log. It reports whether the validation is
// stopped. Call it only while every node should run. A failure of the runtime stops the validation too.
func (v *Validation) reportExits(ctx context.Context) bool {
	v.stopped = v.stopped || v.runtimeFailure() != nil
	witness, err := cluster.As[traits.ExitReporter](v.cluster)
	if err != nil || v.stopped {
		return v.stopped
	}
	var exited []history.NodeID
	for _, n := range v.survivors(v.cluster.Nodes()) {
		if exit := witness.Exited(ctx, n); exit != nil && ctx.Err() == nil {
			exited = append(exited, n)
			for line := range strings.Lines(fmt.Sprintf("%s: %v", n, exit)) {
				v.logf("    %s", description.TrimNewline(line))
			}
		}
	}
	if len(exited) > 0 {
		if adviser, err := cluster.As[traits.ExitAdviser](v.cluster); err == nil && adviser.ExitAdvice() != "" {
			v.logf("    %s", adviser.ExitAdvice())
		}
		v.reportNoRecovery("%s exited, although nothing stopped it: see its log above. Unless its arguments are wrong",
			description.JoinNames(exited))
		v.stopped = true
	}
	return v.stopped
}

// runtimeFailure returns the failure of a part of the runtime, for which neither the description nor the store is to
// blame, or nil.
func (v *Validation) runtimeFailure() error {
	runtime, err := cluster.As[traits.FailureReporter](v.cluster)
	if err != nil {
		return nil
	}
	return runtime.RuntimeFailure()
}

// reportStartError stops the validation if err says that the client program failed to start, and reports whether so.
//
// After a crash, such an error is left to the caller's retries. The program has started before, and may only have found
// no leader to connect to.
func (v *Validation) reportStartError(err error) bool {
	startErr, ok := errors.AsType[*declared.StartError](err)
	if !ok || v.hasCrashed {
		return false
	}
	v.reportProblem("program: %v", startErr.Cause)
	v.stopped = true
	return true
}

// tryFirstChange is like tryChange, but gives a client program as long for its first answer as a run does. It sets
// v.warmUp from the time that the program took.
func (v *Validation) tryFirstChange(ctx context.Context, at cluster.Node) error {
	hasRealProgram := v.d.Program != nil && v.o.StartProgram == nil
	if !hasRealProgram || v.hasChanged {
		return v.tryChange(ctx, at)
	}

	// The first attempt is short, because a store that is still starting may lose the request.
	began := time.Now()
	err := v.tryChange(ctx, at)
	if _, isSilent := errors.AsType[program.SilenceError](err); isSilent && !v.reportExits(ctx) {
		v.logTo(v.out, fmt.Sprintf("  waiting up to %v for the client program's first answer", traits.ProgramStartTimeout))
		began = time.Now()
		err = v.tryChangeWithin(ctx, at, traits.ProgramStartTimeout)
	}

	if _, isSilent := errors.AsType[program.SilenceError](err); !isSilent {
		v.warmUp = time.Since(began)
	}
	return err
}

// awaitService waits until v.at accepts a change. If that node keeps refusing while another one serves, as a
// follower may, the validation moves on to the other node. If the store never serves, the validation stops.
func (v *Validation) awaitService(ctx context.Context) {
	if v.stopped {
		return
	}
	try := v.tryFirstChange
	began, refusals := time.Now(), 0
	var server history.NodeID
	var answer string
	var err error
	var isUnavailable bool
	goal := func() string { return fmt.Sprintf("%s to accept a change%s", v.at.ID, answer) }
	v.awaitFirstAnswer(ctx, goal, func() bool {
		err = try(ctx, v.at)
		try = v.tryChange

		answer, isUnavailable = v.quoteFinalExchange(), v.looksUnavailable(err)
		if asked := v.finalExchange().Node; err == nil && asked != "" && !v.d.AsksLeader() {
			v.at = v.inner().Node(asked) // a not-leader rule may have led to another node, whose faults matter more
		}
		if err == nil || v.reportStartError(err) {
			refusals = 0
			return true
		}
		_, isUnclear := errors.AsType[*protocol.UnclearError](err)
		mayBeMistake := isUnclear && !isUnavailable
		server = v.findOtherServer(ctx, err)
		if refusals++; server == "" {
			refusals = 0
		}
		return refusals == refusalsMax || server == "" && mayBeMistake && time.Since(began) > briefTimeout
	})

	switch {
	case refusals > 0:
		v.moveTo(ctx, server)
	case isUnavailable && !v.hasChanged:
		v.reportNoService(ctx, err, answer)
	}
}

// looksUnavailable reports whether err, the error of the latest operation, is one that a store gives while it cannot
// serve. Any other error points at the description.
func (v *Validation) looksUnavailable(err error) bool {
	_, isUnclear := errors.AsType[*protocol.UnclearError](err)
	answer := v.finalExchange().Response
	switch {
	case err == nil:
		return false
	case errors.Is(err, cluster.ErrNotLeader) || errors.Is(err, context.DeadlineExceeded):
		return true
	case answer == nil:
		return !isUnclear && !errors.Is(err, cluster.ErrClientFailed)
	case isUnclear:
		isServerError := answer.Status >= http.StatusInternalServerError && answer.Status != http.StatusNotImplemented
		return isServerError || answer.Code == "UNAVAILABLE"
	}
	_, looksGood := description.ConditionsOf(*answer)
	return !looksGood
}

// reportNoService stops the validation, because the store has accepted no change in all its time to start. err and answer
// describe the last attempt. No rule is blamed, since none has had a healthy answer to classify.
func (v *Validation) reportNoService(ctx context.Context, err error, answer string) {
	symptom, cause := "no write succeeded", "the request, its port or its protocol is wrong"
	switch {
	case errors.Is(err, cluster.ErrNotLeader):
		symptom, cause = "no node leads", "not-leader is also said of the leader's answer"
	case v.d.Program != nil:
		cause = "the client program does not reach them, or buffers its answers"
	}

	v.quoteLogs(ctx)
	v.reportSuspicion("the cluster never served: %s%s. See the nodes' logs. %s, the nodes' arguments do not join them "+
		"into one cluster, or %s", symptom, cmp.Or(answer, ": "+err.Error()), v.unlessSlow(), cause)
	v.stopped = true
}

// otherNodes returns the surviving nodes that serve clients, except for v.at.
func (v *Validation) otherNodes() []history.NodeID {
	return slices.DeleteFunc(v.survivors(cluster.RolesOf(v.cluster).ClientNodes()),
		func(n history.NodeID) bool { return n == v.at.ID })
}

// findOtherServer returns another node that accepts a change, if v.at has refused the latest operation with err.
// Otherwise, or if there is none, it returns "".
func (v *Validation) findOtherServer(ctx context.Context, err error) history.NodeID {
	if !v.isRefusal(err) || v.d.AsksLeader() {
		return ""
	}
	return v.findServer(ctx, healthyTimeout)
}

// findServer returns a node other than v.at that accepts a change within the given time, or "".
func (v *Validation) findServer(ctx context.Context, within time.Duration) history.NodeID {
	for _, n := range v.otherNodes() {
		if v.tryChangeWithin(ctx, v.inner().Node(n), within) == nil {
			return n
		}
	}
	return ""
}

// isRefusal reports whether err, the error of the latest operation, came from an answer.
func (v *Validation) isRefusal(err error) bool {
	_, isUnclear := errors.AsType[*protocol.UnclearError](err)
	return isUnclear || err != nil && len(v.exchanges) > 0 && !v.finalExchange().Unanswered
}

// moveTo lets the validation go on with the node server, unless v.at accepts a change after all.
func (v *Validation) moveTo(ctx context.Context, server history.NodeID) {
	if v.tryChange(ctx, v.at) == nil {
		return
	}
	v.noteRefusal(v.at.ID, server)
	v.at = v.inner().Node(server)
}

// readBack repeats a read after a crash until it succeeds. The election may outlast [Validation.awaitService], so it too
// moves on from a node that keeps refusing while another one serves.
func (v *Validation) readBack(ctx context.Context, o history.Object, in history.Input) (op history.Op, err error) {
	op.In = in
	refusals := 0
	goal := func() string { return fmt.Sprintf("the %s %s to succeed again", o, in.F) }
	v.awaitFirstAnswer(ctx, goal, func() bool {
		client := v.sys.Open(v.at, o)
		op.Out, err = v.invoke(ctx, client, o, in, healthyTimeout)
		_ = client.Close() // no request is in flight
		if op.Outcome = cluster.OutcomeOf(err); err == nil {
			return true
		}

		server := v.findOtherServer(ctx, err)
		if refusals++; server == "" {
			refusals = 0
		}
		if refusals == refusalsMax {
			refusals = 0
			v.moveTo(ctx, server)
		}
		return false
	})
	return op, err
}

// tryChange sends a node the first change that the description knows, with a new key, and logs nothing.
func (v *Validation) tryChange(ctx context.Context, at cluster.Node) error {
	return v.tryChangeWithin(ctx, at, healthyTimeout)
}

func (v *Validation) tryChangeWithin(ctx context.Context, at cluster.Node, within time.Duration) error {
	for _, s := range scripts {
		for _, step := range s.steps {
			if step.ReadOnly() || !slices.Contains(v.sys.Functions(s.object), step.F) || !step.needsNoHistory() {
				continue
			}
			w := v.w
			v.w = io.Discard
			v.probes++
			step.Key = fmt.Sprintf("probe%d", v.probes)
			if step.F == history.Txn { // keep away from the rows of the script
				step.Value = history.Transaction(writeTo(step.Key, "1"))
			}
			client := v.sys.Open(at, s.object)
			_, err := v.invoke(ctx, client, s.object, step.Input, within)
			_ = client.Close() // no request is in flight
			v.w = w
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
func (v *Validation) catchesUp(
	ctx context.Context, client cluster.Client, o *triedObject, in history.Input, within time.Duration,
) bool {
	if !in.F.IsRead() || o.firstWrongFunc != "" {
		return false
	}
	w, exchanges := v.w, v.exchanges
	defer func() { v.exchanges = exchanges }()
	return v.poll(ctx, within, func() bool {
		v.w = io.Discard
		out, err := v.invoke(ctx, client, o.object, in, healthyTimeout)
		v.w = w
		return err == nil && o.accept(history.Op{In: in, Out: out, Outcome: history.OK}) == ""
	})
}

// reportStale reports a read that was wrong at first and right a moment later. what names the read.
func (v *Validation) reportStale(what, why string) {
	promise := v.d.Promise
	if promise.Consistency.String() != "linearizable" || promise.Reads.String() == "stale" {
		v.logRemark("NOTE: this result was stale, which the store's promise may allow")
		return
	}
	if !v.reported[what] {
		v.reported[what] = true
		v.reportSuspicion("%s was stale: %s, and a moment later the same request gave the right result. "+
			"Unless the request asks for a stale or cached read", what, why)
	}
}
