package docker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/network"
	"github.com/docker/docker/api/types/volume"
	"github.com/docker/docker/client"

	"senkei/harness/cluster/live"
	"senkei/harness/cluster/owner"
	"senkei/internal/base/dockerapi"
)

// Heal is the Docker part of the cleanup command, "senkei heal". It removes the containers, networks, volumes and
// private images that earlier runs left behind. The owner.Reaper decides which runs are over.
//
// Heal logs each removal, and returns the number of resources removed. It ignores resources that lack Senkei's
// owner label, such as containers that the user started from a compose file.
func Heal(ctx context.Context, judge *owner.Reaper, log func(string)) (int, error) {
	cli, err := dockerapi.Connect()
	if err != nil {
		return 0, err
	}
	defer cli.Close()
	orphaned := func(labels map[string]string) bool {
		return judge.Condemns(labels[dockerapi.RunLabel], labels[dockerapi.OwnerLabel])
	}
	return remove(ctx, cli, map[string]string{dockerapi.OwnerLabel: ""}, orphaned, log)
}

const (
	// removeTimeout limits how long it may take to remove all of a run's resources. A daemon that other runs keep busy can
	// take minutes, and giving up would leave the resources behind.
	removeTimeout = 10 * time.Minute
	// pingTimeout limits the wait for a daemon that does not answer at all.
	pingTimeout = time.Minute
)

// removeResources removes the cluster's containers, networks, volumes and private images.
func (c *Cluster) removeResources() error {
	ctx, cancel := context.WithTimeout(context.Background(), removeTimeout)
	defer cancel()

	pingCtx, cancelPing := context.WithTimeout(ctx, pingTimeout)
	defer cancelPing()
	if _, err := c.cli.Ping(pingCtx); err != nil {
		return fmt.Errorf("remove the run's containers: %w", dockerapi.ExplainError(err))
	}

	_, err := remove(ctx, c.cli, c.labels(), func(map[string]string) bool { return true }, func(string) {})
	return err
}

// remove removes the resources that carry all the given labels and that the selected callback accepts. A
// label with an empty value matches any value.
//
// Program containers are removed first. Net containers follow, because Podman does not remove a container
// while other containers use its network. Networks, volumes and images come last, because they cannot be removed
// while a container uses them.
func remove(ctx context.Context, cli *client.Client, labels map[string]string,
	selected func(labels map[string]string) bool, log func(string)) (int, error) {
	f := filters.NewArgs()
	for key, value := range labels {
		if value != "" {
			key += "=" + value
		}
		f.Add("label", key)
	}
	var programs, nets, rest []removal
	list, err := cli.ContainerList(ctx, container.ListOptions{All: true, Filters: f})
	for _, item := range list {
		if selected(item.Labels) {
			containers := &programs
			if strings.HasSuffix(containerName(item), netSuffix) {
				containers = &nets
			}
			*containers = append(*containers, removal{"container " + containerName(item), func() error {
				return cli.ContainerRemove(ctx, item.ID, container.RemoveOptions{Force: true, RemoveVolumes: true})
			}})
		}
	}
	networks, networkErr := cli.NetworkList(ctx, network.ListOptions{Filters: f})
	for _, item := range networks {
		if selected(item.Labels) {
			rest = append(rest, removal{
				"network " + item.Name, func() error { return cli.NetworkRemove(ctx, item.ID) },
			})
		}
	}
	volumes, volumeErr := cli.VolumeList(ctx, volume.ListOptions{Filters: f})
	for _, item := range volumes.Volumes {
		if selected(item.Labels) {
			rest = append(rest, removal{
				"volume " + item.Name, func() error { return cli.VolumeRemove(ctx, item.Name, false) },
			})
		}
	}
	images, imageErr := imageRemovals(ctx, cli, f, selected)

	stages := slices.AppendSeq([][]removal{programs, nets, rest}, slices.Chunk(images, 1))
	removed, failed := 0, []error{err, networkErr, volumeErr, imageErr}
	for _, independent := range stages {
		done, err := live.Gather(independent, removal.run)
		for i, r := range independent {
			if done[i] {
				removed++
				log("removed " + r.what)
			}
		}
		failed = append(failed, err)
	}
	return removed, errors.Join(failed...)
}

func containerName(c container.Summary) string {
	for _, n := range c.Names {
		return n[1:] // strip the API's leading slash
	}
	return c.ID
}

// A removal describes one Docker resource, and holds the function that removes it.
type removal struct {
	what string
	do   func() error
}

// If a resource is busy, we retry its removal up to busyRetries times, busyInterval apart. Often another
// process is just removing the resource, or is removing a container that uses the resource.
const (
	busyRetries  = 50
	busyInterval = 100 * time.Millisecond
)

// run removes the resource, and reports whether it did. It is not an error if the resource is already gone.
func (r removal) run() (removed bool, err error) {
	err = r.do()
	isBusy := func(err error) bool { return cerrdefs.IsConflict(err) || cerrdefs.IsPermissionDenied(err) }
	for try := 0; try < busyRetries && isBusy(err); try++ {
		<-time.After(busyInterval)
		err = r.do()
	}
	if err != nil && !cerrdefs.IsNotFound(err) {
		return false, fmt.Errorf("remove %s: %w", r.what, err)
	}
	return err == nil, nil
}
