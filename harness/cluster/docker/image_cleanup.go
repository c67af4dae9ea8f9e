package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/client"

	"senkei/internal/base/testscope"
)

// This file removes old images, and protects the images that a run needs from that removal.

const (
	// maxOldImages is the number of older images with the same name that are kept when a new image is made.
	maxOldImages = 5
	// pinTries is how often an image is made if other runs remove it before it is pinned.
	pinTries = 3
	// imageLabel holds the name under which Senkei made an image. An image that a user derives from it inherits the
	// label, but has another name.
	imageLabel = "senkei.image"
	// The images of Senkei's own tests are named senkei-test/SCOPE/KIND.
	testImagePrefix = "senkei-test/"
)

// scopedImageName returns the name that an image has in the current test scope.
func scopedImageName(name string) string {
	if scope := testscope.Current(); scope != "" {
		return testImagePrefix + scope + "/" + path.Base(name)
	}
	return name
}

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
	return pin.Image, nil
}

// dropOldImages removes outdated images that have the given name; see staleImages. It skips images that are
// in use. Without this cleanup, every change to a binary would leave an image behind forever.
func dropOldImages(ctx context.Context, cli *client.Client, name, ref string) error {
	images, err := cli.ImageList(ctx, image.ListOptions{Filters: filters.NewArgs(filters.Arg("reference", name))})
	if err != nil {
		return err
	}
	dropImagesOfEndedTests(ctx, cli)
	var failed []error
	for _, tag := range staleImages(images, ref) {
		_, err := cli.ImageRemove(ctx, tag, image.RemoveOptions{PruneChildren: true})
		if err != nil && !cerrdefs.IsConflict(err) && !cerrdefs.IsNotFound(err) {
			failed = append(failed, err)
		}
	}
	return errors.Join(failed...)
}

// isOwnTag reports whether ensureImage gave the image this name. The name's form proves nothing, because a user may tag
// an image with a commit's hash. Docker and Podman may add a registry to the names that they list.
func isOwnTag(img image.Summary, tag string) bool {
	given := img.Labels[imageLabel]
	return given != "" && slices.Contains([]string{given, "localhost/" + given, "docker.io/" + given}, tag)
}

// staleImages returns the names of the images to remove. It considers only images that ensureImage created.
// It keeps the current image (ref) and the newest few of the rest (see maxOldImages).
func staleImages(images []image.Summary, ref string) []string {
	newestFirst := slices.SortedFunc(slices.Values(images), func(a, b image.Summary) int {
		return cmp.Compare(b.Created, a.Created)
	})
	var refs []string
	for _, img := range newestFirst {
		for _, tag := range img.RepoTags {
			if tag != ref && isOwnTag(img, tag) {
				refs = append(refs, tag)
			}
		}
	}
	return refs[min(len(refs), maxOldImages):]
}

// dropImagesOfEndedTests removes the images of the test scopes that have ended, as far as it can. A test binary has
// no hook at its exit in which to do that.
func dropImagesOfEndedTests(ctx context.Context, cli *client.Client) {
	ofTests := filters.NewArgs(filters.Arg("reference", testImagePrefix+"*/*"))
	images, _ := cli.ImageList(ctx, image.ListOptions{Filters: ofTests})
	for _, img := range images {
		for _, tag := range img.RepoTags {
			if isTestLeftover(tag) {
				_, _ = cli.ImageRemove(ctx, tag, image.RemoveOptions{PruneChildren: true})
			}
		}
	}
}

// isTestLeftover reports whether an image belongs to a test that has ended, and may be removed by this process.
func isTestLeftover(tag string) bool {
	_, rest, found := strings.Cut(tag, testImagePrefix)
	scope := path.Dir(rest)
	return found && scope != testscope.Current() && testscope.Sees(scope)
}
