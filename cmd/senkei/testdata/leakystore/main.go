// Leakystore is a store of registers on one node, for the tests of credentials. It repeats all that it is given in its
// log, its files and its errors. A restart corrupts all its values, so that its runs fail and keep their evidence.
package main

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"sync"
)

func main() {
	address, configPath := os.Args[1], os.Args[2]
	config, err := os.ReadFile(configPath)
	check(err)
	given, err := os.ReadFile("given.conf")
	check(err)

	settings := fmt.Sprintf("%q %q %q %q", os.Args, os.Environ(), config, given)
	log.Print("1 node starts with ", settings)
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	_, err = io.WriteString(packer, settings)
	check(err)
	check(packer.Close())
	check(os.WriteFile("settings", []byte(settings), 0o644))
	check(os.WriteFile("snapshot", packed.Bytes(), 0o644))

	_, err = os.Stat("journal")
	s := &store{values: map[string][]byte{}, hasRestarted: err == nil}
	check(os.WriteFile("journal", []byte("term 1\n"), 0o644))
	check(http.ListenAndServe(address, s))
}

type store struct {
	hasRestarted bool

	mu       sync.Mutex
	values   map[string][]byte
	requests int
}

func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	request := fmt.Sprintf("%s %s %s %s", r.Method, r.URL, r.Header, body)
	log.Print(request)

	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests++
	value, found := s.values[r.URL.Path]
	switch {
	case r.URL.Path == "/login":
	case s.requests%10 == 0:
		http.Error(w, "refused "+request, http.StatusServiceUnavailable)
	case r.Method == http.MethodPut:
		s.values[r.URL.Path] = body
	case s.hasRestarted:
		_, _ = io.WriteString(w, "-1")
	case found:
		_, _ = w.Write(value)
	default:
		http.NotFound(w, r)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
