// Package binaries finds or builds the executables that senkei starts:
//   - senkei-node, Senkei's own Raft node (the reference node);
//   - senkei-agent, which is needed for runs in Docker containers;
//   - a second senkei, whose node has injected bugs.
//
// It prefers an executable that is installed next to the running one. Building needs Go; see [SourceRoot].
package binaries

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"

	"senkei/harness/cluster/docker"
	"senkei/harness/cluster/owner"
	"senkei/harness/record"
	"senkei/harness/systems/declared/description"
	"senkei/internal/base/gocmd"
	"senkei/internal/run/systems"
	"senkei/node/bugs"
)

// Set holds the paths of the executables that a run starts. Call Remove when the run is over.
type Set struct {
	Node, Agent string // paths; empty if not needed
	temp        string // temporary directory of the binaries built for this run, if any
}

// SelfPath is the path of the running senkei executable. Package main sets it. It stays empty in tests, because a test
// binary cannot act as a node.
var SelfPath string

// Find finds or builds the executables that a run needs on the given runtime:
//   - senkei-agent, if the runtime is Docker;
//   - senkei-node, if sys is Senkei's own node;
//   - the Go packages of the processes that have no other executable. Find adds these to sys.Executables.
//
// It also adds the versions of the processes, unless sys has them.
//
// If bug is not empty, the node is built with that bug. A simulation needs no executables.
func Find(ctx context.Context, bug, runtime string, sys *systems.System) (b Set, err error) {
	on := Host
	if runtime == "docker" {
		on.OS = "linux"
		on.Arch, err = docker.Architecture(ctx)
		if err != nil {
			return b, err
		}
		b.Agent, err = b.provide(ctx, "senkei-agent", "", on)
	}
	if err == nil && sys.IsReference() && runtime != record.MachineSim {
		b.Node, err = b.provide(ctx, "senkei-node", bug, on)
	}
	if err == nil {
		err = b.buildPackages(ctx, sys.PackagesToBuild(runtime), sys, on)
	}
	if err != nil {
		return b, errors.Join(err, b.Remove())
	}

	if sys.Executables.Versions == nil {
		sys.Executables.Versions = findVersions(ctx, *sys, runtime)
	}
	return b, nil
}

// provide returns the path of an executable for a Senkei command, such as senkei-node, on the given platform. It
// uses the first of these that is available:
//
//   - The command's own executable, which "make build" puts in the same directory as this program.
//   - A link to the senkei executable, named after the command. When senkei is started under a command's name, it
//     acts as that command.
//   - A new build from the source tree.
//
// bug optionally names a deliberate bug to compile into the command. That always takes a new build.
func (s *Set) provide(ctx context.Context, name, bug string, on Platform) (path string, err error) {
	if path := Sibling(on.FileName(name)); path != "" && bug == "" {
		return path, nil
	}
	senkei := Sibling(on.FileName("senkei"))
	if on == Host {
		senkei = SelfPath
	}
	if path, err = s.tempFile(on.FileName(name)); err != nil {
		return "", err
	}
	if senkei != "" && bug == "" {
		return path, LinkOrCopy(senkei, path)
	}
	return path, Build(ctx, bug, name, path, on)
}

// BuildAllPackages builds the Go packages of sys for this machine, even those of processes that also name a binary,
// and adds them to sys.Executables. The caller must remove the set, also after an error.
func BuildAllPackages(ctx context.Context, sys *systems.System) (b Set, err error) {
	if sys.Description != nil {
		err = b.buildPackages(ctx, sys.Description.Packages(), sys, Host)
	}
	return b, err
}

// buildPackages builds Go packages of sys, and adds them to sys.Executables.
func (s *Set) buildPackages(ctx context.Context, packages []description.Package, sys *systems.System, on Platform) error {
	programs := map[string]string{}
	maps.Copy(programs, sys.Executables.Programs)
	for _, p := range packages {
		on := on
		if description.IsClientSide(p.Process) { // it runs here, even if the nodes run in containers
			on = Host
		}
		path, err := s.tempFile(on.FileName(p.Process))
		if err != nil {
			return err
		}
		if err := buildPackage(ctx, p, path, on); err != nil {
			return fmt.Errorf("the process %s: %w", p.Process, err)
		}
		programs[p.Process] = path
	}
	sys.Executables.Programs = programs
	return nil
}

// buildPackage builds p into the executable at path.
func buildPackage(ctx context.Context, p description.Package, path string, on Platform) error {
	env := []string{"GOOS=" + on.OS, "GOARCH=" + on.Arch, gocmd.TagsVariable(ctx, p.Dir, p.Tags)}
	err := bugs.Build(ctx, p.Dir, "", p.Path, path, env...)
	if err == nil {
		return nil
	}

	if cgo := gocmd.FindCgo(ctx, p.Dir, p.Path, err, env...); cgo != nil {
		return cgo
	}
	return err
}

// tempFile returns the path for an executable that is made for this run.
func (s *Set) tempFile(name string) (string, error) {
	if s.temp == "" {
		dir, err := owner.TempDir("build")
		if err != nil {
			return "", err
		}
		s.temp = dir.Path
	}
	return filepath.Join(s.temp, name), nil
}

// Remove deletes what was built for this run, if anything was.
func (s Set) Remove() error { return os.RemoveAll(s.temp) }
