package declared

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Some servers answer every request with status 200, and report errors only in the body. A rule such as
// {status: 200, is: ok} would then record a failed write as a success. This file guards against that mistake
// by recognizing bodies that look like errors.

// errorPrefix matches text that begins like an error message.
var errorPrefix = regexp.MustCompile(`(?i)^\W{0,4}(error|err|exception|fail(?:ed|ure)?|busy|` +
	`time-?out|timed out|unavailable|denied|rejected|refused|cannot|not)(?:\b|_)`)

// errorSign checks whether the parsed response doc looks like an error. If so, it returns a rule condition
// that matches doc, such as "has: error", to suggest to the user. Otherwise it returns "".
func errorSign(doc any) string {
	switch d := doc.(type) {
	case rawText:
		return errorSignInText(string(d))
	case string:
		return errorSignInText(d)
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(d)) {
			message := formatValue(d[name])
			switch strings.ToLower(name) {
			case "error", "errors", "err", "exception":
				if !slices.Contains([]string{"", "null", "false", "0", "[]", "{}"}, message) {
					return "has: " + name
				}
			case "ok", "success":
				if message == "false" {
					return fmt.Sprintf("where: {%s: %q}", name, message)
				}
			case "status", "result":
				if errorPrefix.MatchString(message) {
					return fmt.Sprintf("where: {%s: %q}", name, message)
				}
			}
		}
	}
	return ""
}

func errorSignInText(message string) string {
	if found := errorPrefix.FindStringSubmatch(message); found != nil {
		return fmt.Sprintf("match: %q", found[1])
	}
	return ""
}

// rejectApparentError keeps a failed operation from being recorded as a success. A user's rule such as {status:
// 200, is: ok} also matches a response with status 200 and the body "error: disk full".
//
// r is the rule that matched the response. If the response looks like an error message that r did not expect,
// rejectApparentError returns an error, which makes the operation's outcome unknown.
func (r *Rule) rejectApparentError(a response) error {
	// Accept the response if the user obviously expects an error message in it. That is the case for a refused
	// compare-and-set, and for an HTTP status of 300 or above.
	if r.Is.text == "refused" || a.status >= 300 {
		return nil
	}
	// Also accept the response if the rule tests the body. The user has then chosen which bodies the rule
	// matches, so it cannot have matched an error message by oversight.
	if r.inspectsContent() {
		return nil
	}
	if sign := errorSign(a.doc); sign != "" {
		return unclearf(a, "the rule in line %d says %s to any text, and this one reads like an error: put a rule "+
			"such as {%s, is: info} before it", r.Is.line, r.Is, sign)
	}
	return nil
}

// inspectsContent reports whether the rule has a condition on the response's content, not just its status.
func (r *Rule) inspectsContent() bool {
	const anything = "x\n" // a pattern that matches this is taken to match any text
	filtersText := r.Match.Regexp != nil && !r.Match.matches(anything)
	testsPaths := r.Has.text != "" || r.Lacks.text != "" || len(r.Where) > 0
	return r.Error.Regexp != nil || filtersText || testsPaths
}
