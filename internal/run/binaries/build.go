package binaries

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"senkei/harness/cluster/owner"
	"senkei/internal/base/usage"
	"senkei/node/bugs"
)

// Build compiles ./cmd/<command> from the source tree for the given platform, and writes the executable to
// path. It injects the named bug, unless bug is empty.
func Build(ctx context.Context, bug, command, path string, on Platform) error {
	if err := CheckBug(bug); err != nil {
		return err
	}
	root, err := SourceRoot(ctx)
	if err != nil {
		return err
	}
	return bugs.Build(ctx, root, bug, "./cmd/"+command, path, "GOOS="+on.OS, "GOARCH="+on.Arch)
}

// ModuleDir is a directory in a module that depends on Senkei. If it is empty, the working directory is tried. Package
// storetest sets it, because a test may leave its module.
var ModuleDir string

// SourceRoot returns the root of Senkei's source tree. Normally that is the tree that contains the working directory.
// In a module that depends on senkei, it is the copy that the go command fetched. Failing that, it is the tree
// that contains this executable, as after "make build". The variable SENKEI_SOURCE overrides all of these.
func SourceRoot(ctx context.Context) (string, error) {
	if dir := os.Getenv("SENKEI_SOURCE"); dir != "" {
		root, err := bugs.FindRoot(dir)
		if err != nil {
			return "", usage.Errorf("SENKEI_SOURCE: %w", err)
		}
		return root, nil
	}
	root, err := bugs.FindRoot(".")
	if err == nil {
		return root, nil
	}
	list := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "senkei")
	list.Dir = ModuleDir
	dir, listErr := list.Output()
	root = strings.TrimSpace(string(dir))
	if listErr == nil && root != "" {
		return root, nil
	}
	if self := Sibling(Host.FileName("senkei")); self != "" {
		if root, err := bugs.FindRoot(filepath.Dir(self)); err == nil {
			return root, nil
		}
	}
	return "", usage.Errorf("%w. This needs Go and Senkei's sources: run it in a clone of the repository, "+
		"or as `go tool senkei` in a module that has it as a tool, or set SENKEI_SOURCE to a clone", err)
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
	if err := bugs.Build(ctx, root, "", "./cmd/senkei", path, "GOFLAGS=-trimpath -tags=kubernetes"); err != nil {
		_ = dir.Remove() // the build's error matters more
		return "", nil, err
	}
	return path, dir.Remove, nil
}
