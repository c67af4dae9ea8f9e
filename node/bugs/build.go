package bugs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"senkei/internal/base/gocmd"
)

// FindRoot returns the root of Senkei's source tree. It looks for Senkei's go.mod in dir, and then in each parent of
// dir.
func FindRoot(dir string) (string, error) {
	start, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	for root := start; ; root = filepath.Dir(root) {
		isRoot, err := gocmd.IsSourceRoot(root)
		switch {
		case isRoot:
			return root, nil
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			return "", err
		case root == filepath.Dir(root):
			return "", fmt.Errorf("no source tree of senkei at %s or above", start)
		}
	}
}

// Build compiles the package pkg, such as "./cmd/senkei-node", from the source tree at root. It writes a
// static executable to the path out.
//
// The executable contains the named bug, or no bug if the name is empty. If the program has a variable
// main.builtWith, Build sets it to the bug's name.
//
// Each env argument, such as "GOOS=js", is added to the environment of the go command.
func Build(ctx context.Context, root, name, pkg, out string, env ...string) error {
	out, err := filepath.Abs(out)
	if err != nil {
		return err
	}
	// Do not stamp a version: the patched sources match no commit.
	args := []string{"build", "-buildvcs=false", "-ldflags=-s -w -X main.builtWith=" + name, "-o", out}
	what := pkg
	if name != "" {
		what += " with the bug " + name
		dir, err := os.MkdirTemp("", "senkei-bug-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		overlay, err := Overlay(root, name, dir)
		if err != nil {
			return err
		}
		args = append(args, "-overlay", overlay)
	}
	build := gocmd.Command(ctx, root, slices.Concat(args, gocmd.CacheFlags(), []string{pkg})...)
	build.Env = append(build.Env, env...)
	if output, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build %s: %w%s", what, err, strings.TrimRight("\n"+gocmd.Complaints(string(output)), "\n"))
	}
	return nil
}
