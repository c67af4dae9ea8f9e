package launch

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/gosim/abi"
	"senkei/internal/run/systems"
)

// This file finds the real files that a store's settings name. Certificates among them decide the date of a run, and a
// node's own temporary folders must not hide any of them.

// inputs collects what settings refer to. It skips whatever it cannot read.
type inputs struct {
	certificates []*x509.Certificate
	// These are entries of the temporary folders, such as /tmp/certs for the path /tmp/certs/ca.pem.
	existing []string
	// These are all files and folders that the settings name, and that exist.
	paths []string
}

// InputFiles returns the real files and folders that the description of sys names, for a cluster of any size.
func InputFiles(sys systems.System) []string {
	if sys.Description == nil {
		return nil
	}

	// The largest cluster has the files of all nodes, but a template may work only for the usual size.
	paths := sys.Description.ClientFiles()
	for _, count := range []int{cmp.Or(sys.Description.Nodes, 3), systems.NodesMax} {
		paths = append(paths, findInputs(sys, harness.Test{Nodes: sys.Nodes(count)}).paths...)
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// inputsOf returns the inputs of t. It searches once for each size of cluster, so all seeds get the same.
func (b *Build) inputsOf(t harness.Test) *inputs {
	b.inputsMu.Lock()
	defer b.inputsMu.Unlock()
	key := fmt.Sprint(t.Nodes, t.NodeArgs)
	if b.inputs[key] == nil {
		b.inputs[key] = findInputs(b.system, t)
	}
	return b.inputs[key]
}

// TemporaryInputs returns the entries of the real temporary folders that the nodes of t can read.
func (b *Build) TemporaryInputs(t harness.Test) []string { return b.inputsOf(t).existing }

func findInputs(sys systems.System, t harness.Test) *inputs {
	in := &inputs{}
	if sys.Description != nil {
		for _, path := range sys.Description.CertificateFiles() {
			in.searchPath(path, 0)
		}
	}
	for _, text := range slices.Concat(t.NodeArgs, settingsOf(sys.Unconfigured(record.GoSim), t.Nodes)) {
		in.searchText([]byte(text), referencesMax)
	}
	return in
}

// settingsOf returns the arguments, variables and initial files of all nodes, with made-up addresses.
func settingsOf(sys cluster.System, nodes []history.NodeID) (texts []string) {
	for _, launch := range launchesOf(sys, nodes) {
		for _, p := range launch.Processes {
			texts = slices.Concat(texts, p.Args, p.Env)
		}
		texts = append(texts, slices.Sorted(maps.Values(launch.Files))...)
	}
	return texts
}

func launchesOf(sys cluster.System, nodes []history.NodeID) (all []cluster.Launch) {
	peers := map[history.NodeID]cluster.Ports{}
	for _, id := range nodes {
		peers[id] = cluster.Ports{}
		for _, port := range cluster.PortsOf(sys, id) {
			peers[id][port.Name] = "10.0.0.2:7001"
		}
	}
	for _, id := range nodes {
		all = append(all, sys.Launch(cluster.Endpoint{ID: id, Nodes: nodes, Listen: peers[id], Peers: peers, DataDir: abi.HostDir}))
	}
	return all
}

const (
	// referencesMax is how many paths in a row are followed: a flag names a configuration file, which names a
	// certificate.
	referencesMax = 2
	// searchedFileMax is the size of the largest file that is searched.
	searchedFileMax = 1 << 20
)

// pathStart precedes an absolute path, also in the form file:///path. A relative one would lead into the node's empty
// data directory.
const pathStart = `(?:^|[\s"'=:,;\[(>@])`

// pathPatterns match a path that ends at any separator, and one with spaces that ends at a quote or with its line.
var pathPatterns = []*regexp.Regexp{
	regexp.MustCompile(pathStart + `(/[^\s"':,;\])<?&]+)`),
	regexp.MustCompile(pathStart + `(/[^"'\r\n]+)`),
}

// searchText collects the certificates in text, and follows so many references to files.
func (in *inputs) searchText(text []byte, references int) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			in.certificates = append(in.certificates, certificate)
		}
	}
	if references == 0 {
		return
	}
	for _, pattern := range pathPatterns {
		for _, match := range pattern.FindAllSubmatch(text, -1) {
			in.searchPath(string(match[1]), references-1)
		}
	}
}

// searchPath searches a file, or the files in a directory that are named like certificates.
func (in *inputs) searchPath(path string, references int) {
	in.noteIfTemporary(path)
	info, err := os.Stat(path)
	if err != nil {
		return
	}

	in.paths = append(in.paths, path)
	switch {
	case info.IsDir():
		entries, _ := os.ReadDir(path)
		for _, e := range entries {
			if !e.IsDir() && slices.Contains([]string{".pem", ".crt", ".cer", ".cert"}, filepath.Ext(e.Name())) {
				in.searchPath(filepath.Join(path, e.Name()), 0)
			}
		}
	case info.Mode().IsRegular() && 0 < info.Size() && info.Size() <= searchedFileMax:
		text, _ := os.ReadFile(path)
		in.searchText(text, references)
	}
}

func (in *inputs) noteIfTemporary(path string) {
	for _, dir := range abi.TempDirs {
		rest, inside := strings.CutPrefix(filepath.Clean(path), dir.Path+"/")
		name, _, _ := strings.Cut(rest, "/")
		entry := dir.Path + "/" + name
		if !inside || slices.Contains(in.existing, entry) {
			continue
		}
		info, err := os.Lstat(entry)
		if err == nil && info.Mode()&(fs.ModeSocket|fs.ModeNamedPipe) == 0 {
			in.existing = append(in.existing, entry)
		}
	}
}
