package main

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/simulation"
	"senkei/harness/simulation/trial"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/extras/replay/recording"
)

// This file holds the paragraphs of the verdict of "senkei sim --node".

// addScope says which rules a valid trial has checked.
func (v *verdictText) addScope(profile simulation.Profile, unchecked []string) {
	if profile.Judged != "" {
		v.add(rankEssential, "Judged: %s", profile.Judged)
	}
	if len(unchecked) > 0 {
		v.warn("These rules of Raft were not checked, because the node's status lacks fields:")
	}
	for _, line := range unchecked {
		v.add(rankWarning, "  %s", line)
	}
}

// userNodeFailureText returns the verdict on a failed seed, without its links.
func userNodeFailureText(status checker.Status, failed *trial.Failed, shrunk simulation.Shrunk) *verdictText {
	headline, story, _ := strings.Cut(strings.TrimSpace(trial.Tell(failed, shrunk)), "\n")
	v := newVerdictText(status, verdictWord(status), headline)
	if failed.Difference != nil {
		for line := range strings.SplitSeq(story, "\n") {
			v.add(rankEssential, "%s", line)
		}
		return v
	}
	// Half a story would mislead, so a long one is left to --verbose. The links may take five lines.
	lines := strings.Split(story, "\n")
	height := v.paragraphs[0].height()
	for _, line := range lines {
		height += paragraph{text: line}.height()
	}
	importance := rankVerbose
	if height <= otherLinesMax-5 {
		importance = rankExplanation
	}
	for _, line := range lines {
		if shrunk.Stopped != "" && line == shrunk.Caveat() {
			v.add(rankEssential, "%s", line)
		} else {
			v.add(importance, "%s", line)
		}
	}
	if importance == rankVerbose {
		var faults []string
		for _, step := range shrunk.Plan.Faults {
			faults = append(faults, step.Fault.String())
		}
		v.add(rankEssential, "Faults of this run: %s.", cmp.Or(textfmt.JoinClauses(faults, namedFaultsMax), "none"))
		v.add(rankEssential, "It has %s; --verbose lists its steps.", textfmt.Count(len(shrunk.Plan.Operations), "operation"))
	}
	return v
}

// addSavedPlan adds the links to the failed plan in dir.
func (v *verdictText) addSavedPlan(dir harness.Dir) {
	if _, err := os.Stat(dir.Report()); err == nil {
		v.addCode(rankLink, "Report", dir.Report())
	} else {
		v.warn("No report was written. To write one, replay the run.")
	}
	v.addCode(rankLink, "Reproduce", cmdline.Senkei("replay", filepath.Join(string(dir), recording.FailureFile)).String())
}
