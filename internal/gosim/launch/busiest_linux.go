package launch

import (
	"path/filepath"
	"strings"

	"github.com/prometheus/procfs"
)

// hostPrefix precedes a node's name in the name of its folder; see world.World.AddHost.
const hostPrefix = "host-"

// runningNodes returns the processes that work in a node's folder under scratch, by their IDs.
func runningNodes(scratch string) map[int]processUse {
	if resolved, err := filepath.EvalSymlinks(scratch); err == nil {
		scratch = resolved // as the kernel names it
	}

	found := map[int]processUse{}
	processes, _ := procfs.AllProcs() // without /proc, no node is found
	for _, p := range processes {
		workDir, _ := p.Cwd() // it is empty if the process has ended, or is another user's
		rest, isNode := strings.CutPrefix(workDir, filepath.Join(scratch, hostPrefix))
		if !isNode {
			continue
		}
		if stat, err := p.Stat(); err == nil {
			node, _, _ := strings.Cut(rest, "/")
			found[p.PID] = processUse{node, stat.CPUTime()}
		}
	}
	return found
}
