package serve

import (
	"cmp"
	"encoding/json"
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
)

const (
	// depthMax is how far below the store a run may lie: matrix/NAME/runs/CELL/SYSTEM/TIME.
	depthMax = 7
	// fileBytesMax is how much of test.json and result.json is read.
	fileBytesMax = 64 << 20
	// silentAfter is how long the history of a run that goes on may stay as it is, where nobody knows its process.
	silentAfter = time.Minute
)

// Store is a folder of runs. It is safe for concurrent use.
type Store struct {
	root *os.Root

	mu   sync.Mutex
	runs map[string]known // by path
}

// known is what was read of a run, and what its files looked like then.
type known struct {
	looks [2]look
	run   Run
}

// look tells one state of a file from another, as far as its folder shows it.
type look struct {
	size    int64
	changed time.Time
}

// Run is what the store says of one run.
type Run struct {
	Path string // below the store, with slashes
	Test harness.Test
	// State is the verdict (valid, invalid or unknown), or going, unfinished or unjudged.
	State string
	// Result is empty where there is no verdict.
	Result harness.Result
}

// States of a run without a verdict.
const (
	Going      = "going"
	Unfinished = "unfinished" // the harness died
	Unjudged   = "unjudged"
)

// States are all that a run can be in, as people look for them.
var States = []string{"invalid", "unknown", "valid", Going, Unfinished, Unjudged}

// Open opens a store. The caller closes it.
func Open(dir string) (*Store, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	return &Store{root: root, runs: map[string]known{}}, nil
}

// Close closes the store.
func (s *Store) Close() error { return s.root.Close() }

// Runs returns all runs, the latest first.
func (s *Store) Runs() ([]Run, error) {
	var all []Run
	seen := map[string]bool{}
	err := fs.WalkDir(s.root.FS(), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return nil // it went meanwhile, or is no folder; links are not followed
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
	s.forget(seen)
	slices.SortStableFunc(all, func(a, b Run) int {
		return cmp.Or(b.Test.Started.Compare(a.Test.Started), cmp.Compare(a.Path, b.Path))
	})
	return all, err
}

// forget drops what is known of runs that are gone.
func (s *Store) forget(seen map[string]bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.runs, func(name string, _ known) bool { return !seen[name] })
}

// Run returns the run in a folder of the store. The error is fs.ErrNotExist where none is.
func (s *Store) Run(name string) (Run, error) {
	if !fs.ValidPath(name) {
		return Run{}, fs.ErrNotExist
	}
	looks := [2]look{s.look(name + "/test.json"), s.look(name + "/result.json")}
	if looks[0].size == 0 {
		return Run{}, fs.ErrNotExist
	}
	s.mu.Lock()
	k, ok := s.runs[name]
	s.mu.Unlock()
	if !ok || k.looks != looks {
		run, err := s.read(name)
		if err != nil {
			return Run{}, err
		}
		k = known{looks, run}
		s.mu.Lock()
		s.runs[name] = k
		s.mu.Unlock()
	}
	if k.run.State == "" {
		k.run.State = s.unjudged(k.run)
	}
	return k.run, nil
}

func (s *Store) look(name string) look {
	info, err := s.root.Stat(name)
	if err != nil || !info.Mode().IsRegular() {
		return look{}
	}
	return look{info.Size(), info.ModTime()}
}

// read reads what is in the two files; State is empty where there is no verdict.
func (s *Store) read(name string) (Run, error) {
	r := Run{Path: name}
	if err := s.readJSON(name+"/test.json", &r.Test); err != nil {
		return r, err
	}
	if r.Test.Workload == "" {
		return r, fs.ErrNotExist // another program's test.json
	}
	if err := s.readJSON(name+"/result.json", &r.Result); err == nil && slices.Contains(States[:3], r.Result.Verdict) {
		r.State = r.Result.Verdict
	}
	return r, nil
}

func (s *Store) readJSON(name string, v any) error {
	text, err := s.readFile(name, fileBytesMax)
	return cmp.Or(err, json.Unmarshal(text, v))
}

// readFile reads a file of the store, up to a limit in bytes.
func (s *Store) readFile(name string, limit int64) ([]byte, error) {
	file, err := s.root.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, limit))
}

// unjudged is the state of a run without a verdict. One that is not over goes on as long as its process does or,
// where nobody knows that, its history grows.
func (s *Store) unjudged(r Run) string {
	gone := owner.Gone(r.Test.Owner)
	switch {
	case !r.Test.Ended.IsZero():
		return Unjudged
	case gone == nil:
		return Unfinished
	case errors.Is(gone, owner.ErrRuns):
		return Going
	case time.Since(s.look(s.history(r.Path)).changed) < silentAfter:
		return Going
	default:
		return Unfinished
	}
}

// history is the path of a run's history, packed or not.
func (s *Store) history(run string) string {
	plain := path.Join(run, "history.jsonl")
	if s.look(plain+".zst").size > 0 {
		return plain + ".zst"
	}
	return plain
}

// File is one file of a run.
type File struct {
	Name string // below the run's folder, with slashes
	Size int64  // bytes
}

// filesMax bounds the files that are listed of one run.
const filesMax = 500

// Files lists the files of a run by name.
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
