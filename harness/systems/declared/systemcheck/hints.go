package systemcheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// This file builds the hints in a validation's problem reports. When a healthy node gives an unexpected result, a
// hint suggests the likely causes, such as a mistake in the description.

// finalExchange returns the last exchange of the latest operation, or the zero Exchange if that operation sent nothing.
func (v *Validation) finalExchange() declared.Exchange {
	if len(v.exchanges) == 0 {
		return declared.Exchange{}
	}
	return v.exchanges[len(v.exchanges)-1]
}

// repeatsLastProblem reports whether the latest operation got the same response that caused the most recently
// reported problem.
func (v *Validation) repeatsLastProblem() bool {
	e := v.finalExchange()
	return e.Answer == v.lastProblem.Answer && e.Why == v.lastProblem.Why
}

// quoteFinalExchange returns a suffix for an error message, of the form " (asked ..., answered ...)". The suffix
// quotes the last request of the latest operation, and the response. It is "" if the operation sent nothing.
func (v *Validation) quoteFinalExchange() string {
	if len(v.exchanges) == 0 {
		return ""
	}
	e := v.exchanges[len(v.exchanges)-1]
	return fmt.Sprintf(" (asked %s, answered %s)", e.Request, cmp.Or(strings.TrimSpace(e.Answer), "nothing"))
}

// unknownOutcomeHint suggests a fix for an operation whose outcome is unknown on a healthy node.
func (v *Validation) unknownOutcomeHint(o *triedObject, f history.Func, err error) string {
	if len(v.exchanges) == 0 {
		return fmt.Sprintf("nothing was asked: %v", err)
	}
	last := v.exchanges[len(v.exchanges)-1]
	hasReason := last.Why != "" && (last.Rule != "" || last.Response == nil || last.Response.Ambiguity != nil)
	isNotFound := last.Response != nil && last.Response.Status == http.StatusNotFound
	switch {
	case len(v.answers) == 1 && v.answers[last.Answer] > 1 && isNotFound:
		return "every request so far got this answer, so the path may be wrong: compare http with what the " +
			"store serves" + v.quoteFinalExchange()
	case hasReason && v.valueProposal(o, f) != "":
		return last.Why + v.valueProposal(o, f) + v.quoteFinalExchange()
	case hasReason && v.d.Program == nil && description.CanBeAbsent(f):
		return last.Why + ", with is: absent if it means that nothing was there" + v.quoteFinalExchange()
	case hasReason:
		return last.Why + v.quoteFinalExchange()
	case errors.Is(err, cluster.ErrClientFailed) && !errors.Is(err, context.DeadlineExceeded):
		return "the client program failed: let it answer info after an error, and go on" + v.quoteFinalExchange()
	case v.d.Program != nil && last.Unanswered:
		return "the client program does not answer: does it flush each line that it prints, and does it reach " +
			"the store?" + v.quoteFinalExchange()
	case v.d.Program != nil:
		return "the client program says so" + v.quoteFinalExchange()
	case last.Unanswered:
		return "no answer came: check the port and the protocol" + v.quoteFinalExchange()
	case last.Rule != "" && f == history.Delete:
		return "the rule in " + last.Rule + " says so" + v.quoteFinalExchange() + "; " + errorHint(f)
	case last.Rule != "":
		return "the rule in " + last.Rule + " says so" + v.quoteFinalExchange()
	case last.Response == nil:
		return err.Error()
	default:
		return cmp.Or(proposeRule(*last.Response, f, o), errorHint(f)) + v.quoteFinalExchange()
	}
}

// errorHint suggests a fix for an error of a healthy node. A rule that calls it an error would not help, because the
// operation must succeed.
func errorHint(f history.Func) string {
	const hint = "the answer looks like an error: correct the request"
	if f == history.Delete {
		return hint + ", or leave delete out of the description if the store denies it"
	}
	return hint + ", or let a rule say what it means if it is none"
}

// failureHint suggests a fix for an operation that failed on a healthy node.
func (v *Validation) failureHint(o *triedObject, f history.Func, err error) string {
	last := v.finalExchange()
	unclear, isUnclear := errors.AsType[*protocol.UnclearError](err)
	switch {
	case isUnclear && last.Response == nil: // the request could not be sent, and the error has the cure
		return unclear.Error()
	case errors.Is(err, cluster.ErrNotLeader):
		return "every node says not-leader, although one has served before: does that fit this answer?" +
			v.quoteFinalExchange()
	case last.Response != nil && last.Rule != "":
		return fmt.Sprintf("the rule in %s says so%s; %s", last.Rule, v.quoteFinalExchange(),
			cmp.Or(proposeRule(*last.Response, f, o), errorHint(f)))
	}
	return err.Error()
}

// valueProposal returns a clause that says where the latest answer to a read has the right value, or "".
func (v *Validation) valueProposal(o *triedObject, f history.Func) string {
	if a := v.finalExchange().Response; a != nil && f == history.Read {
		if fields, found := description.ProposeValue(*a, o.key, o.written); found {
			return "; the value is there, so let the rule say: is: ok, " + fields
		}
	}
	return ""
}

// wrongResultHint returns a hint for an operation whose result could be parsed, but is not the result that
// the model expects. The hint lists the possible causes, likeliest first.
func (v *Validation) wrongResultHint(o *triedObject, op history.Op) string {
	switch {
	case v.valueProposal(o, op.In.F) != "":
		return v.valueProposal(o, op.In.F) + v.quoteFinalExchange()
	case op.In.F == history.CAS:
		return ": fix the conditions that tell a swap from a refusal, and the value that a refusal found" +
			v.quoteFinalExchange()
	case op.In.F.RequiresResult():
		return ": fix value, or as (text, if the store keeps the value's JSON as a text); if the value is an " +
			"older one, this may be a bug in the store" + v.quoteFinalExchange()
	default:
		return ": fix the conditions of its rules" + v.quoteFinalExchange()
	}
}
