package declared

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"senkei/history"
)

// This file proposes a rule for the answer with which a follower refuses a request. That answer often names the leader,
// so the rule must test only the part that stays the same.

// notLeaderMeaning is the condition on which a rule may say not-leader.
const notLeaderMeaning = "the node is not the leader and did nothing"

var (
	// notLeaderWords matches the words with which followers commonly refuse. It leaves out "leadership lost", which
	// may follow a request that took effect.
	notLeaderWords = regexp.MustCompile(`(?i)(not|n't|wrong|non)[ _-]?(the |a |current )*(leader|primary|master)`)
	// leaderHint matches a text that names the leader, such as "ask leader 2", up to its keyword.
	leaderHint = regexp.MustCompile(`(?i)^[a-z _,:-]*?(redirect|moved|leader|primary|master)`)
	// namesNode matches the rest of such a text. In Redis's MOVED, the number of a slot comes first.
	namesNode = regexp.MustCompile(`^( is| at| to| \d+)*[ :=]+\S*[0-9]\S*\s*$`)
)

// isFollowerRefusal reports whether an answer looks like that of a node which sends the client to the leader.
func isFollowerRefusal(a response) bool { return a.isRedirect() || followerSign(a) != "" }

// isRedirect reports whether the status asks the client to send its request elsewhere. That leaves out 303, which may
// point to the result of a request that took effect.
func (a response) isRedirect() bool {
	return slices.Contains([]int{
		http.StatusMovedPermanently, http.StatusFound, http.StatusTemporaryRedirect, http.StatusPermanentRedirect,
	}, a.status)
}

// followerSign returns a condition that fits a follower's refusal whichever node it names as the leader, or none. It
// returns "" if the answer does not look like such a refusal.
func followerSign(a response) string {
	if a.serverError != "" {
		_, message, _ := strings.Cut(a.serverError, a.code)
		return wordsCondition("error", strings.TrimLeft(message, ": "))
	}

	fields, isObject := a.doc.(map[string]any)
	if !isObject {
		return wordsCondition("match", a.text)
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		text, isText := fields[name].(string)
		switch isRedirect := redirectField.MatchString(name); {
		case isRedirect && fields[name] == true:
			return fmt.Sprintf(`where: {%s: "true"}`, name)
		case isRedirect && isSet(formatValue(fields[name])):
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

// refusalConditions returns the conditions of a rule for an answer that is known to be a follower's refusal, whatever
// its words are. They test its message only up to the first word with a digit, which may name a node.
func refusalConditions(a response) []string {
	conditions, _ := conditionsOf(a)
	if isFollowerRefusal(a) {
		return conditions
	}

	field, message := "match", a.text
	if a.serverError != "" {
		field, message = "error", a.serverError
	} else if fields, isObject := a.doc.(map[string]any); isObject {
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

// checkFollowers looks for a node that refuses what t.at accepts. If t.at happens to lead, the trial would otherwise
// never see the answer that most clients of a run get.
func (t *Trial) checkFollowers(ctx context.Context) {
	if !t.hasServed || t.reported["followers"] || t.d.asksLeader() {
		return
	}

	for _, n := range t.otherNodes() {
		refusals := 0
		t.poll(ctx, briefTimeout, func() bool { // a node that has just joined may refuse for a moment
			if !t.isRefusal(t.tryChange(ctx, t.inner().node(n))) {
				refusals = 0
				return true
			}
			refusals++
			return refusals == refusalsMax
		})
		if refusals == 0 {
			continue
		}

		// During an election, or if the write is described wrongly, t.at refuses as well.
		refusal := t.exchanges
		if t.tryChange(ctx, t.at) == nil {
			t.exchanges = refusal
			t.noteRefusal(n, t.at.ID)
		}
		return
	}
}

// noteRefusal logs that a follower has refused the latest operation, and the first time, what to do about it.
func (t *Trial) noteRefusal(follower, server history.NodeID) {
	t.logf("  NOTE: %s refuses changes that %s accepts%s.", follower, server, t.quoteFinalExchange())
	if !t.reported["followers"] {
		t.reported["followers"] = true
		t.proposeLeaderClients()
	}
}

// proposeLeaderClients logs advice for a store in which only some nodes serve. The latest exchange must be a refusal.
func (t *Trial) proposeLeaderClients() {
	refusal := t.finalExchange()
	switch {
	case t.d.Leader != nil:
		t.logf("  If only the leader serves, add:")
		t.logf("    clients: {of: leader}")
	case t.d.Program != nil:
		t.logf(`  If only the leader serves, let the client program follow it, or answer {"is": "%s"}.`, notLeader)
	case refusal.response != nil:
		place := "under clients.answers"
		if refusal.Rule != "" {
			place = "before the one in " + refusal.Rule + ", and before those like it"
		}
		conditions := refusalConditions(*refusal.response)
		t.logf("  If that answer means that %s, put this rule %s. Clients then try the next node:", notLeaderMeaning, place)
		t.logf("    - {%s}", strings.Join(append(conditions, "is: "+notLeader), ", "))
	}
}
