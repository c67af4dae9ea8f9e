package replaycmd

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/harness/record/rundir"
	"senkei/harness/report/junit"
	"senkei/internal/base/textfmt"
	"senkei/internal/gosim/simcontainer"
	"senkei/internal/replay/proof"
	"senkei/internal/replay/recording"
	"senkei/internal/run/tally"
)

// This file replays many saved scenarios as one regression test. Each gets the fix check that it would get by itself.

// ignoredShownMax bounds the names of the files in a folder that are not replayed.
const ignoredShownMax = 10

// scenarioOutcome is the verdict on one scenario of a suite. Its JSON is part of the output of --json.
type scenarioOutcome struct {
	File    string         `json:"file"`
	Verdict checker.Status `json:"verdict"`
	Summary string         `json:"summary"`
	// Replay is the output of --json for this file alone. It is nil if this process made no try.
	Replay *trialJSON `json:"replay,omitempty"`

	text *verdicttext.Text
}

// replaySuite replays the scenarios that the operands name or hold, one after another. One that cannot be played is unknown,
// and does not keep the others from their verdicts.
func (f *replayFlags) replaySuite(cmd *cobra.Command, operands []string) error {
	f.chooseOutput(cmd)
	limits, err := f.trialLimits(cmd)
	refusal := cli.RefuseFlags(cmd.Flags(), "takes a single run or scenario", "save")
	if err := cmp.Or(err, f.checkRanges(), f.checkMode(cmd, true), refusal, f.Limits.Validate()); err != nil {
		return err
	}
	suite, err := recording.FindSuite(operands)
	if err != nil {
		return err
	}

	var outcomes []scenarioOutcome
	for i, file := range suite.Files {
		if i > 0 {
			fmt.Fprintln(f.out)
		}
		terminal.PrintLine(terminal.AsCode(f.out), "Scenario %d of %d: %s", i+1, len(suite.Files), file)
		began := time.Now()
		o, err := f.replayScenario(cmd, file, limits)
		if errors.As(err, new(*simcontainer.NeededError)) { // the whole command begins again in a container
			return err
		}
		if err != nil {
			o = unplayedScenario(file, err)
		}

		o.text.Print(f.out, cli.IsVerbose(cmd))
		cli.RecordJUnit(cmd.Context(), o.junitCase(time.Since(began)))
		outcomes = append(outcomes, o)
	}

	v := suiteText(outcomes, suite.Ignored)
	v.Print(f.out, cli.IsVerbose(cmd))
	if f.json {
		err = rundir.EncodeJSON(terminal.AsCode(cmd.OutOrStdout()), struct {
			Verdict   checker.Status    `json:"verdict"`
			Scenarios []scenarioOutcome `json:"scenarios"`
			Ignored   []string          `json:"ignored,omitempty"`
		}{v.Status, outcomes, suite.Ignored})
	}
	return cmp.Or(err, cli.ExitWith(v.Status.ExitCode()))
}

// replayScenario runs the fix check of one scenario of a suite.
func (f *replayFlags) replayScenario(cmd *cobra.Command, file string, limits proof.Limits) (scenarioOutcome, error) {
	if cmd.Context().Err() != nil {
		return scenarioOutcome{}, errors.New("the replay was interrupted")
	}
	run, err := f.open(cmd, file)
	if err != nil {
		return scenarioOutcome{}, err
	}
	if err := prepareTarget(cmd, run); err != nil {
		return scenarioOutcome{}, err
	}

	// A built-in bug may need another senkei. That must play only this file, and keep its JSON out of ours.
	f.operands = []string{file}
	if cmd.Flag("seeds").Value.String() == autoSeeds && f.seeds != autoSeeds {
		f.operands = append(f.operands, f.seeds)
	}
	defer cmd.SetOut(cmd.OutOrStdout())
	cmd.SetOut(f.out)

	result, err := f.checkFix(cmd, run, limits)
	switch {
	case result != nil:
		v := f.proofText(cmd, run, result)
		return scenarioOutcome{file, v.Status, result.Verdict().Summary, new(newTrialJSON(v.Status, result)), v}, nil
	case err == nil:
		return bareOutcome(file, checker.Valid, "the fix is confirmed for this scenario"), nil
	case errors.Is(err, cli.ExitStatus(cli.ExitInvalid)):
		return bareOutcome(file, checker.Invalid, "the scenario fails with the built-in bug "+run.Test.Bug), nil
	}
	return scenarioOutcome{}, err
}

// bareOutcome returns the outcome of a scenario whose tries are not known.
func bareOutcome(file string, status checker.Status, summary string) scenarioOutcome {
	return scenarioOutcome{File: file, Verdict: status, Summary: summary, text: verdicttext.New(status, verdicttext.Word(status), summary)}
}

// unplayedScenario returns the outcome of a scenario that err has kept from a verdict.
func unplayedScenario(file string, err error) scenarioOutcome {
	o := bareOutcome(file, checker.Unknown, "the scenario could not be played")
	lines := strings.Split(err.Error(), "\n")
	for _, line := range lines {
		o.text.Add(verdicttext.RankDoubt, "%s", line)
	}
	o.Summary += ": " + lines[0]
	return o
}

func (o scenarioOutcome) junitCase(took time.Duration) junit.Case {
	c := trialCase(scenarioClass, filepath.ToSlash(o.File), o.text)
	c.Message, c.Time = verdicttext.Word(o.Verdict)+": "+o.Summary, took
	return c
}

// suiteText returns the verdict on a suite, which is valid only if every scenario confirms its fix.
func suiteText(outcomes []scenarioOutcome, ignored []string) *verdicttext.Text {
	var all tally.Tally
	for _, o := range outcomes {
		switch o.Verdict {
		case checker.Valid:
			all.Add("", tally.Passed)
		case checker.Invalid:
			all.Add("", tally.Violated)
		default: // never inconclusive, which other scenarios could make up for
			all.Add("", tally.Undecided)
		}
	}

	status, total := all.Verdict().Status, all.Total()
	v := verdicttext.New(status, verdicttext.Word(status), fmt.Sprintf("%s, %v", textfmt.Count(total.Runs, "scenario"), total))
	for _, o := range outcomes {
		if o.Verdict != checker.Valid {
			v.Add(verdicttext.RankList, "  %s: %s", o.File, o.Summary)
		}
	}
	if len(ignored) > 0 {
		v.Add(verdicttext.RankList, "Not replayed, because they are no scenarios: %s.", textfmt.JoinFirst(ignored, ignoredShownMax))
	}
	return v
}
