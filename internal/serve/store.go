package serve

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"senkei/harness"
	"senkei/harness/cluster/owner"
	"senkei/harness/record"
)

const (
	// depthMax is how many directory levels deep to search for runs. It is large enough to find the runs of a
	// test matrix, which are stored in matrix/NAME/runs/CELL/SYSTEM/TIME.
	depthMax = 7
	// fileBytesMax bounds the size of test.json and result.json.
	fileBytesMax = 64 << 20
	// staleAfter is how long a history may stay unchanged before its run counts as dead. It applies only
	// if the state of the run's process is unknown.
	staleAfter = time.Minute
)

// Store is an output directory that holds runs. (It is unrelated to the store under test.) A run is a
// directory that contains Senkei's test.json. Once the run has been checked, it also contains a result.json.
// A Store is safe for concurrent use.
//
// All file access must go through the root field, so that no path or symbolic link can lead out of the
// directory.
type Store struct {
	root *os.Root

	mu    sync.Mutex
	cache map[string]cachedRun // by path
}

// cachedRun is a parsed run. It remembers the fileStamps of the run's test.json and result.json at the time
// of parsing, and is stale once either stamp changes.
type cachedRun struct {
	stamps [2]fileStamp
	run    Run
}

// fileStamp identifies a version of a file by its size and modification time.
type fileStamp struct {
	size    int64
	modTime time.Time
}

// Run summarizes one run.
type Run struct {
	Path string // relative to the store, slash-separated
	Test record.Record
	// State is the verdict: "valid", "invalid" or "unknown". For a run without a verdict, it is one of the constants
	// Going, Unfinished and Unjudged.
	State string
	// Result is zero if there is no verdict.
	Result harness.Result
}

// States of a run without a verdict.
const (
	Going      = "going"      // the run is in progress
	Unfinished = "unfinished" // the harness died before the run ended
	Unjudged   = "unjudged"   // the run ended, but has no verdict
)

// States lists all values of Run.State in display order. The first three are the verdicts.
var States = []string{"invalid", "unknown", "valid", Going, Unfinished, Unjudged}

// Open opens the output directory dir. The caller must close the result.
func Open(dir string) (*Store, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	return &Store{root: root, cache: map[string]cachedRun{}}, nil
}

// Close closes the store.
func (s *Store) Close() error { return s.root.Close() }

// Runs returns all runs, newest first.
func (s *Store) Runs() ([]Run, error) {
	var all []Run
	seen := map[string]bool{}
	err := fs.WalkDir(s.root.FS(), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return nil // deleted meanwhile, or not a directory; links are not followed
		}
		if strings.Count(name, "/") >= depthMax {
			return fs.SkipDir
		}
		r, err := s.Run(name)
		if err != nil {
			return nil
		}
		seen[name] = true
		all = append(all, r)
		return fs.SkipDir
	})
	s.evict(seen)
	slices.SortStableFunc(all, func(a, b Run) int {
		return cmp.Or(b.Test.Started.Compare(a.Test.Started), cmp.Compare(a.Path, b.Path))
	})
	return all, err
}

// evict removes from the cache every run whose path is not in the "seen" set.
func (s *Store) evict(seen map[string]bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.cache, func(name string, _ cachedRun) bool { return !seen[name] })
}

// Run returns the run in the given directory, relative to the store. The error is fs.ErrNotExist if that
// is not a run.
func (s *Store) Run(name string) (Run, error) {
	if !fs.ValidPath(name) {
		return Run{}, fs.ErrNotExist
	}
	stamps := [2]fileStamp{s.stamp(name + "/test.json"), s.stamp(name + "/result.json")}
	if stamps[0].size == 0 {
		return Run{}, fs.ErrNotExist
	}
	s.mu.Lock()
	k, ok := s.cache[name]
	s.mu.Unlock()
	if !ok || k.stamps != stamps {
		run, err := s.readRun(name)
		if err != nil {
			return Run{}, err
		}
		k = cachedRun{stamps, run}
		s.mu.Lock()
		s.cache[name] = k
		s.mu.Unlock()
	}
	if k.run.State == "" {
		k.run.State = s.stateWithoutVerdict(k.run)
	}
	return k.run, nil
}

// stamp returns the size and modification time of the named file. It returns the zero fileStamp if the file
// is missing or is not a regular file.
func (s *Store) stamp(name string) fileStamp {
	info, err := s.root.Stat(name)
	if err != nil || !info.Mode().IsRegular() {
		return fileStamp{}
	}
	return fileStamp{info.Size(), info.ModTime()}
}

// readRun parses test.json and result.json. State stays empty if the run has no verdict.
func (s *Store) readRun(name string) (Run, error) {
	test, err := decodeFile(s.root, name+"/test.json", record.DecodeTest)
	if err != nil {
		return Run{}, err
	}
	if test.Workload == "" {
		return Run{}, fs.ErrNotExist // another program's test.json
	}

	result, err := decodeFile(s.root, name+"/result.json", record.DecodeResult)
	r := Run{Path: name, Test: test, Result: result}
	if err == nil && slices.Contains(States[:3], result.Verdict) {
		r.State = result.Verdict
	}
	return r, nil
}

// decodeFile decodes at most fileBytesMax bytes of a file.
func decodeFile[T any](root *os.Root, name string, decode func(io.Reader) (T, error)) (none T, _ error) {
	file, err := root.Open(name)
	if err != nil {
		return none, err
	}
	defer file.Close()
	return decode(io.LimitReader(file, fileBytesMax))
}

// readFile reads at most limit bytes of a file.
func (s *Store) readFile(name string, limit int64) ([]byte, error) {
	file, err := s.root.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, limit))
}

// stateWithoutVerdict returns the state of a run that has no verdict:
//   - Unjudged, if the run has ended;
//   - Going, if the Senkei process that executes the run is alive;
//   - Unfinished, if that process has died.
//
// If the state of the process is unknown, the run counts as Going if its history file has changed within
// staleAfter, and as Unfinished otherwise.
func (s *Store) stateWithoutVerdict(r Run) string {
	gone := owner.Gone(r.Test.Owner)
	switch {
	case !r.Test.Ended.IsZero():
		return Unjudged
	case gone == nil:
		return Unfinished
	case errors.Is(gone, owner.ErrRuns):
		return Going
	case time.Since(s.stamp(s.historyPath(r.Path)).modTime) < staleAfter:
		return Going
	default:
		return Unfinished
	}
}

// historyPath returns the path of a run's history, which may be compressed.
func (s *Store) historyPath(run string) string {
	plain := path.Join(run, "history.jsonl")
	if s.stamp(plain+".zst").size > 0 {
		return plain + ".zst"
	}
	return plain
}

// File is one file of a run.
type File struct {
	Name string // relative to the run directory, slash-separated
	Size int64  // bytes
}

// filesMax bounds the number of files that Files returns.
const filesMax = 500

// Files lists the regular files of a run in lexical order.
func (s *Store) Files(r Run) ([]File, error) {
	var all []File
	err := fs.WalkDir(s.root.FS(), r.Path, func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() || len(all) == filesMax {
			return nil
		}
		info, err := d.Info()
		if err == nil {
			all = append(all, File{strings.TrimPrefix(name, r.Path+"/"), info.Size()})
		}
		return nil
	})
	return all, err
}
