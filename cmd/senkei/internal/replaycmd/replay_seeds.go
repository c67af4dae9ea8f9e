package replaycmd

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/harness"
	"senkei/harness/record/rundir"
	"senkei/harness/record/signature"
	"senkei/harness/report/junit"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
	"senkei/internal/replay"
	"senkei/internal/replay/proof"
	"senkei/internal/replay/recording"
	"senkei/internal/run/tally"
	"senkei/internal/run/usage"
)

// This file implements "senkei replay --seeds" and --save. Package replay prepares the fix check, and package proof has
// the rule.

// autoSeeds is the value of a bare --seeds.
const autoSeeds = "auto"

// replayOperands returns the runs or scenarios among the arguments, and the value of --seeds. That value is optional, so
// pflag takes the 40 of "--seeds 40" for an argument.
func replayOperands(args []string, seeds string) (operands []string, value string, _ error) {
	if len(args) == 0 {
		return nil, "", usage.Wrap(cobra.ExactArgs(1)(nil, args))
	}
	if len(args) == 1 || seeds != autoSeeds {
		return args, seeds, nil
	}

	for i, arg := range slices.Backward(args) {
		if _, _, isSeeds := cmdline.ParseSeeds(arg); isSeeds {
			return slices.Concat(args[:i], args[i+1:]), arg, nil
		}
	}

	// A last word that names no file is probably a mistyped value, which parseTrialSeeds explains.
	last := args[len(args)-1]
	if _, err := os.Stat(last); err != nil && !recording.IsScenarioName(last) {
		return args[:len(args)-1], last, nil
	}
	return args, seeds, nil
}

// parseTrialSeeds parses the value of --seeds.
func parseTrialSeeds(text string) (proof.Limits, error) {
	first, last, ok := cmdline.ParseSeeds(text)
	isRange := strings.Contains(text, "-")
	switch {
	case text == "" || text == autoSeeds:
		return proof.Limits{}, nil
	case !ok || last == 0 || last >= proof.ReservedSeed:
	case isRange && last-first < proof.TriesMax:
		return proof.Limits{First: first, Last: last}, nil
	case !isRange && last <= proof.TriesMax:
		return proof.Limits{Count: int(last)}, nil
	}
	return proof.Limits{}, usage.Errorf("--seeds %q: write a count such as 40, or a range such as 1-100; "+
		"at most %s seeds, all below 2^40", text, textfmt.Number(proof.TriesMax))
}

// trialLimits returns the tries that --seeds or --tries asks for.
func (f *replayFlags) trialLimits(cmd *cobra.Command) (proof.Limits, error) {
	if cmd.Flags().Changed("tries") && cmp.Or(f.seeds, autoSeeds) == autoSeeds {
		f.seeds = strconv.Itoa(f.tries)
	}
	return parseTrialSeeds(f.seeds)
}

// replaySeeds runs the fix check of a run or a scenario, and saves the scenario if asked to.
func (f *replayFlags) replaySeeds(cmd *cobra.Command, run *recording.Recording) error {
	limits, err := f.trialLimits(cmd)
	if err := cmp.Or(err, f.checkSave(run), prepareTarget(cmd, run)); err != nil {
		return err
	}

	// A rate that has been measured already serves the file too.
	if f.save != "" && f.seeds == "" {
		if saved, err := f.saveScenario(cmd, run); saved || err != nil {
			return err
		}
	}

	result, err := f.checkFix(cmd, run, limits)
	if result == nil {
		return err
	}
	if err := f.printTrial(cmd, run, f.proofText(cmd, run, result), result); err != nil {
		return err
	}

	if f.save != "" {
		saved, err := f.saveScenario(cmd, run)
		if err != nil || saved && f.seeds == "" {
			return err
		}
		if !saved {
			terminal.PrintLine(f.out, "%s was not written, because its scenario has not failed yet.", f.save)
		}
	}
	return cli.ExitWith(result.Verdict().Status.ExitCode())
}

// prepareTarget adds the user's known failures to run. It returns an error if run then has no failure whose fix can be tested.
func prepareTarget(cmd *cobra.Command, run *recording.Recording) error {
	run.Known = append(run.Known, cli.KnownFailures(cmd)...)
	switch {
	case run.ChangesRuntime():
		return usage.Errorf("rates on different runtimes cannot be compared; omit --runtime")
	case run.Kind != recording.Planned && run.Target().IsZero():
		return usage.Errorf("%s shows no failure; name the run that failed", run.Dir)
	}
	return nil
}

// checkFix builds the store of run, and runs its fix check. The result is nil after an error, and if another senkei has
// done the work; the error then holds the exit code of that process.
func (f *replayFlags) checkFix(cmd *cobra.Command, run *recording.Recording, limits proof.Limits) (*proof.Result, error) {
	if latest, err := filepath.EvalSymlinks(filepath.Join(f.ResultsDir, "latest")); err == nil {
		defer f.MarkLatest(cmd, harness.Dir(latest)) // so that the same command works before and after the fix
	}

	// A given number of seeds takes as long as it takes.
	o := replay.FixCheckOptions{Budget: f.within}
	if limits == (proof.Limits{}) {
		o.Budget = cmp.Or(f.within, replay.TrialTime(run))
	}
	if f.save != "" {
		o.Operations = replay.NewOperations
	}

	var result *proof.Result
	err := f.withSession(cmd, run, func(cmd *cobra.Command, s *replay.Session) error {
		trial, err := s.CheckFix(cmd.Context(), o)
		if err != nil {
			return err
		}
		if result, err = f.runFixCheck(cmd, run, trial, limits); err != nil {
			return err
		}

		if result.Verdict().Status == checker.Valid && s.OtherMachine != "" {
			result.Warnings = append(result.Warnings, fmt.Sprintf("The failure may depend on the machine: %s. "+
				"So these passes prove a fix only if the failures before were counted on one like this.", s.OtherMachine))
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return result, nil
}

// runFixCheck runs a fix check, and shows its progress. Tries on real nodes are slow and all kept, so each gets a line.
func (f *replayFlags) runFixCheck(
	cmd *cobra.Command, run *recording.Recording, trial *proof.FixCheck, limits proof.Limits,
) (*proof.Result, error) {
	line := terminal.NewStatusLine(cmd.ErrOrStderr())
	defer line.Erase()
	began := time.Now()
	shown := began
	return trial.Run(cmd.Context(), limits, func(r *proof.Result) {
		n := len(r.Tries)
		position := strconv.Itoa(n)
		if tried := len(r.Places); tried > 0 {
			position = fmt.Sprintf("%d, at %s", n+tried, r.Places[tried-1].Place)
		} else if limits.Count > 0 {
			left := textfmt.EstimateTimeLeft(time.Since(began), float64(n), float64(limits.Count))
			position += fmt.Sprintf(" of %d%s", limits.Count, textfmt.TimeLeftClause(left))
		}
		switch {
		case run.Kind == recording.Live:
			terminal.PrintLine(f.out, "  %s: %s  %s", position, describeTry(r.Tries[n-1], !trial.Target.IsZero()), r.Tries[n-1].Dir)
		case line.Width > 0 || time.Since(shown) > 10*time.Second:
			shown = time.Now()
			line.Redraw(fmt.Sprintf("  Run %s: the failure came back in %d", position, r.Now.Found))
		}
	})
}

// proofText returns the verdict on a fix, with the next step.
func (f *replayFlags) proofText(cmd *cobra.Command, run *recording.Recording, r *proof.Result) *verdicttext.Text {
	conclusion := r.Verdict()
	v := verdicttext.New(conclusion.Status, verdicttext.Word(conclusion.Status), conclusion.Summary)
	v.Add(verdicttext.RankEssential, "%s", strings.TrimSpace(r.String()+" "+conclusion.Reason))
	v.Add(verdicttext.RankExplanation, "The failure: %s", run.Target().Line)
	addTrialNotes(v, r)
	isInTheWay := conclusion.Status == checker.Invalid || r.IsMostlyInconclusive() || r.MayHideFailure() || r.Tally().Total().Undecided > 0
	example := r.Example()
	if example != nil && isInTheWay {
		if example.Outcome != tally.Violated && example.Signature != "" { // the warnings explain the others
			v.Add(verdicttext.RankEssential, "  %s", example.Reason)
		}
		v.AddCode(verdicttext.RankLink, "Example", string(example.Dir))
	}
	if conclusion.Status == checker.Valid && run.Scenario == nil {
		v.Add(verdicttext.RankList, "A change can also move a bug out of one scenario's reach, so hunt again.")
	}

	keep := replayOnSameStore(cmd, run.Name()).Flag("save", cmp.Or(f.save, "scenario.yaml"))
	if r.IsVerbatim {
		v.Add(verdicttext.RankList, "Only the recorded operations have a rate, and a scenario's file cannot hold them. "+
			"To keep a test, run this on a build without the fix:")
		v.AddCode(verdicttext.RankLink, "Keep it", keep.String())
	}

	again := seedsCommand(cmd, run.Name())
	hasCameBack := example != nil && example.CameBack
	mayBeFailingBuild := r.Repeat == nil || r.Repeat.CameBack
	switch other := r.OtherExample(); {
	case r.IsMeasurement && f.save != "" && r.Before.Found > 0: // the saved file is the next step
	case r.IsMeasurement && r.Before.Found > 0 && r.MeasureCommand != "" && run.Scenario != nil:
		v.Add(verdicttext.RankEssential, "The file's rate was measured under other rules, so it confirms no fix until it is saved with a new rate.")
		v.AddCode(verdicttext.RankLink, "Save it", replayOnSameStore(cmd, run.Name()).Flag("save", run.Name()).String())
	case r.IsMeasurement && r.Before.Found > 0:
		addBaseline(v, r)
		v.AddCode(verdicttext.RankLink, "After the fix", again.String())
	case r.IsMeasurement && mayBeFailingBuild && other != nil:
		v.Add(verdicttext.RankEssential, "No rate is kept, because the tries failed only in other ways.")
		v.Add(verdicttext.RankEssential, "If that is the same bug, prove its fix with one of those runs. If it is another, fix that first.")
		v.AddCode(verdicttext.RankLink, "Measure", seedsCommand(cmd, string(other.Dir)).String())
	case !hasCameBack && len(r.Unlisted()) > 0:
		addKnownAdvice(v, cmd, run, r.Unlisted())
	case r.IsMeasurement && r.Repeat != nil && r.Repeat.CameBack:
		v.Add(verdicttext.RankEssential, "No rate is kept until a fresh seed fails. Raise --budget, or shrink the run first.")
	case conclusion.Status == checker.Unknown && r.IsOutdated(): // the reason gives the next step
	case conclusion.Status == checker.Unknown && r.MayHideFailure():
		v.Add(verdicttext.RankEssential, "Fix the cause of those runs first, or measure the failing build on more seeds, with --seeds N.")
	case conclusion.Status == checker.Unknown && r.LacksAttack():
		v.Add(verdicttext.RankEssential, "If a step waits for something that has changed, adapt the schedule, and run the seeds with it again.")
	case isInTheWay:
	case r.Bug != "":
		v.AddCode(verdicttext.RankLink, "See the bug", cmdline.Senkei("replay", r.Bug).String())
	case r.IsMeasurement:
		f.addMeasureAdvice(v, run)
	case conclusion.Status == checker.Unknown:
		v.AddCode(verdicttext.RankLink, "Confirm", again.Args(strconv.Itoa(r.TriesAdvised())).String())
	case run.Kind != recording.Planned && run.Scenario == nil && f.save == "" && !r.IsVerbatim:
		v.AddCode(verdicttext.RankLink, "Keep it", keep.String())
	}
	return v
}

// addMeasureAdvice says how to get a rate, after tries that all passed. Its commands lack the flags that chose the
// store, because those may name the fix.
func (f *replayFlags) addMeasureAdvice(v *verdicttext.Text, run *recording.Recording) {
	plain := cmdline.Senkei("replay", run.Name())
	measure := plain.Flag("seeds", true)
	if f.save != "" {
		measure = plain.Flag("save", f.save)
	}
	v.Add(verdicttext.RankEssential, "First run this on the build that failed, until a seed fails; `git stash` sets a fix aside.")
	v.AddCode(verdicttext.RankLink, "Measure", measure.String())
	v.Add(verdicttext.RankEssential, "If this is that build, the failure is rare. Give it more tries with --seeds N, or "+
		"provoke it with more faults in a new run.")

	if run.Kind == recording.Live && run.Scenario == nil && f.save == "" {
		v.Add(verdicttext.RankEssential, "The failure may also need the recorded operations. This measures those:")
		v.AddCode(verdicttext.RankLink, "Repeat", plain.String())
	}
}

// addBaseline gives the rate that a measurement has stored, and the terms of a confirmation.
func addBaseline(v *verdicttext.Text, r *proof.Result) {
	needed := textfmt.Number(r.PassesNeeded()) + " passes"
	if r.TriesNeeded() > r.PassesNeeded() {
		needed = fmt.Sprintf("%s tries, with %s", textfmt.Number(r.TriesNeeded()), needed)
	}
	v.Add(verdicttext.RankEssential, "The run keeps its rate: %d of %d. To confirm a fix takes at least %s.",
		r.Before.Found, r.Before.Total(), needed)

	if r.OtherExample() != nil {
		v.Add(verdicttext.RankEssential, "The other failures must go too, unless they are other bugs and --known FILE lists them.")
	}
}

// unlistedShownMax bounds the signatures that addKnownAdvice prints without --verbose.
const unlistedShownMax = 3

// addKnownAdvice says how to go on if only other failures stand in the way of a confirmation. Senkei cannot tell whether
// they are the same bug, so the user must decide.
func addKnownAdvice(v *verdicttext.Text, cmd *cobra.Command, run *recording.Recording, unlisted []string) {
	again := replayOnSameStore(cmd, run.Name())
	file := "known.txt"
	if flag := cmd.Flags().Lookup("known"); flag != nil && flag.Changed {
		file = flag.Value.String()
	} else {
		again = again.Flag("known", file)
	}

	v.Add(verdicttext.RankEssential, "One bug may fail in several ways, so the fix may be incomplete.")
	v.Add(verdicttext.RankEssential, "If this is another bug, copy its signature to %s, and run again.", file)
	for i, line := range unlisted {
		r := verdicttext.RankLink
		if i >= unlistedShownMax {
			r = verdicttext.RankVerbose
		}
		v.AddCode(r, signature.Label, line)
	}
	v.AddCode(verdicttext.RankLink, "Again", again.Flag("seeds", true).String())
}

func addTrialNotes(v *verdicttext.Text, r *proof.Result) {
	for _, line := range slices.Concat(r.OtherFailures(), r.Doubts(), r.Warnings) {
		v.Warn("%s", line)
	}
}

// printTrial reports the verdict v on the tries of run, in each form that the user has asked for.
func (f *replayFlags) printTrial(cmd *cobra.Command, run *recording.Recording, v *verdicttext.Text, r *proof.Result) error {
	v.Print(f.out, cli.IsVerbose(cmd))

	class, name := "senkei", "replay" // the name of a run's directory has a time
	if run.Scenario != nil {
		class, name = scenarioClass, filepath.ToSlash(run.Name())
	}
	cli.RecordJUnit(cmd.Context(), trialCase(class, name, v))

	if !f.json {
		return nil
	}
	return rundir.EncodeJSON(terminal.AsCode(cmd.OutOrStdout()), newTrialJSON(v.Status, r))
}

// trialJSON is the output of --json for the tries of one run or scenario.
type trialJSON struct {
	Verdict   checker.Status `json:"verdict"`
	Confirmed bool           `json:"fix_confirmed"`
	Luck      float64        `json:"luck"`
	RateBound float64        `json:"rate_bound"`
	*proof.Result
}

func newTrialJSON(status checker.Status, r *proof.Result) trialJSON {
	return trialJSON{status, r.Verdict().Status == checker.Valid, r.Luck(), r.RateBound(), r}
}

// scenarioClass is the JUnit class of a saved scenario, whose path names the case.
const scenarioClass = "scenario"

// trialCase returns the JUnit case for a verdict on tries.
func trialCase(class, name string, v *verdicttext.Text) junit.Case {
	lines := strings.Split(v.String(), "\n")
	c := junit.FromVerdict(class, name, checker.Verdict{Status: v.Status, Summary: lines[0]}, 0)
	c.Details, c.Warnings = lines, v.Warnings()
	return c
}

// seedsCommand returns the command that tests a fix.
func seedsCommand(cmd *cobra.Command, run string) cmdline.Command {
	return replayOnSameStore(cmd, run).Flag("seeds", true)
}

// replayOnSameStore returns the command that replays a run on the store that cmd has chosen.
func replayOnSameStore(cmd *cobra.Command, run string) cmdline.Command {
	return cmdline.Senkei("replay", run).Args(cli.GivenFlags(cmd, "--system", "--set", "--binary", "--upgrade", "--pack", "--node",
		"--known", "--compose", "--compose-nodes", "--compose-port", "--compose-data", "--compose-allow")...)
}

func (f *replayFlags) saveOutput() output.File {
	return output.File{Flag: "--save", Path: f.save, Mark: recording.ScenarioMark}
}

func (f *replayFlags) checkSave(run *recording.Recording) error {
	switch {
	case f.save == "":
		return nil
	case run.Kind == recording.Planned:
		return usage.Errorf("--save: a plan is one file already; keep its %s", recording.FailureFile)
	case !recording.IsScenarioName(f.save):
		return usage.Errorf("--save %s: end the name with .yaml", f.save)
	}
	_ = os.MkdirAll(filepath.Dir(f.save), 0o755) // Validate reports a missing folder
	if err := f.saveOutput().Validate(); err != nil {
		return usage.Wrap(err)
	}
	if err := run.MayReplace(f.save); err != nil {
		return usage.Errorf("--save %s: %w; remove it or name another", f.save, err)
	}
	return nil
}

// saveScenario writes the run's scenario to the file of --save, if it has a rate that can confirm a fix.
func (f *replayFlags) saveScenario(cmd *cobra.Command, run *recording.Recording) (saved bool, _ error) {
	if err := run.MaskCredentials(cmd.Context()); err != nil {
		return false, err
	}
	s, err := run.KeptScenario()
	if err != nil || s == nil || s.Before.Found == 0 || s.IsOutdated() {
		return false, err
	}
	if err := f.checkSave(run); err != nil { // again, because the fix check may have taken minutes
		return false, err
	}
	s.Known = run.Known
	s.Before.Build = ""
	s.Before.LastSeed = 0
	err = f.saveOutput().Write(cmd.Context(), func(w io.Writer) error { return s.Write(w, filepath.Dir(f.save)) })
	if err != nil {
		return false, err
	}
	if len(s.ChangedVars) > 0 {
		terminal.PrintLine(f.out, "Warning: the file keeps your --set of %s, but its rate was measured without that. "+
			"It guards against the bug only if the bug can still show with these values.", textfmt.Enumerate(s.ChangedVars))
	}
	for _, pair := range s.Test.Set {
		if name, value, _ := strings.Cut(pair, "="); filepath.IsAbs(value) {
			terminal.PrintLine(f.out, "Warning: the value of %s is an absolute path, which another machine may lack.", name)
		}
	}
	terminal.PrintLine(terminal.AsCode(f.out), "Saved. Run it with `%s`, or in a Go test with storetest.Replay(t, %q).",
		cmdline.Senkei("replay", f.save), f.save)
	return true, nil
}
