package simcmd

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"senkei/checker"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/harness"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/replay/recording"
	"senkei/internal/sim/nodesweep"
	"senkei/internal/sim/simulation"
)

// This file holds the paragraphs of the verdict of "senkei sim --node".

// addScope says which rules a valid sweep has checked.
func addScope(v *verdicttext.Text, profile simulation.Profile, unchecked []string) {
	if profile.Judged != "" {
		v.Add(verdicttext.RankEssential, "Checked: %s", profile.Judged)
	}
	if len(unchecked) > 0 {
		v.Warn("These rules of Raft were not checked, because the node's status lacks fields:")
	}
	for _, line := range unchecked {
		v.Add(verdicttext.RankWarning, "  %s", line)
	}
}

// userNodeFailureText returns the verdict on a failed seed, without its links.
func userNodeFailureText(status checker.Status, failed *nodesweep.Failure, shrunk simulation.Shrunk) *verdicttext.Text {
	headline, story, _ := strings.Cut(strings.TrimSpace(nodesweep.Explain(failed, shrunk)), "\n")
	v := verdicttext.New(status, verdicttext.Word(status), headline)
	if failed.Difference != nil {
		for line := range strings.SplitSeq(story, "\n") {
			v.Add(verdicttext.RankEssential, "%s", line)
		}
		return v
	}
	// Half a story would mislead, so a long one is left to --verbose. The links may take five lines.
	lines := strings.Split(story, "\n")
	importance := verdicttext.RankVerbose
	if v.HasRoomFor(lines, 5) {
		importance = verdicttext.RankExplanation
	}
	for _, line := range lines {
		if shrunk.Stopped != "" && line == shrunk.Caveat() {
			v.Add(verdicttext.RankEssential, "%s", line)
		} else {
			v.Add(importance, "%s", line)
		}
	}
	if importance == verdicttext.RankVerbose {
		var faults []string
		for _, step := range shrunk.Plan.Faults {
			faults = append(faults, step.Fault.String())
		}
		v.Add(verdicttext.RankEssential, "Faults of this run: %s.", cmp.Or(textfmt.JoinClauses(faults, verdicttext.NamedFaultsMax), "none"))
		v.Add(verdicttext.RankEssential, "It has %s; --verbose lists its steps.", textfmt.Count(len(shrunk.Plan.Operations), "operation"))
	}
	return v
}

// addSavedPlan adds the links to the failed plan in dir.
func addSavedPlan(v *verdicttext.Text, dir harness.Dir) {
	if _, err := os.Stat(dir.Report()); err == nil {
		v.AddCode(verdicttext.RankLink, "Report", dir.Report())
	} else {
		v.Warn("No report was written. To write one, replay the run.")
	}
	v.AddCode(verdicttext.RankLink, "Reproduce", cmdline.Senkei("replay", filepath.Join(string(dir), recording.FailureFile)).String())
}
