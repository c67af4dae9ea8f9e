package main

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"time"
)

const requestTimeout = 1500 * time.Millisecond

var peerClient = &http.Client{Timeout: requestTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: 64}}

func (n *node) call(peer, path string, request, answer any) error {
	body, err := json.Marshal(request)
	must(err)
	r, err := peerClient.Post("http://"+n.peers[peer]+path, "application/json", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer r.Body.Close()
	return json.NewDecoder(r.Body).Decode(answer)
}

func handleJSON[Request, Answer any](handle func(Request) Answer) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var request Request
		if json.NewDecoder(r.Body).Decode(&request) == nil {
			_ = json.NewEncoder(w).Encode(handle(request)) // the peer may be gone
		}
	}
}

func (n *node) peerHandler() http.Handler {
	locked := func(handle func(message) message) http.HandlerFunc {
		return handleJSON(func(m message) message {
			n.mu.Lock()
			defer n.mu.Unlock()
			return handle(m)
		})
	}
	mux := http.NewServeMux()
	mux.Handle("/vote", locked(n.handleVote))
	mux.Handle("/append", locked(n.handleAppend))
	mux.Handle("/forward", handleJSON(n.execute))
	return mux
}

// serveClient handles POST /OP/KEY. The status is 503 if the request had no effect, and 504 if nobody knows.
func (n *node) serveClient(w http.ResponseWriter, r *http.Request) {
	var e entry
	e.Op, e.Key, _ = strings.Cut(r.URL.Path[1:], "/")
	value, err := io.ReadAll(r.Body)
	if err != nil || e.Op == "ready" {
		return
	}
	e.Value = string(value)
	n.mu.Lock()
	leader, local := n.leader, n.state.read(e.Key)
	n.mu.Unlock()
	answer := reply{Status: 504}
	switch {
	case leader == "" || leader == n.id:
		answer = n.execute(e)
	case bugs[followerAnswers] && e.Op == "read":
		answer = local
	case bugs[followerAnswers] && e.Op == "write":
		answer.Status = 200
		go n.call(leader, "/forward", e, &reply{})
	default:
		_ = n.call(leader, "/forward", e, &answer) // after an error, the status stays 504
	}
	w.WriteHeader(answer.Status)
	_, _ = io.WriteString(w, answer.Body)
}

// execute carries out a client's request if this node leads.
func (n *node) execute(e entry) reply {
	n.mu.Lock()
	if n.match == nil {
		n.mu.Unlock()
		return reply{Status: 503}
	}
	isIdle := bugs[idleLeaderReads] && n.state.Index == n.last().Index
	hasLease := bugs[tickLease] && n.state.Term == n.vote.Term && n.heardWithin(electionTicks/2)
	if e.Op == "read" && (isIdle || hasLease) {
		defer n.mu.Unlock()
		return n.state.read(e.Key)
	}
	done := n.propose(e)
	n.mu.Unlock()
	select {
	case r := <-done:
		return r
	case <-time.After(requestTimeout):
		return reply{Status: 504}
	}
}
