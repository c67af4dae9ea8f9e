// Command quorum is a small leaderless register store, the system under test in docs/dev/extending.md. Every node
// holds a copy of each register. The node that receives a request coordinates it with a majority of the copies.
//
// The algorithm is from Attiya, Bar-Noy and Dolev, "Sharing memory robustly in message-passing systems",
// Journal of the ACM 42, 1995, extended to several writers by Lynch and Shvartsman, 1997.
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// valueBytesMax limits the size of a value, and answerWithin limits how long a node waits for answers from a
// majority.
const (
	valueBytesMax = 1 << 16
	answerWithin  = time.Second
)

func main() {
	id := flag.String("id", "", "name of this node")
	peerListen := flag.String("peer-listen", "", "host:port for the other nodes")
	clientListen := flag.String("client-listen", "", "host:port for clients")
	peers := flag.String("peers", "", "host:port of every node, this one too, separated by commas")
	data := flag.String("data", "", "file that holds the copies")
	flag.Parse()
	copies, err := open(*data)
	if err != nil {
		log.Fatal(err)
	}
	n := node{id: *id, peers: strings.Split(*peers, ","), copies: copies}
	go func() { log.Fatal(http.ListenAndServe(*peerListen, n.forPeers())) }()
	log.Fatal(http.ListenAndServe(*clientListen, n.forClients()))
}

// node is one server.
type node struct {
	id     string
	peers  []string // host:port
	copies *copies
}

// forPeers returns the handler through which other nodes read and update this node's copies of the registers.
func (n node) forPeers() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{key}", func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewEncoder(w).Encode(n.copies.get(r.PathValue("key")))
	})
	mux.HandleFunc("PUT /{key}", func(w http.ResponseWriter, r *http.Request) {
		var c stored
		err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 2*valueBytesMax)).Decode(&c)
		if err == nil {
			err = n.copies.put(r.PathValue("key"), c)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	return mux
}

// forClients returns the handler for clients' reads and writes.
//
// A write that returns an error may still take effect. The value may have reached a minority of the nodes,
// and a later read may spread it to a majority.
func (n node) forClients() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /ready", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("GET /registers/{key}", func(w http.ResponseWriter, r *http.Request) {
		newest, err := n.read(r.Context(), r.PathValue("key"))
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_, _ = io.WriteString(w, newest.Value)
	})
	mux.HandleFunc("PUT /registers/{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(http.MaxBytesReader(w, r.Body, valueBytesMax))
		if err == nil {
			err = n.write(r.Context(), r.PathValue("key"), string(value))
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
	return mux
}

// read returns the newest copy among a majority. It first writes that copy back to a majority, so that no later
// read can return an older one.
func (n node) read(ctx context.Context, key string) (stored, error) {
	newest, err := n.newest(ctx, key)
	if err != nil {
		return stored{}, err
	}
	return newest, n.store(ctx, key, newest)
}

// write sets a register in two rounds. It first asks a majority of the nodes for their copies, to learn the
// highest version counter. It then stores the value on a majority, with a higher counter.
func (n node) write(ctx context.Context, key, value string) error {
	newest, err := n.newest(ctx, key)
	if err != nil {
		return err
	}
	return n.store(ctx, key, stored{Counter: newest.Counter + 1, Writer: n.id + " " + rand.Text(), Value: value})
}

func (n node) newest(ctx context.Context, key string) (newest stored, err error) {
	answers, err := n.majority(ctx, http.MethodGet, key, "")
	for _, text := range answers {
		var c stored
		if err := json.Unmarshal(text, &c); err != nil {
			return stored{}, err
		}
		if newest.olderThan(c) {
			newest = c
		}
	}
	return newest, err
}

func (n node) store(ctx context.Context, key string, c stored) error {
	text, err := json.Marshal(c)
	if err == nil {
		_, err = n.majority(ctx, http.MethodPut, key, string(text))
	}
	return err
}

// majority sends a request to all nodes concurrently. It returns their answers as soon as a majority has
// answered.
func (n node) majority(ctx context.Context, method, key, body string) ([][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	type answer struct {
		text []byte
		err  error
	}
	came := make(chan answer, len(n.peers))
	for _, peer := range n.peers {
		go func() {
			text, err := ask(ctx, method, "http://"+peer+"/"+url.PathEscape(key), body)
			came <- answer{text, err}
		}()
	}
	var answers [][]byte
	var failures []error
	for range n.peers {
		a := <-came
		if a.err != nil {
			failures = append(failures, a.err)
			continue
		}
		answers = append(answers, a.text)
		if len(answers) > len(n.peers)/2 {
			time.AfterFunc(answerWithin, cancel) // let the remaining requests finish
			return answers, nil
		}
	}
	cancel()
	return nil, fmt.Errorf("no majority answered: %w", errors.Join(failures...))
}

func ask(ctx context.Context, method, url, body string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, 2*valueBytesMax))
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", resp.Status, text)
	}
	return text, err
}
