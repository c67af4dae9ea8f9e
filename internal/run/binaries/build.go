package binaries

import (
	"context"
	"path/filepath"

	"senkei/harness/cluster/owner"
	"senkei/internal/base/gocmd"
	"senkei/internal/run/usage"
	"senkei/node/bugs"
)

// Build compiles ./cmd/<command> from the source tree for the given platform, and writes the executable to
// path. It injects the named bug, unless bug is empty.
func Build(ctx context.Context, bug, command, path string, on Platform) error {
	if err := CheckBug(bug); err != nil {
		return err
	}
	root, err := SourceRoot()
	if err != nil {
		return err
	}
	return bugs.Build(ctx, root, bug, "./cmd/"+command, path, "GOOS="+on.OS, "GOARCH="+on.Arch)
}

// CheckBug returns a usage error unless bug is a known bug's name, bugs.Every, or empty.
func CheckBug(bug string) error {
	if bug == "" || bug == bugs.Every {
		return nil
	}
	if _, err := bugs.Get(bug); err != nil {
		return usage.Errorf("--bug: %w", err)
	}
	return nil
}

// BuildWithKubernetes compiles a senkei with the Kubernetes client from the source tree at root. It returns the
// binary's path and a function that removes it.
func BuildWithKubernetes(ctx context.Context, root string) (path string, remove func() error, err error) {
	dir, err := owner.TempDir("build")
	if err != nil {
		return "", nil, err
	}
	path = filepath.Join(dir.Path, Host.FileName("senkei"))
	if err := bugs.Build(ctx, root, "", "./cmd/senkei", path, gocmd.TagsVariable(ctx, root, "kubernetes")); err != nil {
		_ = dir.Remove() // the build's error matters more
		return "", nil, err
	}
	return path, dir.Remove, nil
}
