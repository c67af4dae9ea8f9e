package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"
	"github.com/docker/docker/api/types/volume"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
)

// This file starts nodes that are described by a cluster.Launch. It prepares the images, and creates each
// node's data volume and one container for each of its programs. Nodes that are described by a compose file
// are started in services.go instead.

// startLaunches starts the nodes as the system's Launch describes them, and waits until they are ready.
func (c *Cluster) startLaunches(ctx context.Context, agentRef string, opts Options) error {
	opts.Progress(fmt.Sprintf("starting %d nodes", len(c.order)))
	if err := c.startNets(ctx, agentRef, opts.Progress); err != nil {
		return err
	}
	launches := c.launches()
	for _, id := range c.order {
		if err := launches[id].Validate(); err != nil {
			return fmt.Errorf("%s: %w", id, err)
		}
	}

	var err error
	c.sandbox, err = c.newSandbox(ctx, launches, agentRef)
	if err != nil {
		return err
	}
	images, err := c.imagesOf(ctx, launches, opts)
	if err != nil {
		return err
	}

	return live.StartInOrder(ctx, c.sys, c.order, c.nodes, func(ctx context.Context, n *node) error {
		if err := c.startNode(ctx, n, launches[n.id], images[n.id]); err != nil {
			return err
		}
		return c.awaitReady(ctx, n)
	})
}

// sourceOf returns a key that is equal for processes with the same images.
func sourceOf(p cluster.Process) string {
	return fmt.Sprintf("%q", append([]string{p.Image, p.Build, p.Binary, p.Upgrade}, p.Pack...))
}

// imagesOf returns the images of each node's processes. It prepares each distinct image once.
func (c *Cluster) imagesOf(
	ctx context.Context, launches map[history.NodeID]cluster.Launch, opts Options,
) (map[history.NodeID][]versions, error) {
	prepared := map[string]versions{}
	images := map[history.NodeID][]versions{}
	for _, id := range c.order {
		for _, p := range launches[id].Processes {
			source := sourceOf(p)
			if _, ok := prepared[source]; !ok {
				v, err := c.versionsOf(ctx, p, opts)
				if err != nil {
					return nil, err
				}
				prepared[source] = v
			}
			images[id] = append(images[id], prepared[source])
		}
	}
	return images, nil
}

func (c *Cluster) versionsOf(ctx context.Context, p cluster.Process, opts Options) (v versions, err error) {
	v.old, err = c.imageOf(ctx, p, opts)
	if err != nil || p.Upgrade == "" {
		return v, err
	}
	p.Binary = p.Upgrade
	v.new, err = c.imageOf(ctx, p, opts)
	return v, err
}

// startNode creates and starts the node's program containers.
func (c *Cluster) startNode(ctx context.Context, n *node, l cluster.Launch, images []versions) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := detachedContext(ctx)
	defer cancel()

	n.images = images
	for i, p := range l.Processes {
		prog := &program{name: string(n.id), container: c.nodeName(n), upgrade: images[i].new}
		if p.Name != "" {
			prog.name, prog.container = prog.name+" "+p.Name, c.programContainerName(n, p.Name)
		}
		n.programs = append(n.programs, prog)
	}
	if err := c.createContainers(ctx, n, l); err != nil {
		return err
	}

	for _, p := range n.programs {
		if err := c.cli.ContainerStart(ctx, p.container, container.StartOptions{}); err != nil {
			return err
		}
	}
	return nil
}

// createContainers creates the containers of the node's programs, and the volumes that they lack. It writes the node's
// initial files.
func (c *Cluster) createContainers(ctx context.Context, n *node, l cluster.Launch) error {
	if err := c.createDataVolume(ctx, n); err != nil {
		return err
	}
	for i, p := range l.Processes {
		if err := c.createProgram(ctx, n, n.programs[i], p, n.images[i]); err != nil {
			return fmt.Errorf("create its container: %w", err)
		}
	}

	for i, p := range l.Processes {
		if err := c.copyScratchFolders(ctx, p, n.programs[i].container); err != nil {
			return err
		}
	}
	if err := c.writeFiles(ctx, n, l.Files); err != nil {
		return fmt.Errorf("write its files: %w", err)
	}
	if disk := c.disks[n.id]; disk != nil {
		return disk.Settle()
	}
	return nil
}

// createDataVolume creates the volume for the node's data. If the node has a fault-injecting disk, the volume is on
// that disk.
func (c *Cluster) createDataVolume(ctx context.Context, n *node) error {
	options := volume.CreateOptions{Name: c.volumeName(n), Labels: c.nodeLabels(n)}
	if disk := c.disks[n.id]; disk != nil {
		options.DriverOpts = map[string]string{"type": "none", "o": "bind", "device": disk.Data()}
	}
	if _, err := c.cli.VolumeCreate(ctx, options); err != nil {
		return fmt.Errorf("make its volume: %w", err)
	}
	return nil
}

// createProgram creates the container of a program, which runs the process p. If the process has a second version
// for upgrades, it also creates a container for that version.
func (c *Cluster) createProgram(ctx context.Context, n *node, prog *program, p cluster.Process, images versions) error {
	err := c.createContainer(ctx, n, p, images.old, prog.container)
	if err == nil && images.new != "" {
		p.Binary = p.Upgrade
		err = c.createContainer(ctx, n, p, images.new, prog.inactiveContainer())
	}
	return err
}

// createContainer creates a container for process p in the node's network namespace.
//
// If p is given as a binary, the container is confined; see [Cluster.confine].
// Otherwise it has the usual privileges of "docker run". Most images need those privileges, because they
// start as root, chown their data and then switch to another user.
func (c *Cluster) createContainer(ctx context.Context, n *node, p cluster.Process, image, name string) error {
	config := &container.Config{
		Image:      image,
		Cmd:        p.Args,
		Env:        p.Env,
		StopSignal: p.StopSignal,
		Labels:     c.nodeLabels(n),
	}
	host := &container.HostConfig{
		NetworkMode: container.NetworkMode("container:" + n.net),
		Mounts:      []mount.Mount{{Type: mount.TypeVolume, Source: c.volumeName(n), Target: dataDir}},
		LogConfig:   logConfig(),
	}
	if p.Binary != "" {
		if err := c.confine(ctx, n, p, config, host); err != nil {
			return err
		}
	}
	_, err := c.cli.ContainerCreate(ctx, config, host, nil, nil, name)
	if err != nil || p.Binary != "" {
		return err
	}
	return c.makeDataWritable(ctx, name)
}

// confine configures the container of a binary. It has no privileges, and can write only to its node's data directory and
// temporary folders.
func (c *Cluster) confine(
	ctx context.Context, n *node, p cluster.Process, config *container.Config, host *container.HostConfig,
) error {
	config.WorkingDir = dataDir // as for a local process
	config.Entrypoint = c.sandbox.entrypoint(p)

	for i, folder := range c.sandbox.tempFolders {
		// For a node's further containers, the daemon returns the existing volume.
		name := c.tempVolumeName(n, i)
		if _, err := c.cli.VolumeCreate(ctx, volume.CreateOptions{Name: name, Labels: c.nodeLabels(n)}); err != nil {
			return fmt.Errorf("make the volume for %s: %w", folder, err)
		}
		host.Mounts = append(host.Mounts, mount.Mount{Type: mount.TypeVolume, Source: name, Target: folder})
	}

	c.sandbox.restrict(config, host)
	return nil
}

// makeDataWritable lets all users write to the container's data directory, because Senkei does not know which
// user the image runs as.
func (c *Cluster) makeDataWritable(ctx context.Context, container string) error {
	var archive bytes.Buffer
	tw := tar.NewWriter(&archive)
	err := tw.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: dataDir[1:] + "/", Mode: 0o777})
	if err := errors.Join(err, tw.Close()); err != nil {
		return err
	}
	return c.copyTo(ctx, container, "/", &archive)
}

func (c *Cluster) copyTo(ctx context.Context, name, folder string, archive io.Reader) error {
	return c.cli.CopyToContainer(ctx, name, folder, archive, container.CopyToContainerOptions{})
}

// writeFiles puts files into the node's volume before its container starts.
func (c *Cluster) writeFiles(ctx context.Context, n *node, files map[string]string) error {
	if len(files) == 0 {
		return nil
	}
	var archive bytes.Buffer
	tw := tar.NewWriter(&archive)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := writeEntry(tw, &tar.Header{Name: name, Mode: 0o666, Uid: c.sandbox.uid, Gid: nobody},
			[]byte(files[name])); err != nil {
			return err
		}
	}
	if err := tw.Close(); err != nil {
		return err
	}
	return c.copyTo(ctx, n.programs[0].container, dataDir, &archive)
}
