package hunt

import (
	"path/filepath"
	"strings"
	"time"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/run/systems"
	"senkei/nemesis"
)

// replayTail is how long a run's replay goes on after its last fault.
const replayTail = 5 * time.Second

// recordReplay adds the command that repeats the run in dir to its test, and returns that test. The command takes the
// faults as they happened, so it is known only after the run.
func (h *Hunt) recordReplay(dir harness.Dir) (record.Record, error) {
	t, err := dir.ReadTest()
	if err != nil {
		return t, err
	}
	applied, err := dir.Schedule(systems.FaultKinds(h.System))
	if err != nil {
		return t, err
	}

	var end time.Duration
	for _, step := range applied {
		end = max(end, step.At+step.For)
	}

	// The test carries the text of each file that its replay command needs.
	var text strings.Builder
	if err := nemesis.WriteSchedule(&text, applied); err != nil {
		return t, err
	}
	schedule := filepath.Join(string(dir), "schedule.yaml")
	if t.Files == nil {
		t.Files = map[string]string{}
	}
	t.Files[schedule] = text.String()

	command := h.Command.Args(t.Chosen...)
	if t.Disk != "" {
		command = command.Flag("disk", t.Disk)
	}
	t.Replay = command.Flag("runtime", t.Runtime).Flag("workload", t.Workload).Flag("nodes", len(t.Nodes)).
		Flag("rate", t.Rate).Flag("reads", t.Reads).Flag("keys", t.Keys).Flag("ops-per-key", t.OpsPerKey).
		Flag("schedule", schedule).Flag("time", (end + replayTail).Round(time.Second)).String()
	return t, dir.WriteTest(t)
}
