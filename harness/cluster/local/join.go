package local

import (
	"context"
	"slices"

	"senkei/harness/cluster/live"
	"senkei/history"
)

var _ live.Installer = (*Cluster)(nil)

// Reinstall implements [live.Installer].
func (c *Cluster) Reinstall(_ context.Context, id history.NodeID, members []history.NodeID, wipe bool) error {
	n := c.nodes[id]
	n.mu.Lock()
	defer n.mu.Unlock()

	e := n.endpoint
	e.Members = members
	launch := c.sys.Launch(e)
	if err := launch.Validate(); err != nil {
		return err
	}

	if wipe {
		if err := c.disks.Wipe(id, e.DataDir); err != nil {
			return err
		}
		for _, dir := range n.privateDirs {
			if err := live.EmptyDir(dir); err != nil {
				return err
			}
		}
	}
	if err := c.disks.WriteFiles(id, e.DataDir, launch.Files); err != nil {
		return err
	}

	for i, p := range launch.Processes {
		n.programs[i].Args, n.programs[i].env = p.Args, slices.Concat(n.env, p.Env)
	}
	return nil
}
