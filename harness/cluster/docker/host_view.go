package docker

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/mount"

	"senkei/internal/base/checkout"
)

// This file shows files of this machine to containers, read-only and under their usual paths. host_needs.go chooses the
// files.

var (
	// systemFolders hold installed software and its settings. /usr/local may be a file system of its own.
	systemFolders = []string{
		"/usr", "/usr/local", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/etc", "/opt", "/nix/store",
	}
	// sharedFolders hold the files of unrelated programs and users.
	sharedFolders = []string{"/tmp", "/var/tmp", "/var/lib", "/var/log", "/home", "/mnt", "/media"}
	// containerFolders belong to the container, so nothing is mounted in them.
	containerFolders = []string{"/proc", "/sys", "/dev", "/run", dataDir}
)

const (
	// maxFolderCopy limits the bytes of a folder that is copied because the nodes' user may not read it.
	maxFolderCopy = 256 * mebibyte
	// maxLinks limits the symbolic links in one path, as Linux does.
	maxLinks = 40
)

// access says how far a [hostView] goes to show a path.
type access int

const (
	ifReadable access = iota // only if the nodes' user may read it
	orCopy                   // otherwise through a copy, which lasts as long as the run
	orPack                   // like orCopy, but a file outside of all mounts goes into the image
)

// A hostView is the part of this machine's file system that the binaries of a cluster see. The keys of its maps have no
// symbolic links among their parent folders.
type hostView struct {
	uid      int      // the user of the nodes
	private  []string // home folders and the daemon's socket; no folder that contains one is shown
	wanted   map[string]access
	links    map[string]string // the symbolic links on the way to the wanted paths -> their targets
	programs map[string]bool   // the programs whose needs have been added
}

func newHostView(uid int, private []string) *hostView {
	v := &hostView{uid: uid, wanted: map[string]access{}, links: map[string]string{}, programs: map[string]bool{}}
	for _, path := range private {
		if resolved, err := filepath.EvalSymlinks(path); err == nil && resolved != "/" {
			v.private = append(v.private, resolved)
		}
	}

	for _, folder := range systemFolders {
		v.addSystemFolder(folder)
	}
	return v
}

// hideSettings leaves only those files of /etc that lead to programs and libraries.
func (v *hostView) hideSettings() {
	delete(v.wanted, "/etc")
	v.add("/etc/alternatives", ifReadable)
	v.add("/etc/ld.so.cache", ifReadable)
}

// addSystemFolder shows a folder, except for any home folders in it, such as /opt/jenkins.
func (v *hostView) addSystemFolder(folder string) {
	if v.add(folder, ifReadable) || slices.Contains(v.private, folder) {
		return
	}

	entries, _ := os.ReadDir(folder) // few machines have all system folders
	for _, entry := range entries {
		path := filepath.Join(folder, entry.Name())
		if entry.IsDir() {
			v.addSystemFolder(path)
		} else {
			v.add(path, ifReadable)
		}
	}
}

// add shows a regular file or a folder, and reports whether it exists and may be shown.
func (v *hostView) add(path string, how access) bool {
	resolved, err := filepath.EvalSymlinks(path)
	if err != nil || !filepath.IsAbs(path) || v.isTooWide(resolved) {
		return false
	}
	info, err := os.Stat(resolved)
	if err != nil || !info.IsDir() && !info.Mode().IsRegular() {
		return false
	}
	isPacked := how == orPack && !info.IsDir()
	if !isPacked && (checkout.IsWithin(path, containerFolders...) || checkout.IsWithin(resolved, containerFolders...)) {
		return false
	}

	v.wanted[resolved] = max(v.wanted[resolved], how)
	maps.Copy(v.links, linksTo(path))
	return true
}

// isTooWide reports whether a folder holds more than one program can need.
func (v *hostView) isTooWide(folder string) bool {
	holds := func(path string) bool { return checkout.IsWithin(path, folder) }
	return filepath.Dir(folder) == "/home" || slices.ContainsFunc(v.private, holds) || slices.ContainsFunc(sharedFolders, holds)
}

// linksTo returns the symbolic links that are followed to open an absolute path, with their targets.
func linksTo(path string) map[string]string {
	links := map[string]string{}
	at, rest := "/", strings.Split(path, "/")
	for followed := 0; len(rest) > 0 && followed < maxLinks; {
		next := filepath.Join(at, rest[0])
		rest = rest[1:]
		target, err := os.Readlink(next)
		if err != nil {
			at = next
			continue
		}

		followed++
		links[next] = target
		rest = append(strings.Split(target, "/"), rest...)
		if filepath.IsAbs(target) {
			at = "/"
		}
	}
	return links
}

// mounts returns the mounts that make up the view, and the files that the image must hold. Files that the nodes' user may
// not read are copied into the folder "copies".
func (v *hostView) mounts(copies string) (mounts []mount.Mount, packed []string, _ error) {
	sources := map[string]string{} // by target

	// A folder sorts before its contents.
	for _, path := range slices.Sorted(maps.Keys(v.wanted)) {
		how := v.wanted[path]
		outer, barrier := v.locate(path, sources)
		switch {
		case outer == "" && how == orPack && isRegular(path):
			packed = append(packed, path)

		case barrier == "":
			if outer == "" || !isSameFileSystem(outer, path) {
				sources[path] = path
			}

		case how != ifReadable && isCopyable(path):
			if err := copyForAll(path, copies); err != nil {
				return nil, nil, fmt.Errorf("copy %s, which the nodes' user may not read: %w", path, err)
			}
			sources[barrier] = filepath.Join(copies, barrier)
		}
	}

	for _, target := range slices.Sorted(maps.Keys(sources)) {
		mounts = append(mounts, mount.Mount{
			Type: mount.TypeBind, Source: sources[target], Target: target, ReadOnly: true,
			// Before version 25, Docker would leave the mounts below the source writable.
			BindOptions: &mount.BindOptions{NonRecursive: true},
		})
	}
	return mounts, packed, nil
}

// locate returns the innermost mount that contains path, and the first file or folder on the way from there to path that
// the nodes' user may not read. Either is "" if there is none.
func (v *hostView) locate(path string, sources map[string]string) (outer, barrier string) {
	for at := path; at != filepath.Dir(at); at = filepath.Dir(at) {
		if !v.mayRead(at) {
			barrier = at
		}
		if sources[at] != "" {
			return at, barrier
		}
	}

	// The path gets a mount of its own, so the modes of its parents do not matter.
	if v.mayRead(path) {
		return "", ""
	}
	return "", path
}

// mayRead reports whether the nodes' user may read path, and also run or enter it if its owner may.
func (v *hostView) mayRead(path string) bool {
	info, err := os.Stat(path)
	if err != nil {
		return false
	}
	needed := 0o004 | info.Mode()&0o100>>6
	return info.Mode()&needed == needed || ownerOf(path) == v.uid
}

func isRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// isCopyable reports whether path is a file, or a folder of at most maxFolderCopy bytes.
func isCopyable(path string) bool {
	var size int64
	_ = filepath.Walk(path, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			size += info.Size()
		}
		if size > maxFolderCopy {
			return fs.SkipAll
		}
		return nil
	})
	return size <= maxFolderCopy || isRegular(path)
}

// copyForAll copies a file or folder to the same path below root, and lets all users read the copy.
func copyForAll(path, root string) error {
	for _, parent := range parentDirs([]string{path}) {
		if err := copyEntry(parent, filepath.Join(root, parent)); err != nil {
			return err
		}
	}

	return filepath.WalkDir(path, func(found string, _ fs.DirEntry, err error) error {
		if found == root {
			return fs.SkipDir
		}
		if err == nil {
			err = copyEntry(found, filepath.Join(root, found))
		}

		// Other runs may be writing their results here. And a node needs no file that Senkei itself may not read.
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			return nil
		}
		return err
	})
}

// copyEntry copies a regular file, a link, or a folder without its contents, unless the copy exists.
func copyEntry(from, to string) error {
	if _, err := os.Lstat(to); err == nil {
		return nil
	}

	info, err := os.Lstat(from)
	switch {
	case err != nil:
		return err
	case info.Mode()&fs.ModeSymlink != 0:
		target, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	case info.IsDir():
		return errors.Join(os.Mkdir(to, 0o700), os.Chmod(to, 0o755))
	case info.Mode().IsRegular():
		content, err := os.ReadFile(from)
		if err != nil {
			return err
		}
		return errors.Join(os.WriteFile(to, content, 0o600), os.Chmod(to, publicMode(info)))
	default:
		return nil
	}
}
