// Package nodedata keeps a bounded copy of the nodes' data with a failed run.
//
// The nodes are removed before their run is judged. So [Save] makes a pending copy, which the judge passes to [Keep] or
// [Discard]. A temporary run, of which a sweep has thousands, only moves its files aside with [Park].
//
// No verdict depends on the copy, so its errors are not returned. They are listed in its README.txt.
package nodedata

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster/diskloss"
	"senkei/history"
	"senkei/internal/base/checkout"
	"senkei/internal/base/redact"
	"senkei/internal/base/textfmt"
)

// MaxBytes bounds the data of one node. Blocks of zeros do not count.
const MaxBytes = 64 << 20

const (
	maxFiles    = 10_000  // of one node
	maxLength   = 4 << 30 // of one node's files with their holes, which an archive of the run fills in
	maxListed   = 200     // omissions of one node
	copyTimeout = 15 * time.Second
)

// The paths in a run's directory.
const (
	keptDir    = "data"
	pendingDir = ".pending-data"
	parkedDir  = ".parked-data"
	readme     = "README.txt"
	// Readme says what was kept and what was left out.
	Readme = keptDir + "/" + readme
)

// Holds reports whether a slash-separated path in a run's directory belongs to the nodes' data.
func Holds(path string) bool {
	dir, _, _ := strings.Cut(path, "/")
	return dir == keptDir || dir == pendingDir || dir == parkedDir
}

// Source is a cluster that can hand over its nodes' data.
type Source interface {
	CopyData(ctx context.Context, n history.NodeID, to *Copy) error
}

// Dirs is a Source that maps each node to its data directory.
type Dirs map[history.NodeID]string

// CopyData implements [Source].
func (d Dirs) CopyData(ctx context.Context, n history.NodeID, to *Copy) error {
	return to.AddDir(ctx, d[n])
}

// Withheld says which files a copy leaves out.
type Withheld struct {
	Secrets *redact.Redactor // those that hold one of these
	Private []string         // by their paths in a data directory
}

// NewWithheld returns what to leave out of a run. given lists the files that the description at the given path has put
// into the data directories. They are a part of its text, so they are as private as it is.
func NewWithheld(secrets *redact.Redactor, description string, given []string) Withheld {
	if !checkout.IsPrivate(description, ".") {
		given = nil
	}
	return Withheld{Secrets: secrets, Private: given}
}

// Save makes the pending copy in the directory of a run.
func Save(run string, source Source, nodes []history.NodeID, withheld Withheld) {
	dir := filepath.Join(run, pendingDir)
	var files, omitted int
	var bytes int64
	var list strings.Builder
	for _, n := range nodes {
		c := &Copy{dir: filepath.Join(dir, string(n)), withheld: withheld, room: MaxBytes}
		ctx, cancel := context.WithTimeout(context.Background(), copyTimeout)
		if err := source.CopyData(ctx, n, c); err != nil {
			c.omissions = append(c.omissions, "…: "+err.Error())
			c.omitted++
		}
		cancel()
		if c.diskFull { // the verdict needs the space
			Discard(run)
			return
		}
		files += c.files
		omitted += c.omitted
		bytes += MaxBytes - c.room
		for _, omission := range c.omissions {
			fmt.Fprintln(&list, textfmt.Escape(withheld.Secrets.Text(string(n)+"/"+omission)))
		}
	}
	if files+omitted == 0 {
		Discard(run)
		return
	}
	text := fmt.Sprintf("`%s/` has the nodes' data at the end of the run: %s, %s, of at most %s a node.",
		keptDir, textfmt.Count(files, "file"), diskloss.Size(bytes), diskloss.Size(MaxBytes))
	if omitted > 0 {
		text += fmt.Sprintf(" It leaves out %s; `%s` says why.\n", textfmt.Count(omitted, "entry"), Readme)
	}
	_ = os.MkdirAll(dir, 0o755) // WriteFile fails too
	if os.WriteFile(filepath.Join(dir, readme), []byte(text+"\n"+list.String()), 0o644) != nil {
		Discard(run)
	}
}

// Keep makes the pending copy permanent. It returns sentences about the kept data, or "" if there is none.
func Keep(run string) string {
	_ = os.Rename(filepath.Join(run, pendingDir), filepath.Join(run, keptDir)) // it may have been kept before
	text, _ := os.ReadFile(filepath.Join(run, Readme))
	summary, _, _ := strings.Cut(string(text), "\n")
	return summary
}

// HasFiles reports whether a run has any file from its nodes' data directories, in whichever state. It passes over the
// given files, whose paths are relative to a data directory.
func HasFiles(run string, given []string) (found bool) {
	for _, dir := range []string{keptDir, pendingDir, parkedDir} {
		_ = fs.WalkDir(os.DirFS(filepath.Join(run, dir)), ".", func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() { // at least two of the directories are missing
				return nil
			}

			_, name, isOfNode := strings.Cut(path, "/")
			if !isOfNode || slices.Contains(given, name) {
				return nil
			}
			found = true
			return fs.SkipAll
		})
	}
	return found
}

// Discard removes the pending copy, if there is one.
func Discard(run string) { _ = os.RemoveAll(filepath.Join(run, pendingDir)) }

// Park moves the data directories into a temporary run on the same file system, as they are.
func Park(run string, dirs Dirs) {
	_ = os.Mkdir(filepath.Join(run, parkedDir), 0o755) // Unpark notes what is missing
	for n, dir := range dirs {
		_ = os.Rename(dir, filepath.Join(run, parkedDir, string(n)))
	}
}

// Unpark takes the parked data out of a temporary run, and saves it in another run's directory.
func Unpark(temporary, run string, nodes []history.NodeID, withheld Withheld) {
	parked := filepath.Clean(temporary) + parkedDir // beside the run, in case that some of it cannot be removed
	if os.Rename(filepath.Join(temporary, parkedDir), parked) != nil {
		return
	}
	defer os.RemoveAll(parked)
	dirs := Dirs{}
	for _, n := range nodes {
		dirs[n] = filepath.Join(parked, string(n))
	}
	Save(run, dirs, nodes, withheld)
}
