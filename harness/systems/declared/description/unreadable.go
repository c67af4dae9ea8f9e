package description

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/errmark"
	"senkei/internal/base/textfmt"
)

// This file handles an answer that a rule accepts as a result, but from which no value can be read. Such an answer has two
// readings: it is a message that the rule accepts by oversight, or the value is corrupt. Only the user can tell which, so a
// single one leaves the run unknown, and its error gives the line that settles each reading.

// AcceptedAnswer is an answer with the rule that has matched it.
type AcceptedAnswer struct {
	Rule   *Rule
	Answer protocol.Response
}

// ExpectsValue reports whether r takes a result from the answers that it accepts.
func (r *Rule) ExpectsValue() bool {
	return r != nil && r.Value.text != "" && (r.Is.text == "ok" || r.Is.text == "refused")
}

// markUnreadable marks err as the error of an unreadable value, if it says that an accepted answer was not understood.
func (m AcceptedAnswer) markUnreadable(err error) error {
	unclear, ok := errors.AsType[*protocol.UnclearError](err)
	if !ok || !m.Rule.ExpectsValue() {
		return err
	}

	unclear.Unreadable = m.Answer.UnreadableKind()
	return unreadableError{err, m}
}

// unreadableError adds the rule that has accepted an answer to the error for that answer's unreadable value.
type unreadableError struct {
	error
	accepted AcceptedAnswer
}

func (e unreadableError) Unwrap() error { return e.error }

// AddAdvice returns err, which wraps why, with the lines that would settle its answer to an operation of type f.
func (d *Description) AddAdvice(err error, why *protocol.UnclearError, f history.Func) error {
	unreadable, isAccepted := errors.AsType[unreadableError](err)
	switch {
	case !isAccepted && why.Advice != "":
		return fmt.Errorf("%w (%s)", err, why.Advice)
	case !isAccepted:
		return err
	}

	m := unreadable.accepted
	why.ProposedRule = d.proposeRule(m, "absent")

	// A summary may keep only one short sentence, so the first has both the answer's beginning and the remedies.
	brief := m.Answer
	brief.Text = textfmt.Truncate(d.Redact(brief.Text), 60)
	return errmark.Mark(fmt.Errorf("%s, which %s accepts (%s). %s", protocol.QuoteAnswer(brief), m.Rule.Is.whereInDescription(),
		d.adviseOnUnreadable(m, f), textfmt.Capitalize(why.Why)), err)
}

// mayCountAsCorrupt reports whether the answer is a corrupt value if it cannot be decoded. The rule must say so, and the
// answer must be whole.
func (m AcceptedAnswer) mayCountAsCorrupt() bool {
	_, acceptsAny := m.Rule.encoding()
	return acceptsAny && !m.Answer.MayBeCutOff()
}

// proposeRule returns a rule that gives the answer the meaning is, and fits no answer with a sound value.
func (d *Description) proposeRule(m AcceptedAnswer, is string) string {
	conditions := append(statusCondition(m.Answer), d.conditionOnContent(m))
	return fmt.Sprintf("{%s, is: %s}", strings.Join(conditions, ", "), is)
}

// adviseOnUnreadable returns the lines that settle the answer to an operation of type f.
func (d *Description) adviseOnUnreadable(m AcceptedAnswer, f history.Func) string {
	remedy := fmt.Sprintf("put %s before that rule", d.proposeRule(m, "info"))
	if m.Answer.MayBeCutOff() { // no encoding makes it a corrupt value
		return "it has no Content-Length; if it was cut off or is a message, " + remedy
	}
	advice := "if it is a message, " + remedy

	// A corrupt transaction does not say which of its reads is wrong.
	_, acceptsAny := m.Rule.encoding()
	if acceptsAny || f == history.Txn || m.Rule.rejectWebPage(m.Answer) != nil {
		return advice
	}

	as := "any"
	if encoding := m.Rule.As.text; encoding != "" && encoding != "json" {
		as = encoding + orAny
	}
	return fmt.Sprintf("%s, and if it is a corrupt value, give that rule `as: %s`", advice, as)
}

// conditionOnContent returns a condition that fits the answer, but no answer with a sound value.
func (d *Description) conditionOnContent(m AcceptedAnswer) string {
	a := m.Answer
	if fields, isObject := a.Doc.(map[string]any); isObject {
		if _, hasValue := m.Rule.Lookup(a, m.Rule.Value.text); !hasValue {
			return "lacks: " + m.Rule.Value.text
		}
		if sign := errorSign(fields); sign != "" {
			return sign
		}
	}
	return "match: " + d.quotedPattern(a.Text, true)
}

// quotedPattern returns, as YAML, a short regular expression for the answers that begin with text. If isWhole is set, and the
// text is short, they must also end there. The result has no run of spaces, which a message might fold.
func (d *Description) quotedPattern(text string, isWhole bool) string {
	const bytesMax = 40

	// Masking would miss a secret that is escaped, so the pattern ends before any.
	text = TrimNewline(text)
	masked := d.Redact(text)

	// A whole message may come again with other numbers. Without a letter, such a pattern might fit a sound value.
	hasVariableNumbers := isWhole && len(text) <= bytesMax/2 && strings.ContainsFunc(text, unicode.IsLetter)

	pattern := "^"
	for i, c := range text {
		switch {
		case len(pattern) > bytesMax || !strings.HasPrefix(masked, text[:i+1]):
			return "'" + pattern + "'"
		case hasVariableNumbers && '0' <= c && c <= '9':
			pattern = strings.TrimSuffix(pattern, `\d+`) + `\d+`
		case c < ' ' || c > '~' || c == '\'' || c == ' ' && strings.HasSuffix(pattern, " "):
			pattern += fmt.Sprintf(`\x{%x}`, c)
		default:
			pattern += regexp.QuoteMeta(string(c))
		}
	}
	if isWhole {
		pattern += "$"
	}
	return "'" + pattern + "'"
}

// orAny is the suffix of the encodings under which a value that cannot be decoded is corrupt.
const orAny = "-or-any"

// encoding returns how r's values are encoded, and whether any other content is a corrupt value.
func (r *Rule) encoding() (name string, acceptsAny bool) {
	if r.As.text == "any" {
		return "", true
	}
	return strings.CutSuffix(r.As.text, orAny)
}

// corruptValue returns the value that stands for corrupt content: a string, which the checker will find that nobody wrote.
func corruptValue(content any) history.Value {
	return history.Text("corrupt: " + strings.ToValidUTF8(protocol.Truncate(protocol.FormatValue(content)), "\uFFFD"))
}
