package systemcheck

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
func (v *Validation) blame(
	ctx context.Context, client cluster.Client, o *triedObject, op history.Op, symptom, hint string,
) {
	what := fmt.Sprint(o.object, " ", op.In.F)
	mayFollow := o.firstWrongFunc != "" && (op.Outcome != history.Unknown || v.repeatsLastProblem())
	o.firstWrongFunc = cmp.Or(o.firstWrongFunc, op.In.F)
	if v.reported[what] {
		return
	}
	if mayFollow {
		v.logRemark("NOTE: this is unexpected, but may only follow from the mistake in %s", o.firstWrongFunc)
		return
	}
	v.reported[what] = true
	v.lastProblem = v.finalExchange()
	exchange := v.quoteFinalExchange()
	if cause := v.otherCause(ctx, client, o, op); cause != "" {
		v.reportSuspicion("%s%s%s. Unless %s", what, symptom, exchange, cause)
		return
	}
	v.reportProblem("%s%s%s", what, symptom, hint)
}

// otherCause returns "" if the unexpected result of op points at the description. If it may well be the store's fault,
// otherCause returns a clause that names the other possible cause.
func (v *Validation) otherCause(ctx context.Context, client cluster.Client, o *triedObject, op history.Op) string {
	f := op.In.F
	hasWorked := slices.Contains(o.worked, f)
	last := v.finalExchange()
	isServerError := last.Response != nil && last.Response.Status >= http.StatusInternalServerError
	switch {
	case op.Outcome != history.OK:
		if hasWorked && (last.Unanswered || isServerError) {
			return "the request is wrong only for this state or value"
		}
	case v.valueProposal(o, f) != "":
	case f == history.CAS:
		if v.readConfirms(ctx, client, o, op) {
			return "the request does not carry the expected value in the form that the store compares"
		}
	case f.RequiresResult() && op.Out.Value == history.Absent:
		return "it reads a different location than was written, such as a wrong path, or the rule for this answer " +
			"or for that of the change is wrong"
	case f.RequiresResult() && hasWorked:
		return "the rule for this answer, or the request or rule of the last change, is wrong"
	}
	return ""
}

// readConfirms reports whether the store really took the wrong decision that a compare-and-set reported. If so, the
// rules have understood its answer.
func (v *Validation) readConfirms(ctx context.Context, client cluster.Client, o *triedObject, cas history.Op) bool {
	decidedRightly := cas.Out.Swapped == o.changes(cas.In)
	if decidedRightly || !slices.Contains(v.sys.Functions(o.object), history.Read) {
		return false
	}
	out, err := v.invoke(ctx, client, o.object, history.Input{F: history.Read, Key: o.key}, healthyTimeout)
	holdsNewValue := out.Value == cas.In.Value
	return err == nil && holdsNewValue == cas.Out.Swapped
}

// reportImpossibleAnswer reports an operation that succeeded although its node is in the given state, "paused" or
// "stopped". That is no mistake for a client program, which may turn to any node.
func (v *Validation) reportImpossibleAnswer(o history.Object, f history.Func, state string) {
	if v.d.Program != nil && len(v.cluster.Nodes()) > 1 {
		v.logRemark("NOTE: ok is right only if the client program got its answer from another node")
		return
	}
	v.reportProblem("%s %s: a %s node answered ok: is that the node that was asked?", o, f, state)
}
