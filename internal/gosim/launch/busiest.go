package launch

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// cpuSampleInterval is the real time between two looks at the nodes. Most runs end before the first.
const cpuSampleInterval = 2 * time.Second

// A cpuMeter finds the node of a run that has used the most CPU time.
//
// It asks the kernel and not the driver, because a node that is busy in its turn keeps the driver from answering. The
// kernel knows only running processes, so the meter takes samples, and remembers those that a fault has killed since.
type cpuMeter struct {
	scratch   string             // holds the nodes' folders
	processes map[int]processUse // by process ID
}

// processUse is the latest sample of one process.
type processUse struct {
	node    string
	seconds float64
}

func newCPUMeter(scratch string) *cpuMeter {
	return &cpuMeter{scratch: scratch, processes: map[int]processUse{}}
}

func (m *cpuMeter) sample() { maps.Copy(m.processes, runningNodes(m.scratch)) }

// busiest describes the busiest node so far, and the code that keeps it busy now. It returns "" if the meter has seen no
// node.
func (m *cpuMeter) busiest() string {
	seconds := map[string]float64{}
	total := 0.0
	for _, p := range m.processes {
		seconds[p.node] += p.seconds
		total += p.seconds
	}

	busiest := ""
	for _, node := range slices.Sorted(maps.Keys(seconds)) {
		if busiest == "" || seconds[node] > seconds[busiest] {
			busiest = node
		}
	}
	if busiest == "" {
		return ""
	}

	text := fmt.Sprintf("%s, with %.1f of the nodes' %.1f CPU seconds", busiest, seconds[busiest], total)
	if function := m.busyFunctionOf(busiest); function != "" {
		text += ", lately in " + function
	}
	return text
}

// busyFunctionOf returns the result of [busyFunction] for the busiest of a node's running processes.
func (m *cpuMeter) busyFunctionOf(node string) string {
	running := runningNodes(m.scratch)
	maps.DeleteFunc(running, func(_ int, p processUse) bool { return p.node != node })
	if len(running) == 0 {
		return ""
	}

	bySeconds := func(a, b int) int { return cmp.Compare(running[a].seconds, running[b].seconds) }
	return busyFunction(slices.MaxFunc(slices.Sorted(maps.Keys(running)), bySeconds))
}
