// Command badgerkv is a key-value server on Badger, which calls DB.Sync before it acknowledges a write. "senkei-bench bugs"
// builds it in a module of its own.
package main

import (
	"errors"
	"flag"
	"io"
	"log"
	"net/http"
	"sync"

	"github.com/dgraph-io/badger/v4"
)

type server struct {
	mu sync.RWMutex // hides a write until it is synced
	db *badger.DB
}

func main() {
	address := flag.String("http", "127.0.0.1:8000", "the address on which to serve clients")
	dir := flag.String("data", "", "the data directory")
	flag.Parse()
	db, err := badger.Open(badger.DefaultOptions(*dir).WithMemTableSize(8 << 20).WithValueLogFileSize(8 << 20))
	if err != nil {
		log.Fatal(err)
	}
	s := &server{db: db}
	http.HandleFunc("GET /ready", func(http.ResponseWriter, *http.Request) {})
	http.HandleFunc("GET /kv/{key}", s.get)
	http.HandleFunc("PUT /kv/{key}", s.put)
	log.Fatal(http.ListenAndServe(*address, nil))
}

func (s *server) get(w http.ResponseWriter, r *http.Request) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	var value []byte
	err := s.db.View(func(txn *badger.Txn) error {
		item, err := txn.Get([]byte(r.PathValue("key")))
		if err == nil {
			value, err = item.ValueCopy(nil)
		}
		return err
	})
	switch {
	case errors.Is(err, badger.ErrKeyNotFound):
		http.NotFound(w, r)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	default:
		_, _ = w.Write(value) // the client has hung up
	}
}

func (s *server) put(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.db.Update(func(txn *badger.Txn) error { return txn.Set([]byte(r.PathValue("key")), value) })
	if err := errors.Join(err, s.db.Sync()); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}
