// Package services describes a user's own containers. They are the services of a compose file, reduced to the
// settings that Senkei honours. Package composefile parses the file into a Project, and the Docker runtime
// starts that Project.
//
// This package does no parsing itself, so that the Docker runtime need not depend on the compose parser.
package services

import (
	"io/fs"
	"net/netip"
	"os"
	"path"
	"regexp"
	"strings"
	"time"
)

// Project is a set of services that share one network.
type Project struct {
	Services []*Service // sorted by name
	// Subnet is the network's address range. It is set only if some service has a fixed address.
	Subnet  netip.Prefix
	Gateway netip.Addr // optional
	// Copies lists the host folders and files that services mount as writable. Each run copies them into new
	// volumes, so that the originals never change. No listed path is inside another. A listed folder does
	// not have to exist.
	Copies []string
	// Notes holds messages for the user, such as the parser's warnings and the settings that have no effect.
	Notes []string
}

// Service returns the service with the given name, or nil.
func (p *Project) Service(name string) *Service {
	for _, s := range p.Services {
		if s.Name == name {
			return s
		}
	}
	return nil
}

// Service is one container. A field with the zero value means the default of the image or of the Docker daemon.
type Service struct {
	Name  string
	Image string // ignored if Build is set
	Build *Build

	Entrypoint []string // nil keeps the image's entry point, and an empty list removes it
	Command    []string
	Env        []string // NAME=value, or NAME alone to unset it; sorted
	User       string
	Groups     []string
	WorkingDir string
	StopSignal string
	Init       bool
	OpenStdin  bool
	ReadOnly   bool
	CapAdd     []string
	CapDrop    []string
	ShmSize    int64
	Ulimits    []Ulimit
	// Restart is the restart policy, such as "on-failure:3". It is ignored for services that are nodes of the
	// store under test, because a restart by the Docker daemon would hide a crash.
	Restart string

	Hostname   string
	Domain     string
	Aliases    []string // all names by which other services reach this one
	Links      []Link
	Address    netip.Addr // valid only if the service has a fixed address
	ExtraHosts []string   // NAME:ADDRESS
	Sysctls    map[string]string
	// Ports lists the container's TCP ports, first the published ones and then the exposed ones. Its UDP ports follow.
	Ports     []int
	IsUDPOnly bool // it has ports, and none of them is for TCP

	Mounts    []Mount
	Files     []File
	Health    *Health
	DependsOn []Dependency // sorted by service
}

// MountOf returns the innermost mount that holds the file at the given path in the container. If there is none, it
// returns the zero Mount.
func (s *Service) MountOf(file string) Mount {
	var innermost Mount
	for _, m := range s.Mounts {
		if (file == m.Target || IsBelow(file, m.Target)) && len(m.Target) > len(innermost.Target) {
			innermost = m
		}
	}
	return innermost
}

// IsBelow reports whether a path in a container lies strictly below folder.
func IsBelow(file, folder string) bool {
	file, folder = path.Clean(file), path.Clean(folder)
	return file != folder && strings.HasPrefix(file, strings.TrimSuffix(folder, "/")+"/")
}

// A Link is a name for another service that only the linking service can resolve.
type Link struct{ Service, Alias string }

// Build describes an image to build.
type Build struct {
	Context    string // absolute path of a folder
	Dockerfile string // absolute path; unused if Inline is set
	Inline     string // text of the Dockerfile
	Target     string
	Args       map[string]*string
}

// imageReference matches the places where a Dockerfile names another image or a stage.
var imageReference = regexp.MustCompile(`(?im)(?:^\s*FROM\s+(?:--\S+\s+)*|--from=)(\S+)`)

// BaseImages returns the images and stages that the Dockerfile names. A name may contain variables.
func (b *Build) BaseImages() []string {
	text := b.Inline
	if text == "" {
		content, _ := os.ReadFile(b.Dockerfile) // the build reports a missing file
		text = string(content)
	}
	var names []string
	for _, match := range imageReference.FindAllStringSubmatch(text, -1) {
		names = append(names, match[1])
	}
	return names
}

// Ulimit is one resource limit, such as "nofile".
type Ulimit struct {
	Name       string
	Soft, Hard int64
}

// MountKind says where a mount's contents come from.
type MountKind int

const (
	// Volume is a new Docker volume. Mounts with the same Source share one volume. A mount with an empty Source gets
	// its own.
	Volume MountKind = iota
	// A Copy mount uses the run's private copy of a host path. Mount.Source names the path, which is one
	// of Project.Copies.
	Copy
	// A Bind mount uses the host path Mount.Source directly, without a copy.
	Bind
	// A Tmpfs mount is held in memory. Its contents are lost when the container stops.
	Tmpfs
)

// Mount is a file system that is mounted at Target in a container.
type Mount struct {
	Kind     MountKind
	Source   string
	Subpath  string // for Volume and Copy: mount only this path within it
	Target   string
	ReadOnly bool
	IsFile   bool   // for Copy: a single file is mounted, not a folder
	NoCopy   bool   // for Volume: do not fill it from the image
	Options  string // for Tmpfs, as for mount(8)
}

// File is a file that is written into a container before it starts.
type File struct {
	Target   string
	Content  []byte
	Mode     fs.FileMode
	UID, GID int
}

// Health is a health check, with the meaning that Docker gives to its fields.
type Health struct {
	Test                                          []string
	Interval, Timeout, StartPeriod, StartInterval time.Duration
	Retries                                       int
}

// Condition is a state that a service must reach before its dependents start.
type Condition string

// The values of these constants are the names that a compose file uses under depends_on.
const (
	Started   Condition = "service_started"
	Healthy   Condition = "service_healthy"
	Completed Condition = "service_completed_successfully"
)

// Dependency makes a service wait for another one.
type Dependency struct {
	Service   string
	Condition Condition
	// If Optional is set, the waiting service starts even if the condition is not met.
	Optional bool
}

// IsJob reports whether the named service is a job, which means that another service waits for it to exit.
func (p *Project) IsJob(name string) bool {
	for _, s := range p.Services {
		for _, d := range s.DependsOn {
			if d.Service == name && d.Condition == Completed {
				return true
			}
		}
	}
	return false
}
