package fingerprint

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"senkei/harness/cluster/compose/composefile"
	"senkei/harness/cluster/compose/services"
	"senkei/harness/cluster/docker"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/known"
	"senkei/internal/base/gocmd"
	"senkei/internal/base/redact"
	"senkei/internal/campaign"
	"senkei/internal/campaign/matrix"
	"senkei/internal/run/binaries"
	"senkei/internal/run/systems"
)

// This file lists the inputs of a run: the binaries, images and files that it depends on. "senkei matrix" and "senkei
// campaign" reuse a saved result only while the fingerprint of these inputs is unchanged. Any new input of a run must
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

// OfRun returns a fingerprint of the binaries, images and files that a run depends on. args holds the run's
// arguments to "senkei run".
func OfRun(ctx context.Context, args []string) string {
	var inputs Set
	inputs.AddValue("senkei", ofSelf())
	words := strings.Split(strings.Join(args, "="), "=")
	for i, word := range words {
		flag := words[max(0, i-1)]
		switch {
		case flag == "--system", slices.Contains(args, word) && namesSystem(word):
			addSystem(ctx, &inputs, word, !slices.Contains(args, "--runtime=local"))
		case flag == "--compose":
			addCompose(ctx, &inputs, word)
		case flag == "--bug", word == "--whole-program":
			addSources(&inputs)
		default: // a schedule, or the path in --binary=NAME=PATH
			inputs.AddScript(word)
		}
	}
	return inputs.Sum()
}

// OfCell is [OfRun] for a run whose verdict may be reused. It also covers the secrets to which args refer, so that a
// corrected password leads to a new run.
func OfCell(ctx context.Context, args []string) string {
	var inputs Set
	inputs.AddValue("run", OfRun(ctx, args))
	for _, name := range redact.ReferencedVariables(args) {
		// A fingerprint is stored, so a whole digest would let its readers confirm a guess of the secret.
		digest := sha256.Sum256([]byte(os.Getenv(name)))
		inputs.AddValue(name, hex.EncodeToString(digest[:1]))
	}
	return inputs.Sum()
}

// namesSystem reports whether arg could be the operand of "senkei run".
func namesSystem(arg string) bool {
	_, err := systems.Find(arg)
	return err == nil
}

// addSystem fingerprints the system that --system names. It adds the system's description to inputs, along
// with the files and binaries that the description refers to. If images is true, it also adds the IDs of
// the system's Docker images.
func addSystem(ctx context.Context, inputs *Set, name string, images bool) {
	system, err := systems.Find(name)
	if err != nil || system.IsReference() {
		inputs.AddFile(name)
		return
	}
	if systems.IsDescriptionFile(name) {
		inputs.AddScript(name)
		if text, _ := os.ReadFile(name); system.Description.Program != nil || system.HasWorkloadProgram() ||
			strings.Contains(string(text), ".Folder") {
			inputs.AddTree(filepath.Dir(name), IsSource)
		}
	} else if text, err := known.Source(name); err == nil {
		inputs.AddText(string(text), os.DevNull) // a built-in description has no files beside it
	}
	if file := system.Description.ComposeFile(); file != "" {
		addCompose(ctx, inputs, file)
	}
	for _, p := range system.Description.Packages() {
		addPackage(ctx, inputs, p)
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
			if p.Build != "" && images {
				addBaseImages(ctx, inputs, &services.Build{Dockerfile: filepath.Join(p.Build, "Dockerfile")})
			}
			if p.Image != "" && images {
				inputs.AddValue("image "+p.Image, docker.ImageID(ctx, p.Image))
			}
		}
	}
}

// addPackage adds the sources of a Go package: the modules that it is built from, apart from those that go.sum pins.
func addPackage(ctx context.Context, inputs *Set, p description.Package) {
	const format = "{{with .Module}}{{if or .Main .Replace}}{{.Dir}}{{else}}{{.Path}}@{{.Version}}{{end}}{{end}}"
	tags := strings.Join(gocmd.Tags(ctx, p.Dir, p.Tags), ",")
	if tags != "" {
		inputs.AddValue("tags of "+p.Process, tags)
	}
	list := gocmd.Command(ctx, p.Dir, "list", "-buildvcs=false", "-deps", "-tags="+tags, "-f", format, p.Path)
	out, _ := list.Output() // if this fails, so does the build
	modules := strings.Split(strings.TrimSpace(string(out)), "\n")
	slices.Sort(modules)
	for _, module := range slices.Compact(modules) {
		if filepath.IsAbs(module) {
			inputs.AddTree(module, IsSource)
		} else {
			inputs.AddValue("module "+module, "")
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
			addBaseImages(ctx, inputs, s.Build)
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

// addBaseImages adds the IDs of the images on which a build depends. If a variable hides the name of one, the
// fingerprint becomes random, so that no saved result is reused.
func addBaseImages(ctx context.Context, inputs *Set, b *services.Build) {
	for _, name := range b.BaseImages() {
		if strings.Contains(name, "$") {
			inputs.AddValue("image "+name, rand.Text())
		} else {
			inputs.AddValue("image "+name, docker.ImageID(ctx, name))
		}
	}
}

// addSources adds Senkei's own source tree and the bug patches, because a node with an injected bug is built
// from them.
func addSources(inputs *Set) {
	if root, err := binaries.SourceRoot(); err == nil {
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
		inputs.AddValue(strings.Join(args, " "), OfCell(ctx, args))
	}
	if s.Simulation != nil && s.Simulation.System != "" {
		addSystem(ctx, &inputs, s.Simulation.System, false)
		addSources(&inputs) // of the driver
	}
	for _, path := range s.Files {
		inputs.AddFile(path)
	}
	if cmp.Or(s.Simulation, &campaign.Simulation{}).Bug != "" &&
		!inputs.AddFile(binaries.Sibling(binaries.Host.FileName(binaries.PreparedName))) {
		addSources(&inputs)
	}
	return inputs.Sum()
}
