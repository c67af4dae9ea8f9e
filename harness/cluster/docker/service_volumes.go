package docker

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"
	apiversions "github.com/docker/docker/api/types/versions"
	"github.com/docker/docker/api/types/volume"

	"senkei/harness/cluster/compose/services"
	"senkei/internal/base/dockerapi"
)

// This file creates and mounts the volumes of compose services. Every volume belongs to one run and is
// removed with it.
//
// If a service mounts one of the user's folders or files, its container gets a volume with a copy of it, so
// that the run cannot modify the original. Such a mount has the kind services.Copy.

// copyFolder is where createVolume mounts a volume while it copies the user's files in.
const copyFolder = "copy"

// copyFile is the name in its volume of a file that is copied without its folder.
const copyFile = "file"

// subpathAPI is the first version of the daemon's API that can mount part of a volume. An older daemon would ignore the
// subpath and mount the whole volume.
const subpathAPI = "1.45"

// sharedVolume returns the name of the Docker volume that backs the mount m. The kind of m must be Volume or Copy.
func (c *Cluster) sharedVolume(m services.Mount) string {
	if m.Kind == services.Copy {
		return fmt.Sprintf("%s.copy-%d", c.networkName(), slices.Index(c.layout.Project.Copies, m.Source))
	}
	return c.networkName() + ".volume-" + m.Source
}

// createVolumes creates the named volumes and the copies of the user's folders.
func (c *Cluster) createVolumes(ctx context.Context, agentRef string) error {
	mounts := map[string][]services.Mount{} // by volume
	for _, s := range c.layout.Project.Services {
		for _, m := range s.Mounts {
			if m.Kind == services.Copy || (m.Kind == services.Volume && m.Source != "") {
				mounts[c.sharedVolume(m)] = append(mounts[c.sharedVolume(m)], m)
			}
		}
	}
	for name, uses := range mounts {
		if err := c.createVolume(ctx, name, uses, agentRef); err != nil {
			return fmt.Errorf("make the volume for %s: %w", uses[0].Source, err)
		}
	}
	return nil
}

// createVolume creates the named volume for the mounts listed in uses. If those mounts refer to one of the
// user's folders (services.Copy), it also copies the folder into the volume.
//
// The daemon can copy files only into a container, and not directly into a volume. So createVolume mounts the
// volume in a container of the given image, and copies the files there. That container is never started.
func (c *Cluster) createVolume(ctx context.Context, name string, uses []services.Mount, image string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	detached, cancel := detachedContext(ctx)
	defer cancel()
	if _, err := c.cli.VolumeCreate(detached, volume.CreateOptions{Name: name, Labels: c.labels()}); err != nil {
		return err
	}
	if uses[0].Kind != services.Copy {
		return nil
	}
	host := &container.HostConfig{
		NetworkMode: "none",
		Mounts:      []mount.Mount{{Type: mount.TypeVolume, Source: name, Target: "/" + copyFolder}},
	}
	_, err := c.cli.ContainerCreate(detached, &container.Config{Image: image, Labels: c.labels()}, host, nil, nil, name)
	if err != nil {
		return err
	}
	return c.upload(ctx, name, func(tw *tar.Writer) error { return writeCopy(tw, uses) })
}

// upload unpacks in a container's root folder the archive that write produces.
func (c *Cluster) upload(ctx context.Context, container string, write func(*tar.Writer) error) error {
	writeArchive := func(w io.Writer) error {
		tw := tar.NewWriter(w)
		if err := write(tw); err != nil {
			return err
		}
		return tw.Close()
	}
	return dockerapi.Stream(writeArchive, func(archive io.Reader) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader("")), c.copyTo(ctx, container, "/", archive)
	})
}

// volumeSubpath returns the part of its volume that m mounts, or "" for the whole volume.
func volumeSubpath(m services.Mount) string {
	if m.IsFile && m.Subpath == "" {
		return copyFile
	}
	return m.Subpath
}

// writeCopy writes one of the user's folders or files to an archive, from which Docker fills a volume at copyFolder.
//
// uses lists the places where the compose file mounts that path, or a subpath of it, into a container. If
// such a subpath does not exist, writeCopy adds an empty directory for it, as Docker Compose does.
func writeCopy(tw *tar.Writer, uses []services.Mount) error {
	source := uses[0].Source
	if volumeSubpath(uses[0]) != uses[0].Subpath {
		return writeTree(tw, path.Join(copyFolder, copyFile), source)
	}
	if err := writeTree(tw, copyFolder, source); err != nil {
		return err
	}
	for _, m := range uses {
		if _, err := os.Lstat(filepath.Join(source, m.Subpath)); !errors.Is(err, fs.ErrNotExist) {
			continue
		}
		// Let all users write, because Senkei does not know which user the image runs as.
		empty := tar.Header{Typeflag: tar.TypeDir, Name: path.Join(copyFolder, m.Subpath) + "/", Mode: 0o777}
		if err := tw.WriteHeader(&empty); err != nil {
			return err
		}
	}
	return nil
}

// writeTree adds the host's folder or file at root to the archive, under the given name. root need not exist.
func writeTree(tw *tar.Writer, name, root string) error {
	return filepath.Walk(root, func(file string, info fs.FileInfo, err error) error {
		if file == root && errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		relative, _ := filepath.Rel(root, file) // cannot fail: file is inside root
		return writeCopyEntry(tw, path.Join(name, filepath.ToSlash(relative)), file, info)
	})
}

// writeCopyEntry adds a folder, a link or a regular file to the archive. It skips sockets and devices.
func writeCopyEntry(tw *tar.Writer, name, file string, info fs.FileInfo) error {
	mode, uid, gid := services.Permissions(info)
	header := tar.Header{Name: name, Mode: mode, Uid: uid, Gid: gid, ModTime: info.ModTime()}
	switch {
	case info.IsDir():
		header.Typeflag = tar.TypeDir
		header.Name += "/"
		return tw.WriteHeader(&header)
	case info.Mode()&fs.ModeSymlink != 0:
		target, err := os.Readlink(file)
		if err != nil {
			return err
		}
		header.Typeflag = tar.TypeSymlink
		header.Linkname = target
		return tw.WriteHeader(&header)
	case !info.Mode().IsRegular():
		return nil
	}
	content, err := os.Open(file)
	if err != nil {
		return err
	}
	defer content.Close()
	header.Size = info.Size()
	if err := tw.WriteHeader(&header); err != nil {
		return err
	}
	_, err = io.CopyN(tw, content, header.Size)
	return err
}

// addMounts adds the mounts of n's service to a container's HostConfig. If the node has a fault-injecting disk, that
// disk is mounted at the data folder, in place of whatever the service mounts there.
func (c *Cluster) addMounts(ctx context.Context, n *node, host *container.HostConfig) error {
	if c.hasDisk(n) {
		if err := c.createDataVolume(ctx, n); err != nil {
			return err
		}
		host.Mounts = []mount.Mount{{Type: mount.TypeVolume, Source: c.volumeName(n), Target: c.layout.Data}}
	}
	host.Tmpfs = map[string]string{}
	for _, m := range n.service.Mounts {
		m.Subpath = volumeSubpath(m)
		switch {
		case c.isReplacedByDisk(n, m):
		case m.Subpath != "" && apiversions.LessThan(c.cli.ClientVersion(), subpathAPI):
			part, err := c.bindVolumePart(ctx, m)
			if err != nil {
				return err
			}
			host.Mounts = append(host.Mounts, part)
		case m.Kind == services.Tmpfs:
			host.Tmpfs[m.Target] = m.Options
		default:
			host.Mounts = append(host.Mounts, c.dockerMount(m))
		}
	}
	return nil
}

// bindVolumePart works around old Docker daemons, which cannot mount a subpath of a volume (see subpathAPI).
// It looks up the volume's directory on the daemon's host, and returns a bind mount of the subpath there.
func (c *Cluster) bindVolumePart(ctx context.Context, m services.Mount) (mount.Mount, error) {
	if !filepath.IsLocal(m.Subpath) {
		return mount.Mount{}, fmt.Errorf("the subpath %s leads out of its volume", m.Subpath)
	}
	v, err := c.cli.VolumeInspect(ctx, c.sharedVolume(m))
	if err != nil {
		return mount.Mount{}, err
	}
	source := path.Join(v.Mountpoint, m.Subpath)
	return mount.Mount{Type: mount.TypeBind, Source: source, Target: m.Target, ReadOnly: m.ReadOnly}, nil
}

func (c *Cluster) dockerMount(m services.Mount) mount.Mount {
	out := mount.Mount{Type: mount.TypeBind, Source: m.Source, Target: m.Target, ReadOnly: m.ReadOnly}
	if m.Kind == services.Bind {
		return out
	}
	out.Type = mount.TypeVolume
	if m.Source != "" {
		out.Source = c.sharedVolume(m)
	}
	out.VolumeOptions = &mount.VolumeOptions{
		Labels:  c.labels(),
		Subpath: m.Subpath,
		NoCopy:  m.NoCopy || m.Kind == services.Copy, // like a bind mount, a copy hides the image's files
	}
	return out
}
