// Command memberstore is a store with a life cycle. Each node is sealed after each start, and requests need the token that
// the initialization issues. A removed node exits, and can only join again with an empty disk.
//
// The first node always leads, and keeps the members and the values in memory. The others forward all requests to it.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const key, token = "unseal-8d1f0c77", "root-5be2a941"

var (
	id      = flag.String("id", "", "the node's name")
	listen  = flag.String("listen", "", "the node's address")
	first   = flag.String("first", "", "the address of the first node")
	data    = flag.String("data", "", "the data directory")
	initial = flag.String("members", "", "the members, with commas between them")
	server  = flag.String("server", "", "the number of the server in this node's place")
	repeat  = flag.Duration("repeat", 0, "if not 0, a removal is answered with an error, and repeated after this time")

	isUnsealed, wasMember atomic.Bool
)

func main() {
	flag.Parse()

	// The disk names its server, so that one which is used by two of them shows.
	path := filepath.Join(*data, "server")
	if owner, err := os.ReadFile(path); err == nil && string(owner) != *server {
		panic("this disk belongs to server " + string(owner))
	}
	if err := writeDurably(path, *server); err != nil {
		log.Fatal(err)
	}
	log.Printf("server %s starts among %s", *server, *initial)

	var store http.Handler = httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: *first})
	if *id == "n1" {
		store = newLeader()
	}

	http.HandleFunc("POST /init", func(w http.ResponseWriter, _ *http.Request) {
		log.Print("issued ", token)
		time.Sleep(100 * time.Millisecond) // the line is out well before the answer
		fmt.Fprintf(w, `{"key": %q, "token": %q}`, key, token)
	})
	http.HandleFunc("POST /unseal/"+key, func(http.ResponseWriter, *http.Request) { isUnsealed.Store(true) })
	http.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !isUnsealed.Load():
			http.Error(w, "sealed", http.StatusServiceUnavailable)
		case r.Header.Get("X-Token") != token:
			http.Error(w, "no such token", http.StatusForbidden)
		default:
			store.ServeHTTP(w, r)
		}
	})

	go exitOnceRemoved()
	log.Fatal(http.ListenAndServe(*listen, nil))
}

func writeDurably(path, text string) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = file.WriteString(text)
	return errors.Join(err, file.Sync(), file.Close())
}

func exitOnceRemoved() {
	for range time.Tick(100 * time.Millisecond) {
		request, _ := http.NewRequest(http.MethodGet, "http://"+*first+"/members", nil)
		request.Header.Set("X-Token", token)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			continue
		}
		body, err := io.ReadAll(response.Body)
		response.Body.Close()

		isMember := strings.Contains(string(body), `"`+*id+`"`)
		if err == nil && response.StatusCode == http.StatusOK && wasMember.Swap(isMember) && !isMember {
			log.Fatal("removed")
		}
	}
}

// newLeader returns the handler of the first node.
func newLeader() http.Handler {
	var mu sync.Mutex
	members, values := map[string]bool{}, map[string][]byte{}
	for name := range strings.SplitSeq(*initial, ",") {
		members[name] = true
	}

	mux := http.NewServeMux()
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"leader": "n1"}`) })
	mux.HandleFunc("GET /members", func(w http.ResponseWriter, _ *http.Request) { json.NewEncoder(w).Encode(members) })
	mux.HandleFunc("PUT /members/{id}", func(_ http.ResponseWriter, r *http.Request) { members[r.PathValue("id")] = false })
	mux.HandleFunc("PUT /voters/{id}", func(_ http.ResponseWriter, r *http.Request) { members[r.PathValue("id")] = true })
	mux.HandleFunc("DELETE /members/{id}", func(w http.ResponseWriter, r *http.Request) {
		name := r.PathValue("id")
		delete(members, name)
		if *repeat > 0 {
			time.AfterFunc(*repeat, func() {
				mu.Lock()
				defer mu.Unlock()
				delete(members, name)
			})
			http.Error(w, "timed out", http.StatusGatewayTimeout)
		}
	})
	mux.HandleFunc("PUT /kv/{key}", func(w http.ResponseWriter, r *http.Request) {
		values[r.PathValue("key")] = []byte(r.URL.Query().Get("value"))
	})
	mux.HandleFunc("GET /kv/{key}", func(w http.ResponseWriter, r *http.Request) {
		value, ok := values[r.PathValue("key")]
		if !ok {
			w.WriteHeader(http.StatusNotFound)
		}
		w.Write(value)
	})

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		mux.ServeHTTP(w, r)
	})
}
