package declared

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file decides whether an unexpected result is a mistake in the description, or may be a bug in the store.

// blame reports the unexpected result of op on a healthy node, unless it may follow from an earlier one. symptom
// continues a sentence that names the operation, and hint goes on to say how to mend the description.
func (t *Trial) blame(ctx context.Context, client cluster.Client, o *triedObject, op history.Op, symptom, hint string) {
	what := fmt.Sprint(o.object, " ", op.In.F)
	mayFollow := o.firstWrongFunc != "" && (op.Outcome != history.Unknown || t.repeatsLastProblem())
	o.firstWrongFunc = cmp.Or(o.firstWrongFunc, op.In.F)
	if t.reported[what] {
		return
	}
	if mayFollow {
		t.logRemark("NOTE: this is unexpected, but may only follow from the mistake in %s", o.firstWrongFunc)
		return
	}
	t.reported[what] = true
	t.lastProblem = t.finalExchange()
	exchange := t.quoteFinalExchange()
	if cause := t.otherCause(ctx, client, o, op); cause != "" {
		t.reportSuspicion("%s%s%s. Unless %s", what, symptom, exchange, cause)
		return
	}
	t.reportProblem("%s%s%s", what, symptom, hint)
}

// otherCause returns "" if the unexpected result of op points at the description. If it may well be the store's fault,
// otherCause returns a clause that names the other possible cause.
func (t *Trial) otherCause(ctx context.Context, client cluster.Client, o *triedObject, op history.Op) string {
	f := op.In.F
	hasWorked := slices.Contains(o.worked, f)
	last := t.finalExchange()
	isServerError := last.response != nil && last.response.status >= http.StatusInternalServerError
	switch {
	case op.Outcome != history.OK:
		if hasWorked && (last.unanswered || isServerError) {
			return "the request is wrong only for this state or value"
		}
	case t.valueProposal(o, f) != "":
	case f == history.CAS:
		if t.readConfirms(ctx, client, o, op) {
			return "the request does not carry the expected value in the form that the store compares"
		}
	case f.Tells() && op.Out.Value == history.Absent:
		return "it reads a different location than was written, such as a wrong path, or the rule for this answer " +
			"or for that of the change is wrong"
	case f.Tells() && hasWorked:
		return "the rule for this answer, or the request or rule of the last change, is wrong"
	}
	return ""
}

// readConfirms reports whether the store really took the wrong decision that a compare-and-set reported. If so, the
// rules have understood its answer.
func (t *Trial) readConfirms(ctx context.Context, client cluster.Client, o *triedObject, cas history.Op) bool {
	decidedRightly := cas.Out.Swapped == o.changes(cas.In)
	if decidedRightly || !slices.Contains(t.sys.Functions(o.object), history.Read) {
		return false
	}
	out, err := t.invoke(ctx, client, o.object, history.Input{F: history.Read, Key: o.key}, healthyTimeout)
	holdsNewValue := out.Value == cas.In.Value
	return err == nil && holdsNewValue == cas.Out.Swapped
}

// reportImpossibleAnswer reports an operation that succeeded although its node is in the given state, "paused" or
// "stopped". That is no mistake for a client program, which may turn to any node.
func (t *Trial) reportImpossibleAnswer(o history.Object, f history.Func, state string) {
	if t.d.Program != nil && len(t.cluster.Nodes()) > 1 {
		t.logRemark("NOTE: ok is right only if the client program got its answer from another node")
		return
	}
	t.reportProblem("%s %s: a %s node answered ok: is that the node that was asked?", o, f, state)
}
