package description

import (
	"fmt"
	"strings"

	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// UnsoundFailRules returns a message for each rule that could record a write as a definite failure while the
// write may still take effect. An example is a rule that maps a timeout to fail.
func (d *Description) UnsoundFailRules() []string {
	var all []string
	look := func(rules []Rule, http bool) {
		for i := range rules {
			if why := rules[i].ambiguousFailure(http); why != "" {
				all = append(all, fmt.Sprintf("%s: %s counts as %s, but it may still happen: it has to be info",
					rules[i].Is.Where(), why, rules[i].Is))
			}
		}
	}
	look(d.Clients.Answers, false)
	for _, o := range d.Objects {
		for i := range o.Value {
			if history.Func(o.Value[i].Name.text).IsRead() {
				continue // reads have no effect anyway
			}
			for _, q := range o.Value[i].Value.Requests() {
				look(q.Answers, q.Protocol() == "http")
			}
		}
	}
	return all
}

// ambiguousFailure checks whether r treats an inconclusive response, such as a timeout, as a definite
// failure. If so, it returns a phrase such as "a time-out (status 408 or 504)". Otherwise it returns "". Set
// http if r applies to HTTP responses.
func (r *Rule) ambiguousFailure(http bool) string {
	if r.Is.text != "fail" && r.Is.text != NotLeader && r.Is.text != "gone" {
		return ""
	}
	for _, message := range []string{
		"timeout", "timed out", "time out", "deadline exceeded", "connection reset", "no response",
	} {
		matchesError := r.Error.Regexp != nil && r.Error.MatchString(message)
		matchesText := r.Match.Regexp != nil && r.Match.MatchString(message)
		if matchesError || matchesText {
			return fmt.Sprintf("an answer such as %q", message)
		}
	}
	matchesTimeout := r.Status.matches(504) || r.Status.matches(408)
	if len(r.Status) > 0 && matchesTimeout {
		return "a time-out (status 408 or 504)"
	}
	if code := r.ambiguousCode(); code != "" {
		return "the gRPC status " + code + ", whatever its message,"
	}
	if http && (&Rule{}).covers(r) && r.covers(&Rule{}) {
		return "whatever the server says, an internal error too,"
	}
	return ""
}

// Some gRPC statuses, such as UNAVAILABLE, leave open whether the call took effect. If the rule r mentions and
// matches one of these, ambiguousCode returns that status. Otherwise it returns "".
//
// It also returns "" if r requires a specific error message as well as the status, because that message may
// prove that the call had no effect.
func (r *Rule) ambiguousCode() string {
	for _, code := range []string{
		"CANCELLED", "UNKNOWN", "DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED", "INTERNAL", "UNAVAILABLE",
	} {
		if r.Matches(protocol.Response{Code: code, ServerError: code + ": ?", Text: "?"}, nil) && r.namesCode(code) {
			return code
		}
	}
	return ""
}

// namesCode reports whether the rule mentions the gRPC status code, either in r.Status or within the
// pattern r.Error.
func (r *Rule) namesCode(code string) bool {
	return r.Status.hasCode(code) || r.Error.Regexp != nil && strings.Contains(r.Error.String(), code)
}
