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
	"regexp"
	"slices"
	"strings"
	"sync/atomic"

	"senkei/harness/cluster"
	"senkei/internal/base/checkout"
	"senkei/internal/base/dockerapi"
)

// This file copies the folders in /tmp and /var/tmp that a binary's arguments and variables name. Such a folder may hold
// the node's settings. But a local run may also have left it behind, and then the node expects to write there. A copy in
// the node's own temporary volume serves both, and neither changes this machine's files nor outlasts the run.

// runKey matches the prefix of the keys that a run on local processes has stored.
var runKey = regexp.MustCompile(`senkei_[0-9a-f]{12}_`)

// scratchGuess decides which temporary folders the nodes get. If they do not start, Senkei tries the reverse.
type scratchGuess struct {
	isReversed bool
	wasMade    atomic.Bool // for some folder with files in it
}

// wantsCopy reports whether each of so many nodes should get a copy of a folder with these entries.
func (g *scratchGuess) wantsCopy(entries []scratchEntry, nodes int) bool {
	if len(entries) <= 1 { // the folder is missing or empty
		return len(entries) == 1
	}
	g.wasMade.Store(true)

	// A node's data from an earlier run lists its peers under addresses that they no longer have.
	hasOldPeers := nodes > 1 && slices.ContainsFunc(entries, scratchEntry.holdsRunKeys)
	return hasOldPeers == g.isReversed
}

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
	if p.Binary == "" {
		return nil
	}

	for _, folder := range namedPaths(p) {
		folder = filepath.Clean(folder)
		if !isScratchFolder(folder, p.Folder) {
			continue
		}

		entries := c.sandbox.scratchEntries(folder)
		if !c.scratch.wantsCopy(entries, len(c.order)) {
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

func (e scratchEntry) holdsRunKeys() bool {
	var content []byte
	if e.info.Mode().IsRegular() {
		content, _ = os.ReadFile(e.source) // the node gets no copy of a file that cannot be read
	}
	return runKey.MatchString(e.target) || runKey.Match(content)
}

// scratchEntries lists a folder and its contents, as far as the nodes' user may read them and no mount shows them. The list
// is empty if the folder is missing, must stay hidden or is too large.
func (s *sandbox) scratchEntries(folder string) (entries []scratchEntry) {
	root, err := filepath.EvalSymlinks(folder)
	if err != nil || s.view == nil || s.view.isTooWide(root) || checkout.IsWithin(root, containerFolders...) || !isCopyable(root) {
		return nil
	}

	shown := slices.Collect(maps.Keys(s.links))
	for _, m := range s.mounts {
		shown = append(shown, m.Target)
	}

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
