package declared

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"senkei/harness/cluster/traits"
	"senkei/history"
)

// This file words the rules with which a user can settle a run whose facts have two readings.

var _ traits.RuleProposer = (*System)(nil)

// ProposeNotLeader implements [traits.RuleProposer].
func (s *System) ProposeNotLeader(n history.NodeID) string {
	latest, hasAnswered := s.refusals.Load(n)
	switch {
	case hasAnswered:
		return fmt.Sprintf("put {%s, is: %s} first among the rules for its answer, such as clients.answers",
			strings.Join(s.d.conditionsOnRefusal(latest.(response)), ", "), notLeader)
	case s.d.Program != nil:
		return fmt.Sprintf(`make the client program answer {"is": %q} for it`, notLeader)
	case s.d.Leader != nil:
		return "add `clients: {of: leader}`"
	default:
		return ""
	}
}

// constantStart matches the beginning of an answer, up to where it may name a key, a node or a time.
var constantStart = regexp.MustCompile(`^[^0-9/_]{0,30}`)

// conditionsOnRefusal returns conditions that fit an answer which is no success, whatever the request was. They look at its
// text too, so that the rule can stand before one that names only the status.
func (d *Description) conditionsOnRefusal(a response) []string {
	field, text := "match", a.text
	if a.serverError != "" {
		field, text = "error", a.serverError
	}

	start := constantStart.FindString(text)
	if start == "" && text != "" { // as in an SQL state
		start, _, _ = strings.Cut(text, " ")
	}
	return append(statusCondition(a), field+": "+d.quotedPattern(start, text == ""))
}

// ProposeAbsent implements [traits.RuleProposer].
func (s *System) ProposeAbsent(tombstone history.Value) string {
	register, _ := s.d.Objects.get(string(history.OnRegister))
	read, _ := register.get(string(history.Read))
	questions := read.questions()
	rules := s.d.rulesFor(questions[len(questions)-1])
	i := slices.IndexFunc(rules, (*Rule).expectsValue)
	if i < 0 || s.d.usesProgramFor(history.OnRegister) {
		return "make the client program return null for it"
	}
	rule := rules[i]

	// A record may differ from key to key, as in the time of the delete.
	condition := fmt.Sprintf("where: {%q: %q}", rule.Value.text, unquoted(tombstone))
	var record map[string]any
	if json.Unmarshal([]byte(tombstone), &record) == nil && len(record) > 0 {
		condition = fmt.Sprintf("match: %q", regexp.QuoteMeta(slices.Min(slices.Collect(maps.Keys(record)))))
	} else if strings.HasPrefix(rule.Value.text, matchPrefix) {
		condition = fmt.Sprintf("match: %q, %s", rule.Match, condition)
	}
	return fmt.Sprintf("put {%s, is: absent} before %s", condition, rule.Is.whereInDescription())
}
