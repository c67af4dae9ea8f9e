package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/volume"
	"github.com/docker/docker/client"

	"senkei/harness/cluster"
	"senkei/harness/cluster/owner"
	"senkei/harness/cluster/traits"
	"senkei/internal/base/checkout"
	"senkei/internal/base/dockerapi"
)

// This file checks whether Senkei can use the Docker daemon, and what for. Package dockerapi finds the daemon.

// Available returns nil if the Docker daemon is usable, and otherwise an error that explains why not.
func Available(ctx context.Context) error { return dockerapi.Available(ctx) }

// checkSharesFiles returns an error unless the daemon and this process see the same file system. Disk faults
// need a shared file system, because containers must mount disks that this process creates.
//
// To find out, the function has the daemon create a volume, and checks that this process can see the volume's
// mount point.
func checkSharesFiles(ctx context.Context, cli *client.Client) error {
	if _, err := cli.Ping(ctx); err != nil {
		return dockerapi.ExplainError(err)
	}

	// The daemon syncs its database for each change of a volume. On a busy disk, that takes longer than ctx allows.
	ctx, cancel := detachedContext(ctx)
	defer cancel()

	created, err := cli.VolumeCreate(ctx, volume.CreateOptions{Labels: map[string]string{dockerapi.OwnerLabel: owner.Self()}})
	if err != nil {
		return dockerapi.ExplainError(err)
	}
	if _, missing := os.Stat(created.Mountpoint); missing != nil {
		err = errors.New("the Docker daemon runs on another machine, or in a virtual one, and cannot see the " +
			"disks created here")
	}
	return errors.Join(err, cli.VolumeRemove(ctx, created.Name, false))
}

// A localDaemon is a daemon for which a path names the same file as for this process.
type localDaemon struct {
	socket     string
	rootDir    string // holds the volumes, and the containers' own files
	isRootless bool   // if so, a user ID in a container is another one on this machine
}

// probeLocal returns nil unless the daemon can mount this machine's system folders. Unlike [checkSharesFiles], it works
// without root, and creates nothing.
func probeLocal(ctx context.Context, cli *client.Client) *localDaemon {
	info, err := dockerapi.ReadInfo(ctx, cli)
	if err != nil || checkProcessVisibility(ctx, cli) != nil {
		return nil
	}

	// A development container may share the machine's processes, and a snap has a /usr and a /tmp of its own.
	name, _ := os.Hostname()
	if info.Name != name || checkout.IsWithin(info.DockerRootDir, "/var/snap") {
		return nil
	}

	// The daemon mounts its own files over those in /etc, and could not create them there.
	for _, path := range []string{info.DockerRootDir, "/etc/hosts", "/etc/hostname", "/etc/resolv.conf"} {
		if _, err := os.Lstat(path); errors.Is(err, os.ErrNotExist) {
			return nil
		}
	}

	// With remapped users, a container may be unable to reach a folder that the daemon has accepted.
	if slices.Contains(info.SecurityOptions, "name=userns") {
		return nil
	}
	return &localDaemon{socket: strings.TrimPrefix(cli.DaemonHost(), "unix://"), rootDir: info.DockerRootDir, isRootless: info.IsRootless()}
}

var _ traits.DataKeeper = (*Cluster)(nil)

// DataDir returns the daemon's folder, or "" if that is on another machine.
func (*Cluster) DataDir() string {
	if daemon, _ := findLocalDaemon(); daemon != nil {
		return daemon.rootDir
	}
	return ""
}

var (
	findLocalDaemon = oncePerDaemon(probeLocal)
	sharedFiles     = oncePerDaemon(checkSharesFiles)
	daemonLacks     = oncePerDaemon(probeLacks)
)

// oncePerDaemon returns a function that asks the current daemon a question, and caches the answer by the daemon's
// address. That function fails only if it cannot tell which daemon is meant.
func oncePerDaemon[T any](ask func(context.Context, *client.Client) T) func() (T, error) {
	var mu sync.Mutex
	answers := map[string]T{}

	return func() (answer T, err error) {
		mu.Lock()
		defer mu.Unlock()

		err = dockerapi.WithDaemon(context.Background(), func(ctx context.Context, cli *client.Client) error {
			host := cli.DaemonHost()
			if _, isKnown := answers[host]; !isKnown {
				answers[host] = ask(ctx, cli)
			}
			answer = answers[host]
			return nil
		})
		return answer, err
	}
}

// probeLacks asks the daemon whether it can pause containers, and limit their resources. It returns the missing
// capabilities with their reasons, or none if the daemon does not answer.
func probeLacks(ctx context.Context, cli *client.Client) cluster.Offers {
	info, err := dockerapi.ReadInfo(ctx, cli)
	if err != nil {
		return nil
	}

	// Docker names no driver if it has no cgroups. Podman names one anyway.
	canDelegate := info.CgroupDriver == "systemd" && info.CgroupVersion != "1"
	if info.CgroupDriver == "none" || (info.IsRootless() && !canDelegate) {
		why := errors.New("the Docker daemon cannot use cgroups (rootless Docker needs cgroup v2 and systemd)")
		orLocal := fmt.Errorf("%w: choose --runtime local", why)
		return cluster.Offers{cluster.CanPause: orLocal, cluster.CanSlow: orLocal, cluster.CanLimitMemory: why}
	}

	if !canUpdate(ctx, cli) {
		why := errors.New("the Docker daemon cannot change a container's limits; Podman can since version 5.1")
		return cluster.Offers{cluster.CanSlow: why, cluster.CanLimitMemory: why}
	}

	// Docker discards a limit that these fields deny. Podman does not go by them.
	lacks := cluster.Offers{}
	if !info.CPUCfsQuota && !info.IsPodman() {
		lacks[cluster.CanSlow] = errors.New("the Docker daemon lacks the cgroup controller cpu")
	}
	if !info.MemoryLimit && !info.IsPodman() {
		lacks[cluster.CanLimitMemory] = errors.New("the Docker daemon lacks the cgroup controller memory")
	}
	return lacks
}

// canUpdate reports whether the daemon knows the request "update". It asks about a container that does not exist. The
// status is 404 in either case, but only a daemon that knows the request names the container.
func canUpdate(ctx context.Context, cli *client.Client) bool {
	const absent = "senkei.no-such-container"
	_, err := cli.ContainerUpdate(ctx, absent, container.UpdateConfig{})
	return !cerrdefs.IsNotFound(err) || strings.Contains(err.Error(), absent)
}

// Architecture returns the processor architecture of the daemon's containers, as a GOARCH value such as "arm64".
func Architecture(ctx context.Context) (name string, err error) {
	err = dockerapi.WithDaemon(ctx, func(ctx context.Context, cli *client.Client) error {
		daemon, err := cli.ServerVersion(ctx)
		if err != nil {
			return dockerapi.ExplainError(err)
		}
		name = daemon.Arch
		return nil
	})
	return name, err
}
