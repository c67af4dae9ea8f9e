package description

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"senkei/harness/cluster"
)

// This file turns a description's processes section into the cluster.Launch of a node: what to run, with
// which arguments, environment and files. It starts nothing itself.

// LaunchOptions holds the settings of a run that decide how its nodes start.
type LaunchOptions struct {
	Binaries  map[string]string // executables by process name, which override the description's image or binary
	Versions  map[string]string // by process name, such as "3.7.1"; see [Description.VersionArgs]
	Processes bool              // a process that offers both a local binary and an image starts from the binary

	Incarnation int // of the node that is launched; see [launchData.Incarnation]
}

// Launch expands the process templates for the node at e. The result may hold only an error.
func (d *Description) Launch(e cluster.Endpoint, o LaunchOptions) cluster.Launch {
	l, err := d.ForNode(e.ID).launch(e, o)
	if err != nil {
		// An error is possible here even though the description was validated, because validation executes
		// the templates only with sample nodes. A template may name a node that this run lacks, or fail in a
		// branch that the samples did not take.
		err = d.RedactError(formatWithPosition(err))
		return cluster.Launch{Err: fmt.Errorf("the description of %s%w", d.System, err)}
	}
	return l
}

// launch returns the configuration for starting the node e: its processes and the files that they need.
func (d *Description) launch(e cluster.Endpoint, o LaunchOptions) (cluster.Launch, error) {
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
		s := d.launchData(e).forProcess(p, o.Versions)
		s.incarnation = o.Incarnation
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

// launchData returns the data for the templates of the node at e.
func (d *Description) launchData(e cluster.Endpoint) launchData {
	if d.members != nil {
		e.Nodes = d.members
	}
	return launchData{e: e, folder: d.folder, roles: d.ClusterRoles()}
}

// GivenFiles returns the paths of the files that the description puts into the nodes' data directories.
func (d *Description) GivenFiles() (paths []string) {
	for _, p := range d.allProcesses() {
		for _, name := range p.Value.Files.Names() {
			paths = append(paths, filepath.ToSlash(filepath.Clean(name)))
		}
	}
	return paths
}

// process returns the configuration for starting the named process.
//
// A binary in o.Binaries overrides the description. If the description offers both a binary and a container
// (an image or a build folder), the container wins unless o.Processes is set.
func (d *Description) process(name string, p *Process, s launchData, o LaunchOptions) (cluster.Process, error) {
	started := cluster.Process{Name: name, StopSignal: p.StopSignal.text}
	var before []Text
	switch local, given := o.Binaries[name]; {
	case given:
		started.Binary = local
	case p.Binary.text != "" && p.prefersBinary(o):
		started.Binary = d.Executable(p.Binary.text)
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
func (p *Process) prefersBinary(o LaunchOptions) bool {
	return o.Processes || p.Image.text == "" && p.Build.text == ""
}

// Folder returns the folder of the description's file, from which its relative paths start.
func (d *Description) Folder() string { return d.folder }

// path resolves a path in a description, which is relative to the description's folder.
func (d *Description) path(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(d.folder, path)
}

// Executable returns the path of a program. It looks up "etcd" in PATH, and resolves "./etcd" against the
// description's folder. If PATH has no match, it returns the name unchanged, and starting the program reports
// the error.
func (d *Description) Executable(name string) string {
	if strings.Contains(name, "/") {
		return d.path(name)
	}
	if found, err := exec.LookPath(name); err == nil {
		return found
	}
	return name
}
