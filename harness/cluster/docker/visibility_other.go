//go:build !linux

package docker

import (
	"context"
	"errors"

	"github.com/docker/docker/client"
)

// checkProcessVisibility always fails outside Linux. There, Docker runs containers in a virtual machine,
// which hides their processes from us.
func checkProcessVisibility(context.Context, *client.Client) error {
	return errors.New("the Docker daemon runs in a virtual machine, and its processes cannot be seen from here")
}
