package simcontainer

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/systems/declared"
	"senkei/internal/base/checkout"
	"senkei/internal/gosim/launch"
	"senkei/internal/run/usage"
)

// This file finds the files of the host that a command uses.

// downloadSilence is how long the host's go command may take before the user is told what it does.
const downloadSilence = 5 * time.Second

// paths returns the files that the command uses, and has the host download the modules that it needs.
func (l *launcher) paths(ctx context.Context) (hostPaths, error) {
	paths := hostPaths{outputs: l.Outputs, moduleCache: l.settings.GOMODCACHE}
	if l.Results != "" {
		if err := os.MkdirAll(l.Results, 0o755); err != nil {
			return paths, usage.Errorf("the simulation's container needs a folder for runs: %w; name another with --results", err)
		}
		paths.written = append(paths.written, l.Results)
	}

	// An output replaces the target of a link, so the container must see the link itself.
	for _, output := range l.Outputs {
		if isLink(output) {
			paths.read = append(paths.read, filepath.Dir(output))
		}
	}

	// A replay looks for the store's files in the whole checkout, and a run records the checkout's commit.
	paths.read = append(paths.read, ".", checkout.Root(realPath(".")), l.source)
	paths.read = append(paths.read, launch.InputFiles(l.System)...)
	if description := declared.OriginOf(l.System.Unconfigured(record.GoSim)).Source; checkout.IsFile(description) {
		paths.read = append(paths.read, description, filepath.Dir(description), checkout.Root(filepath.Dir(realPath(description))))
	}

	announced := make(chan struct{})
	announcement := time.AfterFunc(downloadSilence, func() {
		defer close(announced)
		l.Progress("Downloading the modules that the simulation needs.")
	})
	defer func() {
		if !announcement.Stop() {
			<-announced // the caller prints next
		}
	}()

	var listed []string
	for _, p := range l.packages() {
		folders, err := downloadPackages(ctx, p, l.arch)
		if err != nil {
			return paths, err
		}
		paths.read = append(paths.read, linkedSources(folders, l.settings.GOMODCACHE)...)

		if p.Dir == l.source || slices.Contains(listed, p.Dir) {
			continue
		}
		listed = append(listed, p.Dir)
		modules, err := localModules(ctx, p.Dir)
		if err != nil {
			return paths, err
		}
		paths.read = append(append(paths.read, p.Dir), modules...)
	}

	for _, path := range possiblePaths(slices.Concat(l.Args, strings.Fields(l.settings.GOFLAGS))) {
		if slices.Contains(l.Outputs, path) {
			continue
		}
		paths.read = append(paths.read, path)

		// "senkei why" and "senkei replay --seeds" add their findings to the run.
		run := path
		if checkout.IsFile(path) {
			run = filepath.Dir(path)
		}
		if _, err := harness.Dir(run).ReadTest(); err == nil {
			paths.written = append(paths.written, run)
		}
	}
	return paths, nil
}

// possiblePaths returns the parts of a command line that may name files: each word, and what follows each "=" in it, as
// in --set=config=/etc/kv.conf.
func possiblePaths(words []string) []string {
	var paths []string
	for _, word := range words {
		for hasMore := true; hasMore && word != ""; _, word, hasMore = strings.Cut(word, "=") {
			paths = append(paths, word)
		}
	}
	return paths
}
