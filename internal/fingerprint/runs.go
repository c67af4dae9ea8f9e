package fingerprint

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"senkei/harness/campaign"
	"senkei/harness/cluster/docker"
	"senkei/harness/matrix"
	"senkei/harness/systems/declared"
	"senkei/internal/binaries"
	"senkei/internal/composefile"
	"senkei/internal/services"
	"senkei/internal/systems"
)

// This file lists the inputs of a run: the binaries, images and files that it depends on. `senkei matrix` and `senkei
// campaign` reuse a saved result only while the fingerprint of these inputs is unchanged. Any new input of a run must
// be added here, or a stale verdict may be reused after that input changes.

// ofSelf returns the fingerprint of this executable, and of the node and agent executables next to it.
var ofSelf = sync.OnceValue(func() string {
	var inputs Set
	self, _ := os.Executable() // if this fails, no run can start either
	for name, path := range map[string]string{
		"senkei": self, "node": binaries.Sibling(binaries.Host.FileName("senkei-node")),
		"agent": binaries.Sibling(binaries.Host.FileName("senkei-agent")),
	} {
		var one Set
		one.AddFile(path)
		inputs.AddValue(name, one.Sum())
	}
	return inputs.Sum()
})

// OfRun returns a fingerprint of the binaries, images and files that a run depends on. `args` holds the run's
// arguments to `senkei run`.
func OfRun(ctx context.Context, args []string) string {
	var inputs Set
	inputs.AddValue("senkei", ofSelf())
	words := strings.Split(strings.Join(args, "="), "=")
	for i, word := range words {
		flag := words[max(0, i-1)]
		switch {
		case flag == "--system":
			addSystem(ctx, &inputs, word, !slices.Contains(args, "--runtime=local"))
		case flag == "--compose":
			addCompose(ctx, &inputs, word)
		case flag == "--bug":
			addSources(ctx, &inputs)
		default: // a schedule, or the path in --binary=NAME=PATH
			inputs.AddScript(word)
		}
	}
	return inputs.Sum()
}

// addSystem fingerprints the system that --system names. It adds the system's description to `inputs`, along
// with the files and binaries that the description refers to. If `images` is true, it also adds the IDs of
// the system's Docker images.
func addSystem(ctx context.Context, inputs *Set, name string, images bool) {
	system, err := systems.Find(name)
	if err != nil || system.IsReference() {
		inputs.AddFile(name)
		return
	}
	if systems.IsDescriptionFile(name) {
		inputs.AddScript(name)
		if text, _ := os.ReadFile(name); system.Description.Program != nil ||
			strings.Contains(string(text), ".Folder") {
			inputs.AddTree(filepath.Dir(name), IsSource)
		}
	} else if text, err := declared.Source(name); err == nil {
		inputs.AddText(string(text), os.DevNull) // a built-in description has no files beside it
	}
	if file := system.Description.ComposeFile(); file != "" {
		addCompose(ctx, inputs, file)
	}
	for _, runtime := range []string{"local", "docker"} {
		for _, p := range systems.Processes(system.Unconfigured(runtime)) {
			inputs.AddScript(p.Binary)
			for _, arg := range p.Args {
				inputs.AddScript(arg)
			}
			for _, pattern := range append(p.Pack, p.Build) {
				paths, _ := filepath.Glob(pattern) // a bad pattern is reported later, by the run itself
				for _, path := range paths {
					inputs.AddTree(path, everything)
				}
			}
			if p.Image != "" && images {
				inputs.AddValue("image "+p.Image, docker.ImageID(ctx, p.Image))
			}
		}
	}
}

func everything(string) bool { return true }

// addCompose adds the settings, images, sources and mounted files of a compose file's services.
func addCompose(ctx context.Context, inputs *Set, path string) {
	project, err := composefile.Load(ctx, composefile.Options{Paths: []string{path}})
	if err != nil {
		// Without the compose file, we cannot tell which files and images the run depends on. Use a random
		// fingerprint, so that no saved result is reused. Do not report an error, because the run has flags
		// that we lack, such as --compose-allow, and may well be able to load the compose file.
		inputs.AddValue(path, rand.Text())
		return
	}
	settings, _ := json.Marshal(project) // plain data always encodes
	inputs.AddValue(path, string(settings))
	for _, s := range project.Services {
		if s.Build != nil {
			inputs.AddFile(s.Build.Dockerfile)
			inputs.AddTree(s.Build.Context, everything)
		} else {
			inputs.AddValue("image "+s.Image, docker.ImageID(ctx, s.Image))
		}
		for _, m := range s.Mounts {
			if m.Kind == services.Copy || m.Kind == services.Bind {
				inputs.AddTree(m.Source, everything)
			}
		}
	}
}

// addSources adds Senkei's own source tree and the bug patches, because a node with an injected bug is built
// from them.
func addSources(ctx context.Context, inputs *Set) {
	if root, err := binaries.SourceRoot(ctx); err == nil {
		inputs.AddTree(root, func(path string) bool {
			return IsSource(path) || filepath.Ext(path) == ".patch"
		})
	}
}

// OfShard returns a hash of all the programs and files that s, one piece of the test campaign c, depends on. As
// long as the hash stays the same, s tests the same thing.
func OfShard(ctx context.Context, c campaign.Campaign, s campaign.Shard) string {
	var inputs Set
	inputs.AddValue("senkei", ofSelf())
	seen := map[matrix.Cell]bool{}
	for _, cell := range s.Runs {
		cell.Seed = 0 // all seeds have the same inputs
		if seen[cell] {
			continue
		}
		seen[cell] = true
		args := c.Runs.Args(cell)
		inputs.AddValue(strings.Join(args, " "), OfRun(ctx, args))
	}
	for _, path := range s.Files {
		inputs.AddFile(path)
	}
	if cmp.Or(s.Simulation, &campaign.Simulation{}).Bug != "" &&
		!inputs.AddFile(binaries.Sibling(binaries.Host.FileName(binaries.PreparedName))) {
		addSources(ctx, &inputs)
	}
	return inputs.Sum()
}
