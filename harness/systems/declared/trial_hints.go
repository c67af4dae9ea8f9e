package declared

import (
	"cmp"
	"fmt"
	"strings"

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
func (t *Trial) unknownOutcomeHint(f history.Func, err error) string {
	if len(t.exchanges) == 0 {
		return fmt.Sprintf("nothing was asked: %v", err)
	}
	last := t.exchanges[len(t.exchanges)-1]
	hasReason := last.Why != "" && last.Why != reasonNoRule
	switch {
	case len(t.answers) == 1 && t.answers[last.Answer] > 1 && strings.HasPrefix(last.Answer, "404 "):
		return "every request so far got this answer, so the path may be wrong: compare http with what the " +
			"store serves" + t.quoteFinalExchange()
	case hasReason && t.d.Program == nil && canBeAbsent(f):
		return last.Why + ", with is: absent if it means that nothing was there" + t.quoteFinalExchange()
	case hasReason:
		return last.Why + t.quoteFinalExchange()
	case t.d.Program != nil && strings.HasPrefix(last.Answer, noAnswerPrefix):
		return "the client program does not answer: does it flush each line that it prints?" + t.quoteFinalExchange()
	case t.d.Program != nil:
		return "the client program says so" + t.quoteFinalExchange()
	default:
		return "add a rule for the answer" + t.quoteFinalExchange()
	}
}

// wrongResultHint returns a hint for an operation whose result could be parsed, but is not the result that
// the model expects. The hint lists the possible causes, likeliest first.
func (t *Trial) wrongResultHint(op history.Op) string {
	switch {
	case op.In.F == history.CAS:
		return ": fix the conditions that tell a swap from a refusal, and the value that a refusal found" +
			t.quoteFinalExchange()
	case op.In.F.Tells() && op.Out.Value == history.Absent:
		return t.quoteFinalExchange() + ". Either it reads a different location than was written, such as a wrong " +
			"path; or the store answers from a cache or a copy that is behind; or the rule for this answer is wrong"
	case op.In.F.Tells():
		return ": fix value, or as (text, if the store keeps the value's JSON as a text); if the value is an " +
			"older one, the store answers from a cache or a copy that is behind" + t.quoteFinalExchange()
	default:
		return ": fix the conditions of its rules" + t.quoteFinalExchange()
	}
}
