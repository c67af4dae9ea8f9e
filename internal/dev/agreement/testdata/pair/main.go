// Command pair is a store of registers with a primary, n1, and a backup. The primary syncs each write to its log. The
// backup forwards requests, and copies the log into its memory. The store is correct unless -failure is set.
package main

import (
	"bytes"
	"flag"
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"time"
)

var (
	id       = flag.String("id", "", "the node's name")
	clients  = flag.String("clients", "", "the address to listen on for clients")
	peers    = flag.String("peers", "", "the address to listen on for the backup")
	primary  = flag.String("primary", "", "the primary's address")
	data     = flag.String("data", "", "the data folder")
	failure  = flag.String("failure", "", "the way to fail")
	exitMark = flag.String("exit-mark", "", "the file that records the one exit")
)

type store struct {
	restarted bool

	mu       sync.Mutex
	file     *os.File
	entries  []byte // each is "\nKEY VALUE;"
	requests int
	writes   int
}

func main() {
	flag.Parse()
	check(os.MkdirAll(*data, 0o755))
	s := &store{restarted: !mark(filepath.Join(*data, "started"))}
	http.HandleFunc("GET /state", func(w http.ResponseWriter, _ *http.Request) {
		entries := s.snapshot()
		fmt.Fprintf(w, `{"index": %d, "hash": %d}`, len(entries), crc32.ChecksumIEEE(entries))
	})
	if *id == "n1" {
		s.startPrimary()
	} else {
		s.startBackup()
	}
	go func() { check(http.ListenAndServe(*peers, nil)) }()
	check(http.ListenAndServe(*clients, nil))
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// mark creates a file durably, and reports whether it is new.
func mark(path string) bool {
	if _, err := os.Stat(path); err == nil {
		return false
	}
	check(os.WriteFile(path, nil, 0o644))
	dir, err := os.Open(filepath.Dir(path))
	check(err)
	defer dir.Close()
	check(dir.Sync())
	return true
}

func (s *store) snapshot() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.entries
}

func (s *store) startPrimary() {
	path := filepath.Join(*data, "log")
	mark(path)
	entries, err := os.ReadFile(path)
	check(err)
	if *failure != "violation" {
		s.entries = entries[:bytes.LastIndexByte(entries, ';')+1]
	}
	s.file, err = os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	check(err)
	check(s.file.Truncate(int64(len(s.entries))))
	check(s.file.Sync())
	http.Handle("/keys/{key}", s)
	http.HandleFunc("GET /log", func(w http.ResponseWriter, _ *http.Request) { w.Write(s.snapshot()) })
}

func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	time.Sleep(100 * time.Millisecond) // so that clients at full speed cost little, and overlap
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests++
	prefix := []byte("\n" + r.PathValue("key") + " ")
	latest := bytes.LastIndex(s.entries, prefix)
	isWrite := r.Method == http.MethodPut
	// Reads and writes take turns separately. Otherwise a starved store could refuse every write by chance.
	turn := s.requests - s.writes
	if isWrite {
		s.writes++
		turn = s.writes
	}
	switch {
	case err != nil, *failure == "starved" && turn%13 != 0, *failure == "read-only" && s.restarted && isWrite:
		w.WriteHeader(http.StatusServiceUnavailable)
	case isWrite:
		s.append(fmt.Appendf(prefix, "%s;", value))
	case latest < 0:
		w.WriteHeader(http.StatusNotFound)
	default:
		value, _, _ = bytes.Cut(s.entries[latest+len(prefix):], []byte(";"))
		w.Write(value)
	}
}

func (s *store) append(entry []byte) {
	if *failure == "full-host-disk" {
		fillDisk()
	}
	_, err := s.file.Write(entry)
	check(err)
	check(s.file.Sync())
	s.entries = append(s.entries, entry...)
}

// fillDisk appends more than the test's disk holds. A busy machine may get to only one write, or need several lives for it.
func fillDisk() {
	file, err := os.OpenFile(filepath.Join(*data, "ballast"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	check(err)
	defer file.Close()
	mebibyte := make([]byte, 1<<20)
	for range 256 {
		_, err := file.Write(mebibyte)
		check(err)
	}
}

func (s *store) startBackup() {
	if *failure == "never-restarts" && s.restarted {
		log.Fatal("the data folder has an unknown format")
	}
	http.Handle("/keys/", httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: *primary}))
	go func() {
		for ; ; time.Sleep(200 * time.Millisecond) {
			if entries := fetchLog(); len(entries) > 0 {
				s.install(entries)
			}
		}
	}()
}

// fetchLog returns the primary's log, or nil if that does not answer.
func fetchLog() []byte {
	client := http.Client{Timeout: 2 * time.Second}
	response, err := client.Get("http://" + *primary + "/log")
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	entries, err := io.ReadAll(response.Body)
	if err != nil {
		return nil
	}
	return entries
}

func (s *store) install(entries []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case *failure == "deadlocked-replica":
		s.snapshot()
	case *failure == "exits-once" && mark(*exitMark):
		log.Fatal("an invariant is broken")
	}
	s.entries = entries
}
