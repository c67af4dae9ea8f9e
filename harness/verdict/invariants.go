package verdict

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/harness/record/facts"
	"senkei/harness/record/signature"
	"senkei/harness/report"
	"senkei/internal/base/textfmt"
)

const invariantsProperty = "Raft invariants"

// invariants returns a property that is violated if the simulator found a broken Raft invariant. It applies
// only to simulated runs, where the nodes' internal state is checked independently of the history.
func invariants(r Recorded) (checker.Property, error) {
	if !r.Test.Traits().ChecksInvariants {
		return nil, nil
	}

	name := invariantsProperty
	if r.Test.DesignOnly {
		name = report.DesignProperty
	}
	return asProperty(metadataProperty{name, func() checker.Verdict {
		switch {
		case r.Test.Broken != "" || r.Test.DesignOnly:
			return explainBrokenRule(r.Test)
		case r.Test.LivenessUnjudged:
			return checker.Verdict{
				Status: checker.Valid,
				Reason: "Liveness was not checked, because too many disks were lost while the members changed.",
			}
		default:
			return checker.Verdict{Status: checker.Valid}
		}
	}})
}

// ruleID matches the end of a title such as "election safety (I1)". The name alone tells a reader more.
var ruleID = regexp.MustCompile(` \([ID]\d+\)$`)

// explainBrokenRule returns the verdict on the rule that a simulated run broke. Its summary says what went wrong and on
// which node. Its reason has the details, and names the rule.
func explainBrokenRule(t record.Record) checker.Verdict {
	rule := t.ViolatedRule()
	headline, details := splitFinding(rule.Message)
	v := checker.Verdict{Status: checker.Invalid, Kind: record.BrokenInvariant, Summary: headline}

	when := ""
	if t.BrokenAt > 0 { // otherwise the message has the time, if it is known
		when = " at " + facts.Seconds(time.Duration(t.BrokenAt))
	}

	title := ruleID.ReplaceAllString(signature.RuleTitle(rule.Name), "")
	switch {
	case rule.Name == signature.NoPanics:
		v.Reason = textfmt.Sentence(fmt.Sprintf("it went down%s: %s", when, details))
		return v
	case t.DesignOnly:
		v.Kind = checker.DesignDiffers
		v.Reason = fmt.Sprintf("Design rule violated%s: %s. Design rules say how the reference store should work, "+
			"and may demand more than Raft does.", when, title)
	default:
		v.Reason = fmt.Sprintf("Invariant violated%s: %s.", when, title)
	}
	if details != "" {
		v.Reason = textfmt.Sentence(details) + " " + v.Reason
	}
	return v
}

// splitFinding splits the message of a broken rule at its first colon, as in "n2 panicked: index out of range". A colon
// within a quoted key or a printed value does not count.
func splitFinding(message string) (headline, details string) {
	headline = message
	for i := range message {
		before := message[:i]
		isOutside := strings.Count(before, `"`)%2 == 0 && strings.Count(before, "{") == strings.Count(before, "}")
		if strings.HasPrefix(message[i:], ": ") && isOutside {
			headline, details = before, message[i+len(": "):]
			break
		}
	}

	// The failure of a user's program has only the node's name before its colon.
	if !strings.Contains(headline, " ") {
		headline += " failed"
	}
	return headline, details
}
