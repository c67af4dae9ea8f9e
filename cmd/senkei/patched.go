package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"senkei/harness/cluster/owner"
	"senkei/node/bugs"
	"senkei/node/bugs/chosen"
)

// The simulator runs the node's code in its own process, so a bug needs another senkei, which was
// built with all of them and then does what this one was asked to do.

// inForce reports whether this senkei runs the node's code with the bug, or as it is where there is
// no bug. One that was built with all puts it in force.
func inForce(bug string) bool {
	if builtWith != bugs.Every {
		return bug == ""
	}
	number, err := bugs.Number(bug)
	chosen.Put(number)
	return err == nil
}

// selfWith returns the path of a senkei that can have this bug, or of the one that runs, and what
// removes it.
func selfWith(ctx context.Context, bug string) (path string, remove func(), err error) {
	if err := knownBug(bug); err != nil {
		return "", nil, err
	}
	if inForce(bug) {
		path, err = os.Executable()
		return path, func() {}, err
	}
	if path := prepared(); path != "" {
		return path, func() {}, nil
	}
	var b binaries
	path, err = b.command(ctx, "senkei", bugs.Every, thisPlatform)
	return path, func() { _ = b.remove() }, err // what a temporary directory leaves does no harm
}

// prepared returns the path of the senkei with all bugs that `senkei campaign prepare` puts next to this one,
// or "". It ignores one that is older than this senkei, because that would test other sources.
func prepared() string {
	path := sibling(thisPlatform.file(preparedName))
	self, err := os.Executable()
	if path == "" || err != nil {
		return ""
	}
	own, err1 := os.Stat(self)
	other, err2 := os.Stat(path)
	if errors.Join(err1, err2) != nil || other.ModTime().Before(own.ModTime()) {
		return ""
	}
	return path
}

const preparedName = "senkei-with-bugs"

// commandLine is what cmd was asked to do, and what was chosen where it was not told, as the arguments of another senkei.
func commandLine(cmd *cobra.Command, args ...string) []string {
	words := append(strings.Fields(cmd.CommandPath())[1:], args...)
	cmd.Flags().VisitAll(func(flag *pflag.Flag) {
		values := []string{flag.Value.String()}
		if !flag.Changed && values[0] == flag.DefValue {
			return
		}
		if several, ok := flag.Value.(pflag.SliceValue); ok {
			values = several.GetSlice()
			if flag.Value.Type() == "stringSlice" {
				values = []string{cmp.Or(strings.Join(values, ","), "none")}
			}
		}
		for _, value := range values {
			word := "--" + flag.Name
			if value != flag.NoOptDefVal {
				word += "=" + value
			}
			words = append(words, word)
		}
	})
	return words
}

// handOver lets a senkei with the bug do what cmd was asked to do, and returns its exit code as
// this one's.
func handOver(cmd *cobra.Command, bug string, args ...string) error {
	path, remove, err := selfWith(cmd.Context(), bug)
	if err != nil {
		return err
	}
	defer remove()
	if err := another(cmd, path, ".", append(commandLine(cmd, args...), "--bug="+bug)...); err != nil {
		return fmt.Errorf("a senkei with the bug %s: %w", bug, err)
	}
	return nil
}

// another lets another senkei do what the arguments say in a directory, and returns its verdict.
func another(cmd *cobra.Command, path, dir string, args ...string) error {
	command := exec.CommandContext(cmd.Context(), path, args...)
	interruptible(command)
	command.Dir = dir
	command.Stdout, command.Stderr = unshown(cmd.OutOrStdout()), unshown(cmd.ErrOrStderr()) // it escapes what it shows itself
	err := command.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() > 0 {
		return verdict(exit.ExitCode())
	}
	return err
}

// withKubernetes lets a senkei that has the libraries of Kubernetes do what cmd was asked to do. Packages have them; one
// built from the source tree builds itself again with them.
func withKubernetes(cmd *cobra.Command, args ...string) error {
	root, err := sources(cmd.Context())
	if err != nil {
		return usagef("this senkei was built without Kubernetes support; the packaged ones have it: %w", err)
	}
	dir, err := owner.TempDir("build")
	if err != nil {
		return err
	}
	defer dir.Remove()
	fmt.Fprintln(cmd.ErrOrStderr(), "senkei: building a senkei that knows Kubernetes, which takes a minute or two the first time")
	path := filepath.Join(dir.Path, thisPlatform.file("senkei"))
	if err := bugs.Build(cmd.Context(), root, "", "./cmd/senkei", path, "GOFLAGS=-trimpath -tags=kubernetes"); err != nil {
		return err
	}
	return another(cmd, path, ".", commandLine(cmd, args...)...)
}
