package docker

import (
	"context"
	"errors"
	"os"
	"sync"

	"github.com/docker/docker/api/types/volume"
	"github.com/docker/docker/client"

	"senkei/harness/cluster/owner"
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

// sharedFiles caches the result of checkSharesFiles for the lifetime of the process.
var sharedFiles = sync.OnceValue(func() error { return dockerapi.WithDaemon(context.Background(), checkSharesFiles) })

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
