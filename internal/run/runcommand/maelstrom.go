package runcommand

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"senkei/harness"
	"senkei/harness/cluster/owner"
	"senkei/internal/maelstrom"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/usage"
	"senkei/nemesis"
)

// Maelstrom is one run of "senkei maelstrom test".
type Maelstrom struct {
	Test         harness.Test
	Settings     maelstrom.Settings
	ScheduleFile string // if it is empty, faults of the kinds in Test.Nemesis are drawn at random
}

// MaelstromFrontend shows such a run to the user.
type MaelstromFrontend struct {
	Out io.Writer // receives warnings
	// Starting is called before the nodes start. It returns the hooks of the run, and a function to call when it ends.
	Starting func(t harness.Test, dir harness.Dir) (hooks maelstrom.Hooks, ended func())
	// Judge calls the function [Judge] within the user's limits.
	Judge func(dir harness.Dir) error
}

// Execute records the run in a new directory under store, and judges it.
func (m Maelstrom) Execute(ctx context.Context, store string, f MaelstromFrontend) error {
	m.Test.Started, m.Test.Owner = time.Now().UTC(), owner.Self()
	schedule, err := m.planFaults(f.Out)
	if err != nil {
		return err
	}

	if err := RemoveCrashed(ctx, f.Out); err != nil {
		return err
	}
	dir, err := harness.NewDir(store, m.Test.Name, m.Test.Started)
	if err != nil {
		return err
	}
	hooks, ended := f.Starting(m.Test, dir)
	err = maelstrom.Run(ctx, m.Test, m.Settings, schedule, dir, hooks)
	ended()

	// If a node failed, that is the outcome. The history so far is judged only so that the run has a report.
	if errors.As(err, new(maelstrom.NodeError)) {
		_ = f.Judge(dir)
		return fmt.Errorf("%w\nThe logs of all nodes are in %s", err, dir.NodeLogs())
	}
	if err != nil {
		return err
	}
	return f.Judge(dir)
}

// planFaults returns the run's schedule, and sets m.Test.Nemesis to the kinds of fault in it.
func (m *Maelstrom) planFaults(out io.Writer) (nemesis.Schedule, error) {
	if m.ScheduleFile != "" {
		schedule, notes, err := runsetup.ReadScheduleFile(m.ScheduleFile, &m.Test, nemesis.Kinds(), maelstrom.Offers())
		for _, note := range notes {
			fmt.Fprintln(out, note)
		}
		return schedule, err
	}

	kept, dropped, err := maelstrom.FitFaults(m.Test.Nemesis, len(m.Test.Nodes))
	if err != nil {
		return nil, err
	}
	m.Test.Nemesis = kept
	for _, name := range dropped {
		fmt.Fprintf(out, "A single node has no links, so the run has no %s\n", name)
	}

	schedule, err := maelstrom.Plan(m.Test, m.Settings)
	if err != nil {
		return nil, usage.Errorf("--nemesis: %w", err)
	}
	return schedule, nil
}
