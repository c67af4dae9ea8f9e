package systemcheck

import (
	"fmt"
	"regexp"
	"strings"

	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// This file proposes the lines that a description lacks, from the answers that a validation saw. It never proposes
// "fail", because no answer proves that a request had no effect. It proposes "not-leader" only on that condition.

// saysAbsent matches the words with which an answer commonly says that a key has no value.
var saysAbsent = regexp.MustCompile(`(?i)not.?found|no.?(such.?)?key|not.?exist|(found|exists): "false"`)

// proposeRule returns advice on an answer that no rule names, or "" if it looks like an error. o is the object in the state
// before the operation f.
func proposeRule(a protocol.Response, f history.Func, o *triedObject) string {
	conditions, looksGood := description.ConditionsOf(a)
	rule := func(meaning, rest string) string {
		return fmt.Sprintf("if it means that %s, add under answers: - {%s}", meaning,
			strings.Join(append(conditions, rest), ", "))
	}
	value, hasValue := description.ProposeValue(a, o.key, o.written)
	looksAbsent := a.IsNotFound() || saysAbsent.MatchString(strings.Join(conditions, " ")+a.Text)
	switch {
	case description.IsFollowerRefusal(a):
		return rule(description.NotLeaderMeaning, "is: "+description.NotLeader)
	case f == history.Read && hasValue:
		return rule("this is the value", "is: ok, "+value)
	case description.CanBeAbsent(f) && o.written == history.Absent && (looksAbsent || looksGood && o.operations == 1):
		return rule("nothing was there", "is: absent")
	case looksGood && !f.RequiresResult() && f != history.CAS:
		return rule("it happened", "is: ok")
	case looksGood || f == history.CAS || f == history.Acquire || f == history.Release:
		return "add a rule under answers that begins: - {" + strings.Join(append(conditions, "is: ..."), ", ") + "}"
	}
	return ""
}
