// Gostore is a key-value store on one node, with one bug left in on purpose. The guide finds the bug, explains it and
// fixes it: see docs/guide/diagnose.md.
//
// It answers GET /KEY and PUT /KEY over HTTP. It serves reads from memory, and appends each write to the file "wal",
// from which it recovers after a crash.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

// A record is one write, as a line of the file holds it.
type record struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

type store struct {
	mu     sync.Mutex
	values map[string]string
	file   *os.File
}

// open recovers the store from its file in dir, or creates that file.
func open(dir string) *store {
	file, err := os.OpenFile(filepath.Join(dir, "wal"), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	check(err)

	// A new file survives a power cut only if its folder is synced.
	folder, err := os.Open(dir)
	check(err)
	check(folder.Sync())
	check(folder.Close())

	// A killed process may have left a record that is not on the disk yet, and clients are about to read it.
	check(file.Sync())

	text, err := io.ReadAll(file)
	check(err)

	s := &store{values: map[string]string{}, file: file}
	for line := range strings.Lines(string(text)) {
		var r record
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			continue // the line is empty, or a power cut has torn it
		}
		s.values[r.Key] = r.Value
	}
	log.Printf("recovered %d keys", len(s.values))
	return s
}

func (s *store) get(key string) (value string, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	value, ok = s.values[key]
	return value, ok
}

func (s *store) put(key, value string) {
	line, err := json.Marshal(record{Key: key, Value: value})
	check(err)

	s.mu.Lock()
	defer s.mu.Unlock()

	// A newline on each side keeps the record apart from what a power cut may leave of its neighbours.
	_, err = fmt.Fprintf(s.file, "\n%s\n", line)
	check(err)
	s.values[key] = value
}

func (s *store) handleGet(w http.ResponseWriter, r *http.Request) {
	value, ok := s.get(r.PathValue("key"))
	if !ok {
		http.NotFound(w, r)
		return
	}
	fmt.Fprint(w, value)
}

func (s *store) handlePut(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.put(r.PathValue("key"), string(value))
}

func main() {
	listen := flag.String("listen", "127.0.0.1:8080", "the address to serve at")
	dir := flag.String("data", ".", "the folder for the store's file")
	flag.Parse()

	s := open(*dir)
	http.HandleFunc("GET /{key}", s.handleGet)
	http.HandleFunc("PUT /{key}", s.handlePut)
	check(http.ListenAndServe(*listen, nil))
}

// check ends the process on an error. A store that cannot trust its disk must not go on serving.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
