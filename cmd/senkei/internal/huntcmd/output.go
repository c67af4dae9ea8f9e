package huntcmd

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"senkei/checker"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/harness/report/junit"
	"senkei/internal/base/textfmt"
	"senkei/internal/hunt"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/tally"
)

// This file prints the progress and the outcome of "senkei hunt".

// followHunt sets h.Progress, and shows the time left until stop is called. The many seeds of a simulated hunt share
// one line, unless verbose is set.
func followHunt(out io.Writer, h *hunt.Hunt, verbose bool) (stop func()) {
	var mu sync.Mutex
	var end time.Time // unknown while the store is being built
	doing := "hunting"
	status := terminal.ShowCountdown(out, func() string {
		mu.Lock()
		defer mu.Unlock()
		if end.IsZero() {
			return ""
		}
		return fmt.Sprintf("%10s  %s", textfmt.TimeLeft(time.Until(end)), doing)
	})
	h.Progress = func(line string) {
		mu.Lock()
		defer mu.Unlock()
		end = time.Now().Add(h.TimeLeft())
		if h.IsGoSim() && !verbose {
			doing = line
			return
		}
		terminal.PrintLine(status, "%10s  %s", textfmt.TimeLeft(h.TimeLeft()), line)
	}
	return status.Close
}

// huntText returns the verdict on a hunt that took the given time.
func huntText(o hunt.Outcome, keptGoing bool, took time.Duration) (v *verdicttext.Text) {
	switch status := o.Tally.Verdict().Status; {
	case status == checker.Invalid && !keptGoing && o.Result != nil:
		v = verdicttext.OfFailedRun(o.Tally, runcommand.Checked{Result: *o.Result})
		if _, err := os.Stat(o.Run.BugReport()); err == nil && o.Run != "" {
			v.AddCode(verdicttext.RankVerbose, "Text for a bug report", o.Run.BugReport())
		}
		v.ListGroups(o.Tally, o.Groups)
		if o.JournalRuns > 0 && verdicttext.LeadsWithBrokenOrder(o.Groups) {
			v.Add(verdicttext.RankList, "The hunt went on with --disk journal, and found no other violation in %s.",
				textfmt.Count(o.JournalRuns, "run"))
		} else {
			v.Add(verdicttext.RankFigure, "Found after %.0f s and %s. --keep-going looks for more.", took.Seconds(), o.Coverage())
		}
		listAttacks(v, o)
	case status == checker.Unknown:
		v = verdicttext.New(status, verdicttext.Word(status), o.Summary)
		if o.Result != nil {
			v.AddRemedy(*o.Result)
			v.AddCode(verdicttext.RankLink, "Report", o.Result.Report)
			v.AddCode(verdicttext.RankLink, "Reproduce", o.Result.Replay)
		}
		v.ListGroups(o.Tally, o.Groups)
		addAttacks(v, o)
	default:
		v = verdicttext.OfTally(o.Tally, o.Summary)
		v.AddGroups(o.Tally, o.Groups)
		addAttacks(v, o)
	}
	if o.StopReason != "" && !o.SummarizesStop {
		v.Add(verdicttext.RankList, "Stopped early: %s.", o.StopReason)
	}
	v.AddSkipped(o.Skipped)
	v.AddWarnings(o.Tally)
	return v
}

// huntCases returns the JUnit cases of a hunt in the named system. The first holds the whole verdict.
func huntCases(system string, o hunt.Outcome, v *verdicttext.Text) []junit.Case {
	whole := o.Tally.Case(system, "hunt", v.String())
	whole.Message = o.Summary
	whole.Warnings = v.Warnings()
	return tally.WholeAndGroupCases(o.Tally, whole, verdicttext.ExplainGroup)
}

// addAttacks counts the attacks that were not played, and lists the status of each for --verbose.
func addAttacks(v *verdicttext.Text, o hunt.Outcome) {
	if unplayed := strings.Join(listAttacks(v, o), ", "); unplayed != "" {
		v.AddHint("Other attacks: %s. --verbose lists them.", unplayed)
		v.Add(verdicttext.RankVerbose, "Attacks that were not played: %s.", unplayed)
	}

	isUnreached := func(a *hunt.Attack) bool { return a.Status == hunt.NotReached }
	if o.Status == checker.Valid && slices.ContainsFunc(o.Attacks, isUnreached) {
		v.Add(verdicttext.RankExplanation, "A larger --budget reaches more.")
	}
}

// listAttacks lists the status of each attack for --verbose. It returns the counts of those that were not played, such
// as "3 not reached".
func listAttacks(v *verdicttext.Text, o hunt.Outcome) (unplayed []string) {
	for _, status := range []hunt.Status{hunt.Played, hunt.Undecided, hunt.NotReached, hunt.Impossible, hunt.Skipped} {
		var groups []string // the attacks of a group have the same workload, size and reason
		names := map[string][]string{}
		count := 0
		for _, a := range o.Attacks {
			if a.Status != status {
				continue
			}
			count++
			group := fmt.Sprintf("%s on %s", a.Workload, textfmt.Count(a.Nodes, "node"))
			if status == hunt.Impossible {
				group = a.Reason
			}
			if names[group] == nil {
				groups = append(groups, group)
			}
			if !slices.Contains(names[group], a.Name) {
				names[group] = append(names[group], a.Name)
			}
		}
		if count > 0 && status != hunt.Played {
			unplayed = append(unplayed, fmt.Sprintf("%d %s", count, status))
		}
		if count > 0 {
			v.Add(verdicttext.RankVerbose, "%s:", textfmt.Capitalize(string(status)))
		}
		for _, group := range groups {
			if list := strings.Join(names[group], ", "); status == hunt.Impossible {
				v.Add(verdicttext.RankVerbose, "  %s (%s)", list, group)
			} else {
				v.Add(verdicttext.RankVerbose, "  %s: %s", group, list)
			}
		}
	}
	return unplayed
}
