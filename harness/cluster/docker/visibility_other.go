//go:build !linux

package docker

import (
	"context"
	"errors"

	"github.com/docker/docker/client"
)

// This file stands in for visibility_linux.go on other systems. Keep the declarations that the two files share in step.

// checkProcessVisibility always fails outside Linux. There, Docker runs containers in a virtual machine,
// which hides their processes from us.
func checkProcessVisibility(context.Context, *client.Client) error {
	return errors.New("the Docker daemon runs in a virtual machine, and its processes cannot be seen from here")
}
