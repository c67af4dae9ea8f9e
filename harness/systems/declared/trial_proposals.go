package declared

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"senkei/history"
	"senkei/internal/base/grpc"
)

// This file proposes the lines that a description lacks, from the answers that a trial saw. It never proposes
// "fail", because no answer proves that a request had no effect. It proposes "not-leader" only on that condition.

var (
	// outcomeField matches the names of fields that commonly say how a request went.
	outcomeField = regexp.MustCompile(`(?i)^(ok|success|succeeded|swapped|found|exists|status|code|err|error)$`)
	goodOutcome  = regexp.MustCompile(`(?i)^(true|0|20\d|(\w+_)?(ok|success))$`)
	saysAbsent   = regexp.MustCompile(`(?i)not.?found|no.?(such.?)?key|not.?exist|(found|exists): "false"`)
)

// proposeRule returns advice on an answer that no rule names, or "" if it looks like an error. o is the object in the state
// before the operation f.
func proposeRule(a response, f history.Func, o *triedObject) string {
	conditions, looksGood := conditionsOf(a)
	rule := func(meaning, rest string) string {
		return fmt.Sprintf("if it means that %s, add under answers: - {%s}", meaning,
			strings.Join(append(conditions, rest), ", "))
	}
	value, hasValue := proposeValue(a, o.key, o.written)
	looksAbsent := a.isNotFound() || saysAbsent.MatchString(strings.Join(conditions, " ")+a.text)
	switch {
	case isFollowerRefusal(a):
		return rule(notLeaderMeaning, "is: "+notLeader)
	case f == history.Read && hasValue:
		return rule("this is the value", "is: ok, "+value)
	case canBeAbsent(f) && o.written == history.Absent && (looksAbsent || looksGood && o.operations == 1):
		return rule("nothing was there", "is: absent")
	case looksGood && !f.Tells() && f != history.CAS:
		return rule("it happened", "is: ok")
	case looksGood || f == history.CAS || f == history.Acquire || f == history.Release:
		return "add a rule under answers that begins: - {" + strings.Join(append(conditions, "is: ..."), ", ") + "}"
	}
	return ""
}

// conditionsOf returns the conditions of a rule that fits the answer, and whether the answer looks like a success.
func conditionsOf(a response) (conditions []string, looksGood bool) {
	conditions = statusCondition(a)
	if sign := followerSign(a); sign != "" {
		return append(conditions, sign), false
	}

	if a.serverError != "" && a.code != "NOT_FOUND" && a.code != grpc.OK {
		conditions = append(conditions, "error: "+strconv.Quote(regexp.QuoteMeta(truncate(a.serverError))))
	}
	looksGood = a.serverError == "" && a.status < 300 && !webPage.MatchString(a.text)
	fields, _ := a.doc.(map[string]any)
	var where []string
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		text := formatValue(fields[name])
		isWord := fields[name] != nil && len(text) < 40 && !strings.ContainsAny(text, "{[")
		if redirectField.MatchString(name) && isSet(text) {
			looksGood = false
		}
		if outcomeField.MatchString(name) && isWord {
			where = append(where, fmt.Sprintf("%s: %q", name, text))
			looksGood = looksGood && (text == "" || goodOutcome.MatchString(text))
		}
	}
	if len(where) > 0 {
		conditions = append(conditions, "where: {"+strings.Join(where, ", ")+"}")
	}
	return conditions, looksGood
}

// statusCondition returns the condition on the answer's status, or none if its protocol has no status.
func statusCondition(a response) []string {
	switch {
	case a.status != 0:
		return []string{fmt.Sprintf("status: %d", a.status)}
	case a.code != "":
		return []string{"status: " + a.code}
	}
	return nil
}

// proposeValue returns the "value" and "as" of a rule that takes want from the answer. If several fields hold it,
// it prefers one whose name suggests a value. It proposes no path that contains key, since that would fit no other key.
func proposeValue(a response, key string, want history.Value) (fields string, found bool) {
	if want == history.Absent {
		return "", false
	}
	if m := singleField.FindStringSubmatch(a.text); m != nil && strings.Contains(m[1], key) && m[2] == string(want) {
		return `match: ':"(.+)"', value: match.1`, true
	}
	var all []string
	var search func(v any, path string)
	search = func(v any, path string) {
		switch v := v.(type) {
		case map[string]any:
			for _, name := range slices.Sorted(maps.Keys(v)) {
				if !strings.Contains(name, key) {
					search(v[name], path+"."+name)
				}
			}
		case []any:
			if len(v) > 0 {
				search(v[0], path+".0")
			}
		default:
			for _, as := range []string{"json", "text", "base64"} {
				if got, err := toValue(v, as); err == nil && got == want {
					text := "value: " + cmp.Or(strings.TrimPrefix(path, "."), ".") + ", as: " + as
					all = append(all, strings.TrimSuffix(text, ", as: json"))
					break
				}
			}
		}
	}
	search(a.doc, "")
	if len(all) == 0 {
		return "", false
	}
	return all[max(0, slices.IndexFunc(all, namesValue.MatchString))], true
}

var (
	namesValue = regexp.MustCompile(`(?i)^value: [^,]*(val|data)`)
	// singleField matches an object with one string, and captures its name and its text.
	singleField = regexp.MustCompile(`^\{"([^"]+)":"([^"]+)"\}\s*$`)
)
