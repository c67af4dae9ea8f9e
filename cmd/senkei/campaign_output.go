package main

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/harness/campaign"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/tally"
	"senkei/internal/extras/campaignrunner"
)

// This file prints the verdict on a campaign.

// reportCampaign prints the result r, whose tally is t, and returns the exit code as an error. savedAs is the file that
// holds r, unless the user named it. The findings are compared with those of the earlier results.
func reportCampaign(cmd *cobra.Command, r campaign.Result, t *tally.Tally, savedAs string, earlier ...campaign.Summary) error {
	s := r.Summary()
	v := newTallyText(t, fmt.Sprintf("campaign %s, %d of %d shards, %s: %s",
		r.Campaign, s.Done, s.Shards, textfmt.Count(s.Runs, "run"), t.Total()))
	v.addCampaignTotals(s)
	findings := campaignrunner.Findings(s, t.Known, earlier...)
	v.addFindings(findings, len(earlier) > 0)
	groups := t.Groups()
	if len(findings) == 0 { // a new failure may still have followed a known one
		v.addGroups(t, groups)
	} else {
		v.listGroups(t, groups)
	}
	v.addShardProblems(s)
	v.addWarnings(t)
	v.addCode(rankLink, "Result", savedAs)
	// A comparison is asked for to see every finding.
	v.print(cmd.OutOrStdout(), isVerbose(cmd) || len(earlier) > 0)
	recordJUnit(cmd.Context(), tally.WholeAndGroupCases(t, t.Case("campaign", r.Campaign, v.String()), explainGroup)...)
	return exitWith(t.ExitCode())
}

func (v *verdictText) addCampaignTotals(s campaign.Summary) {
	v.add(rankFigure, "%s, %s succeeded; %v of processor time; digest %016x",
		textfmt.Count(s.Operations, "operation"), textfmt.Number(s.OK), s.CPU.Round(time.Millisecond), s.Digest)
	v.add(rankVerbose, "Faults: %s", formatFaultCounts(s.Faults))
	if s.Canary != campaign.NoCanary {
		v.add(rankFigure, "Canary: %s", s.Canary)
	}
	if len(s.Marks) > 0 {
		v.addCoverage(campaignrunner.UnreachedMarks(s))
	}
	for _, p := range s.Parts {
		text := fmt.Sprintf("  %s: %s, %s, digest %016x",
			p.Name, textfmt.Count(p.Runs, "run"), tally.Counts{Violated: p.Failed}, p.Digest)
		if p.Bug != "" && p.KillRuns > 0 {
			text += fmt.Sprintf("; found after %s and %.2f s of processor time",
				textfmt.Count(p.KillRuns, "run"), p.KillCPU.Seconds())
		}
		v.add(rankVerbose, "%s", text)
	}
}

// groupsMax limits how many groups of findings a verdict lists.
const groupsMax = 50

// addFindings adds the groups of findings. If they were compared with earlier ones, each is marked as new, known, gone
// or back.
func (v *verdictText) addFindings(groups []campaign.Remembered, compared bool) {
	var all []exampleRun
	for _, g := range groups {
		kind := cmp.Or(g.Failures.First().String(), ruleOf(g.Finder))
		title := fmt.Sprintf("%s: %s on %s, %s", kind, g.Shape, g.Place, textfmt.Count(g.Runs, "run"))
		if compared {
			title = string(g.Status) + ": " + title
		}
		if g.Rest > 0 {
			title += fmt.Sprintf(", and %d not shrunk", g.Rest)
		}
		all = append(all, exampleRun{
			title: title, cause: textfmt.Abridge(g.Text, noteRunes), replay: g.Replay, dir: g.Kept,
		})
	}
	v.addExamples(all[:min(len(all), groupsMax)]...)
	if more := len(all) - groupsMax; more > 0 {
		v.add(rankEssential, "The result has %s.", textfmt.Count(more, "more group"))
	}
}

func (v *verdictText) addShardProblems(s campaign.Summary) {
	if s.Canary == campaign.Missed {
		v.add(rankWarning, "BLIND: the canary is a planted bug, and it was not found. "+
			"The absence of other findings therefore proves nothing.")
	}
	if n := len(s.Missing); n > 0 {
		v.add(rankEssential, "Missing: %s, %s", textfmt.Count(n, "shard"), joinFirstNames(s.Missing, strconv.Itoa))
	}
	if n := len(s.Disputed); n > 0 {
		v.warn("Conflicting results, which a simulation must never give: %s, %s",
			textfmt.Count(n, "shard"), joinFirstNames(s.Disputed, strconv.Itoa))
	}
	for _, b := range s.Broken {
		v.warn("Restarted: shard %d: %s", b.Number, strings.Join(b.Why, "; "))
	}
}
