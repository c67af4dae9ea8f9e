package host

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"senkei/history"
	"senkei/machine"
	"senkei/machine/internal/strictjson"
)

// This file holds the server's HTTP interface. The routes, JSON fields and status codes for clients are
// documented in docs/raft/simulate-node.md. They must not change, because the YAML files in which users describe their
// systems depend on them. Peers use POST /message; see peers.send.

const (
	requestTimeout = 10 * time.Second // how long a client waits for the node
	bytesMax       = 64 << 20         // size limit of a request body
)

// messageChecker is an optional interface for a node that cannot accept arbitrary bytes as a message, for
// example because it requires valid JSON. CheckMessage may be called concurrently with the node's Step
// method.
type messageChecker interface {
	CheckMessage(data []byte) error
}

func (h *host) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST /message", h.serveMessage)
	mux.HandleFunc("POST /{$}", h.serveRequest)
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		writeJSON(w, http.StatusOK, h.state.body())
	})
	return http.NewCrossOriginProtection().Handler(mux)
}

// serveMessage delivers a peer's message to the node.
func (h *host) serveMessage(w http.ResponseWriter, r *http.Request) {
	from := r.URL.Query().Get("from")
	if from == h.options.ID || !slices.Contains(h.options.Members, from) {
		http.Error(w, fmt.Sprintf("from=%.40q is not another node", from), http.StatusBadRequest)
		return
	}
	data, ok := readBody(w, r)
	if !ok {
		return
	}
	if checker, ok := h.node.(messageChecker); ok {
		if err := checker.CheckMessage(data); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
	}
	h.deliver(r.Context(), machine.Message{From: from, Data: data})
}

// serveRequest delivers a client's operation to the node, and waits for the reply.
func (h *host) serveRequest(w http.ResponseWriter, r *http.Request) {
	body, ok := readBody(w, r)
	if !ok {
		return
	}
	in, err := parseRequest(body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	id, answer := h.clients.register()
	defer h.clients.unregister(id)
	if !h.deliver(ctx, machine.Request{ID: id, Input: in}) {
		respond(w, machine.Reply{Refused: "the node is too busy"})
		return
	}
	select {
	case a := <-answer:
		respond(w, a)
	case <-ctx.Done():
		respond(w, machine.Reply{Unknown: fmt.Sprintf("no reply within %v", requestTimeout)})
	}
}

// readBody returns the body of a request. If it cannot read the body, it sends an error response and returns false.
func readBody(w http.ResponseWriter, r *http.Request) ([]byte, bool) {
	if r.ContentLength <= bytesMax {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, bytesMax))
		if err == nil {
			return body, true
		}
		if _, tooLarge := errors.AsType[*http.MaxBytesError](err); !tooLarge {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return nil, false
		}
	}
	http.Error(w, fmt.Sprintf("the body is larger than %d MB", bytesMax>>20), http.StatusRequestEntityTooLarge)
	return nil, false
}

// keyedFuncs lists the operations that require a key.
var keyedFuncs = []history.Func{history.Read, history.Write, history.CAS, history.Delete, machine.Leave, machine.Join}

// parseRequest decodes a client's operation. It rejects any request that a node could misinterpret,
// such as a write whose value field is missing or misspelled.
func parseRequest(body []byte) (history.Input, error) {
	var q struct {
		F      history.Func                    `json:"f"`
		Key    *string                         `json:"key"`
		Value  strictjson.Field[history.Value] `json:"value"`
		Expect history.Value                   `json:"expect"`
	}
	if err := strictjson.Unmarshal(body, &q); err != nil {
		return history.Input{}, fmt.Errorf(`%w; a request looks like {"f": "write", "key": "x", "value": 5}`, err)
	}
	known := slices.Contains(keyedFuncs, q.F) || slices.Contains(history.Funcs(), q.F)
	needsValue := q.F == history.Write || q.F == history.CAS
	switch {
	case !known:
		return history.Input{}, fmt.Errorf(`"f" must be an operation such as read, write or cas, not %.40q`, q.F)
	case q.Key == nil && slices.Contains(keyedFuncs, q.F):
		return history.Input{}, fmt.Errorf(`%s needs a "key"`, q.F)
	case !q.Value.Present && needsValue:
		return history.Input{}, fmt.Errorf(`%s needs a "value"`, q.F)
	}
	in := history.Input{F: q.F, Value: q.Value.Value, Expect: q.Expect}
	if q.Key != nil {
		in.Key = *q.Key
	}
	return in, nil
}

// responseBody is the body of a response to a client.
type responseBody struct {
	Value    *history.Value `json:"value,omitempty"`
	Swapped  bool           `json:"swapped,omitempty"`
	Revision uint64         `json:"revision,omitempty"`
	Refused  string         `json:"refused,omitempty"`
	Leader   string         `json:"leader,omitempty"`
	Unknown  string         `json:"unknown,omitempty"`
}

// respond sends the node's reply to a client. The HTTP status is 200 for success, 503 if the operation had no effect,
// and 504 if its outcome is unknown.
func respond(w http.ResponseWriter, r machine.Reply) {
	a := responseBody{
		Swapped: r.Output.Swapped, Revision: r.Output.Revision, Refused: r.Refused, Leader: r.Leader,
		Unknown: r.Unknown,
	}
	if r.Output.Value != "" {
		a.Value = &r.Output.Value
	}
	status := http.StatusOK
	switch {
	case r.Refused != "":
		status = http.StatusServiceUnavailable
	case r.Unknown != "":
		status = http.StatusGatewayTimeout
	}
	writeJSON(w, status, a)
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // on error the client is gone, and will retry or give up
}

// clients tracks the requests that await a reply.
type clients struct {
	mu      sync.Mutex
	lastID  uint64
	waiting map[uint64]chan machine.Reply
}

func newClients() *clients { return &clients{waiting: map[uint64]chan machine.Reply{}} }

func (c *clients) register() (uint64, <-chan machine.Reply) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastID++
	answer := make(chan machine.Reply, 1)
	c.waiting[c.lastID] = answer
	return c.lastID, answer
}

func (c *clients) unregister(id uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.waiting, id)
}

func (c *clients) reply(r machine.Reply) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if answer := c.waiting[r.ID]; answer != nil {
		answer <- r
		delete(c.waiting, r.ID)
	}
}
