package docker

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/cluster/compose/services"
)

// This file puts the data folder of a compose service on a fault-injecting disk. Docker mounts deeper volumes on top of
// that disk, where no fault would reach their data, so such volumes are refused.

// checkDataFolder returns an error if sys comes from a compose file, and a disk could not hold all data of its nodes.
func checkDataFolder(sys cluster.System) error {
	composed, err := cluster.SystemAs[services.Composed](sys)
	if err != nil {
		return nil
	}
	l := composed.Services()
	if l.Data == "" {
		return errors.New("a compose file does not say where a node keeps its data: name the folder with --compose-data")
	}
	for _, id := range l.Roles.ClientNodes() {
		for _, m := range l.Project.Service(string(id)).Mounts {
			if services.IsBelow(m.Target, l.Data) && !m.ReadOnly && !m.IsFile {
				return fmt.Errorf("%s mounts %s, which would hide its files from the faults on %s: "+
					"name that folder with --compose-data, remove the mount, or make it read-only", id, m.Target, l.Data)
			}
		}
	}
	return nil
}

// checkImageVolumes returns an error if a VOLUME of the node's image would cover a part of the node's disk.
func (c *Cluster) checkImageVolumes(ctx context.Context, n *node, image string) error {
	info, err := c.cli.ImageInspect(ctx, image)
	if err != nil || info.Config == nil {
		return err
	}
	for _, folder := range slices.Sorted(maps.Keys(info.Config.Volumes)) {
		folder = path.Join("/", folder)
		if services.IsBelow(folder, c.layout.Data) && n.service.MountOf(folder).Target != folder {
			return fmt.Errorf("the image of %s has a VOLUME at %s, which would hide its files from the faults on %s: "+
				"name that folder with --compose-data", n.id, folder, c.layout.Data)
		}
	}
	return nil
}

// checkDisks verifies that faults will reach all data of the nodes. It reports each disk that takes the place of files
// that the node would have shared with another service or with the host.
func (c *Cluster) checkDisks(ctx context.Context, images map[string]string, progress func(string)) error {
	if c.disks == nil {
		return nil
	}
	if err := checkDataFolder(c.sys); err != nil {
		return err
	}
	for _, n := range c.nodesAndHelpers() {
		if !c.hasDisk(n) {
			continue
		}
		if err := c.checkImageVolumes(ctx, n, images[n.service.Name]); err != nil {
			return err
		}
		for _, m := range n.service.Mounts {
			if c.isReplacedByDisk(n, m) && !m.IsFile && c.isShared(n.service, m) {
				progress(fmt.Sprintf("%s gets a disk of its own at %s, so it does not share %s",
					n.id, m.Target, m.Source))
			}
		}
	}
	return nil
}

// isShared reports whether the host or another service than s sees the files of the mount m.
func (c *Cluster) isShared(s *services.Service, m services.Mount) bool {
	sameSource := func(other services.Mount) bool { return other.Source == m.Source }
	return m.Kind == services.Bind || m.Source != "" && slices.ContainsFunc(c.layout.Project.Services,
		func(other *services.Service) bool { return other != s && slices.ContainsFunc(other.Mounts, sameSource) })
}

func (c *Cluster) hasDisk(n *node) bool {
	return c.disks[n.id] != nil && slices.Contains(c.layout.Roles.ClientNodes(), n.id)
}

// isReplacedByDisk reports whether m mounts the data folder of a node with a disk, or a writable file in it.
func (c *Cluster) isReplacedByDisk(n *node, m services.Mount) bool {
	isDataFile := m.IsFile && !m.ReadOnly && services.IsBelow(m.Target, c.layout.Data)
	return c.hasDisk(n) && (m.Target == path.Clean(c.layout.Data) || isDataFile)
}

// fillDisk copies to the node's disk the user's files whose mounts the disk replaces.
func (c *Cluster) fillDisk(ctx context.Context, n *node) error {
	mounts := slices.SortedFunc(slices.Values(n.service.Mounts), func(a, b services.Mount) int {
		return strings.Compare(a.Target, b.Target) // a folder before the files that are mounted over its own
	})
	for _, m := range mounts {
		if m.Kind != services.Copy || !c.isReplacedByDisk(n, m) {
			continue
		}
		source := filepath.Join(m.Source, m.Subpath)
		err := c.upload(ctx, n.programs[0].container, func(tw *tar.Writer) error {
			return writeTree(tw, strings.TrimPrefix(m.Target, "/"), source)
		})
		if err != nil {
			return fmt.Errorf("copy %s to its disk: %w", source, err)
		}
	}
	return nil
}
