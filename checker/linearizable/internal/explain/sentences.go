package explain

import (
	"fmt"
	"strings"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// resultsMax limits the number of results that one sentence names. A longer sentence would usually be truncated.
const resultsMax = 6

// Plainly describes a violation in generic sentences, for use when the model has no explanation of its own.
// essential holds the operations that contradict each other. "why" is the reason that a model.Decider gave
// for the violation, or "" if there is none.
func Plainly(e checker.Core, essential []history.Op, why string) []string {
	on := ""
	if e.Key != "" {
		on = " on " + history.ShowKey(e.Key)
	}
	var claims, results []string
	for _, op := range essential {
		claims = append(claims, op.Claim())
		op.In.Key = ""
		results = append(results, fmt.Sprintf("%s's %s%s", op.ClientName(), op, op.On())) // users' scripts match on "read = 3"
	}
	isShort := len(essential) <= resultsMax

	// The model's description of the violation, "why", does not name the clients involved. So a second sentence lists
	// their operations.
	proof := "this is the proof: " + strings.Join(claims, "; ")
	if !isShort {
		proof = "this is the last operation of the proof: " + claims[len(claims)-1]
	}

	// No sentence says what the object held. e.Order and e.Refused know that only for the minimized history.
	switch {
	case why != "":
		return []string{textfmt.Sentence(why), textfmt.Sentence(proof)}
	case len(essential) == 1:
		return []string{textfmt.Sentence(fmt.Sprintf("No order of the operations%s explains why %s", on, claims[0]))}
	case isShort:
		list := strings.Join(results, "; ")
		return []string{textfmt.Sentence(fmt.Sprintf("These results%s contradict each other: %s", on, list))}
	default:
		return []string{textfmt.Sentence(fmt.Sprintf(
			"%s, but no order of the operations%s explains that together with the other results", claims[len(claims)-1], on))}
	}
}

// AboutFaults returns sentences that relate the violation to the injected faults. They name up to three
// faults that were active during e.Culprit, the operation that revealed the violation, and the last of
// e.Faults whose healing began before that operation.
func AboutFaults(e checker.Core) []string {
	const most = 3
	var sentences []string
	var last *history.FaultInterval
	for i, s := range e.Faults {
		switch {
		case s.To < e.Culprit.Invoke:
			if last == nil || s.To > last.To {
				last = &e.Faults[i]
			}
		case len(sentences) < most:
			sentences = append(sentences, describeOverlap(s, e.Culprit))
		}
	}
	if last != nil {
		sentences = append(sentences, describeHealing(*last, e.Culprit))
	}
	if len(sentences) == 0 {
		return []string{"No fault was in force at that time."}
	}
	return sentences
}

// recoveryVerbs says what the targets of a kind of fault do when it is healed.
var recoveryVerbs = map[string]string{
	"kill": "restarted", "terminate": "restarted", "crash": "restarted", "power": "restarted", "pause": "resumed",
}

// describeHealing returns a sentence on the end of a fault whose healing began before the culprit.
func describeHealing(s history.FaultInterval, culprit history.Op) string {
	var nodes []string
	for target := range s.Targets.Elements() {
		name, _ := target.Text()
		nodes = append(nodes, name)
	}

	when := textfmt.RelativeTime(culprit.Start-s.End, "before") + " the " + culprit.In.F.Noun()
	switch verb := recoveryVerbs[s.Kind]; {
	case s.StaysDown:
		return fmt.Sprintf("The targets of the %s were still down.", faultName(s))
	case verb != "" && len(nodes) > 0:
		return fmt.Sprintf("%s %s %s, after the %s.", textfmt.Enumerate(nodes), verb, when, faultName(s))
	default:
		return fmt.Sprintf("The %s ended %s.", faultName(s), when)
	}
}

func describeOverlap(s history.FaultInterval, culprit history.Op) string {
	if s.From > culprit.Invoke {
		return fmt.Sprintf("The %s began %s the %s did.",
			faultName(s), textfmt.RelativeTime(s.Start-culprit.Start, "after"), culprit.In.F.Noun())
	}

	stage := ""
	if s.Seen > culprit.Invoke {
		stage = ", and was still being injected"
	}
	return fmt.Sprintf("The %s began %s the %s%s.",
		faultName(s), textfmt.RelativeTime(culprit.Start-s.Start, "before"), culprit.In.F.Noun(), stage)
}

// faultName names a fault, as in "partition 'n1 cut off from n2'" or "fault 'kill n2'".
func faultName(s history.FaultInterval) string {
	kind, text := "fault", s.Text
	if s.Kind == "partition" {
		kind, text = s.Kind, strings.TrimLeft(strings.TrimPrefix(text, s.Kind), ": ")
	}
	if text == "" {
		return s.Kind
	}
	return fmt.Sprintf("%s '%s'", kind, text)
}
