package campaigncmd

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/simcmd"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/internal/base/textfmt"
	"senkei/internal/campaign"
	"senkei/internal/campaign/campaignrunner"
	"senkei/internal/run/tally"
)

// This file prints the verdict on a campaign.

// reportCampaign prints the result r, whose tally is t, and returns the exit code as an error. savedAs is the file that
// holds r, unless the user named it. The findings are compared with those of the earlier results.
func reportCampaign(cmd *cobra.Command, r campaign.Result, t *tally.Tally, savedAs string, earlier ...campaign.Summary) error {
	s := r.Summary()
	v := verdicttext.OfTally(t, fmt.Sprintf("campaign %s, %d of %d shards, %s: %s",
		r.Campaign, s.Done, s.Shards, textfmt.Count(s.Runs, "run"), t.Total()))
	addCampaignTotals(v, s)
	findings := campaignrunner.Findings(s, t.Known, earlier...)
	addFindings(v, findings, len(earlier) > 0)
	groups := t.Groups()
	if len(findings) == 0 { // a new failure may still have followed a known one
		v.AddGroups(t, groups)
	} else {
		v.ListGroups(t, groups)
	}
	addShardProblems(v, s)
	v.AddWarnings(t)
	v.AddCode(verdicttext.RankLink, "Result", savedAs)
	// A comparison is asked for to see every finding.
	v.Print(cmd.OutOrStdout(), cli.IsVerbose(cmd) || len(earlier) > 0)
	cli.RecordJUnit(cmd.Context(), tally.WholeAndGroupCases(t, t.Case("campaign", r.Campaign, v.String()), verdicttext.ExplainGroup)...)
	return cli.ExitWith(t.ExitCode())
}

func addCampaignTotals(v *verdicttext.Text, s campaign.Summary) {
	v.Add(verdicttext.RankFigure, "%s, %s succeeded; %v of processor time; digest %016x",
		textfmt.Count(s.Operations, "operation"), textfmt.Number(s.OK), s.CPU.Round(time.Millisecond), s.Digest)
	v.Add(verdicttext.RankVerbose, "Faults: %s", textfmt.FaultCounts(s.Faults))
	if s.Canary != campaign.NoCanary {
		v.Add(verdicttext.RankFigure, "Canary: %s", s.Canary)
	}
	if len(s.Marks) > 0 {
		simcmd.AddCoverage(v, campaignrunner.UnreachedMarks(s))
	}
	for _, p := range s.Parts {
		text := fmt.Sprintf("  %s: %s, %s, digest %016x",
			p.Name, textfmt.Count(p.Runs, "run"), tally.Counts{Violated: p.Failed}, p.Digest)
		if p.Bug != "" && p.KillRuns > 0 {
			text += fmt.Sprintf("; found after %s and %.2f s of processor time",
				textfmt.Count(p.KillRuns, "run"), p.KillCPU.Seconds())
		}
		v.Add(verdicttext.RankVerbose, "%s", text)
	}
}

// groupsMax limits how many groups of findings a verdict lists.
const groupsMax = 50

// addFindings adds the groups of findings. If they were compared with earlier ones, each is marked as new, known, gone
// or back.
func addFindings(v *verdicttext.Text, groups []campaign.Remembered, compared bool) {
	var all []verdicttext.ExampleRun
	for _, g := range groups {
		kind := cmp.Or(g.Failures.First().String(), verdicttext.RuleOf(g.Finder))
		title := fmt.Sprintf("%s: %s on %s, %s", kind, g.Shape, g.Place, textfmt.Count(g.Runs, "run"))
		if compared {
			title = string(g.Status) + ": " + title
		}
		if g.Rest > 0 {
			title += fmt.Sprintf(", and %d not shrunk", g.Rest)
		}
		all = append(all, verdicttext.ExampleRun{
			Title: title, Cause: textfmt.Abridge(g.Text, verdicttext.NoteRunes), Replay: g.Replay, Dir: g.Kept,
		})
	}
	v.AddExamples(all[:min(len(all), groupsMax)]...)
	if more := len(all) - groupsMax; more > 0 {
		v.Add(verdicttext.RankEssential, "The result has %s.", textfmt.Count(more, "more group"))
	}
}

func addShardProblems(v *verdicttext.Text, s campaign.Summary) {
	if s.Canary == campaign.Missed {
		v.Add(verdicttext.RankWarning, "BLIND: the canary is a planted bug, and it was not found. "+
			"The absence of other findings therefore proves nothing.")
	}
	if n := len(s.Missing); n > 0 {
		v.Add(verdicttext.RankEssential, "Missing: %s, %s", textfmt.Count(n, "shard"), listShards(s.Missing))
	}
	if n := len(s.Disputed); n > 0 {
		v.Warn("Conflicting results, which a simulation must never give: %s, %s",
			textfmt.Count(n, "shard"), listShards(s.Disputed))
	}
	for _, b := range s.Broken {
		v.Warn("Restarted: shard %d: %s", b.Number, strings.Join(b.Why, "; "))
	}
}

// listShards lists the first ten numbers, and counts the others.
func listShards(numbers []int) string {
	return textfmt.JoinFirst(textfmt.Names(numbers, strconv.Itoa), 10)
}
