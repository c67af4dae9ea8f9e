package docker

import (
	"context"

	"github.com/docker/docker/client"

	"senkei/internal/base/dockerapi"
)

// ImageID returns the ID of the image with this name. It is empty if there is no such image, or no daemon.
func ImageID(ctx context.Context, name string) (id string) {
	_ = dockerapi.WithDaemon(ctx, func(ctx context.Context, cli *client.Client) error {
		image, err := cli.ImageInspect(ctx, name)
		id = image.ID
		return err
	})
	return id
}
