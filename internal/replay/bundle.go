package replay

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"unicode/utf8"

	"senkei/internal/base/checkout"
	"senkei/internal/base/redact"
	"senkei/internal/run/binaries"
	"senkei/internal/run/reproduce"
	"senkei/internal/run/systems"
	"senkei/internal/shrink"
)

// This file chooses the files that go into the bundle of a shrunk run, and explains why the others stay out.

// An Omission is a file that a bundle needs, but does not hold.
type Omission struct {
	Path   string
	Reason string // a clause that follows "because"
	Remedy string // a sentence, or empty
}

// The reasons that apply to several kinds of file.
const (
	reasonPrivate    = "other users may not read it"
	reasonCredential = "it holds a credential"
)

func (o Omission) String() string {
	return strings.TrimSpace(fmt.Sprintf("It also needs %s, which was left out because %s. %s", o.Path, o.Reason, o.Remedy))
}

// Bundle adds executables, scripts and the store's files to a shrunk run on real nodes, so that it can be reproduced on
// another machine. It returns the user's files that it leaves out.
func (s *Session) Bundle(shrunk shrink.Result) ([]Omission, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}

	sys, built, setup := s.live.System, s.live.Binaries, s.Recording.Setup
	programs, privatePrograms := splitPrivate(sys.Executables.Programs, setup.Binaries)
	upgrades, privateUpgrades := splitPrivate(sys.Executables.Upgrades, setup.Upgrades)
	omissions := append(privatePrograms, privateUpgrades...)
	parts := reproduce.Parts{Binaries: []string{self}, Programs: programs, Upgrades: upgrades}

	// The other machine may need the agent for Docker.
	linux := binaries.Platform{OS: "linux", Arch: runtime.GOARCH}
	if agent := cmp.Or(built.Agent, binaries.Sibling(linux.FileName("senkei-agent"))); agent != "" {
		parts.Binaries = append(parts.Binaries, agent)
	}

	switch {
	case sys.IsReference():
		parts.Binaries = append(parts.Binaries, built.Node)
		parts.Nodes = len(shrunk.Best.Spec.Test.Nodes)
	case systems.IsDescriptionFile(setup.System):
		omissions = append(omissions, addDescription(&parts, setup.System, sys)...)
	}
	for _, path := range setup.Compose {
		omissions = append(omissions, Omission{path, "it is a compose file", "Pass it to reproduce.sh with --compose."})
	}
	return omissions, reproduce.Bundle(shrunk.Best.Dir, parts)
}

// addDescription adds the description of sys, which is at path, and the files that it names to parts. It returns those
// that must stay out.
func addDescription(parts *reproduce.Parts, path string, sys systems.System) (omissions []Omission) {
	const pass = "Pass it to reproduce.sh with --system"
	switch reason := reasonToOmit(path, sys.Secrets()); reason {
	case "":
		parts.System = path
	case reasonCredential:
		omissions = append(omissions, Omission{path, reason, pass + ". To have it bundled, write the credential as env:NAME."})
	default:
		omissions = append(omissions, Omission{path, reason, pass + "."})
	}

	for _, name := range sys.Description.NamedPaths(sys.Executables.Programs) {
		if filepath.IsAbs(name) {
			omissions = append(omissions, Omission{Path: name, Reason: "it is outside the description's folder"})
			continue
		}

		// A replay looks for the file beside the description that it uses.
		file := filepath.Join(filepath.Dir(path), name)
		if parts.System == "" {
			omissions = append(omissions, Omission{Path: file, Reason: "it belongs with " + path})
			continue
		}

		if reason := reasonToOmit(file, sys.Secrets()); reason != "" {
			remedy := fmt.Sprintf("Copy it to %s in that folder.", filepath.Join(reproduce.SystemFolder, name))
			omissions = append(omissions, Omission{file, reason, remedy})
			continue
		}
		parts.Beside = append(parts.Beside, name)
	}
	return omissions
}

// reasonToOmit returns why a bundle must not hold the file at path, or "" if it may. A masked copy could not be run.
func reasonToOmit(path string, secrets *redact.Redactor) string {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return "it cannot be read"
	case info.IsDir():
		return "it is a folder"
	case !info.Mode().IsRegular():
		return "it is not a regular file"
	case checkout.IsPrivate(path, "."):
		return reasonPrivate
	}

	content, err := os.ReadFile(path)
	switch {
	case err != nil:
		return "it cannot be read"
	case secrets.OccursIn(content), redact.HoldsPrivateKey(content):
		return reasonCredential
	case !isSearchable(content) && !isProgram(content): // a program is bundled, like that of --binary
		return "it cannot be searched for credentials"
	}
	return ""
}

// isSearchable reports whether a file is one in which [redact.ScanPath] looks for credentials: a text of at most 1 MiB.
func isSearchable(content []byte) bool {
	return len(content) <= redact.FileBytesMax && utf8.Valid(content) && !slices.Contains(content, 0)
}

// isProgram reports whether a file is an executable of Linux, macOS or Windows. Its mode cannot tell, because some file
// systems make every file executable.
func isProgram(content []byte) bool {
	begins := func(magic string) bool { return bytes.HasPrefix(content, []byte(magic)) }
	return begins("\x7fELF") || begins("\xcf\xfa\xed\xfe") || begins("MZ")
}

// splitPrivate separates the private programs from the others. Only those count that the user gave, as NAME=PATH. Senkei
// has built the rest, whose modes merely reflect the umask.
func splitPrivate(programs map[string]string, given []string) (others map[string]string, private []Omission) {
	others = maps.Clone(programs)
	for _, pair := range given {
		name, _, _ := strings.Cut(pair, "=")
		if path, ok := others[name]; ok && checkout.IsPrivate(path, ".") {
			private = append(private, Omission{Path: path, Reason: reasonPrivate})
			delete(others, name)
		}
	}
	return others, private
}
