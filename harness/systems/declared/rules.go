package declared

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"senkei/checker/changes"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/errmark"
	"senkei/internal/base/exchange"
	"senkei/internal/base/textfmt"
)

// This file applies a description's rules to a response: it finds the rule that fits, and extracts the operation's result.

// rulesFor returns the rules that classify a response to q, in the order in which they are tried: first q's
// own rules, then the shared rules of the clients section.
func (d *Description) rulesFor(q *Question) []*Rule {
	var all []*Rule
	for i := range q.Answers {
		all = append(all, &q.Answers[i])
	}
	for i := range d.Clients.Answers {
		all = append(all, &d.Clients.Answers[i])
	}
	return all
}

// matchingRule returns the first rule that matches the response, or nil.
func (d *Description) matchingRule(q *Question, a response, scope any) *Rule {
	for _, r := range d.rulesFor(q) {
		fits := r.matches(a, scope)
		if a.ambiguity != nil {
			// No path can be trusted in ambiguous JSON (see parseBody). A rule may leave the outcome open, or else the
			// answer goes to the rule that would have taken a value from it.
			fits = fits && r.Is.text == "info" || r.Is.text == "ok" && r.expectsValue() && r.Status.matchesResponse(a)
		}
		if fits && !r.overlooksStatus(a) {
			return r
		}
	}
	return nil
}

// capture extracts the values that the rule's "take" field asks for from the response, and returns them by
// name. Later steps of the operation can use them as {{.Taken.NAME}}.
func (r *Rule) capture(a response) (map[string]string, error) {
	if err := r.rejectApparentError(a); err != nil {
		return nil, err
	}
	all := map[string]string{}
	for _, t := range r.Take {
		v, ok := r.lookup(a, t.Value.text)
		if !ok {
			return nil, unclearf(a, "the answer has no %s", t.Value)
		}
		all[t.Name.text] = formatValue(v)
	}
	return all, nil
}

// captureDefaults returns an empty default for each variable that q's rules extract from a response.
//
// Say one rule extracts x and another extracts y. Only one of them can match. Without the defaults, a later
// template that uses both x and y would fail.
func (q *Question) captureDefaults() map[string]string {
	all := map[string]string{}
	for _, r := range q.Answers {
		for _, t := range r.Take {
			all[t.Name.text] = ""
		}
	}
	return all
}

// output converts a response to the operation's result. r is the rule that matched the response. If no rule
// matched, r is nil and the outcome is unknown.
func (r *Rule) output(a response, in history.Input) (history.Output, error) {
	if r == nil && a.ambiguity != nil {
		return history.Output{}, unclearf(a, "the answer is ambiguous, as %v", a.ambiguity)
	}
	if r == nil {
		return history.Output{}, noRuleError(a, in.F)
	}
	switch r.Is.text {
	case "fail":
		return history.Output{}, errmark.Mark(r.classed(a), cluster.ErrNoEffect)
	case notLeader:
		return history.Output{}, errmark.Mark(r.classed(a), cluster.ErrNotLeader)
	case "gone":
		return history.Output{}, errmark.Mark(r.classed(a), cluster.ErrGone)
	case "absent":
		if !canBeAbsent(in.F) {
			return history.Output{}, unclearf(a,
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
		return out, acceptedAnswer{r, a}.markUnreadable(err)
	default:
		return history.Output{}, r.classed(a)
	}
}

// classed returns the error for an answer that r calls no success. It keeps the store's words apart from the rule's.
func (r *Rule) classed(a response) error {
	return exchange.Classed{Answer: quoteAnswer(a), Rule: r.Is.whereInDescription(), Is: r.Is.text}
}

// extractResult copies the value and the revision from the response to out, if the rule gives paths for them. If such a
// path leads to a missing or malformed field, the operation's outcome is unknown.
func (r *Rule) extractResult(a response, out history.Output) (_ history.Output, err error) {
	if err := r.rejectApparentError(a); err != nil {
		return history.Output{}, err
	}
	if r.Value.text == "" {
		return r.extractRevision(a, out)
	}

	out.Value, err = r.extractValue(a)
	if (acceptedAnswer{r, a}).mayCountAsCorrupt() {
		// Clients store only JSON, and never null. In a field, though, null is how a store says that it has nothing.
		isStoredNull := a.status != 0 && r.Value.text == "." && out.Value == history.Absent
		if err != nil || isStoredNull {
			out.Value = corruptValue(a.text)
			return out, nil
		}
	}
	if err != nil {
		return history.Output{}, err
	}
	return r.extractRevision(a, out)
}

// extractValue returns the value at the path r.Value.
func (r *Rule) extractValue(a response) (history.Value, error) {
	if a.ambiguity != nil {
		return history.Absent, unclearf(a, "the answer is ambiguous, as %v", a.ambiguity)
	}
	v, ok := r.lookup(a, r.Value.text)
	if !ok {
		return history.Absent, unclearf(a, "the answer has no %s", r.Value)
	}

	value, err := r.value(v)
	if err == nil {
		return value, nil
	}
	encoding, _ := r.encoding()
	message, isText := v.(rawText)
	if isText && encoding != "base64" && r.Each.text == "" && !json.Valid([]byte(message)) {
		return history.Absent, unclearf(a, "the text at %s is not JSON, and the rule does not say `as: string`", r.Value)
	}
	return history.Absent, unclearf(a, "the field at %s is not a value, as %s", r.Value, textfmt.Truncate(err.Error(), 80))
}

// extractRevision is like [Rule.extractResult], but leaves the value as it is.
func (r *Rule) extractRevision(a response, out history.Output) (history.Output, error) {
	if r.Revision.text != "" {
		v, _ := r.lookup(a, r.Revision.text)
		if _, err := fmt.Sscan(formatValue(v), &out.Revision); err != nil {
			return history.Output{}, unclearf(a, "the field at %s is not a revision", r.Revision)
		}
	}
	return out, nil
}

// normalize is [normalizeResult] for a value that was found in m.
func (m acceptedAnswer) normalize(o history.Object, in history.Input, found history.Value) (history.Value, error) {
	value, err := normalizeResult(o, in, found)
	if err == nil || !m.rule.expectsValue() {
		return value, err
	}
	if m.mayCountAsCorrupt() && in.F != history.Txn {
		return normalizeResult(o, in, corruptValue(rawText(found)))
	}
	return value, m.markUnreadable(err)
}

// normalizeResult converts the value that an operation returned to the form that a history records. Only
// banks, texts and transactions need a conversion. A value that a history cannot hold is an unclear answer.
func normalizeResult(o history.Object, in history.Input, found history.Value) (history.Value, error) {
	if err := checkRecordable(found); err != nil {
		return history.Absent, &unclearError{why: "the value cannot be recorded, as " + err.Error(), answer: truncate(string(found))}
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
