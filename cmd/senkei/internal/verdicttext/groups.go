package verdicttext

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"senkei/harness/record/signature"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/tally"
	"senkei/internal/sim"
)

// This file shows the groups of a tally: the runs that failed with the same signature.

// KnownWord replaces VALID if runs failed, but only in known ways.
const KnownWord = "ONLY KNOWN FAILURES"

// listedGroupsMax bounds the groups that are listed without --verbose.
const listedGroupsMax = 12

// describeMembers counts and names the runs of a group, as in "2 runs failed, seeds 4, 9".
func describeMembers(g tally.Group) string {
	text := textfmt.Count(g.Runs, "run")
	if g.Outcome == tally.Violated {
		text += " failed"
	}
	var names []string
	for _, r := range g.Members {
		names = append(names, cmp.Or(r.Name, fmt.Sprint(r.Seed)))
	}
	switch {
	case g.Example.Name != "":
		slices.Sort(names)
		return text + ": " + textfmt.JoinFirst(slices.Compact(names), 3)
	case g.Runs == 1:
		return text + ", seed " + names[0]
	}
	return text + ", seeds " + textfmt.JoinFirst(names, 10)
}

func exampleOf(g tally.Group) ExampleRun {
	r := g.Example
	return ExampleRun{
		Title: signature.RuleTitle(g.Title()) + ": " + describeMembers(g), Cause: r.Reason, Replay: r.Replay, Dir: r.Dir,
		doubts: r.Doubts, isSecondary: !g.IsExplained(),
	}
}

// AddGroups explains the gravest of t's groups, and lists them all.
func (v *Text) AddGroups(t *tally.Tally, groups []tally.Group) {
	var examples []ExampleRun
	for _, g := range groups {
		if g.Outcome != tally.Known {
			examples = append(examples, exampleOf(g))
		}
	}
	v.AddExamples(examples...)
	if LeadsWithBrokenOrder(groups) {
		v.Warn("Only POSIX allows these failures: they need a state that ext4 and XFS never leave. They may hide " +
			"failures that real disks allow, which --disk journal looks for.")
	}
	v.ListGroups(t, groups)
}

// LeadsWithBrokenOrder reports whether there are new violations, and all of them need a power cut that broke a journal's
// order. The groups must be sorted as by [tally.Tally.Groups].
func LeadsWithBrokenOrder(groups []tally.Group) bool {
	return len(groups) > 0 && groups[0].Outcome == tally.Violated && groups[0].NeedsBrokenOrder()
}

// ListGroups lists the signatures of t's groups, in the format of a file of known failures.
func (v *Text) ListGroups(t *tally.Tally, groups []tally.Group) {
	var fresh, known []tally.Group
	for _, g := range groups {
		switch {
		case g.Outcome == tally.Known:
			known = append(known, g)
		case len(g.Entries) > 0:
			fresh = append(fresh, g)
		}
	}
	switch {
	case len(fresh) == 1 && len(fresh[0].Entries) <= 2:
		for _, entry := range fresh[0].Entries {
			v.AddCode(RankLink, signature.Label, entry+"  # for --known FILE")
		}
	case len(fresh) > 0:
		v.Add(RankGroups, "%s; one bug can have several. To let one pass, copy its lines to a file for --known FILE:",
			textfmt.Count(len(fresh), "symptom"))
		v.addEntries(fresh, t.Total().Runs > 1)
	}
	if len(known) > 0 {
		v.Add(RankGroups, "Known failures:")
		v.addEntries(known, t.Total().Runs > 1)
		v.Add(RankGroups, "A known failure can hide a later one in the same run.")
	}
	if unmatched := t.Unmatched(); len(unmatched) > 0 {
		v.Add(RankGroups, "Known, but not seen this time: %s", textfmt.Truncate(textfmt.JoinClauses(unmatched, 5), NoteRunes))
	}
}

// addEntries adds the lines of each group, with comments that name its runs if there were several to choose from.
func (v *Text) addEntries(groups []tally.Group, namesRuns bool) {
	importance := RankGroups
	add := func(format string, args ...any) {
		v.Add(importance, format, args...)
		v.paragraphs[len(v.paragraphs)-1].isCode = true
	}
	for i, g := range groups {
		if i == listedGroupsMax {
			add("  # --verbose lists %d more", len(groups)-i)
			v.paragraphs[len(v.paragraphs)-1].isHint = true
			importance = RankVerbose
		}
		if namesRuns {
			add("  %s  # %s", g.Entries[0], describeMembers(g))
		} else {
			add("  %s", g.Entries[0])
		}
		for _, entry := range g.Entries[1:] {
			add("    %s", entry)
		}
		if command := exampleOf(g).replayCommand(); command != "" && namesRuns {
			add("    # %s", command)
		}
	}
}

// OfFailedRun returns the verdict on the run with the result r, which is the example of t's gravest group.
func OfFailedRun(t *tally.Tally, r runcommand.Checked) *Text {
	g := t.Groups()[0]
	if g.IsExplained() && g.Outcome != tally.Known {
		return OfResult(r)
	}
	v := OfTally(t, signature.RuleTitle(g.Title()))
	e := exampleOf(g)
	e.Title = ""
	v.addExample(e)
	return v
}

// ExplainGroup is the [tally.Explainer] of all commands.
func ExplainGroup(g tally.Group) (message, report string) {
	var v Text
	example := exampleOf(g)
	v.addExample(example)
	return example.Title, v.String()
}

// AddSkipped says what --skip has left out.
func (v *Text) AddSkipped(names []string) {
	if len(names) > 0 {
		v.Add(RankList, "Left out by --skip, and not tested: %s.", strings.Join(names, ", "))
	}
}

// RuleOf returns the name of the rule that failures of the given class break, such as "leader completeness (I3)" for
// the class "I3 leader completeness".
func RuleOf(class string) string { return signature.RuleTitle(sim.Finding{Class: class}.Rule()) }
