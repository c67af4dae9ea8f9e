package launch

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/gosim/overlay"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// This file prepares a build for a debugger. debug_linux.go stops a run for it.

// A Stop is the place at which a run waits for a debugger.
type Stop struct {
	Node    history.NodeID
	Process string
	At      time.Duration // on the run's clock
}

// NewStop returns the stop in a run of t at a target such as "n2" or "n2/server". Its errors are usage errors.
func NewStop(sys systems.System, t harness.Test, target string, at time.Duration) (Stop, error) {
	node, process, _ := strings.Cut(target, "/")
	id := history.NodeID(node)
	i := slices.Index(t.Nodes, id)
	if i < 0 {
		return Stop{}, usage.Errorf("--debug %s: this run has only %s", target, textfmt.Enumerate(t.Nodes))
	}
	processes := launchesOf(sys.Unconfigured(record.GoSim), t.Nodes)[i].Processes
	var targets []string
	for _, p := range processes {
		if p.Name == process || process == "" && len(processes) == 1 {
			return Stop{Node: id, Process: p.Name, At: at}, nil
		}
		targets = append(targets, strings.TrimSuffix(node+"/"+p.Name, "/"))
	}
	return Stop{}, usage.Errorf("--debug %s: name a process of the node: %s", target, strings.Join(targets, ", "))
}

// A Debugger attaches to the process with the given ID, which waits at the given time on the run's clock. It returns
// when the user has quit, or ctx has ended.
type Debugger func(ctx context.Context, pid int, at time.Duration) error

// Unoptimized builds the store again, so that a debugger can read all its variables. The standard library stays
// optimized, and so comes from the build cache. The caller must close the new build.
func (b *Build) Unoptimized(ctx context.Context, bug string) (*Build, error) {
	flags := []string{"-gcflags=all=-N -l", "-gcflags=std=", "-ldflags=-s=false -w=false"}
	return newBuild(ctx, b.system, bug, flags, b.Coverage)
}

// ListingSources is like [Build.Sources], but also has an entry for each file that the overlay edits or adds. Those
// files last as long as the build.
func (b *Build) ListingSources(ctx context.Context) (map[string]string, error) {
	sources, err := b.Sources(ctx)
	if err != nil {
		return nil, err
	}
	goroot, files, err := overlay.Files(ctx)
	if err != nil {
		return nil, err
	}
	for path, text := range files {
		trimmed := strings.TrimPrefix(path, goroot+"/src/")
		copied := filepath.Join(b.dir.Path, "src", trimmed)
		if err := os.MkdirAll(filepath.Dir(copied), 0o755); err != nil {
			return nil, err
		}
		if err := os.WriteFile(copied, []byte(text), 0o644); err != nil {
			return nil, err
		}
		_ = os.Chtimes(copied, time.Time{}, time.Unix(1, 0)) // Delve warns of sources that are newer than the executable
		sources[trimmed] = copied
	}
	return sources, nil
}
