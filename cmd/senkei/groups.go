package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"senkei/harness"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/signature"
	"senkei/internal/check/tally"
)

// This file shows the groups of a tally, as text, as JUnit cases and as JSON.

// knownWord replaces VALID if runs failed, but only in known ways.
const knownWord = "ONLY KNOWN FAILURES"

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

func exampleOf(g tally.Group) exampleRun {
	r := g.Example
	return exampleRun{
		title: g.Title() + ": " + describeMembers(g), cause: r.Reason, replay: r.Replay, dir: r.Dir, doubts: r.Doubts,
		isSecondary: !g.IsExplained(),
	}
}

// addGroups explains the gravest of t's groups, and lists them all.
func (v *verdictText) addGroups(t *tally.Tally, groups []tally.Group) {
	var examples []exampleRun
	for _, g := range groups {
		if g.Outcome != tally.Known {
			examples = append(examples, exampleOf(g))
		}
	}
	v.addExamples(examples...)
	if leadsWithBrokenOrder(groups) {
		v.warn("Only POSIX allows these failures: they need a state that ext4 and XFS never leave. They may hide " +
			"failures that real disks allow, which --disk journal looks for.")
	}
	v.listGroups(t, groups)
}

// leadsWithBrokenOrder reports whether there are new violations, and all of them need a power cut that broke a journal's
// order. The groups must be sorted as by [tally.Tally.Groups].
func leadsWithBrokenOrder(groups []tally.Group) bool {
	return len(groups) > 0 && groups[0].Outcome == tally.Violated && groups[0].NeedsBrokenOrder()
}

// addJournalCommand repeats cmd on disks with a journal, if its violations all need a disk without one.
func (v *verdictText) addJournalCommand(cmd *cobra.Command, groups []tally.Group) {
	if !leadsWithBrokenOrder(groups) {
		return
	}
	args := slices.DeleteFunc(commandLine(cmd)[1:], func(word string) bool { return strings.HasPrefix(word, "--disk=") })
	v.addCode(rankList, "Journal", cmdline.Senkei(cmd.Name()).Args(args...).Flag("disk", harness.JournalDisk).String())
}

// listGroups lists the signatures of t's groups, in the format of a file of known failures.
func (v *verdictText) listGroups(t *tally.Tally, groups []tally.Group) {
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
			v.addCode(rankLink, signature.Label, entry+"  # for --known FILE")
		}
	case len(fresh) > 0:
		v.add(rankGroups, "%s; one bug can have several. To let one pass, copy its lines to a file for --known FILE:",
			textfmt.Count(len(fresh), "symptom"))
		v.addEntries(fresh, t.Total().Runs > 1)
	}
	if len(known) > 0 {
		v.add(rankGroups, "Known failures:")
		v.addEntries(known, t.Total().Runs > 1)
		v.add(rankGroups, "A known failure can hide a later one in the same run.")
	}
	if unmatched := t.Unmatched(); len(unmatched) > 0 {
		v.add(rankGroups, "Known, but not seen this time: %s", textfmt.Truncate(textfmt.JoinClauses(unmatched, 5), noteRunes))
	}
}

// addEntries adds the lines of each group, with comments that name its runs if there were several to choose from.
func (v *verdictText) addEntries(groups []tally.Group, namesRuns bool) {
	importance := rankGroups
	add := func(format string, args ...any) {
		v.add(importance, format, args...)
		v.paragraphs[len(v.paragraphs)-1].isCode = true
	}
	for i, g := range groups {
		if i == listedGroupsMax {
			add("  # --verbose lists %d more", len(groups)-i)
			v.paragraphs[len(v.paragraphs)-1].isHint = true
			importance = rankVerbose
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

// failedRunText returns the verdict on the run with the result r, which is the example of t's gravest group.
func failedRunText(t *tally.Tally, r checkResult) *verdictText {
	g := t.Groups()[0]
	if g.IsExplained() && g.Outcome != tally.Known {
		return r.text()
	}
	v := newTallyText(t, g.Title())
	e := exampleOf(g)
	e.title = ""
	v.addExample(e)
	return v
}

// explainGroup is the [tally.Explainer] of all commands.
func explainGroup(g tally.Group) (message, report string) {
	var v verdictText
	example := exampleOf(g)
	v.addExample(example)
	return example.title, v.String()
}

// addSkipped says what --skip has left out.
func (v *verdictText) addSkipped(names []string) {
	if len(names) > 0 {
		v.add(rankList, "Left out by --skip, and not tested: %s.", strings.Join(names, ", "))
	}
}

const groupsJSONUsage = "print the verdict and the symptoms as JSON on stdout, the text on stderr"

// textOutput returns where a command with the flag --json prints its text.
func textOutput(cmd *cobra.Command) io.Writer {
	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
		return cmd.ErrOrStderr()
	}
	return cmd.OutOrStdout()
}

// finishTally prints the summary of t if cmd has --json, and returns the exit code as an error.
func finishTally(cmd *cobra.Command, t *tally.Tally, groups []tally.Group, skipped []string) error {
	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
		summary := t.Summarize(groups)
		summary.Skipped = skipped
		if err := harness.EncodeJSON(asCode(cmd.OutOrStdout()), summary); err != nil {
			return err
		}
	}
	return exitWith(t.ExitCode())
}
