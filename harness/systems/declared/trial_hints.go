package declared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file builds the hints in a trial's problem reports. When a healthy node gives an unexpected result, a
// hint suggests the likely causes, such as a mistake in the description.

// finalExchange returns the last exchange of the latest operation, or the zero Exchange if that operation sent nothing.
func (t *Trial) finalExchange() Exchange {
	if len(t.exchanges) == 0 {
		return Exchange{}
	}
	return t.exchanges[len(t.exchanges)-1]
}

// repeatsLastProblem reports whether the latest operation got the same response that caused the most recently
// reported problem.
func (t *Trial) repeatsLastProblem() bool {
	e := t.finalExchange()
	return e.Answer == t.lastProblem.Answer && e.Why == t.lastProblem.Why
}

// quoteFinalExchange returns a suffix for an error message, of the form " (asked ..., answered ...)". The suffix
// quotes the last request of the latest operation, and the response. It is "" if the operation sent nothing.
func (t *Trial) quoteFinalExchange() string {
	if len(t.exchanges) == 0 {
		return ""
	}
	e := t.exchanges[len(t.exchanges)-1]
	return fmt.Sprintf(" (asked %s, answered %s)", e.Request, cmp.Or(strings.TrimSpace(e.Answer), "nothing"))
}

// unknownOutcomeHint suggests a fix for an operation whose outcome is unknown on a healthy node.
func (t *Trial) unknownOutcomeHint(o *triedObject, f history.Func, err error) string {
	if len(t.exchanges) == 0 {
		return fmt.Sprintf("nothing was asked: %v", err)
	}
	last := t.exchanges[len(t.exchanges)-1]
	hasReason := last.Why != "" && (last.Rule != "" || last.response == nil || last.response.ambiguity != nil)
	isNotFound := last.response != nil && last.response.status == http.StatusNotFound
	switch {
	case len(t.answers) == 1 && t.answers[last.Answer] > 1 && isNotFound:
		return "every request so far got this answer, so the path may be wrong: compare http with what the " +
			"store serves" + t.quoteFinalExchange()
	case hasReason && t.valueProposal(o, f) != "":
		return last.Why + t.valueProposal(o, f) + t.quoteFinalExchange()
	case hasReason && t.d.Program == nil && canBeAbsent(f):
		return last.Why + ", with is: absent if it means that nothing was there" + t.quoteFinalExchange()
	case hasReason:
		return last.Why + t.quoteFinalExchange()
	case errors.Is(err, cluster.ErrClientFailed) && !errors.Is(err, context.DeadlineExceeded):
		return "the client program failed: let it answer info after an error, and go on" + t.quoteFinalExchange()
	case t.d.Program != nil && last.unanswered:
		return "the client program does not answer: does it flush each line that it prints, and does it reach " +
			"the store?" + t.quoteFinalExchange()
	case t.d.Program != nil:
		return "the client program says so" + t.quoteFinalExchange()
	case last.unanswered:
		return "no answer came: check the port and the protocol" + t.quoteFinalExchange()
	case last.Rule != "" && f == history.Delete:
		return "the rule in " + last.Rule + " says so" + t.quoteFinalExchange() + "; " + errorHint(f)
	case last.Rule != "":
		return "the rule in " + last.Rule + " says so" + t.quoteFinalExchange()
	case last.response == nil:
		return err.Error()
	default:
		return cmp.Or(proposeRule(*last.response, f, o), errorHint(f)) + t.quoteFinalExchange()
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
func (t *Trial) failureHint(o *triedObject, f history.Func, err error) string {
	last := t.finalExchange()
	unclear, isUnclear := errors.AsType[*unclearError](err)
	switch {
	case isUnclear && last.response == nil: // the request could not be sent, and the error has the cure
		return unclear.Error()
	case errors.Is(err, cluster.ErrNotLeader):
		return "every node says not-leader, although one has served before: does that fit this answer?" +
			t.quoteFinalExchange()
	case last.response != nil && last.Rule != "":
		return fmt.Sprintf("the rule in %s says so%s; %s", last.Rule, t.quoteFinalExchange(),
			cmp.Or(proposeRule(*last.response, f, o), errorHint(f)))
	}
	return err.Error()
}

// valueProposal returns a clause that says where the latest answer to a read has the right value, or "".
func (t *Trial) valueProposal(o *triedObject, f history.Func) string {
	if a := t.finalExchange().response; a != nil && f == history.Read {
		if fields, found := proposeValue(*a, o.key, o.written); found {
			return "; the value is there, so let the rule say: is: ok, " + fields
		}
	}
	return ""
}

// wrongResultHint returns a hint for an operation whose result could be parsed, but is not the result that
// the model expects. The hint lists the possible causes, likeliest first.
func (t *Trial) wrongResultHint(o *triedObject, op history.Op) string {
	switch {
	case t.valueProposal(o, op.In.F) != "":
		return t.valueProposal(o, op.In.F) + t.quoteFinalExchange()
	case op.In.F == history.CAS:
		return ": fix the conditions that tell a swap from a refusal, and the value that a refusal found" +
			t.quoteFinalExchange()
	case op.In.F.Tells():
		return ": fix value, or as (text, if the store keeps the value's JSON as a text); if the value is an " +
			"older one, this may be a bug in the store" + t.quoteFinalExchange()
	default:
		return ": fix the conditions of its rules" + t.quoteFinalExchange()
	}
}
