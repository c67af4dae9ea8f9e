package local

import (
	"os"
	"path/filepath"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/child"
)

// Isolation keeps the nodes from changing any file outside the cluster's temporary directory, as in a simulation. Each
// node gets a /tmp, /var/tmp and /dev/shm of its own, and all other files are read-only. This needs mount namespaces;
// without them, the nodes do not start.
type Isolation struct {
	// Inputs lists the files and directories in the real /tmp, /var/tmp and /dev/shm that the nodes can still read.
	Inputs []string
}

// sharedTempDirs are the directories that programs use for temporary files, whatever TMPDIR says.
var sharedTempDirs = []string{"/tmp", "/var/tmp", "/dev/shm"}

// makeIsolation returns the view of the file system for the processes of a node, and creates the directories that
// replace sharedTempDirs in it. It returns nil unless [Options.Isolation] is set.
func (c *Cluster) makeIsolation(o Options, id history.NodeID, programs []cluster.Process) (*child.Isolation, error) {
	if o.Isolation == nil {
		return nil, nil
	}
	runDir, err := filepath.Abs(c.dir.Path)
	if err != nil {
		return nil, err
	}
	mounts := []child.Mount{{Source: runDir, Target: runDir, Writable: true}}

	for _, shared := range sharedTempDirs {
		if _, err := os.Stat(shared); err != nil {
			continue
		}
		private := filepath.Join(runDir, "root-"+string(id), shared)
		if err := os.MkdirAll(private, 0o755); err != nil {
			return nil, err
		}
		mounts = append(mounts, child.Mount{Source: private, Target: shared, Writable: true})
	}

	// The private directories would hide any input or executable that lies in a shared one.
	visible := slices.Clone(o.Isolation.Inputs)
	for _, p := range programs {
		visible = append(visible, p.Binary, p.Upgrade)
	}
	for _, path := range visible {
		if _, err := os.Stat(path); err != nil {
			continue
		}
		if path, err = filepath.Abs(path); err != nil {
			return nil, err
		}
		mounts = append(mounts, child.Mount{Source: path, Target: path})
	}
	return &child.Isolation{Mounts: mounts}, nil
}
