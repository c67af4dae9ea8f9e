package docker

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io/fs"

	cerrdefs "github.com/containerd/errdefs"

	"senkei/harness/cluster/live"
	"senkei/harness/record/nodedata"
	"senkei/history"
)

// ReadFile copies a file out of a node's container. The container need not be running. If the node runs several
// programs, each in its own container, ReadFile uses the first.
func (c *Cluster) ReadFile(ctx context.Context, id history.NodeID, path string, maxBytes int64) ([]byte, error) {
	n := c.nodes[id]
	if n == nil {
		return nil, fmt.Errorf("read %s of %q: not a node of this cluster", path, id)
	}
	stream, _, err := c.cli.CopyFromContainer(ctx, n.programs[0].container, path)
	if cerrdefs.IsNotFound(err) {
		return nil, fmt.Errorf("%w: %w", fs.ErrNotExist, err)
	}
	if err != nil {
		return nil, err
	}
	defer stream.Close()
	archive := tar.NewReader(stream)
	header, err := archive.Next()
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	if header.Typeflag != tar.TypeReg {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	return live.ReadAtMost(archive, maxBytes)
}

// CopyData implements [nodedata.Source].
func (c *Cluster) CopyData(ctx context.Context, id history.NodeID, to *nodedata.Copy) error {
	n := c.nodes[id]
	if disk := c.disks[id]; disk != nil {
		return to.AddDir(ctx, disk.Backing())
	}
	dir := dataDir
	if c.layout != nil {
		dir = c.layout.Data
	}
	if dir == "" {
		return errors.New("the data folder is not known: name it with --compose-data")
	}
	stream, _, err := c.cli.CopyFromContainer(ctx, n.programs[0].container, dir)
	if err != nil {
		return err
	}
	defer stream.Close()
	return to.AddTar(ctx, stream)
}
