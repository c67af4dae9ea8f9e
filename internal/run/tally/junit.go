package tally

import (
	"cmp"
	"slices"
	"strings"

	"senkei/harness/report/junit"
)

// Case returns one test case for the verdict on all runs. Its details are the lines of report, the text that the
// command has printed.
func (t *Tally) Case(class, name, report string) junit.Case {
	v := t.Verdict()
	v.Summary = cmp.Or(v.Reason, v.Summary)
	c := junit.FromVerdict(class, name, v, 0)
	c.Details = strings.Split(strings.TrimSpace(report), "\n")
	return c
}

// Grade sets the status and type of c, a test case for those runs of a series that have the outcome o. The case
// fails exactly if those runs keep the whole from being valid.
func (t *Tally) Grade(c *junit.Case, series string, o Outcome) {
	switch {
	case o == Passed:
		c.Status = junit.Passed
	case o == Violated:
		c.Status, c.Type = junit.Failed, "violation"
	case o == Known:
		c.Status, c.Type = junit.Skipped, "known"
		c.Message = "known failure: " + c.Message
	case t.Tolerates(series, o):
		c.Status, c.Type = junit.Skipped, "unknown"
	default:
		c.Status, c.Type = junit.Errored, "unknown"
	}
}

// Explainer returns the message and the text of the test case for a group.
type Explainer func(Group) (message, report string)

// GroupCases returns a test case for each of t's groups. whole is the case for the verdict on all runs, which is returned
// too unless a group accounts for that verdict.
func GroupCases(t *Tally, groups []Group, whole junit.Case, explain Explainer) []junit.Case {
	var cases []junit.Case
	for _, g := range groups {
		message, report := explain(g)
		c := junit.Case{Class: whole.Class, Name: whole.Name + ": " + g.Title(), Message: message}
		c.Details = append(strings.Split(report, "\n"), t.WarningLines()...)
		t.Grade(&c, g.Example.Series, g.Outcome)
		cases = append(cases, c)
	}

	isAccountedFor := slices.ContainsFunc(cases, func(c junit.Case) bool { return c.Status == whole.Status })
	if !isAccountedFor {
		cases = append(cases, whole)
	}
	return cases
}

// WholeAndGroupCases is like [GroupCases], but always begins with whole.
func WholeAndGroupCases(t *Tally, whole junit.Case, explain Explainer) []junit.Case {
	// A single new failure is the subject of whole already.
	groups := t.Groups()
	if len(groups) == 1 && groups[0].Outcome != Known {
		return []junit.Case{whole}
	}

	others := slices.DeleteFunc(GroupCases(t, groups, whole, explain), func(c junit.Case) bool { return c.Name == whole.Name })
	return append([]junit.Case{whole}, others...)
}
