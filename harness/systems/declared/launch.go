package declared

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
)

// This file turns a description's processes section into the cluster.Launch of a node: what to run, with
// which arguments, environment and files. It starts nothing itself.

// Options holds the settings for one run of a store that is described in YAML.
type Options struct {
	// Binaries maps process names to executables that override the description's image or binary.
	Binaries map[string]string
	// Versions maps process names to their versions, such as "3.7.1". See [Description.VersionArgs] for those that matter.
	Versions map[string]string
	// Processes asks for the nodes to run as local processes instead of in containers. It matters only if the
	// store's YAML offers both a local binary and a container image.
	Processes bool
	// OldData says that the nodes may start with data, from a folder of the user's for example. Keys then get a
	// prefix, as they always do for a cluster that is already running.
	OldData bool
	// KeepPollConnections reuses the connections over which nodes are asked for their leader and their state. They are
	// never closed, so this suits only a process that ends with the run.
	KeepPollConnections bool
	// Trace, if not nil, is called with every request and its classified response.
	Trace func(Exchange)
	// Isolation is the isolation level that transactions request. See Description.Isolation.
	Isolation string
	// The Said field is the path of a log file that collects the stderr of the client programs. The file is
	// created on the first write. If the path is empty, no file is written.
	Said string
	// StartProgram, if not nil, starts the client programs, which otherwise run on this machine.
	StartProgram func(ProgramCommand) (ProgramProcess, error)
	// Waits, if not nil, receives progress messages for the user during a slow start-up, such as the reason
	// why a node is still not ready.
	Waits func(text string)
}

// launch returns the configuration for starting the node e: its processes and the files that they need.
func (d *Description) launch(e cluster.Endpoint, o Options) (cluster.Launch, error) {
	var l cluster.Launch
	if len(e.Nodes) == 0 {
		e = d.sampleEndpoint() // no nodes are given, so only the settings that all nodes share matter
	}
	e, l.OwnEntries = d.withOwnEntries(e)
	var err error
	if l.Files, err = d.tls.nodeFiles(e); err != nil {
		return l, err
	}
	for _, p := range d.Processes {
		s := d.standing(e).forProcess(p, o.Versions)
		process, err := d.process(p.Name.text, &p.Value, s, o)
		if err != nil {
			return l, withPosition(err, p.Name.position)
		}
		l.Processes = append(l.Processes, process)
		for _, f := range p.Value.Files {
			text, err := f.Value.fill(s)
			if err != nil {
				return l, err
			}
			if l.Files == nil {
				l.Files = map[string]string{}
			}
			if _, twice := l.Files[f.Name.text]; twice {
				return l, f.Name.errorf("two processes have a file %s: rename one of them", f.Name)
			}
			l.Files[f.Name.text] = text
		}
	}
	return l, nil
}

// standing returns the data for the templates of the node at e.
func (d *Description) standing(e cluster.Endpoint) standing {
	if d.members != nil {
		e.Nodes = d.members
	}
	return standing{e: e, folder: d.folder, roles: d.clusterRoles()}
}

var _ traits.FileGiver = (*System)(nil)

// GivenFiles returns the paths of the files that the description puts into the nodes' data directories.
func (s *System) GivenFiles() (paths []string) {
	for _, p := range s.d.allProcesses() {
		for _, name := range p.Value.Files.names() {
			paths = append(paths, filepath.ToSlash(filepath.Clean(name)))
		}
	}
	return paths
}

// process returns the configuration for starting the named process.
//
// A binary in o.Binaries overrides the description. If the description offers both a binary and a container
// (an image or a build folder), the container wins unless o.Processes is set.
func (d *Description) process(name string, p *Process, s standing, o Options) (cluster.Process, error) {
	started := cluster.Process{Name: name, StopSignal: p.StopSignal.text}
	var before []Text
	switch local, given := o.Binaries[name]; {
	case given:
		started.Binary = local
	case p.Binary.text != "" && p.prefersBinary(o):
		started.Binary = d.executable(p.Binary.text)
	case p.startsFromPackage(o):
		started.Binary = p.Package.text // stands in until the caller has built it; see Description.Packages
	case p.Image.text != "":
		started.Image, before = p.Image.text, p.ImageArgs
	default:
		started.Build, before = d.path(p.Build.text), p.ImageArgs
	}
	if started.Binary != "" {
		if filepath.IsAbs(d.folder) { // a built-in description has no folder
			started.Folder = d.folder
		}
		for _, path := range p.Pack {
			started.Pack = append(started.Pack, d.path(path.text))
		}
	}
	var err error
	started.Args, err = fillAll(slices.Concat(before, p.Args), s)
	if err != nil {
		return started, err
	}
	started.Env, err = fillEnv(p.Env, s)
	return started, err
}

// prefersBinary reports whether p starts from an executable if it names one, rather than from an image.
func (p *Process) prefersBinary(o Options) bool {
	return o.Processes || p.Image.text == "" && p.Build.text == ""
}

// path resolves a path in a description, which is relative to the description's folder.
func (d *Description) path(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(d.folder, path)
}

// executable returns the path of a program. It looks up "etcd" in PATH, and resolves "./etcd" against the
// description's folder. If PATH has no match, it returns the name unchanged, and starting the program reports
// the error.
func (d *Description) executable(name string) string {
	if strings.Contains(name, "/") {
		return d.path(name)
	}
	if found, err := exec.LookPath(name); err == nil {
		return found
	}
	return name
}
