package description

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"senkei/checker/changes"
	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/errmark"
	"senkei/internal/base/exchange"
	"senkei/internal/base/textfmt"
)

// This file applies a description's rules to a response: it finds the rule that fits, and extracts the operation's result.

// rulesFor returns the rules that classify a response to q, in the order in which they are tried: first q's
// own rules, then the shared rules of the clients section.
func (d *Description) rulesFor(q *RequestTemplate) []*Rule {
	var all []*Rule
	for i := range q.Answers {
		all = append(all, &q.Answers[i])
	}
	for i := range d.Clients.Answers {
		all = append(all, &d.Clients.Answers[i])
	}
	return all
}

// MatchingRule returns the first rule that matches the response, or nil.
func (d *Description) MatchingRule(q *RequestTemplate, a protocol.Response, scope any) *Rule {
	for _, r := range d.rulesFor(q) {
		fits := r.Matches(a, scope)
		if a.Ambiguity != nil {
			// No path can be trusted in ambiguous JSON (see protocol.ParseBody). A rule may leave the outcome open, or
			// else the answer goes to the rule that would have taken a value from it.
			fits = fits && r.Is.text == "info" || r.Is.text == "ok" && r.ExpectsValue() && r.Status.matchesResponse(a)
		}
		if fits && !r.overlooksStatus(a) {
			return r
		}
	}
	return nil
}

// Capture extracts the values that the rule's "take" field asks for from the response, and returns them by
// name. Later steps of the operation can use them as {{.Taken.NAME}}.
func (r *Rule) Capture(a protocol.Response) (map[string]string, error) {
	if err := r.rejectApparentError(a); err != nil {
		return nil, err
	}
	all := map[string]string{}
	for _, t := range r.Take {
		v, ok := r.Lookup(a, t.Value.text)
		if !ok {
			return nil, protocol.Unclearf(a, "the answer has no %s", t.Value)
		}
		all[t.Name.text] = protocol.FormatValue(v)
	}
	return all, nil
}

// CaptureDefaults returns an empty default for each variable that q's rules extract from a response.
//
// Say one rule extracts x and another extracts y. Only one of them can match. Without the defaults, a later
// template that uses both x and y would fail.
func (q *RequestTemplate) CaptureDefaults() map[string]string {
	all := map[string]string{}
	for _, r := range q.Answers {
		for _, t := range r.Take {
			all[t.Name.text] = ""
		}
	}
	return all
}

// Output converts a response to the operation's result. r is the rule that matched the response. If no rule
// matched, r is nil and the outcome is unknown.
func (r *Rule) Output(a protocol.Response, in history.Input) (history.Output, error) {
	if r == nil && a.Ambiguity != nil {
		return history.Output{}, protocol.Unclearf(a, "the answer is ambiguous, as %v", a.Ambiguity)
	}
	if r == nil {
		return history.Output{}, NoRuleError(a, in.F)
	}
	switch r.Is.text {
	case "fail":
		return history.Output{}, errmark.Mark(r.classed(a), cluster.ErrNoEffect)
	case NotLeader:
		return history.Output{}, errmark.Mark(r.classed(a), cluster.ErrNotLeader)
	case "gone":
		return history.Output{}, errmark.Mark(r.classed(a), cluster.ErrGone)
	case "absent":
		if !CanBeAbsent(in.F) {
			return history.Output{}, protocol.Unclearf(a,
				"a %s returns no value, so absent does not say whether it took effect", in.F)
		}
		if err := r.rejectWebPage(a); err != nil {
			return history.Output{}, err
		}
		if in.F == history.Range {
			return r.extractRevision(a, history.Output{Value: history.List()})
		}
		returnsList := []history.Func{history.Drain, history.Poll, history.Watch, history.Follow}
		if slices.Contains(returnsList, in.F) {
			return history.Output{Value: history.List()}, nil
		}
		return history.Output{}, nil
	case "compacted":
		if in.F == history.Follow {
			return history.Output{}, cluster.ErrCompacted
		}
		return history.Output{Value: changes.Compacted}, nil
	case "ok", "refused":
		out, err := r.extractResult(a, history.Output{Swapped: r.Is.text == "ok" && in.F == history.CAS})
		return out, AcceptedAnswer{r, a}.markUnreadable(err)
	default:
		return history.Output{}, r.classed(a)
	}
}

// classed returns the error for an answer that r calls no success. It keeps the store's words apart from the rule's.
func (r *Rule) classed(a protocol.Response) error {
	return exchange.Classed{Answer: protocol.QuoteAnswer(a), Rule: r.Is.whereInDescription(), Is: r.Is.text}
}

// extractResult copies the value and the revision from the response to out, if the rule gives paths for them. If such a
// path leads to a missing or malformed field, the operation's outcome is unknown.
func (r *Rule) extractResult(a protocol.Response, out history.Output) (_ history.Output, err error) {
	if err := r.rejectApparentError(a); err != nil {
		return history.Output{}, err
	}
	if r.Value.text == "" {
		return r.extractRevision(a, out)
	}

	out.Value, err = r.extractValue(a)
	if (AcceptedAnswer{r, a}).mayCountAsCorrupt() {
		// Clients store only JSON, and never null. In a field, though, null is how a store says that it has nothing.
		isStoredNull := a.Status != 0 && r.Value.text == "." && out.Value == history.Absent
		if err != nil || isStoredNull {
			out.Value = corruptValue(a.Text)
			return out, nil
		}
	}
	if err != nil {
		return history.Output{}, err
	}
	return r.extractRevision(a, out)
}

// extractValue returns the value at the path r.Value.
func (r *Rule) extractValue(a protocol.Response) (history.Value, error) {
	if a.Ambiguity != nil {
		return history.Absent, protocol.Unclearf(a, "the answer is ambiguous, as %v", a.Ambiguity)
	}
	v, ok := r.Lookup(a, r.Value.text)
	if !ok {
		return history.Absent, protocol.Unclearf(a, "the answer has no %s", r.Value)
	}

	value, err := r.value(v)
	if err == nil {
		return value, nil
	}
	encoding, _ := r.encoding()
	message, isText := v.(protocol.RawText)
	if isText && encoding != "base64" && r.Each.text == "" && !json.Valid([]byte(message)) {
		return history.Absent, protocol.Unclearf(a, "the text at %s is not JSON, and the rule does not say `as: string`", r.Value)
	}
	return history.Absent, protocol.Unclearf(a, "the field at %s is not a value, as %s",
		r.Value, textfmt.Truncate(err.Error(), 80))
}

// extractRevision is like [Rule.extractResult], but leaves the value as it is.
func (r *Rule) extractRevision(a protocol.Response, out history.Output) (history.Output, error) {
	if r.Revision.text != "" {
		v, _ := r.Lookup(a, r.Revision.text)
		if _, err := fmt.Sscan(protocol.FormatValue(v), &out.Revision); err != nil {
			return history.Output{}, protocol.Unclearf(a, "the field at %s is not a revision", r.Revision)
		}
	}
	return out, nil
}

// Normalize is [NormalizeResult] for a value that was found in m.
func (m AcceptedAnswer) Normalize(o history.Object, in history.Input, found history.Value) (history.Value, error) {
	value, err := NormalizeResult(o, in, found)
	if err == nil || !m.Rule.ExpectsValue() {
		return value, err
	}
	if m.mayCountAsCorrupt() && in.F != history.Txn {
		return NormalizeResult(o, in, corruptValue(protocol.RawText(found)))
	}
	return value, m.markUnreadable(err)
}

// NormalizeResult converts the value that an operation returned to the form that a history records. Only
// banks, texts and transactions need a conversion. A value that a history cannot hold is an unclear answer.
func NormalizeResult(o history.Object, in history.Input, found history.Value) (history.Value, error) {
	if err := checkRecordable(found); err != nil {
		return history.Absent, &protocol.UnclearError{
			Why:     "the value cannot be recorded, as " + err.Error(),
			Summary: protocol.Truncate(string(found)),
		}
	}
	switch o {
	case history.OnBank:
		return balancesToMap(found)
	case history.OnText:
		if found == history.Text("") { // many stores return this for a key to which nothing was appended
			return history.Absent, nil
		}
		return found, nil
	case history.OnStore:
		return parseTxnResult(in, found)
	default:
		return found, nil
	}
}

// A value with more than maxValueBytes does not fit into a line of a history. One with fewer than shallowBrackets
// lists and maps cannot be nested too deeply.
const (
	maxValueBytes   = 15 << 20
	shallowBrackets = 32
)

// checkRecordable returns an error if v is too long for a history, or is nested too deeply.
func checkRecordable(v history.Value) error {
	if len(v) > maxValueBytes {
		return fmt.Errorf("it is longer than %d bytes", maxValueBytes)
	}
	if strings.Count(string(v), "[")+strings.Count(string(v), "{") < shallowBrackets {
		return nil
	}
	_, err := history.ParseValue([]byte(history.List(history.List(v)))) // an event adds up to two levels
	return err
}

// reasonNoRule is the reason given for an unknown outcome when the store did respond, but the user's YAML has
// no rule for classifying that response. It is one of the values of Exchange.Why.
const reasonNoRule = "no rule names the answer"
