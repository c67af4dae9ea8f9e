package docker

import (
	"context"
	"fmt"

	"github.com/docker/docker/api/types/container"
)

// This file protects the images that a run needs from [dockerapi.DropOldImages].

// pinTries is how often an image is made if other runs remove it before it is pinned.
const pinTries = 3

// pinImage creates a container from the image ref, because the daemon refuses to remove an image that has one. The
// container never starts, and is removed with the cluster. pinImage returns the image's ID, since a tag can still be
// moved or removed.
func (c *Cluster) pinImage(ctx context.Context, ref string) (id string, _ error) {
	if err := ctx.Err(); err != nil {
		return "", err
	}
	ctx, cancel := detachedContext(ctx)
	defer cancel()
	name := fmt.Sprintf("senkei-%s.image-%d", c.run, c.pins.Add(1))
	config := &container.Config{Image: ref, Cmd: []string{"never-started"}, Labels: c.labels()}
	created, err := c.cli.ContainerCreate(ctx, config, &container.HostConfig{NetworkMode: "none"}, nil, nil, name)
	if err != nil {
		return "", err
	}
	pin, err := c.cli.ContainerInspect(ctx, created.ID)
	if err != nil {
		return "", err
	}

	// A container protects its image only once it has been created. The creation succeeds even if the image is removed
	// halfway through.
	if _, err := c.cli.ImageInspect(ctx, pin.Image); err != nil {
		return "", err
	}
	return pin.Image, nil
}
