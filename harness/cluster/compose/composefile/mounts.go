package composefile

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"senkei/harness/cluster/compose/services"
	"senkei/internal/base/checkout"
)

// This file converts a service's volumes, secrets and configs. A run must not change the user's files, and a
// compose file must not gain control of the host. Each host path therefore gets the first treatment that
// applies:
//
//	listed in Options.Allow                          mounted as written
//	a socket, a device or a system path              refused
//	within a path that some service mounts writable  mounted from the run's copy of that path
//	anything else                                    mounted read-only
//
// Services share one copy if they mount the same path, or nested paths. An init job can thus still
// prepare files for the nodes.

// Limits on the files that are copied for each run.
const (
	maxCopyBytes = 1 << 30
	maxCopyFiles = 100_000
)

// systemFolders lists the folders that belong to the operating system or to Docker.
var systemFolders = []string{
	"/bin", "/boot", "/dev", "/etc", "/lib", "/lib64", "/proc", "/run", "/sbin", "/sys", "/usr",
	"/var/lib/containerd", "/var/lib/docker", "/var/run", "/private/etc", "/private/var/run",
}

// harmlessSystemFiles lists the system files that a service may mount. Compose files often mount them, and they hold no
// secrets.
var harmlessSystemFiles = []string{"/etc/localtime", "/etc/timezone"}

// resolve returns an absolute path without symbolic links. The last elements of the path need not exist.
func resolve(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	parent := filepath.Dir(path)
	if parent == path {
		return path
	}
	return filepath.Join(resolve(parent), filepath.Base(path))
}

func (c *converter) isAllowed(source string) bool {
	return slices.ContainsFunc(c.allow, func(allowed string) bool { return resolve(allowed) == resolve(source) })
}

// danger returns the reason why a host path must not be mounted, such as "a system path". It returns "" if
// the path is safe.
func (c *converter) danger(source string) string {
	if slices.Contains(harmlessSystemFiles, source) {
		return ""
	}
	real := resolve(source)
	info, err := os.Stat(real)
	if err == nil && !info.IsDir() && !info.Mode().IsRegular() {
		return "a socket or a device"
	}
	project := resolve(c.parsed.WorkingDir)
	// exposes reports whether mounting this path would reveal all or part of a protected folder. The
	// project's own files are exempt, even if the project lies inside a protected folder, as in /usr/src/app.
	exposes := func(protected string) bool {
		isOwn := checkout.Contains(project, real) && !checkout.Contains(project, protected)
		return checkout.Contains(real, protected) || checkout.Contains(protected, real) && !isOwn
	}
	if slices.ContainsFunc(systemFolders, exposes) {
		return "a system path"
	}
	// Refuse the home folder and ~/.docker, because they may contain sockets, for example in ~/.docker/run. A
	// container can connect to a socket even through a read-only mount.
	if home, err := os.UserHomeDir(); err == nil {
		if checkout.Contains(real, resolve(home)) || exposes(resolve(filepath.Join(home, ".docker"))) {
			return "your home folder or Docker's part of it"
		}
	}
	return ""
}

// checkVolumes checks the file's named volumes. A run gets a new local volume for each, wherever the file keeps its
// data: in a folder, on a file server or in an external volume. It refuses only settings that a new volume would
// betray, because they decide how long the data lives or who shares it.
func (c *converter) checkVolumes() {
	var relocated []string
	byDevice := map[string]string{}
	for _, name := range sortedKeys(c.parsed.Volumes) {
		v, field := c.parsed.Volumes[name], "volumes."+name+"."
		c.checkFields(field, v, volumeFields)

		// The mount options tell file servers apart, as in "addr=10.0.0.1".
		device := v.DriverOpts["o"] + " " + v.DriverOpts["device"]
		switch {
		case v.DriverOpts["type"] == "tmpfs":
			c.refuse(field+"driver_opts", "keeps the data in memory, but a new volume would outlive a crash; "+
				"use the service's tmpfs field")
		case v.DriverOpts["device"] != "" && byDevice[device] != "":
			c.refuse(field+"driver_opts", "shares its device with the volume %s, but two new volumes would not; "+
				"mount one volume in both services", byDevice[device])
		case bool(v.External) || len(v.DriverOpts) > 0 || cmp.Or(v.Driver, "local") != "local":
			relocated = append(relocated, name)
		}
		byDevice[device] = name
	}

	if len(relocated) > 0 {
		c.out.Notes = append(c.out.Notes,
			"New, empty volumes replace these, whose own data stays untouched: "+strings.Join(relocated, ", "))
	}
}

// findCopies fills in c.out.Copies, the host folders and files that each run must copy. A path is copied if a service
// mounts it writable. A missing path is listed too, because Compose would create a folder there.
func (c *converter) findCopies() {
	var paths []string
	for _, s := range c.parsed.Services {
		for _, v := range s.Volumes {
			if v.Type != types.VolumeTypeBind || c.isAllowed(v.Source) || c.danger(v.Source) != "" {
				continue
			}
			_, err := os.Stat(v.Source)
			writable := !v.ReadOnly && !slices.Contains(harmlessSystemFiles, v.Source)
			if err != nil || writable {
				paths = append(paths, resolve(v.Source))
			}
		}
	}
	slices.Sort(paths) // parents first
	for _, path := range paths {
		if c.copyContaining(path) != "" {
			continue
		}
		c.out.Copies = append(c.out.Copies, path)
		if err := checkCopy(path); err != nil {
			c.refuse(path, "is mounted writable, so each run needs a copy, but %v; mount it with :ro, or mount less",
				err)
		}
	}
}

// copyContaining returns the entry of c.out.Copies that is or contains path, or "" if there is none.
func (c *converter) copyContaining(path string) string {
	for _, copied := range c.out.Copies {
		if checkout.Contains(copied, path) {
			return copied
		}
	}
	return ""
}

// below returns the path of inner relative to outer, with slashes, or "" if they are equal. inner must lie within outer.
func below(inner, outer string) string {
	if inner == outer {
		return ""
	}
	relative, _ := filepath.Rel(outer, inner)
	return filepath.ToSlash(relative)
}

// checkCopy returns an error if a folder or file cannot be read, or is too large to copy.
func checkCopy(folder string) error {
	var size, files int64
	err := filepath.Walk(folder, func(_ string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		size += info.Size()
		files++
		if size > maxCopyBytes || files > maxCopyFiles {
			return fmt.Errorf("it has more than %d MiB or %d files", maxCopyBytes>>20, maxCopyFiles)
		}
		return nil
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (c *converter) addMounts(prefix string, in types.ServiceConfig, s *services.Service) {
	for _, v := range in.Volumes {
		m := services.Mount{Source: v.Source, Target: path.Clean(v.Target), ReadOnly: v.ReadOnly}
		switch v.Type {
		case types.VolumeTypeBind:
			c.checkFields(prefix+"volumes.bind.", v.Bind, bindFields)
			c.addHostPath(prefix+"volumes", s, m)
		case types.VolumeTypeVolume:
			if v.Volume != nil {
				m.Subpath, m.NoCopy = v.Volume.Subpath, v.Volume.NoCopy
			}
			s.Mounts = append(s.Mounts, m)
		case types.VolumeTypeTmpfs:
			m.Kind, m.Options = services.Tmpfs, tmpfsOptions(v)
			s.Mounts = append(s.Mounts, m)
		default:
			c.refuse(prefix+"volumes", "has the type %s, which is not supported; use a volume or a folder", v.Type)
		}
	}
	for _, tmpfs := range in.Tmpfs {
		target, options, _ := strings.Cut(tmpfs, ":")
		s.Mounts = append(s.Mounts, services.Mount{Kind: services.Tmpfs, Target: path.Clean(target), Options: options})
	}
}

func tmpfsOptions(v types.ServiceVolumeConfig) string {
	var options []string
	if v.ReadOnly {
		options = append(options, "ro")
	}
	t := v.Tmpfs
	if t != nil && t.Size > 0 {
		options = append(options, fmt.Sprintf("size=%d", t.Size))
	}
	if t != nil && t.Mode != 0 {
		options = append(options, fmt.Sprintf("mode=%o", t.Mode))
	}
	return strings.Join(options, ",")
}

// addHostPath makes the host path m.Source available in s, following the table at the top of this file. field
// names the compose setting, for error messages.
func (c *converter) addHostPath(field string, s *services.Service, m services.Mount) {
	m.Kind = services.Bind
	if c.isAllowed(m.Source) {
		s.Mounts = append(s.Mounts, m)
		return
	}
	if danger := c.danger(m.Source); danger != "" {
		c.refuse(field, "mounts %s, which is %s; remove it, or allow it with --compose-allow %[1]s", m.Source, danger)
		return
	}
	real := resolve(m.Source)
	if copied := c.copyContaining(real); copied != "" {
		m.Kind, m.Source, m.Subpath = services.Copy, copied, below(real, copied)
		if info, err := os.Stat(real); err == nil {
			m.IsFile = !info.IsDir()
		}
	} else {
		m.ReadOnly = true
	}
	s.Mounts = append(s.Mounts, m)
}

// addInnerMounts mounts, read-only, the paths inside the service's read-only host folders that need a mount of
// their own:
//
//   - A path that the run copies, so that the service sees the writes of other services.
//   - A mount point of the host, which Docker before version 25 would leave writable.
func (c *converter) addInnerMounts(s *services.Service) {
	var inner []services.Mount
	for _, outer := range s.Mounts {
		if outer.Kind != services.Bind || c.isAllowed(outer.Source) {
			continue
		}
		folder := resolve(outer.Source)
		for _, source := range slices.Concat(c.out.Copies, c.mountPoints) {
			if source == folder || !checkout.Contains(folder, source) {
				continue
			}
			m := services.Mount{Kind: services.Bind, Source: source, ReadOnly: true}
			m.Target = path.Join(outer.Target, below(source, folder))
			copied := c.copyContaining(source)
			isListed := slices.ContainsFunc(inner, func(other services.Mount) bool { return other.Target == m.Target })
			if isListed || s.MountOf(m.Target) != outer || copied != "" && copied != source {
				continue
			}
			info, err := os.Stat(source)
			if err != nil && copied != "" {
				c.out.Notes = append(c.out.Notes, fmt.Sprintf("%s does not see %s in %s; create that folder first",
					s.Name, source, outer.Target))
			}
			if err != nil {
				continue
			}
			if copied != "" {
				m.Kind, m.IsFile = services.Copy, !info.IsDir()
			}
			inner = append(inner, m)
		}
	}
	s.Mounts = append(s.Mounts, inner...)
}

// hostMountPoints returns the mount points of this machine, or nil if it is not Linux.
func hostMountPoints() []string {
	table, _ := os.ReadFile("/proc/self/mounts")
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`) // see getmntent(3)
	var points []string
	for line := range strings.Lines(string(table)) {
		if fields := strings.Split(line, " "); len(fields) > 1 {
			points = append(points, unescape.Replace(fields[1]))
		}
	}
	return points
}

// addSecrets makes the service's secrets and configs available in its container, at the same paths as Compose
// would.
func (c *converter) addSecrets(prefix string, in types.ServiceConfig, s *services.Service) {
	for _, ref := range in.Secrets {
		object := types.FileObjectConfig(c.parsed.Secrets[ref.Source])
		c.addSecret(prefix+"secrets", s, types.FileReferenceConfig(ref), object, "/run/secrets")
	}
	for _, ref := range in.Configs {
		object := types.FileObjectConfig(c.parsed.Configs[ref.Source])
		c.addSecret(prefix+"configs", s, types.FileReferenceConfig(ref), object, "/")
	}
}

func (c *converter) addSecret(
	field string, s *services.Service, ref types.FileReferenceConfig, object types.FileObjectConfig, folder string,
) {
	c.checkFields(field+"."+ref.Source+".", object, fileFields)
	target := cmp.Or(ref.Target, ref.Source)
	if !path.IsAbs(target) {
		target = path.Join(folder, target)
	}
	target = path.Clean(target)
	if object.File != "" {
		if _, err := os.Stat(object.File); err != nil {
			c.refuse(field, "needs a file that is missing: %v", err)
		}
		c.addHostPath(field, s, services.Mount{Source: object.File, Target: target, ReadOnly: true})
		return
	}
	value, isSet := c.parsed.Environment[object.Environment]
	if object.Environment != "" && object.Content == "" && !isSet {
		c.refuse(field, "needs the environment variable %s, which is not set", object.Environment)
	}
	// Like Compose, the runtime writes such a file through the container's mounts.
	if m := s.MountOf(target); m.Kind == services.Bind {
		c.refuse(field, "would write %s into your %s; give it another target, or take it from a file", target, m.Source)
	}
	file := services.File{Target: target, Mode: 0o444, Content: []byte(cmp.Or(object.Content, value))}
	if len(file.Content) == 0 {
		return // Compose writes no empty file
	}
	if ref.Mode != nil {
		file.Mode = fs.FileMode(*ref.Mode)
	}
	file.UID, _ = strconv.Atoi(ref.UID) // 0 (root) if no UID is given
	file.GID, _ = strconv.Atoi(ref.GID)
	s.Files = append(s.Files, file)
}
