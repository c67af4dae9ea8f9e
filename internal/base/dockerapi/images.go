package dockerapi

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/build"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/client"

	"senkei/internal/base/testscope"
)

// This file names and builds the images that Senkei makes, and removes old ones.

const (
	// ImagePrefix begins the name of each image that Senkei makes. A name without a registry would belong to Docker Hub,
	// where a tool would look for it if the image were missing.
	ImagePrefix = "localhost/senkei/"
	// MaxOldImages is the number of older images with the same name that are kept when a new image is made.
	MaxOldImages = 5
	// ImageLabel holds the name under which Senkei made an image. An image that a user derives from it inherits the
	// label, but has another name.
	ImageLabel = "senkei.image"
	// The images of Senkei's own tests are named senkei-test/SCOPE/KIND.
	testImagePrefix = "senkei-test/"
)

// ScopedImageName returns the name that an image has in the current test scope.
func ScopedImageName(name string) string {
	if scope := testscope.Current(); scope != "" {
		return testImagePrefix + scope + "/" + path.Base(name)
	}
	return name
}

// BuildImage builds the image ref with the daemon's classic builder, from the tar archive that write produces. It sets
// the tag and the label by which [DropOldImages] knows the image, and leaves no intermediate container behind.
func BuildImage(
	ctx context.Context, cli *client.Client, ref string, write func(io.Writer) error, options build.ImageBuildOptions,
) error {
	labels := map[string]string{ImageLabel: ref}
	maps.Copy(labels, options.Labels)

	options.Tags = []string{ref}
	options.Labels = labels
	options.Remove = true
	options.ForceRemove = true

	return Stream(write, func(archive io.Reader) (io.ReadCloser, error) {
		answer, err := cli.ImageBuild(ctx, archive, options)
		return answer.Body, err
	})
}

// DropOldImages removes outdated images that have the given name; see staleImages. It skips images that are
// in use. Without this cleanup, every change to a binary would leave an image behind forever.
func DropOldImages(ctx context.Context, cli *client.Client, name, ref string) error {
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

// isOwnTag reports whether Senkei gave the image this name. The name's form proves nothing, because a user may tag
// an image with a commit's hash. Docker and Podman may add a registry to the names that they list.
func isOwnTag(img image.Summary, tag string) bool {
	given := img.Labels[ImageLabel]
	return given != "" && slices.Contains([]string{given, "localhost/" + given, "docker.io/" + given}, tag)
}

// HasForeignTag reports whether the image has a name that Senkei did not give it.
func HasForeignTag(img image.Summary) bool {
	const untagged = "<none>:<none>" // before version 1.43 of the API
	return slices.ContainsFunc(img.RepoTags, func(tag string) bool { return tag != untagged && !isOwnTag(img, tag) })
}

// staleImages returns the names of the images to remove. It considers only images that Senkei made.
// It keeps the current image (ref) and the newest few of the rest (see MaxOldImages).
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
	return refs[min(len(refs), MaxOldImages):]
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

// ErrImageUnavailable marks an image that the Docker daemon neither has nor can build. Only the user can fix that, so the
// senkei command treats it as a wrong argument, and not as a failure of its own.
var ErrImageUnavailable = errors.New("the image is unavailable")
