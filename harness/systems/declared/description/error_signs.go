package description

import (
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"senkei/harness/systems/declared/internal/protocol"
)

// Some servers answer every request with status 200, and report errors only in the body. A rule such as
// {status: 200, is: ok} would then record a failed write as a success. This file guards against that mistake
// by recognizing bodies that look like errors.

// errorPrefix matches text that begins like an error message.
var errorPrefix = regexp.MustCompile(`(?i)^\W{0,4}(error|err|exception|fail(?:ed|ure)?|busy|` +
	`time-?out|timed out|unavailable|denied|rejected|refused|cannot|not)(?:\b|_)`)

// webPage matches the beginning of an HTML page, such as a proxy's or a login page.
var webPage = regexp.MustCompile(`(?is)^\W*?(<\?xml.*?>\s*)?(<!--.*?-->\s*)*<(!doctype\s+html|html|head|body|h1)[\s>]`)

// redirectField matches the names of fields by which a node says that another one must be asked.
var redirectField = regexp.MustCompile(`(?i)^(redirect(_?to)?|(wrong|not)_?leader)$`)

// IsSet reports whether the text of a field is more than the zero value of its type.
func IsSet(text string) bool {
	return !slices.Contains([]string{"", "null", "false", "0", "[]", "{}"}, text)
}

// errorSign checks whether the parsed response doc looks like an error. If so, it returns a rule condition
// that matches doc, such as "has: error", to suggest to the user. Otherwise it returns "".
func errorSign(doc any) string {
	switch d := doc.(type) {
	case protocol.RawText:
		return errorSignInText(string(d))
	case string:
		return errorSignInText(d)
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(d)) {
			message := protocol.FormatValue(d[name])
			if redirectField.MatchString(name) && IsSet(message) {
				return "has: " + name
			}
			switch strings.ToLower(name) {
			case "error", "errors", "err", "exception":
				if IsSet(message) {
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
func (r *Rule) rejectApparentError(a protocol.Response) error {
	// Accept the response if the user obviously expects an error message in it. That is the case for a refused
	// compare-and-set, and for an HTTP status of 300 or above.
	if r.Is.text == "refused" || a.Status >= 300 {
		return nil
	}
	if err := r.rejectWebPage(a); err != nil {
		return err
	}
	// Also accept the response if the rule tests the body. The user has then chosen which bodies the rule
	// matches, so it cannot have matched an error message by oversight. With "as: any", every body is a value.
	if _, acceptsAny := r.encoding(); r.inspectsContent() || acceptsAny {
		return nil
	}

	sign := errorSign(a.Doc)
	switch {
	case sign == "":
		return nil
	case r.ExpectsValue(): // the advice is that for any unreadable value
		return protocol.Unclearf(a, "the answer may be an error")
	default:
		return protocol.Unclearf(a, "the rule in line %d says %s to any text, and this one reads like an error: put a rule "+
			"such as {%s, is: info} before it", r.Is.line, r.Is, sign)
	}
}

// rejectWebPage returns an error if the response is an HTML page with a status of success, and r does not look at its
// text. Such a page lacks every field, and usually comes from a proxy instead of the store.
func (r *Rule) rejectWebPage(a protocol.Response) error {
	isSuccess := a.Status > 0 && a.Status < 300
	if !isSuccess || r.filtersText() || !webPage.MatchString(a.Text) {
		return nil
	}
	return protocol.Unclearf(a, "the rule in line %d says %s to any text, and this one is a web page: if the store answers "+
		"so, give the rule a match", r.Is.line, r.Is)
}

// inspectsContent reports whether the rule has a condition on the response's content, not just its status.
func (r *Rule) inspectsContent() bool {
	testsPaths := r.Has.text != "" || r.Lacks.text != "" || len(r.Where) > 0
	return r.Error.Regexp != nil || r.filtersText() || testsPaths
}

// filtersText reports whether the rule has a pattern that rejects some texts.
func (r *Rule) filtersText() bool {
	const anything = "x\n" // a pattern that matches this is taken to match any text
	return r.Match.Regexp != nil && !r.Match.matches(anything)
}

// overlooksStatus reports whether r matches an HTTP error only because it names no status. The rule {is: absent} is
// meant for a 404, but also matches a 500 or a 429, which say nothing about the key. Such a match does not count.
//
// A rule that asks for some content is left alone. Lacking a field is no such condition: an error lacks it too.
func (r *Rule) overlooksStatus(a protocol.Response) bool {
	asksForContent := r.filtersText() || r.Has.text != "" || len(r.Where) > 0
	if a.Status < 300 || len(r.Status) > 0 || asksForContent {
		return false
	}
	switch r.Is.text {
	case "info":
		return false
	case "ok":
		return true
	case "fail", NotLeader:
		return a.Status >= 500
	default:
		aboutTheKey := []int{http.StatusNotFound, http.StatusConflict, http.StatusGone, http.StatusPreconditionFailed}
		return !slices.Contains(aboutTheKey, a.Status)
	}
}
