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
		one.File(path)
		inputs.Value(name, one.Sum())
	}
	return inputs.Sum()
})

// OfRun returns the fingerprint of everything that `senkei run` with these arguments tests.
func OfRun(ctx context.Context, args []string) string {
	var inputs Set
	inputs.Value("senkei", ofSelf())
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
			inputs.Script(word)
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
		inputs.File(name)
		return
	}
	if systems.IsDescriptionFile(name) {
		inputs.Script(name)
		if text, _ := os.ReadFile(name); system.Description.Program != nil ||
			strings.Contains(string(text), ".Folder") {
			inputs.Tree(filepath.Dir(name), IsSource)
		}
	} else if text, err := declared.Source(name); err == nil {
		inputs.Text(string(text), os.DevNull) // a built-in description has no files beside it
	}
	if file := system.Description.ComposeFile(); file != "" {
		addCompose(ctx, inputs, file)
	}
	for _, runtime := range []string{"local", "docker"} {
		for _, p := range systems.Processes(system.Unconfigured(runtime)) {
			inputs.Script(p.Binary)
			for _, arg := range p.Args {
				inputs.Script(arg)
			}
			for _, pattern := range append(p.Pack, p.Build) {
				paths, _ := filepath.Glob(pattern) // a bad pattern is reported later, by the run itself
				for _, path := range paths {
					inputs.Tree(path, everything)
				}
			}
			if p.Image != "" && images {
				inputs.Value("image "+p.Image, docker.ImageID(ctx, p.Image))
			}
		}
	}
}

func everything(string) bool { return true }

// addCompose adds the settings, images, sources and mounted files of a compose file's services.
func addCompose(ctx context.Context, inputs *Set, path string) {
	project, err := composefile.Load(ctx, composefile.Options{Paths: []string{path}})
	if err != nil {
		// We cannot tell which files and images the run depends on. Use a random fingerprint, so that no
		// saved result is reused. This is not an error: the run itself may still load the file, with the help
		// of flags such as --compose-allow.
		inputs.Value(path, rand.Text())
		return
	}
	settings, _ := json.Marshal(project) // plain data always encodes
	inputs.Value(path, string(settings))
	for _, s := range project.Services {
		if s.Build != nil {
			inputs.File(s.Build.Dockerfile)
			inputs.Tree(s.Build.Context, everything)
		} else {
			inputs.Value("image "+s.Image, docker.ImageID(ctx, s.Image))
		}
		for _, m := range s.Mounts {
			if m.Kind == services.Copy || m.Kind == services.Bind {
				inputs.Tree(m.Source, everything)
			}
		}
	}
}

// addSources adds Senkei's own source tree and the bug patches, because a node with an injected bug is built
// from them.
func addSources(ctx context.Context, inputs *Set) {
	if root, err := binaries.SourceRoot(ctx); err == nil {
		inputs.Tree(root, func(path string) bool {
			return IsSource(path) || filepath.Ext(path) == ".patch"
		})
	}
}

// OfShard returns the fingerprint of everything that a shard tests.
func OfShard(ctx context.Context, c campaign.Campaign, s campaign.Shard) string {
	var inputs Set
	inputs.Value("senkei", ofSelf())
	seen := map[matrix.Cell]bool{}
	for _, cell := range s.Runs {
		cell.Seed = 0 // all seeds have the same inputs
		if seen[cell] {
			continue
		}
		seen[cell] = true
		args := c.Runs.Args(cell)
		inputs.Value(strings.Join(args, " "), OfRun(ctx, args))
	}
	for _, path := range s.Files {
		inputs.File(path)
	}
	if cmp.Or(s.Simulation, &campaign.Simulation{}).Bug != "" &&
		!inputs.File(binaries.Sibling(binaries.Host.FileName(binaries.PreparedName))) {
		addSources(ctx, &inputs)
	}
	return inputs.Sum()
}
