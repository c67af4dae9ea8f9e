package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/docker/docker/api/types/container"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
)

// This file puts a new server in the place of a node. A container's command is fixed, so each program gets a new
// container under the old name. The net container stays, and with it the node's address and its network faults.

var _ live.Installer = (*Cluster)(nil)

// Reinstall implements [live.Installer].
func (c *Cluster) Reinstall(ctx context.Context, id history.NodeID, members []history.NodeID, wipe bool) error {
	n := c.nodes[id]
	e := c.endpoint(id)
	e.Members = members
	launch := c.sys.Launch(e)
	if err := launch.Validate(); err != nil {
		return err
	}

	ctx, cancel := detachedContext(ctx)
	defer cancel()
	n.installMu.Lock()
	defer n.installMu.Unlock()

	version := cluster.Old
	for _, p := range n.programs {
		info, err := c.cli.ContainerInspect(ctx, p.container)
		if err != nil {
			return err
		}
		if p.upgrade != "" {
			version = p.version(info)
		}
		if err := c.retireContainers(ctx, p); err != nil {
			return err
		}
	}
	if wipe {
		if err := c.wipeVolumes(ctx, n); err != nil {
			return err
		}
	}

	if err := c.createContainers(ctx, n, launch); err != nil {
		return err
	}
	return c.Upgrade(ctx, version, id)
}

// retireContainers removes the containers of a stopped program, and keeps their logs in files.
func (c *Cluster) retireContainers(ctx context.Context, p *program) error {
	for _, name := range p.containers() {
		file, err := os.CreateTemp(c.dir.Path, "log-")
		if err != nil {
			return err
		}
		log, err := c.openStampedLog(ctx, name)
		if err == nil {
			_, err = io.Copy(file, log)
			err = errors.Join(err, log.Close())
		}
		if err := errors.Join(err, file.Close()); err != nil {
			return fmt.Errorf("save the log of %s: %w", p.name, err)
		}

		p.mu.Lock()
		p.formerLogs = append(p.formerLogs, file.Name())
		p.mu.Unlock()

		// An image may declare volumes of its own, which go with the container.
		if err := c.cli.ContainerRemove(ctx, name, container.RemoveOptions{RemoveVolumes: true}); err != nil {
			return err
		}
	}
	return nil
}

// wipeVolumes deletes the data and the temporary files of a node that has no containers.
func (c *Cluster) wipeVolumes(ctx context.Context, n *node) error {
	names := []string{c.volumeName(n)}
	for i := range c.sandbox.tempFolders {
		names = append(names, c.tempVolumeName(n, i))
	}
	for _, name := range names {
		if err := c.cli.VolumeRemove(ctx, name, true); err != nil { // with force, a missing volume is no error
			return err
		}
	}

	// Such a disk outlives the volume that shows it.
	if disk := c.disks[n.id]; disk != nil {
		return disk.Wipe()
	}
	return nil
}
