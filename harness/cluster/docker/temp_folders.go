package docker

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/internal/base/checkout"
	"senkei/internal/base/dockerapi"
	"senkei/internal/base/textfmt"
)

// This file copies the folders in /tmp and /var/tmp that a binary's arguments and variables name. The node finds there what
// it would find as a local process, but its changes neither reach this machine nor outlast the run.
//
// Such a folder may hold the node's settings, or the data of an earlier start. Only the user can tell which, so every
// folder is copied, and the run names it.

// scratchLog records the temporary folders that the nodes name. It is safe for concurrent use.
type scratchLog struct {
	mu      sync.Mutex
	copied  []string // only those that are not empty
	skipped []string // those that exist, but could not be copied
}

// add records a folder, of which a node gets the given entries.
func (l *scratchLog) add(folder string, entries []scratchEntry) {
	info, err := os.Stat(folder)
	if err != nil || !info.IsDir() {
		return
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case len(entries) == 0:
		l.skipped = append(l.skipped, folder)
	case len(entries) > 1: // the first is the folder itself
		l.copied = append(l.copied, folder)
	}
}

// sentences describes the recorded folders for the user.
func (l *scratchLog) sentences() (all []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	list := func(folders []string) string {
		return textfmt.Enumerate(slices.Compact(slices.Sorted(slices.Values(folders))))
	}

	if len(l.copied) > 0 {
		all = append(all, fmt.Sprintf("Senkei copied %s from this machine into the containers. Remove any data of an "+
			"earlier start from there, or give the nodes {{.Data}} instead.", list(l.copied)))
	}
	if len(l.skipped) > 0 {
		all = append(all, fmt.Sprintf("Senkei did not copy %s into the containers: it copies no temporary folder that is "+
			"private or has more than %d MiB.", list(l.skipped), maxFolderCopy>>20))
	}
	return all
}

// explain adds the sentences to the error of a start.
func (l *scratchLog) explain(err error) error {
	for _, sentence := range l.sentences() {
		err = fmt.Errorf("%w\n%s", err, sentence)
	}
	return err
}

var _ traits.FolderCopier = (*Cluster)(nil)

// CopiedFolders implements [traits.FolderCopier].
func (c *Cluster) CopiedFolders() []string { return c.scratch.sentences() }

// isScratchFolder reports whether path is a temporary folder, such as /tmp/store-n1, which is copied and not mounted. But a
// whole project may lie in /tmp, around the description's folder.
func isScratchFolder(path, descriptionFolder string) bool {
	for _, temp := range tempFolders {
		if rest, ok := strings.CutPrefix(filepath.Clean(path), temp+"/"); ok {
			top, _, _ := strings.Cut(rest, "/")
			return !isRegular(path) && !checkout.IsWithin(descriptionFolder, filepath.Join(temp, top))
		}
	}
	return false
}

// copyScratchFolders copies the temporary folders that p names into its container, which must not have started.
func (c *Cluster) copyScratchFolders(ctx context.Context, p cluster.Process, container string) error {
	if p.Binary == "" || c.sandbox.view == nil { // the node sees no files of this machine
		return nil
	}

	for _, folder := range namedPaths(p) {
		folder = filepath.Clean(folder)
		if !isScratchFolder(folder, p.Folder) || checkout.IsWithin(folder, c.sandbox.shownPaths()...) {
			continue
		}

		entries := c.sandbox.scratchEntries(folder)
		c.scratch.add(folder, entries)
		if len(entries) == 0 {
			continue
		}

		temp := tempFolders[slices.IndexFunc(tempFolders, func(temp string) bool { return checkout.IsWithin(folder, temp) })]
		err := dockerapi.Stream(
			func(w io.Writer) error { return c.sandbox.writeScratch(w, temp, entries) },
			func(archive io.Reader) (io.ReadCloser, error) {
				return io.NopCloser(strings.NewReader("")), c.copyTo(ctx, container, temp, archive)
			})
		if err != nil {
			return fmt.Errorf("copy %s: %w", folder, err)
		}
	}
	return nil
}

// scratchEntry is a file, link or folder to copy.
type scratchEntry struct {
	source string // on this machine
	target string // in the container
	info   fs.FileInfo
}

// shownPaths returns the paths that the containers get by a mount or a link, and so need no copy of.
func (s *sandbox) shownPaths() []string {
	shown := slices.Collect(maps.Keys(s.links))
	for _, m := range s.mounts {
		shown = append(shown, m.Target)
	}
	return shown
}

// scratchEntries lists a folder and its contents, as far as the nodes' user may read them and no mount shows them. The list
// is empty if the folder is missing, must stay hidden or is too large.
func (s *sandbox) scratchEntries(folder string) (entries []scratchEntry) {
	root, err := filepath.EvalSymlinks(folder)
	if err != nil || s.view.isTooWide(root) || checkout.IsWithin(root, containerFolders...) || !isCopyable(root) {
		return nil
	}

	shown := s.shownPaths()
	_ = filepath.Walk(root, func(source string, info fs.FileInfo, err error) error {
		if err != nil { // it has just been removed, or is closed to Senkei too
			return nil
		}

		target := folder + strings.TrimPrefix(source, root)
		isOpen := (info.IsDir() || info.Mode().IsRegular()) && s.view.mayRead(source)
		isLink := info.Mode()&fs.ModeSymlink != 0

		switch {
		case (isOpen || isLink) && !checkout.IsWithin(target, shown...):
			entries = append(entries, scratchEntry{source, target, info})
		case info.IsDir():
			return fs.SkipDir
		}
		return nil
	})
	return entries
}

// writeScratch writes an archive of entries, with names relative to the folder temp. The nodes' user owns them, and the
// folders above the first.
func (s *sandbox) writeScratch(w io.Writer, temp string, entries []scratchEntry) error {
	tw := tar.NewWriter(w)
	for _, parent := range parentDirs([]string{strings.TrimPrefix(entries[0].target, temp+"/")}) {
		header := &tar.Header{Typeflag: tar.TypeDir, Name: parent, Mode: 0o755, Uid: s.uid, Gid: nobody}
		if err := tw.WriteHeader(header); err != nil {
			return err
		}
	}

	for _, e := range entries {
		header := &tar.Header{
			Name: strings.TrimPrefix(e.target, temp+"/"), Mode: int64(e.info.Mode().Perm() | 0o600), ModTime: e.info.ModTime(),
			Uid: s.uid, Gid: nobody,
		}

		var content []byte
		var err error
		switch {
		case e.info.IsDir():
			header.Typeflag = tar.TypeDir
		case e.info.Mode().IsRegular():
			content, err = os.ReadFile(e.source)
		default:
			header.Typeflag = tar.TypeSymlink
			header.Linkname, err = os.Readlink(e.source)
		}

		if err == nil {
			err = writeEntry(tw, header, content)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return tw.Close()
}
