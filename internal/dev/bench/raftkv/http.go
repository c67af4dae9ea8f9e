package main

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/hashicorp/raft"
)

const (
	enqueueTimeout = time.Second
	maxValueBytes  = 1 << 20
)

// newHandler returns the HTTP interface. Only the leader serves keys.
//
//	GET  /kv/KEY                 read a key
//	PUT  /kv/KEY                 write the body
//	POST /kv/KEY?expect=OLD      write the body if the key holds OLD
//	GET  /status                 the leader and the term, as this server knows them
//	GET  /hash                   the applied index, and the checksum at that index
//	GET  /members                the latest configuration that this server knows
//	POST /transfer/ID?address=A  hand the leadership to a server
//	POST /snapshot               take a snapshot
//	POST /remove/ID              remove a server
//	POST /add/ID?address=A       add a voter
func newHandler(node *raft.Raft, state *store) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /kv/{key}", propose(node, "get"))
	mux.Handle("PUT /kv/{key}", propose(node, "put"))
	mux.Handle("POST /kv/{key}", propose(node, "cas"))
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		_, leader := node.LeaderWithID()
		reply(w, map[string]any{"leader": leader, "term": currentTerm(node)})
	})
	mux.HandleFunc("GET /hash", func(w http.ResponseWriter, _ *http.Request) { reply(w, state.position()) })
	mux.HandleFunc("GET /members", func(w http.ResponseWriter, _ *http.Request) {
		reply(w, node.GetConfiguration().Configuration())
	})
	mux.HandleFunc("POST /transfer/{id}", func(w http.ResponseWriter, r *http.Request) {
		address := raft.ServerAddress(r.URL.Query().Get("address"))
		await(w, node.LeadershipTransferToServer(raft.ServerID(r.PathValue("id")), address))
	})
	mux.HandleFunc("POST /snapshot", func(w http.ResponseWriter, _ *http.Request) { await(w, node.Snapshot()) })
	mux.HandleFunc("POST /remove/{id}", func(w http.ResponseWriter, r *http.Request) {
		await(w, node.RemoveServer(raft.ServerID(r.PathValue("id")), 0, enqueueTimeout))
	})
	mux.HandleFunc("POST /add/{id}", func(w http.ResponseWriter, r *http.Request) {
		address := raft.ServerAddress(r.URL.Query().Get("address"))
		await(w, node.AddVoter(raft.ServerID(r.PathValue("id")), address, 0, enqueueTimeout))
	})
	return mux
}

// currentTerm also works with the versions of the library that lack Raft.CurrentTerm.
func currentTerm(node *raft.Raft) uint64 {
	if newer, ok := any(node).(interface{ CurrentTerm() uint64 }); ok {
		return newer.CurrentTerm()
	}
	term, _ := strconv.ParseUint(node.Stats()["term"], 10, 64) // it is always a number
	return term
}

// await answers when the future has completed.
func await(w http.ResponseWriter, future raft.Future) {
	switch err := future.Error(); {
	case errors.Is(err, raft.ErrNotLeader):
		http.Error(w, err.Error(), http.StatusMisdirectedRequest)
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	}
}

// propose returns a handler that appends a command to the log, and answers with its result.
func propose(node *raft.Raft, op string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxValueBytes))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		c := command{Op: op, Key: r.PathValue("key"), Value: string(value), Expect: r.URL.Query().Get("expect")}
		data, _ := json.Marshal(c) // strings always have a JSON form
		future := node.Apply(data, enqueueTimeout)
		switch err := future.Error(); {
		case err == nil:
			reply(w, future.Response())
		case errors.Is(err, raft.ErrNotLeader): // the command is in no log
			http.Error(w, err.Error(), http.StatusMisdirectedRequest)
		default:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	}
}

func reply(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v) // the client has hung up
}
