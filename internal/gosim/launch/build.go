// Package launch builds a Go store and Senkei's driver for a simulation, and starts the driver for each run. Start at
// [NewBuild].
package launch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"senkei/harness/cluster/owner"
	"senkei/harness/record/rundir"
	"senkei/harness/systems/declared/description"
	"senkei/internal/base/gocmd"
	"senkei/internal/gosim/coverage"
	"senkei/internal/gosim/overlay"
	"senkei/internal/run/binaries"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/node/bugs"
)

// Build holds the executables of a simulation. Its methods may be called concurrently.
type Build struct {
	// ID is a hash of the executables. A seed gives the same run only on builds with the same ID.
	ID string
	// Coverage adds up all runs of a build from [NewCoverBuild]. It is nil for other builds.
	Coverage *coverage.Profile
	// Versions is [systems.Executables.Versions] for these executables.
	Versions map[string]string

	system  systems.System
	dir     owner.Dir // for the executables, which a file system in memory may refuse to run
	runsDir owner.Dir // for temporary runs and the nodes' files, whose durability is only simulated
	runs    atomic.Int64

	inputsMu sync.Mutex
	inputs   map[string]*inputs // see inputsOf

	commitOnce sync.Once
	commit     string // see systems.Commit

	symbolsOnce sync.Once
	symbols     []string // see readStoreFunctions
	symbolsErr  error
}

func (b *Build) driver() string   { return filepath.Join(b.dir.Path, "driver") }
func (b *Build) programs() string { return filepath.Join(b.dir.Path, "programs") }

// NewBuild builds the driver and the processes of sys with the overlay. The reference node gets the named bug, unless
// that is empty. The caller must close the build.
func NewBuild(ctx context.Context, sys systems.System, bug string) (*Build, error) {
	return newBuild(ctx, sys, bug, nil, nil)
}

// NewCoverBuild is like [NewBuild], but also instruments the store for [Build.Coverage].
func NewCoverBuild(ctx context.Context, sys systems.System) (*Build, error) {
	return newBuild(ctx, sys, "", nil, coverage.NewProfile())
}

// newBuild is NewBuild with further flags for the go commands that build the store. cover may be nil.
func newBuild(ctx context.Context, sys systems.System, bug string, flags []string, cover *coverage.Profile) (*Build, error) {
	root, err := binaries.SourceRoot()
	if err != nil {
		return nil, err
	}
	b, err := NewEmptyBuild()
	if err != nil {
		return nil, err
	}
	b.system = sys
	b.Coverage = cover
	b.inputs = map[string]*inputs{}
	if err := b.build(ctx, root, sys, bug, flags); err != nil {
		if ctx.Err() != nil {
			err = fmt.Errorf("the build was interrupted: %w", ctx.Err())
		} else if _, refused := errors.AsType[*overlay.Refusal](err); refused {
			err = usage.Wrap(err)
		}
		return nil, errors.Join(err, b.Close())
	}
	b.Versions = b.moduleVersions()
	return b, nil
}

// moduleVersions returns [Build.Versions]. The executables cannot be asked, because they run only in a simulation.
func (b *Build) moduleVersions() map[string]string {
	if b.system.Description == nil {
		return nil
	}
	versions := map[string]string{}
	for process := range b.system.Description.VersionArgs() {
		versions[process] = binaries.ModuleVersion(filepath.Join(b.programs(), process))
	}
	return versions
}

// buildName is the name of a build's temporary directory; see [owner.TempDir].
const buildName = "build"

// removeAbandonedBuilds removes the builds of senkei processes that were killed. A failure only leaves them there.
func removeAbandonedBuilds() {
	dirs, _ := owner.Dirs()
	for _, dir := range dirs {
		if dir.Run == buildName && !dir.Kept() && owner.Gone(dir.Owner) == nil {
			_ = dir.Remove()
		}
	}
}

func (b *Build) build(ctx context.Context, root string, sys systems.System, bug string, flags []string) error {
	if err := os.Mkdir(b.programs(), 0o755); err != nil {
		return err
	}
	var targets []overlay.Target
	for _, p := range packagesOf(sys, root) {
		t := overlay.Target{
			Dir: p.Dir, Package: p.Path, Tags: gocmd.Tags(ctx, p.Dir, p.Tags), Output: filepath.Join(b.programs(), p.Process),
			Flags: flags,
		}
		if b.Coverage != nil && !description.IsClientSide(p.Process) {
			coverFlags, err := b.Coverage.BuildFlags(ctx, t.Dir, t.Package, t.Tags)
			if err != nil {
				return err
			}
			t.Flags = slices.Concat(flags, coverFlags)
		}
		targets = append(targets, t)
	}
	if bug != "" {
		var err error
		if targets[0].Replace, err = patchedFiles(root, bug, b.dir.Path); err != nil {
			return err
		}
	}
	targets = append(targets, overlay.Target{Dir: root, Package: driverPackage, Output: b.driver()})
	hash := sha256.New()
	for _, t := range targets {
		if err := buildCached(ctx, t); err != nil {
			return err
		}
		if err := copyFile(hash, t.Output); err != nil {
			return err
		}
	}
	b.ID = hex.EncodeToString(hash.Sum(nil)[:8])
	return nil
}

// driverPackage is the main package of the driver, in the root of Senkei's source.
const driverPackage = "./internal/gosim/driver"

// Packages returns all that [NewBuild] builds for sys: its own main packages, and then the driver. root is the root of
// Senkei's source.
func Packages(sys systems.System, root string) []description.Package {
	return append(packagesOf(sys, root), description.Package{Process: "the simulation's driver", Dir: root, Path: driverPackage})
}

// packagesOf returns the main packages of sys. root is the root of Senkei's source.
func packagesOf(sys systems.System, root string) []description.Package {
	if sys.IsReference() {
		return []description.Package{{Process: systems.Reference, Dir: root, Path: "./cmd/senkei-node"}}
	}
	return sys.Description.Packages()
}

// patchedFiles writes the sources of the reference node with the named bug into dir. It returns their paths, by the
// paths of the originals.
func patchedFiles(root, bug, dir string) (map[string]string, error) {
	path, err := bugs.Overlay(root, bug, dir)
	if err != nil {
		return nil, usage.Errorf("--bug: %w", err)
	}
	index, err := readJSON[struct{ Replace map[string]string }](path)
	return index.Replace, err
}

func readJSON[T any](path string) (T, error) {
	return rundir.ReadFile(path, func(r io.Reader) (value T, _ error) {
		err := json.NewDecoder(r).Decode(&value)
		return value, err
	})
}

func copyFile(w io.Writer, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := io.Copy(w, file); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}

// Close removes the executables and the temporary runs.
func (b *Build) Close() error { return errors.Join(b.dir.Remove(), b.runsDir.Remove()) }
