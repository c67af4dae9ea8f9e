package launch

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/prometheus/procfs"
)

// hostPrefix precedes a node's name in the name of its folder; see world.World.AddHost.
const hostPrefix = "host-"

// busiestNode describes the node whose running processes have used the most CPU time, among those whose folders lie in
// scratch. It returns "" if no node is running.
//
// It asks the kernel and not the driver, because a node that is busy in its turn keeps the driver from answering.
func busiestNode(scratch string) string {
	if resolved, err := filepath.EvalSymlinks(scratch); err == nil {
		scratch = resolved // as the kernel names it
	}

	seconds := map[string]float64{}
	total := 0.0
	processes, _ := procfs.AllProcs() // without /proc, no node is found
	for _, p := range processes {
		workDir, _ := p.Cwd() // it is empty if the process has ended, or is another user's
		rest, isNode := strings.CutPrefix(workDir, filepath.Join(scratch, hostPrefix))
		if !isNode {
			continue
		}
		if stat, err := p.Stat(); err == nil {
			node, _, _ := strings.Cut(rest, "/")
			seconds[node] += stat.CPUTime()
			total += stat.CPUTime()
		}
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
	return fmt.Sprintf("%s, with %.1f of the nodes' %.1f CPU seconds", busiest, seconds[busiest], total)
}
