package declared

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode"

	"senkei/history"
)

// This file handles an answer that a rule accepts as a result, but from which no value can be read. Such an answer has two
// readings: it is a message that the rule accepts by oversight, or the value is corrupt. Only the user can tell which, so a
// single one leaves the run unknown, and its error gives the line that settles each reading.

// acceptedAnswer is an answer with the rule that has matched it.
type acceptedAnswer struct {
	rule   *Rule
	answer response
}

// expectsValue reports whether r takes a result from the answers that it accepts.
func (r *Rule) expectsValue() bool {
	return r != nil && r.Value.text != "" && (r.Is.text == "ok" || r.Is.text == "refused")
}

// markUnreadable marks err as the error of an unreadable value, if it says that an accepted answer was not understood.
func (m acceptedAnswer) markUnreadable(err error) error {
	unclear, ok := errors.AsType[*unclearError](err)
	if !ok || !m.rule.expectsValue() {
		return err
	}

	unclear.unreadable, unclear.accepted = m.answer.unreadableKind(), &m
	return err
}

// unreadableKind returns the kind of error for an answer whose value cannot be read.
func (a response) unreadableKind() history.ErrorKind {
	if a.mayBeCutOff() {
		return history.ValueIncomplete
	}
	return history.ValueUnreadable
}

// mayBeCutOff reports whether a may be only the beginning of what the store meant to send. If nothing but the end of the
// connection marks the end of a body, the crash of its sender looks the same.
func (a response) mayBeCutOff() bool {
	if !a.isUnframed {
		return false
	}
	err := json.NewDecoder(strings.NewReader(a.text)).Decode(new(json.RawMessage))
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// mayCountAsCorrupt reports whether the answer is a corrupt value if it cannot be decoded. The rule must say so, and the
// answer must be whole.
func (m acceptedAnswer) mayCountAsCorrupt() bool {
	_, acceptsAny := m.rule.encoding()
	return acceptsAny && !m.answer.mayBeCutOff()
}

// proposeRule returns a rule that gives the answer the meaning is, and fits no answer with a sound value.
func (d *Description) proposeRule(m acceptedAnswer, is string) string {
	conditions := append(statusCondition(m.answer), d.conditionOnContent(m))
	return fmt.Sprintf("{%s, is: %s}", strings.Join(conditions, ", "), is)
}

// adviseOnUnreadable returns the lines that settle the answer to an operation of type f.
func (d *Description) adviseOnUnreadable(m acceptedAnswer, f history.Func) string {
	remedy := fmt.Sprintf("put %s before that rule", d.proposeRule(m, "info"))
	if m.answer.mayBeCutOff() { // no encoding makes it a corrupt value
		return "it has no Content-Length; if it was cut off or is a message, " + remedy
	}
	advice := "if it is a message, " + remedy

	// A corrupt transaction does not say which of its reads is wrong.
	_, acceptsAny := m.rule.encoding()
	if acceptsAny || f == history.Txn || m.rule.rejectWebPage(m.answer) != nil {
		return advice
	}

	as := "any"
	if encoding := m.rule.As.text; encoding != "" && encoding != "json" {
		as = encoding + orAny
	}
	return fmt.Sprintf("%s, and if it is a corrupt value, give that rule `as: %s`", advice, as)
}

// conditionOnContent returns a condition that fits the answer, but no answer with a sound value.
func (d *Description) conditionOnContent(m acceptedAnswer) string {
	a := m.answer
	if fields, isObject := a.doc.(map[string]any); isObject {
		if _, hasValue := m.rule.lookup(a, m.rule.Value.text); !hasValue {
			return "lacks: " + m.rule.Value.text
		}
		if sign := errorSign(fields); sign != "" {
			return sign
		}
	}
	return "match: " + d.quotedPattern(a.text, true)
}

// quotedPattern returns, as YAML, a short regular expression for the answers that begin with text. If isWhole is set, and the
// text is short, they must also end there. The result has no run of spaces, which a message might fold.
func (d *Description) quotedPattern(text string, isWhole bool) string {
	const bytesMax = 40

	// Masking would miss a secret that is escaped, so the pattern ends before any.
	text = trimNewline(text)
	masked := d.redact(text)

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
	return history.Text("corrupt: " + strings.ToValidUTF8(truncate(formatValue(content)), "\uFFFD"))
}
