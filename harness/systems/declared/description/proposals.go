package description

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/grpc"
)

// This file derives the conditions of a rule from an answer, so that a message can propose the line that a description
// lacks. A follower's refusal often names the leader, so its rule must test only the part that stays the same.

// constantStart matches the beginning of an answer, up to where it may name a key, a node or a time.
var constantStart = regexp.MustCompile(`^[^0-9/_]{0,30}`)

// ConditionsOnRefusal returns conditions that fit an answer which is no success, whatever the request was. They look at its
// text too, so that the rule can stand before one that names only the status.
func (d *Description) ConditionsOnRefusal(a protocol.Response) []string {
	field, text := "match", a.Text
	if a.ServerError != "" {
		field, text = "error", a.ServerError
	}

	start := constantStart.FindString(text)
	if start == "" && text != "" { // as in an SQL state
		start, _, _ = strings.Cut(text, " ")
	}
	return append(statusCondition(a), field+": "+d.quotedPattern(start, text == ""))
}

// ProposeAbsent says how to change the description, so that a read which finds tombstone counts as absent.
func (d *Description) ProposeAbsent(tombstone history.Value) string {
	register, _ := d.Objects.Get(string(history.OnRegister))
	read, _ := register.Get(string(history.Read))
	requests := read.Requests()
	rules := d.rulesFor(requests[len(requests)-1])
	i := slices.IndexFunc(rules, (*Rule).ExpectsValue)
	if i < 0 || d.UsesProgramFor(history.OnRegister) {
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

// NotLeaderMeaning is the condition on which a rule may say not-leader.
const NotLeaderMeaning = "the node is not the leader and did nothing"

var (
	// notLeaderWords matches the words with which followers commonly refuse. It leaves out "leadership lost", which
	// may follow a request that took effect.
	notLeaderWords = regexp.MustCompile(`(?i)(not|n't|wrong|non)[ _-]?(the |a |current )*(leader|primary|master)`)
	// leaderHint matches a text that names the leader, such as "ask leader 2", up to its keyword.
	leaderHint = regexp.MustCompile(`(?i)^[a-z _,:-]*?(redirect|moved|leader|primary|master)`)
	// namesNode matches the rest of such a text. In Redis's MOVED, the number of a slot comes first.
	namesNode = regexp.MustCompile(`^( is| at| to| \d+)*[ :=]+\S*[0-9]\S*\s*$`)
)

// IsFollowerRefusal reports whether an answer looks like that of a node which sends the client to the leader.
func IsFollowerRefusal(a protocol.Response) bool { return a.IsRedirect() || followerSign(a) != "" }

// followerSign returns a condition that fits a follower's refusal whichever node it names as the leader, or none. It
// returns "" if the answer does not look like such a refusal.
func followerSign(a protocol.Response) string {
	if a.ServerError != "" {
		_, message, _ := strings.Cut(a.ServerError, a.Code)
		return wordsCondition("error", strings.TrimLeft(message, ": "))
	}

	fields, isObject := a.Doc.(map[string]any)
	if !isObject {
		return wordsCondition("match", a.Text)
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		text, isText := fields[name].(string)
		switch isRedirect := redirectField.MatchString(name); {
		case isRedirect && fields[name] == true:
			return fmt.Sprintf(`where: {%s: "true"}`, name)
		case isRedirect && IsSet(protocol.FormatValue(fields[name])):
			return "has: " + name
		case isText && notLeaderWords.MatchString(text):
			return wordsCondition("match", text)
		}
	}
	return ""
}

// wordsCondition returns a condition, "match" or "error", on those words of a follower's refusal that do not vary.
func wordsCondition(field, text string) string {
	words := notLeaderWords.FindString(text)
	if hint := leaderHint.FindString(text); words == "" && namesNode.MatchString(text[len(hint):]) {
		words = hint
	}
	if words == "" {
		return ""
	}
	return field + ": " + strconv.Quote(words)
}

// RefusalConditions returns the conditions of a rule for an answer that is known to be a follower's refusal, whatever
// its words are. They test its message only up to the first word with a digit, which may name a node.
func RefusalConditions(a protocol.Response) []string {
	conditions, _ := ConditionsOf(a)
	if IsFollowerRefusal(a) {
		return conditions
	}

	field, message := "match", a.Text
	if a.ServerError != "" {
		field, message = "error", a.ServerError
	} else if fields, isObject := a.Doc.(map[string]any); isObject {
		text, _ := fields["error"].(string)
		short, _ := fields["err"].(string)
		message = cmp.Or(text, short)
	}

	words := strings.TrimSpace(wordsWithoutDigits.FindString(strings.TrimSpace(message) + " "))
	if words == "" {
		return conditions
	}
	return append(statusCondition(a), field+": "+strconv.Quote(regexp.QuoteMeta(words)))
}

var wordsWithoutDigits = regexp.MustCompile(`^([^\s\d]+ ){0,8}`)

var (
	// outcomeField matches the names of fields that commonly say how a request went.
	outcomeField = regexp.MustCompile(`(?i)^(ok|success|succeeded|swapped|found|exists|status|code|err|error)$`)
	goodOutcome  = regexp.MustCompile(`(?i)^(true|0|20\d|(\w+_)?(ok|success))$`)
)

// ConditionsOf returns the conditions of a rule that fits the answer, and whether the answer looks like a success.
func ConditionsOf(a protocol.Response) (conditions []string, looksGood bool) {
	conditions = statusCondition(a)
	if sign := followerSign(a); sign != "" {
		return append(conditions, sign), false
	}

	if a.ServerError != "" && a.Code != "NOT_FOUND" && a.Code != grpc.OK {
		conditions = append(conditions, "error: "+strconv.Quote(regexp.QuoteMeta(protocol.Truncate(a.ServerError))))
	}
	looksGood = a.ServerError == "" && a.Status < 300 && !webPage.MatchString(a.Text)
	fields, _ := a.Doc.(map[string]any)
	var where []string
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		text := protocol.FormatValue(fields[name])
		isWord := fields[name] != nil && len(text) < 40 && !strings.ContainsAny(text, "{[")
		if redirectField.MatchString(name) && IsSet(text) {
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
func statusCondition(a protocol.Response) []string {
	switch {
	case a.Status != 0:
		return []string{fmt.Sprintf("status: %d", a.Status)}
	case a.Code != "":
		return []string{"status: " + a.Code}
	}
	return nil
}

// ProposeValue returns the "value" and "as" of a rule that takes want from the answer. If several fields hold it,
// it prefers one whose name suggests a value. It proposes no path that contains key, since that would fit no other key.
func ProposeValue(a protocol.Response, key string, want history.Value) (fields string, found bool) {
	if want == history.Absent {
		return "", false
	}
	if m := singleField.FindStringSubmatch(a.Text); m != nil && strings.Contains(m[1], key) && m[2] == string(want) {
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
				if got, err := protocol.ToValue(v, as); err == nil && got == want {
					text := "value: " + cmp.Or(strings.TrimPrefix(path, "."), ".") + ", as: " + as
					all = append(all, strings.TrimSuffix(text, ", as: json"))
					break
				}
			}
		}
	}
	search(a.Doc, "")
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

// NoRuleError returns the error for a response to f that no rule matches, with a rule that would.
func NoRuleError(a protocol.Response, f history.Func) error {
	conditions, _ := ConditionsOf(a)
	// A secret would not be masked once it is escaped.
	conditions = slices.DeleteFunc(conditions, func(c string) bool { return strings.Contains(c, `\`) })
	err := protocol.Unclearf(a, reasonNoRule).(*protocol.UnclearError)
	meaning, is := "leaves the outcome open", "info"
	switch {
	case IsFollowerRefusal(a):
		meaning, is = "means that "+NotLeaderMeaning, NotLeader
	case a.IsNotFound() && (f == history.Read || f == history.CAS || f == history.Delete):
		meaning, is = "means that nothing was there", "absent"
	}
	err.Advice = fmt.Sprintf("if it %s, end the answers with {%s}", meaning,
		strings.Join(append(conditions, "is: "+is), ", "))

	// The store says that this answer holds a result. A corrupt value may be why it fits no rule.
	if f.RequiresResult() && a.IsSuccess() {
		err.Unreadable = a.UnreadableKind()
	}
	return err
}
