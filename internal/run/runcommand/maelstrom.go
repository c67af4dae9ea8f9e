package runcommand

import (
	"context"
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

// Prepare plans the run's faults, and creates its directory under store. It prints warnings to out.
func (m *Maelstrom) Prepare(ctx context.Context, store string, out io.Writer) (nemesis.Schedule, harness.Dir, error) {
	m.Test.Started, m.Test.Owner = time.Now().UTC(), owner.Self()
	schedule, err := m.planFaults(out)
	if err != nil {
		return nil, "", err
	}

	if err := RemoveCrashed(ctx, out); err != nil {
		return nil, "", err
	}
	dir, err := harness.NewDir(store, m.Test.Name, m.Test.Started)
	return schedule, dir, err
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
