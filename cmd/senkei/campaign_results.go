package main

import (
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/harness"
	"senkei/harness/campaign"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/base/usage"
	"senkei/internal/batch/campaignrunner"
	"senkei/internal/batch/tally"
	"senkei/internal/run/binaries"
	"senkei/node/bugs"
	"senkei/node/marks"
)

// This file implements three subcommands of "senkei campaign". "merge" combines result files, show prints
// them, and "prepare" builds the binary for a campaign with injected bugs. The file also has the code that
// prints the summary of a result, which "senkei campaign run" uses too.

// resultMark is the text with which every result file starts. It must match the first JSON fields of
// campaign.Result. The -o flag refuses to overwrite a file whose contents lack this mark.
const resultMark = `{"format":1,"campaign":`

func campaignMergeCommand() *cobra.Command {
	var out, corpus string
	cmd := &cobra.Command{
		Use:   "merge RESULT...",
		Short: "Combine results of one campaign",
		Long: `Combine results of one campaign, in any order. A shard counts once, even if several results have it. If
a RESULT is a folder, all its .json files are read. The exit code is 1 if something was found, and 2 if
something is unknown or missing, or the canary was not found.`,
		Args: usageArgs(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			output := harness.Output{Flag: "-o", Path: out, Mark: resultMark}
			if err := output.Validate(); err != nil {
				return usage.Wrap(err)
			}
			all, err := campaignrunner.ReadResults(args)
			if err != nil {
				return err
			}
			whole, err := campaign.Merge(all...)
			if err != nil {
				return usage.Wrap(err)
			}
			if err := output.Write(cmd.Context(), whole.Write); err != nil {
				return err
			}
			if err := campaignrunner.WriteCorpus(corpus, whole); err != nil {
				return err
			}
			return reportCampaign(cmd, whole, whole.Tally(whole.Shards-len(whole.Done)))
		},
	}
	cmd.Flags().StringVarP(&out, "output", "o", "", "write the combined result to this file")
	cmd.Flags().StringVar(&corpus, "corpus", "",
		"also write the shrunk plans that were found without a bug to this `FOLDER`, "+
			"for the corpus of the next campaign")
	return cmd
}

func campaignShowCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "show RESULT [EARLIER...]",
		Short: "Summarize a result, and list the findings that are new, known, gone or back since EARLIER ones",
		Args:  usageArgs(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			now, err := campaignrunner.ReadResult(args[0])
			if err != nil {
				return err
			}
			var earlier []campaign.Summary
			for _, path := range args[1:] {
				r, err := campaignrunner.ReadResult(path)
				if err != nil {
					return err
				}
				earlier = append(earlier, r.Summary())
			}
			campaign.ByTime(earlier)
			return reportCampaign(cmd, now, now.Tally(now.Shards-len(now.Done)), earlier...)
		},
	}
}

// reportCampaign prints the result r, whose tally is t, and returns the exit code as an error.
func reportCampaign(cmd *cobra.Command, r campaign.Result, t *tally.Tally, earlier ...campaign.Summary) (verdict error) {
	var report strings.Builder
	for _, out := range []io.Writer{cmd.OutOrStdout(), &report} {
		printSummary(out, r, t.Total(), earlier...)
		verdict = printTally(out, t)
	}
	recordJUnit(cmd.Context(), t.Case("campaign", r.Campaign, report.String()))
	return verdict
}

// groupsMax limits how many groups of findings, and how many restarted shards, a summary lists.
const groupsMax = 50

// printSummary prints a summary of r. If summaries of earlier results are given, it also compares the findings
// with them, and shows which are new, which were known, which have disappeared and which have come back.
func printSummary(out io.Writer, r campaign.Result, runs tally.Counts, earlier ...campaign.Summary) {
	s := r.Summary()
	printLine(out, "Campaign %s: %d of %d shards, %s: %s", r.Campaign, s.Done, s.Shards, textfmt.Count(s.Runs, "run"), runs)
	printLine(out, "%s, %s succeeded; %v of processor time; digest %016x",
		textfmt.Count(s.Operations, "operation"), textfmt.Number(s.OK), s.CPU.Round(time.Millisecond), s.Digest)
	printLine(out, "Faults: %s", formatFaultCounts(s.Faults))
	if s.Canary != campaign.NoCanary {
		printLine(out, "Canary: %s", s.Canary)
	}
	if len(s.Marks) > 0 {
		printCoverage(out, unreachedMarks(s))
	}
	for _, p := range s.Parts {
		text := fmt.Sprintf("  %s: %s, %s, digest %016x",
			p.Name, textfmt.Count(p.Runs, "run"), tally.Counts{Violated: p.Failed}, p.Digest)
		if p.Bug != "" && p.KillRuns > 0 {
			text += fmt.Sprintf("; found after %s and %.2f s of processor time",
				textfmt.Count(p.KillRuns, "run"), p.KillCPU.Seconds())
		}
		printLine(out, "%s", text)
	}
	groups := campaign.Compare(s, earlier...)
	for i, g := range groups {
		if i == groupsMax {
			printLine(out, "… and %s", textfmt.Count(len(groups)-groupsMax, "more group"))
			break
		}
		printGroup(out, g, len(earlier) > 0)
	}
	for i, b := range s.Broken {
		if i == groupsMax {
			printLine(out, "… and %d more restarted shards", len(s.Broken)-groupsMax)
			break
		}
		printLine(out, "Restarted: shard %d: %s", b.Number, strings.Join(b.Why, "; "))
	}
	if s.Canary == campaign.Missed {
		printLine(out,
			"BLIND: the canary is a planted bug, and it was not found. "+
				"The absence of other findings therefore proves nothing.")
	}
	for _, problem := range []struct {
		numbers []int
		what    string
	}{{s.Missing, "Missing"}, {s.Disputed, "Conflicting results, which a simulation must never give"}} {
		if n := len(problem.numbers); n > 0 {
			printLine(out, "%s: %s, %s",
				problem.what, textfmt.Count(n, "shard"), joinFirstNames(problem.numbers, strconv.Itoa))
		}
	}
}

func printGroup(out io.Writer, g campaign.Remembered, compared bool) {
	status := ""
	if compared {
		status = string(g.Status) + ": "
	}
	rest := ""
	if g.Rest > 0 {
		rest = fmt.Sprintf(", and %d not shrunk", g.Rest)
	}
	printLine(out, "%s%s: %s on %s, %s%s",
		status, ruleOf(g.Finder), g.Shape, g.Place, textfmt.Count(g.Runs, "run"), rest)
	printFailure(out, textfmt.Shorten(g.Text, noteRunes), g.Replay, g.Kept)
}

// printFailure prints a failure's description (text), and the command that reproduces it (replay). savedDir
// is the directory in which the failed run was saved, or "" if it was not saved.
func printFailure(out io.Writer, text, replay, savedDir string) {
	printLine(out, "  %s", text)
	if savedDir != "" { // the text describes the saved run, which may have been shrunk
		replay = cmdline.Senkei("replay", savedDir).String()
	}
	if replay != "" {
		printLine(asCode(out), "  Reproduce: %s", replay)
	}
	if savedDir != "" {
		printLine(asCode(out), "  Kept:      %s", savedDir)
	}
}

// unreachedMarks returns the coverage marks (see package marks) that are compiled into this binary but that
// no shard reached.
func unreachedMarks(s campaign.Summary) (missing []marks.Mark) {
	for _, m := range marks.All() {
		if s.Marks[m.String()] == 0 {
			missing = append(missing, m)
		}
	}
	return missing
}

func campaignPrepareCommand() *cobra.Command {
	dir, linux := "bin", false
	cmd := &cobra.Command{
		Use:   "prepare FILE",
		Short: "Build a senkei with the bugs of a campaign, for machines without Go",
		Args:  usageArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := readCampaign(args[0])
			if err != nil || len(c.Bugs()) == 0 {
				return err
			}
			path := filepath.Join(dir, binaries.Host.FileName(binaries.PreparedName))
			on := binaries.Host
			if linux {
				on.OS, path = "linux", filepath.Join(dir, binaries.PreparedName)
			}
			if err := binaries.Build(cmd.Context(), bugs.Every, "senkei", path, on); err != nil {
				return err
			}
			printLine(cmd.OutOrStdout(), "%s", path)
			return nil
		},
	}
	cmd.Flags().StringVarP(&dir, "output", "o", dir, "the `FOLDER` to write it to, next to senkei")
	cmd.Flags().BoolVar(&linux, "linux", false, "build it for Linux, to put it into an image")
	return cmd
}

// joinFirstNames lists the names of the first 20 elements, with an ellipsis if there are more.
func joinFirstNames[T any](all []T, name func(T) string) string {
	const most = 20
	text := textfmt.JoinNames(all[:min(len(all), most)], name)
	if len(all) > most {
		text += ", …"
	}
	return text
}
