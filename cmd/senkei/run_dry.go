package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness"
	"senkei/harness/record/rundir"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/usage"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// This file implements "senkei run --dry-run", which prints a run's faults and starts nothing.

// printPlan plans the run, and prints its faults.
func (f *runFlags) printPlan(cmd *cobra.Command) error {
	if cli.HasJUnit(cmd.Context()) {
		return usage.Errorf("--dry-run gives no verdict; omit --junit")
	}
	if err := f.limits.Validate(); err != nil {
		return err
	}
	preview, err := runcommand.Preview(cmd.Context(), cmd.Flags(), &f.Options)
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	if f.json {
		return printPlanJSON(out, preview)
	}
	terminal.PrintLine(out, "Dry run: %s", describeTest(preview.Test, preview.RuntimeReason))
	for _, note := range preview.Notes {
		fmt.Fprintln(out, note)
	}

	// A profile of several scenes has about a hundred steps, which the user did not write. Its scenes say more.
	scenes := scenesOf(preview.Schedule)
	listsScenes := len(scenes) > 1 && f.ScheduleFile == "" && !cli.IsVerbose(cmd)
	if listsScenes {
		printScenes(out, scenes)
	} else {
		if err := printSteps(terminal.AsCode(out), preview.Schedule, time.Duration(preview.Test.Time)); err != nil {
			return err
		}
		printStepCaveats(out, preview.Schedule)
	}

	if preview.Obstacle != nil {
		fmt.Fprintf(out, "This machine would refuse the run: %v\n", preview.Obstacle)
	}
	terminal.PrintLine(terminal.AsCode(out), "Nothing was started. To play this plan:  %s", preview.Test.Replay)
	return nil
}

// scenesOf returns the scenes of s, each once, in the order in which they first come. It returns nil if s has a step outside
// the built-in scenes.
func scenesOf(s nemesis.Schedule) []scenes.Mix {
	var mixes []scenes.Mix
	for _, i := range playOrder(s) {
		scene, isBuiltIn := scenes.Find(nemesis.Kinds(), s[i].Scene)
		if !isBuiltIn {
			return nil
		}

		isListed := slices.ContainsFunc(mixes, func(m scenes.Mix) bool { return m.Name == scene.Name })
		if !isListed {
			mixes = append(mixes, scene)
		}
	}
	return mixes
}

// printScenes prints a line for each scene.
func printScenes(out io.Writer, mixes []scenes.Mix) {
	width := 0
	for _, scene := range mixes {
		width = max(width, len(scene.Name))
	}

	fmt.Fprintln(out)
	for _, scene := range mixes {
		fmt.Fprintf(terminal.AsCode(out), "%-*s  %s\n", width, scene.Name, scene.Summary)
	}
	fmt.Fprintln(out)

	terminal.PrintLine(out, "Each line is a scene: a short sequence of faults, which may come several times. It waits until the "+
		"store serves again, so a run with a short --time may not reach them all. --verbose lists every fault.")
}

// printSteps prints a table of the steps, for a run that ends at the given time.
func printSteps(out io.Writer, s nemesis.Schedule, end time.Duration) error {
	order := playOrder(s)
	if len(order) == 0 {
		return nil
	}

	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "\nstep\tbegins\tlasts\tfault")
	var previous nemesis.Step
	for _, i := range order {
		step := s[i]
		beginsScene := step.Scene != "" && (step.Scene != previous.Scene || step.At != previous.At)
		if beginsScene {
			fmt.Fprintf(w, "\tnot before %s\t\tscene %s:\n", step.At, step.Scene)
			step.After = step.After[1:] // the scene's own start
		}
		fmt.Fprintf(w, "%d\t%s\t%s\t%s\n", i+1, describeStepStart(step), describeStepLength(step, end), describeStep(step))
		previous = step
	}
	fmt.Fprintln(w)
	return w.Flush()
}

// playOrder returns the indexes of the steps that do something, by their start. A step that waits for another one stays
// behind it, and a step that waits for other events behind its predecessor.
func playOrder(s nemesis.Schedule) []int {
	var order []int
	starts := make([]time.Duration, len(s))
	for i, step := range s {
		starts[i] = step.At
		if len(step.After) > 0 && step.Scene == "" && i > 0 {
			awaited := cmp.Or(step.After[0].Step(), i)
			starts[i] = starts[awaited-1]
		}
		if step.Fault != nil || len(step.Expect) > 0 {
			order = append(order, i)
		}
	}
	slices.SortStableFunc(order, func(i, j int) int { return cmp.Compare(starts[i], starts[j]) })
	return order
}

// describeStepStart returns for instance "at 2s, every 4s, 3 times" or "after new-leader + 200ms".
func describeStepStart(s nemesis.Step) string {
	text := fmt.Sprint("at ", s.At)
	if len(s.After) > 0 {
		text = "after " + describeEventSequence(s.After)
	}
	if s.Every > 0 && s.Times != 1 {
		text += fmt.Sprint(", every ", s.Every)
	}
	if s.Times > 1 {
		text += fmt.Sprintf(", %d times", s.Times)
	}
	return text
}

// describeEventSequence returns for instance "takeover + 8 × write + 200ms".
func describeEventSequence(events nemesis.Events) string {
	var texts []string
	for len(events) > 0 {
		count := 1
		for count < len(events) && events[count] == events[0] {
			count++
		}
		text := string(events[0])
		if count > 1 {
			text = fmt.Sprint(count, " × ", text)
		}
		texts, events = append(texts, text), events[count:]
	}
	return strings.Join(texts, " + ")
}

func describeStepLength(s nemesis.Step, end time.Duration) string {
	switch {
	case s.For == 0:
		return "-"
	case len(s.EndsAfter) > 0:
		return fmt.Sprint("up to ", s.For)
	case s.Scene == "" && s.At+s.For >= end:
		return "to the end"
	}
	return s.For.String()
}

// describeStep describes a step's fault, its load and its expectations.
func describeStep(s nemesis.Step) string {
	var parts []string
	if s.Fault != nil {
		parts = append(parts, s.Fault.String())
	}
	if partition, ok := s.Fault.(nemesis.Partition); ok && partition.Replace {
		parts = append(parts, "ends earlier partitions")
	}
	if len(s.EndsAfter) > 0 {
		parts = append(parts, "ends-after: "+describeEventSequence(s.EndsAfter))
	}
	if s.Load != "" {
		parts = append(parts, fmt.Sprint("load: ", s.Load))
	}
	for _, e := range s.Expect {
		parts = append(parts, fmt.Sprint("expect ", e))
	}
	return strings.Join(parts, "; ")
}

// printStepCaveats says which parts of the steps are decided only during the run.
func printStepCaveats(out io.Writer, steps nemesis.Schedule) {
	if slices.ContainsFunc(steps, func(s nemesis.Step) bool { return s.Scene != "" }) {
		terminal.PrintLine(out, "A scene waits until the store serves again, so the run may not reach them all. Once each scene "+
			"has been played, the run prefers those that still show something new.")
	}
	if slices.ContainsFunc(steps, func(s nemesis.Step) bool { return s.Written > 0 }) {
		terminal.PrintLine(out, "Some lines of the schedule need several steps, such as turns or a clock that jumps back. The "+
			"further steps are numbered after the file's own.")
	}
	if len(steps.Kinds()) > 0 {
		terminal.PrintLine(out, "Targets such as leader or one become nodes when their step begins.")
	}
	if slices.ContainsFunc(steps, hasStepTargets) {
		terminal.PrintLine(out, "The target step-N means the nodes that step N hit, and but-step-N spares them: follower-but-step-N "+
			"is one other follower, half-but-step-N is half of the followers, and all-but-step-N is all other "+
			"nodes that can lead.")
	}
}

// hasStepTargets reports whether the table shows a target of s that refers to another step.
func hasStepTargets(s nemesis.Step) bool { return strings.Contains(describeStep(s), "step-") }

// planJSON is the output of --dry-run with --json.
type planJSON struct {
	Runtime string           `json:"runtime"`
	Seed    uint64           `json:"seed"`
	Time    harness.Duration `json:"time"`
	// TimeMin is set if Time is only a limit; see [harness.Test.TimeMin].
	TimeMin harness.Duration `json:"time_min,omitzero"`
	// Steps are in the syntax of a schedule file, in the order of their numbers.
	Steps    []string `json:"steps"`
	Notes    []string `json:"notes,omitempty"`
	Obstacle string   `json:"obstacle,omitempty"`
	Command  string   `json:"command"`
}

func printPlanJSON(out io.Writer, p runsetup.Preview) error {
	plan := planJSON{
		Runtime: cmdline.RuntimeName(p.Test.Runtime), Seed: p.Test.Seed, Time: p.Test.Time, Steps: []string{},
		TimeMin: p.Test.TimeMin, Notes: p.Notes, Command: p.Test.Replay,
	}
	if p.Obstacle != nil {
		plan.Obstacle = p.Obstacle.Error()
	}

	var text strings.Builder
	if err := nemesis.WriteSchedule(&text, p.Schedule); err != nil {
		return err
	}
	for line := range strings.Lines(text.String()) {
		if step, ok := strings.CutPrefix(strings.TrimSpace(line), "- "); ok {
			plan.Steps = append(plan.Steps, step)
		}
	}
	return rundir.EncodeJSON(terminal.AsCode(out), plan)
}
