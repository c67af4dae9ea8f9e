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

	"senkei/internal/services"
)

// This file converts a service's volumes, secrets and configs. A run must not change the user's files, and a
// compose file must not gain control of the host. Each host path therefore gets the first treatment that
// applies:
//
//	listed in Options.Allow                          mounted as written
//	a socket, a device or a system path              refused
//	in a folder that some service mounts writable    mounted from the run's copy of that folder
//	a single file, mounted writable                  copied into the container
//	anything else                                    mounted read-only
//
// Services share one copy if they mount the same folder, or nested folders. An init job can thus still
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

// isWithin reports whether path is folder or lies below it.
func isWithin(path, folder string) bool {
	relative, err := filepath.Rel(folder, path)
	return err == nil && (relative == "." || filepath.IsLocal(relative))
}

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
	// `exposes` reports whether mounting this path would reveal all or part of a protected folder. The
	// project's own files are exempt, even if the project lies inside a protected folder, as in /usr/src/app.
	exposes := func(protected string) bool {
		isOwn := isWithin(real, project) && !isWithin(protected, project)
		return isWithin(protected, real) || isWithin(real, protected) && !isOwn
	}
	if slices.ContainsFunc(systemFolders, exposes) {
		return "a system path"
	}
	// Refuse the home folder and ~/.docker, because they may contain sockets, for example in ~/.docker/run. A
	// container can connect to a socket even through a read-only mount.
	if home, err := os.UserHomeDir(); err == nil {
		if isWithin(resolve(home), real) || exposes(resolve(filepath.Join(home, ".docker"))) {
			return "your home folder or Docker's part of it"
		}
	}
	return ""
}

// findCopies fills in c.out.Copies, the host folders that each run must copy. A folder is copied if a service
// mounts it writable. A missing folder is listed too, because Compose would create it on the host.
func (c *converter) findCopies() {
	var folders []string
	for _, s := range c.parsed.Services {
		for _, v := range s.Volumes {
			if v.Type != types.VolumeTypeBind || c.isAllowed(v.Source) || c.danger(v.Source) != "" {
				continue
			}
			info, err := os.Stat(v.Source)
			if err != nil || (info.IsDir() && !v.ReadOnly) {
				folders = append(folders, resolve(v.Source))
			}
		}
	}
	slices.Sort(folders) // parents first
	for _, folder := range folders {
		if c.copiedFolderContaining(folder) != "" {
			continue
		}
		c.out.Copies = append(c.out.Copies, folder)
		if err := checkCopy(folder); err != nil {
			c.refuse(folder, "is mounted writable, so each run needs a copy, but %v; mount it with :ro, or mount less",
				err)
		}
	}
}

// copiedFolderContaining returns the folder in c.out.Copies that contains path, or "" if there is none.
func (c *converter) copiedFolderContaining(path string) string {
	for _, folder := range c.out.Copies {
		if isWithin(path, folder) {
			return folder
		}
	}
	return ""
}

// checkCopy returns an error if a folder cannot be read, or is too large to copy.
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
		m := services.Mount{Source: v.Source, Target: v.Target, ReadOnly: v.ReadOnly}
		switch v.Type {
		case types.VolumeTypeBind:
			c.addHostPath(prefix+"volumes", s, m)
		case types.VolumeTypeVolume:
			if v.Volume != nil {
				m.Subpath, m.NoCopy = v.Volume.Subpath, v.Volume.NoCopy
			}
			s.Mounts = append(s.Mounts, m)
		case types.VolumeTypeTmpfs:
			m.Kind, m.Options = services.Tmpfs, tmpfsOptions(v.Tmpfs)
			s.Mounts = append(s.Mounts, m)
		default:
			c.refuse(prefix+"volumes", "has the type %s, which is not supported; use a volume or a folder", v.Type)
		}
	}
	for _, tmpfs := range in.Tmpfs {
		target, options, _ := strings.Cut(tmpfs, ":")
		s.Mounts = append(s.Mounts, services.Mount{Kind: services.Tmpfs, Target: target, Options: options})
	}
}

func tmpfsOptions(t *types.ServiceVolumeTmpfs) string {
	var options []string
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
	if folder := c.copiedFolderContaining(real); folder != "" {
		m.Kind, m.Source = services.Copy, folder
		if real != folder {
			relative, _ := filepath.Rel(folder, real) // cannot fail, because real lies within folder
			m.Subpath = filepath.ToSlash(relative)
		}
		s.Mounts = append(s.Mounts, m)
		return
	}
	// A writable file is normally copied into the container. That is impossible if the container's root file
	// system is read-only (s.ReadOnly), so the file is then mounted read-only instead.
	if m.ReadOnly || s.ReadOnly || slices.Contains(harmlessSystemFiles, m.Source) {
		m.ReadOnly = true
		s.Mounts = append(s.Mounts, m)
		return
	}
	file, err := readFile(real)
	if err != nil {
		c.refuse(field, "mounts a file that cannot be copied: %v", err)
	}
	file.Target = m.Target
	s.Files = append(s.Files, file)
}

// maxSingleFileBytes is the size limit for a writable mount of one file, as opposed to a folder. We copy that
// file into the container, and hold it in memory meanwhile.
const maxSingleFileBytes = 256 << 20

func readFile(path string) (file services.File, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return file, err
	}
	if info.Size() > maxSingleFileBytes {
		return file, fmt.Errorf("%s has more than %d MiB; mount it with :ro", path, maxSingleFileBytes>>20)
	}
	file.Mode, file.UID, file.GID = services.Permissions(info)
	file.Content, err = os.ReadFile(path)
	return file, err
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
	if object.File != "" {
		if _, err := os.Stat(object.File); err != nil {
			c.refuse(field, "needs a file that is missing: %v", err)
		}
		c.addHostPath(field, s, services.Mount{Source: object.File, Target: target, ReadOnly: true})
		return
	}
	file := services.File{Target: target, Mode: 0o444}
	file.Content = []byte(cmp.Or(object.Content, c.parsed.Environment[object.Environment]))
	if ref.Mode != nil {
		file.Mode = fs.FileMode(*ref.Mode)
	}
	file.UID, _ = strconv.Atoi(ref.UID) // 0 (root) if no UID is given
	file.GID, _ = strconv.Atoi(ref.GID)
	s.Files = append(s.Files, file)
}
