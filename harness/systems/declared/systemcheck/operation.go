package systemcheck

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/description"
	"senkei/history"
)

// This file performs single operations, and logs their requests and responses.

// operation is one call of a client, with its result.
type operation struct {
	object history.Object
	in     history.Input

	out       history.Output
	err       error
	took      time.Duration
	exchanges []declared.Exchange
}

// operationKey is the context key of the operation to which a request belongs.
type operationKey struct{}

// collect returns a context whose requests are added to op.exchanges.
func (op *operation) collect(ctx context.Context) context.Context {
	return context.WithValue(ctx, operationKey{}, op)
}

// perform sends the operation, and fills in its result. It does not touch the validation, so several operations can
// run at once.
func (op *operation) perform(ctx context.Context, client cluster.Client, within time.Duration) {
	if op.err = cluster.StartClient(ctx, client); op.err != nil {
		return
	}

	ctx, cancel := context.WithTimeout(op.collect(ctx), within)
	defer cancel()
	began := time.Now()
	op.out, op.err = client.Invoke(ctx, op.in)
	op.took = time.Since(began)
}

// trace adds an exchange to the operation of ctx; see [declared.Options.Trace].
func (v *Validation) trace(ctx context.Context, e declared.Exchange) {
	op := ctx.Value(operationKey{}).(*operation)
	op.exchanges = append(op.exchanges, e)

	if e.Is == "next" && v.afterStep != nil {
		v.afterStep(op)
	}
}

// invoke performs one operation, and makes it the latest.
func (v *Validation) invoke(
	ctx context.Context, client cluster.Client, o history.Object, in history.Input, within time.Duration,
) (history.Output, error) {
	op := &operation{object: o, in: in}
	op.perform(ctx, client, within+v.warmUp) // any operation may be the first of its program
	v.recordOperation(op)
	return op.out, op.err
}

// recordOperation logs a finished operation, and makes it the latest.
func (v *Validation) recordOperation(op *operation) {
	v.exchanges = op.exchanges
	for _, e := range op.exchanges {
		v.answers[e.Answer]++
	}
	if op.err == nil {
		v.recordLatency(op.object, op.in.F, op.took)
		v.hasChanged = v.hasChanged || !op.in.ReadOnly()
	}
	v.logOperation(op.lines())
}

// lines describes the operation's requests and responses.
func (op *operation) lines() []string {
	in := op.in
	words := strings.TrimSpace(fmt.Sprintf("%s %s %s", op.object, in.F, string(in.Value)))
	if in.F == history.CAS {
		words = fmt.Sprintf("%s cas from %s to %s", op.object, cmp.Or(string(in.Expect), "nothing"), in.Value)
	}

	lines := []string{"  " + words}
	if len(op.exchanges) == 0 {
		lines = append(lines, fmt.Sprintf("    nothing was asked: %v", op.err))
	}
	for _, e := range op.exchanges {
		asked := "    asked     "
		if in.F == history.CAS && e.Input.F != history.CAS { // another client's request, between the steps
			asked = "    meanwhile "
		}
		lines = append(lines,
			asked+e.Request,
			"    answered  "+cmp.Or(description.TrimNewline(e.Answer), "(nothing)"),
			fmt.Sprintf("    which is  %s%s", e.Is, classificationReason(e)))
	}
	if op.err == nil && op.out.Value != history.Absent {
		lines = append(lines, fmt.Sprintf("    value     %s", op.out.Value))
	}
	return lines
}

// classificationReason explains why the response in e was classified as it was. It returns "" if no reason is
// known. Any other result starts with a comma, ready to be appended to a log message.
func classificationReason(e declared.Exchange) string {
	switch {
	case e.Why != "":
		return ", because " + e.Why
	case e.Rule != "":
		return ", by the rule in " + e.Rule
	default:
		return ""
	}
}
