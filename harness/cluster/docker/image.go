package docker

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/build"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/client"

	"senkei/harness/cluster"
	"senkei/harness/cluster/compose/services"
	"senkei/internal/base/dockerapi"
	"senkei/internal/base/errmark"
)

// This file provides the images that nodes run. Senkei makes an image from a recipe, either by packing files
// of this machine (pack.go) or by building a Dockerfile (build_context.go).
//
// The image's tag is a hash of the recipe's settings and of a tar archive of its files, so an unchanged
// recipe keeps its tag. For that to work, the same files must always give the same archive.

const (
	agentImage   = dockerapi.ImagePrefix + "agent"
	packedImage  = dockerapi.ImagePrefix + "packed"  // images that wrap a binary
	builtImage   = dockerapi.ImagePrefix + "built"   // images built from a folder
	privateImage = dockerapi.ImagePrefix + "private" // images of either kind that hold a private file
	dockerfile   = "Dockerfile"
)

// A recipe describes the contents of an image.
type recipe struct {
	name  string            // image name without a tag
	files map[string]string // path in the image or build context -> path on this machine
	entry string            // entry point; empty if a Dockerfile is built
	env   []string
	links map[string]string // symbolic links in the image or build context -> their targets
	uid   int               // owner of the data directory, unless a Dockerfile is built

	private []string          // the keys of files that other users may not read
	labels  map[string]string // of the run with which the image ends; see [recipe.tieToRun]

	// The following fields apply only to a Dockerfile.
	dirs       map[string]string // folders in the build context -> paths on this machine
	dockerfile string            // name of the Dockerfile in the build context
	inline     string            // text of the Dockerfile, if it is added to the context as inlineDockerfile
	target     string
	args       map[string]*string
}

func agentRecipe(agentBinary string) recipe {
	return recipe{name: agentImage, files: map[string]string{"/senkei-agent": agentBinary}, entry: "/senkei-agent"}
}

// imageOf returns the name of the image in which process p runs. If p is given as a Dockerfile or a binary,
// it creates the image when necessary.
func (c *Cluster) imageOf(ctx context.Context, p cluster.Process, opts Options) (string, error) {
	switch {
	case p.Image != "":
		_, err := c.cli.ImageInspect(ctx, p.Image)
		if cerrdefs.IsNotFound(err) {
			return "", unavailableImagef("the Docker daemon lacks the image %s, and Senkei pulls none; run\n"+
				"  docker pull %[1]s\nor start the store from an executable, with --binary %s=PATH",
				p.Image, cmp.Or(p.Name, c.sys.Name()))
		}
		if err != nil {
			return "", fmt.Errorf("image %s: %w", p.Image, err)
		}
		return p.Image, nil
	case p.Build != "":
		r, err := buildRecipe(services.Build{Context: p.Build, Dockerfile: filepath.Join(p.Build, dockerfile)})
		if err != nil {
			return "", err
		}
		return c.ensureImage(ctx, r, opts.Progress)
	default:
		return c.ensureImage(ctx, c.sandbox.recipe(p), opts.Progress)
	}
}

// unavailableImagef formats an error that wraps dockerapi.ErrImageUnavailable.
func unavailableImagef(format string, args ...any) error {
	return errmark.Mark(fmt.Errorf(format, args...), dockerapi.ErrImageUnavailable)
}

// ensureImage returns the ID of the recipe's image, and creates the image if necessary. No other run can remove the
// image until the cluster is removed.
func (c *Cluster) ensureImage(ctx context.Context, r recipe, progress func(string)) (string, error) {
	private, err := r.tieToRun(c.labels())
	if err != nil {
		return "", fmt.Errorf("image %s: %w", r.name, err)
	}
	if private != "" {
		progress("the image lasts only for this run, because other users may not read " + private)
	}

	files, err := r.digest()
	if err != nil {
		return "", fmt.Errorf("image %s: %w", r.name, err)
	}
	r.name = dockerapi.ScopedImageName(r.name)
	ref := r.name + ":" + r.tag(files)
	for try := 1; ; try++ {
		made, err := makeImage(ctx, c.cli, r, files, ref, progress)
		if err != nil {
			return "", err
		}
		id, err := c.pinImage(ctx, ref)
		if cerrdefs.IsNotFound(err) && try < pinTries {
			continue // another run has just removed it
		}
		if err != nil {
			return "", fmt.Errorf("pin image %s: %w", ref, err)
		}
		if made && private == "" {
			if err := dockerapi.DropOldImages(ctx, c.cli, r.name, ref); err != nil {
				return "", fmt.Errorf("remove old images %s: %w", r.name, err)
			}
		}
		return id, nil
	}
}

// makeImage creates the image ref unless the daemon has it, and reports whether it did.
//
// A Dockerfile is built every time, because the tag does not cover the images that it starts from. The daemon's cache
// makes that quick if nothing has changed.
func makeImage(
	ctx context.Context, cli *client.Client, r recipe, files archiveDigest, ref string, progress func(string),
) (made bool, _ error) {
	previous, err := cli.ImageInspect(ctx, ref)
	if err == nil && r.entry != "" {
		return false, nil
	}
	if err != nil && !cerrdefs.IsNotFound(err) {
		return false, fmt.Errorf("look for image %s: %w", ref, err)
	}
	progress("making image " + ref)
	if r.entry == "" {
		err = buildImage(ctx, cli, r, ref)
	} else {
		err = loadImage(ctx, cli, r, files, ref)
	}
	if err != nil {
		return false, fmt.Errorf("make image %s: %w", ref, err)
	}
	if old, err := cli.ImageInspect(ctx, previous.ID); err == nil && len(old.RepoTags) == 0 {
		// The build took this image's tag. The removal fails if another run still uses the image.
		_, _ = cli.ImageRemove(ctx, old.ID, image.RemoveOptions{PruneChildren: true})
	}
	return true, nil
}

// archiveDigest holds the SHA-256 hash and the size of the tar archive that recipe.writeFiles writes.
type archiveDigest struct {
	hash []byte
	size int64
}

func (d *archiveDigest) Write(p []byte) (int, error) {
	d.size += int64(len(p))
	return len(p), nil
}

func (r recipe) digest() (archiveDigest, error) {
	var c archiveDigest
	h := sha256.New()
	err := r.writeFiles(io.MultiWriter(h, &c))
	c.hash = h.Sum(nil)
	return c, err
}

// tag returns a short hash of the image's files and settings.
func (r recipe) tag(files archiveDigest) string {
	h := sha256.New()
	fmt.Fprintf(h, "%x %q %q", files.hash, r.entry, r.env)
	if r.labels != nil {
		fmt.Fprint(h, r.labels)
	}
	if r.entry == "" {
		options, _ := json.Marshal([]any{r.dockerfile, r.target, r.args}) // strings always encode
		h.Write(options)
	}
	return hex.EncodeToString(h.Sum(nil))[:12]
}

// buildImage builds the recipe's Dockerfile with the daemon's classic builder, which lacks
// BuildKit's features.
func buildImage(ctx context.Context, cli *client.Client, r recipe, ref string) error {
	options := build.ImageBuildOptions{Dockerfile: r.dockerfile, Target: r.target, BuildArgs: r.args, Labels: r.labels}
	err := dockerapi.BuildImage(ctx, cli, ref, r.writeFiles, options)
	if err != nil {
		err = unavailableImagef(
			"%w; if the Dockerfile needs another builder, build the image yourself and name it as `image`", err)
	}
	return err
}

// writeFiles writes the recipe's files as a tar archive. The archive omits the files' times and owners, so
// the same files always give the same archive.
func (r recipe) writeFiles(w io.Writer) error {
	tw := tar.NewWriter(w)
	names := slices.Sorted(maps.Keys(r.files))
	if r.entry != "" {
		if err := r.writeFolders(tw); err != nil {
			return err
		}
	}
	if err := r.writeBuildEntries(tw); err != nil {
		return err
	}
	for _, name := range names {
		if err := r.writeFile(tw, strings.TrimPrefix(name, "/"), r.files[name]); err != nil {
			return err
		}
	}
	if err := r.writeInlineDockerfile(tw); err != nil {
		return err
	}
	return tw.Close()
}

// writeFolders writes the folders of an image that runs a binary. A volume inherits the owner and the mode of the folder
// on which it is mounted, so the program can write to its data directory and its temporary folders.
func (r recipe) writeFolders(tw *tar.Writer) error {
	paths := slices.Concat(slices.Collect(maps.Keys(r.files)), slices.Collect(maps.Keys(r.links)))
	for _, folder := range append([]string{dataDir}, tempFolders...) {
		paths = append(paths, folder+"/")
	}

	for _, folder := range parentDirs(paths) {
		header := tar.Header{Typeflag: tar.TypeDir, Name: folder[1:] + "/", Mode: 0o755}
		if folder == dataDir {
			header.Uid, header.Gid = r.uid, nobody
		}
		if slices.Contains(tempFolders, folder) {
			header.Mode = 0o1777
		}
		if err := tw.WriteHeader(&header); err != nil {
			return err
		}
	}
	return nil
}

func writeEntry(tw *tar.Writer, header *tar.Header, content []byte) error {
	header.Size = int64(len(content))
	if err := tw.WriteHeader(header); err != nil {
		return err
	}
	_, err := tw.Write(content)
	return err
}

// writeFile adds the file at path to the archive.
func (r recipe) writeFile(tw *tar.Writer, name, path string) error {
	mode, err := r.mode(path)
	if err != nil {
		return err
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return writeEntry(tw, &tar.Header{Name: name, Mode: mode}, content)
}

// mode returns the mode that a file or folder gets in the archive. A build context keeps modes, as with "docker
// build". Packed files must be usable by the user "nobody".
func (r recipe) mode(path string) (int64, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return 0, err
	case runtime.GOOS == "windows": // Windows has no execute bit
		return 0o755, nil
	case r.entry == "":
		header, err := tar.FileInfoHeader(info, "")
		if err != nil {
			return 0, err
		}
		return header.Mode, nil
	default:
		return int64(publicMode(info)), nil
	}
}

// publicMode returns a mode with which all users may read a file, and run it if its owner may.
func publicMode(info os.FileInfo) os.FileMode {
	if info.Mode()&0o100 != 0 {
		return 0o755
	}
	return 0o644
}
