package simcontainer

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing/fstest"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/build"

	"senkei/internal/base/dockerapi"
	"senkei/internal/gosim/launch"
	"senkei/internal/run/binaries"
	"senkei/internal/run/usage"
)

// This file provides the programs that run in the container: the image with Senkei and Go, and Delve.

const (
	imageName = dockerapi.ImagePrefix + "go"
	// imageStage begins the stage of Senkei's Dockerfile that defines the image.
	imageStage = "FROM ${GO_IMAGE} AS go\n"

	// The Dockerfile creates these paths.
	senkeiPath = "/usr/local/bin/senkei"
	cacheDir   = "/senkei-cache"
)

// baseImage returns the name of the image with Go. By default that is the official one of the host's version, because
// a seed gives the same run only with the same Go.
func baseImage(settings goSettings) string {
	version, _, _ := strings.Cut(strings.TrimPrefix(settings.GOVERSION, "go"), " ") // experiments may follow
	version, _, _ = strings.Cut(version, "-")
	return cmp.Or(os.Getenv(ImageVariable), "golang:"+version)
}

// ensureImage returns the name of the image with this Senkei and the base image's Go, and makes it if necessary.
func (l *launcher) ensureImage(ctx context.Context) (string, error) {
	baseName := baseImage(l.settings)
	base, err := l.docker.ImageInspect(ctx, baseName)
	if cerrdefs.IsNotFound(err) || err == nil && base.Architecture != l.arch {
		return "", usage.Errorf("this machine simulates Go programs in a Linux container, for which Docker lacks the "+
			"image %s. Senkei pulls none; run\n  docker pull --platform linux/%s %[1]s\n"+
			"or set %[3]s to another image that has Go and a shell", baseName, l.arch, ImageVariable)
	}
	if err != nil {
		return "", fmt.Errorf("look for image %s: %w", baseName, err)
	}

	// The container's senkei must be the same as this one, so it comes from the embedded source even in a checkout. The
	// name of that folder is a hash of its files, so an existing image is found without a build.
	source, err := binaries.UnpackedSource()
	if err != nil {
		return "", err
	}
	name := dockerapi.ScopedImageName(imageName)
	contents := fmt.Sprintf("%q", []string{base.ID, filepath.Base(source), l.Version, l.settings.GOMODCACHE})
	ref := fmt.Sprintf("%s:%.6x", name, sha256.Sum256([]byte(contents)))
	if _, err := l.docker.ImageInspect(ctx, ref); !cerrdefs.IsNotFound(err) {
		return ref, err
	}

	l.Progress(fmt.Sprintf("This machine simulates Go programs in a Linux container. Making its image from %s, "+
		"which may take a few minutes.", baseName))
	if err := l.buildImage(ctx, source, baseName, ref); err != nil {
		return "", fmt.Errorf("make image %s: %w", ref, cmp.Or(ctx.Err(), err)) // a cancelled request quotes its long URL
	}
	return ref, dockerapi.DropOldImages(ctx, l.docker, name, ref)
}

func (l *launcher) buildImage(ctx context.Context, source, base, ref string) error {
	dockerfile, err := os.ReadFile(filepath.Join(source, "Dockerfile"))
	if err != nil {
		return err
	}
	executable, err := l.linuxSenkei(ctx, source)
	if err != nil {
		return err
	}

	files := fstest.MapFS{
		"Dockerfile": {Data: []byte(extractStage(string(dockerfile), base)), Mode: 0o644},
		"bin/senkei": {Data: executable, Mode: 0o755},
	}
	write := func(w io.Writer) error {
		archive := tar.NewWriter(w)
		return errors.Join(archive.AddFS(files), archive.Close())
	}

	return dockerapi.BuildImage(ctx, l.docker, ref, write, build.ImageBuildOptions{
		BuildArgs:   map[string]*string{"GOMODCACHE": &l.settings.GOMODCACHE},
		NetworkMode: "none",
	})
}

// extractStage returns a Dockerfile of imageStage alone, which starts from base and copies from the build context. The
// classic builder would otherwise build all earlier stages, and leave their images behind.
func extractStage(dockerfile, base string) string {
	_, stage, _ := strings.Cut(dockerfile, imageStage)
	stage, _, _ = strings.Cut(stage, "\nFROM ")
	return "FROM " + base + "\n" + strings.ReplaceAll(stage, "--from=prebuilt ", "")
}

// linuxSenkei returns the contents of a senkei for the container. A package for another system brings one along.
func (l *launcher) linuxSenkei(ctx context.Context, source string) ([]byte, error) {
	if packaged := binaries.Sibling("senkei-linux-" + l.arch); packaged != "" {
		return os.ReadFile(packaged)
	}

	path := filepath.Join(l.dir.Path, "senkei")
	flags := "-ldflags=-s -w"
	if l.Version != "" {
		flags += " -X 'main.version=" + l.Version + "'"
	}
	if _, err := runGo(ctx, source, linuxEnvironment(l.arch), "build", flags, "-o", path, "./cmd/senkei"); err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}

const (
	delvePackage = "github.com/go-delve/delve/cmd/dlv"
	delvePath    = "/usr/local/bin/dlv"
)

// linuxDelve returns the path of a Delve for the container, of the same version as the user's. It builds that once,
// into the user's cache folder.
func (l *launcher) linuxDelve(ctx context.Context) (string, error) {
	installed, err := launch.FindDelve(ctx)
	if err != nil {
		return "", err
	}
	version := "latest" // for a Delve that was built from a checkout, as by a package manager
	if info, err := buildinfo.ReadFile(installed); err == nil && info.Main.Sum != "" {
		version = info.Main.Version
	}

	// "go install" puts the program of another platform into a folder of its own, and accepts no GOBIN for it.
	gopath := filepath.Join(l.cache, "delve", version+"-"+l.settings.GOVERSION)
	path := filepath.Join(gopath, "bin", "dlv")
	if (binaries.Platform{OS: "linux", Arch: l.arch}) != binaries.Host {
		path = filepath.Join(gopath, "bin", "linux_"+l.arch, "dlv")
	}
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}

	l.Progress("Building Delve for the container, which takes a minute once.")
	env := append(linuxEnvironment(l.arch), "GOPATH="+gopath, "GOBIN=", "GOMODCACHE="+l.settings.GOMODCACHE, "GOFLAGS=-mod=mod")
	if _, err := runGo(ctx, l.dir.Path, env, "install", delvePackage+"@"+version); err != nil {
		return "", fmt.Errorf("build Delve for the container: %w", err)
	}
	return path, nil
}
