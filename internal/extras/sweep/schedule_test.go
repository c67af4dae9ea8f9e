package sweep

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/simulation"
	"senkei/internal/run/runsetup"
	"senkei/workloads"
)

func TestAPlanHasTheLowestVersionThatPlaysItsSchedule(t *testing.T) {
	const (
		kill      = "- {at: 1s, for: 2s, fault: kill, targets: n1}\n"
		partition = "- {at: 1s, for: 2s, fault: partition, shape: isolate, targets: n2}\n"
		delay     = "- {at: 1s, for: 2s, fault: delay, delay: 50ms, targets: n2}\n"
		loss      = "- {at: 1s, for: 2s, fault: loss, percent: 10, targets: n2}\n"
		clients   = "- {at: 1s, for: 2s, fault: clients, targets: n1}\n"
	)
	profile, err := simulation.FindProfile(ScheduleProfile)
	require.NoError(t, err)

	for text, version := range map[string]int{
		kill + partition:  1,
		kill + delay:      1,
		delay + loss:      1,
		clients:           1,
		partition + delay: 2,
		loss + partition:  2,
		clients + kill:    2,
	} {
		path := filepath.Join(t.TempDir(), "schedule.yaml")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
		schedule, err := (&runsetup.Options{ScheduleFile: path}).LoadSchedule()
		require.NoError(t, err)
		p, err := simulation.MakePlan(1, profile, workloads.Register())
		require.NoError(t, err)

		_, err = Config{Schedule: schedule}.applySchedule(&p)
		require.NoError(t, err, text)
		require.Equal(t, version, p.Version, text)
	}
}
