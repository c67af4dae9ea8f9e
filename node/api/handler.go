package api

import (
	"context"
	"crypto/subtle"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// Store is the backend of a Handler: one node of the key-value store, which carries out the requests.
type Store interface {
	// Do assigns the request an ID, submits it, and waits for the reply or for ctx to end.
	Do(ctx context.Context, r replica.Request) replica.Reply
	// Status returns the node's status. The second result is false once the node has stopped.
	Status() (replica.Status, bool)
	// ClientAddr returns a server's address for clients, or "" if it is unknown.
	ClientAddr(id raft.ID) string
	// Refusal explains why a peer refuses connections from this node, or returns "" if the peer gave no
	// reason. A reason always means that either the peer or this node has lost disk data.
	Refusal(id raft.ID) string
}

// clusterMember is a [Store] that knows the ID of its cluster.
type clusterMember interface {
	ClusterID() string
}

// Handler serves one node's store over HTTP:
//
//	GET    /kv/{key}            reads a key; ?consistency=linearizable (default), lease or stale
//	PUT    /kv/{key}            stores the body; with ?lease=10s the key expires after 10 s
//	DELETE /kv/{key}
//	POST   /kv/{key}/cas        {"expect": "old" or null, "value": "new"}
//	POST   /kv/{key}/append     appends the body to the value
//	POST   /kv/{key}/increment  {"by": 5}; an empty body adds 1
//	POST   /kv/{key}/renew      {"revision": 7} restarts the lease if the key still has that revision
//	GET    /kv                  reads a range; ?prefix=, or ?from= and &to=; &limit=
//	GET    /watch               streams changes; ?key=, ?prefix=, or ?from= and &to=; &after=
//	POST   /txn                 {"compares": […], "then": […], "else": […]}
//	GET    /members             lists the cluster's servers, as this node knows them
//	POST   /members             {"id": "n4", "address": "host:7004"}
//	DELETE /members/{id}
//	POST   /leader              {"to": "n2"} transfers the leadership; with no body, the leader chooses
//	GET    /status, /healthz, /metrics
//
// A key is one escaped path segment. With ?forward=true a follower passes the request on to the leader. The
// headers Senkei-Client and Senkei-Seq make a write take effect at most once, however often it is sent (see
// kv.Command). The body of every error response is an Error in JSON. docs/raft/api.md has the details.
type Handler struct {
	store       Store
	options     HandlerOptions
	connections *connectionTable
	uploads     *semaphore.Weighted // limits the request bodies that are arriving
	bodies      *quota              // limits the request bodies in progress
	writes      *quota              // limits the commands that the store is working on
	replies     *quota              // limits the replies that clients have not read
	watches     *semaphore.Weighted
	backlog     *backlog

	copying, encoding throttle     // of large request bodies, and of large replies
	slowUploads       atomic.Int64 // counts the uploads that have failed with errSlowUpload
}

// HandlerOptions configures a Handler.
type HandlerOptions struct {
	Metrics http.Handler // served under /metrics
	// Token, if not empty, is required as "Authorization: Bearer TOKEN" on every route except /healthz.
	Token   string
	Version string // of the program; shown in /status
}

// NewHandler returns a Handler that serves the given store over HTTP.
func NewHandler(store Store, options HandlerOptions) *Handler {
	// A watch is never evicted for a new connection, so watches get at most half of the connections.
	connections := connectionsMax(openFilesMax())
	watches := min(limits.WatchesMax, connections/2)

	return &Handler{
		store:       store,
		options:     options,
		connections: newConnectionTable(connections),
		uploads:     semaphore.NewWeighted(limits.UploadsBytesMax),
		bodies:      newQuota(limits.BodiesBytesMax, limits.QueuedRequestsMax),
		writes:      newQuota(limits.WritesBytesMax, limits.QueuedRequestsMax),
		replies:     newQuota(limits.RepliesBytesMax, limits.QueuedRepliesMax),
		watches:     semaphore.NewWeighted(int64(watches)),
		backlog:     newBacklog(limits.BacklogBytesMax, transferGrace),
		copying:     newThrottle(),
		encoding:    newThrottle(),
	}
}

// NewServer returns an HTTP server for the handler, with limits that protect against slow or hostile clients. A header
// must arrive within 5 s and fit into limits.HeaderBytesMax. The body must arrive within 30 s. Writing the response, or
// one line of a watch, may take 60 s. The server speaks only HTTP/1.1, even on a TLS listener. It keeps at most
// limits.ClientConnectionsMax connections open.
func NewServer(h *Handler, log *slog.Logger) *http.Server {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	return &http.Server{
		Handler:           h,
		ConnContext:       h.connections.accept,
		ConnState:         h.connections.observe,
		Protocols:         protocols,
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       30 * time.Second,
		WriteTimeout:      60 * time.Second,
		IdleTimeout:       5 * time.Minute,
		MaxHeaderBytes:    limits.HeaderBytesMax,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	conn := connectionOf(r)
	conn.markIdle()

	path := r.URL.EscapedPath()
	switch {
	case conn.refused:
		w.Header().Set("Connection", "close")
		writeError(w, refuse(replica.Overloaded, "all %d connections of this node are in use", h.connections.limit))
	case path != "/healthz" && !h.authorized(r):
		w.Header().Set("WWW-Authenticate", "Bearer")
		writeError(w, refuse(Unauthorized, "the header Authorization must be Bearer and the token of this cluster"))
	case path == "/status" || path == "/healthz" || path == "/metrics":
		h.serveNodeInfo(w, r, path)
	case path == "/members" && r.Method == http.MethodGet:
		h.serveMembers(w)
	case path == "/watch":
		h.serveWatch(w, r)
	default:
		h.serveRequest(w, r, path)
	}
}

func (h *Handler) authorized(r *http.Request) bool {
	if h.options.Token == "" {
		return true
	}
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	return strings.EqualFold(scheme, "Bearer") &&
		subtle.ConstantTimeCompare([]byte(token), []byte(h.options.Token)) == 1
}

// serveNodeInfo serves /status, /healthz and /metrics.
func (h *Handler) serveNodeInfo(w http.ResponseWriter, r *http.Request, path string) {
	switch {
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		w.Header().Set("Allow", "GET, HEAD")
		writeError(w, refuse(UnknownMethod, "%s can only be read", path))
	case path == "/status":
		h.serveStatus(w)
	case path == "/healthz":
		h.serveHealth(w)
	default:
		h.options.Metrics.ServeHTTP(w, r)
	}
}

// serveRequest serves a request that the store answers with one reply.
func (h *Handler) serveRequest(w http.ResponseWriter, r *http.Request, path string) {
	req, reply, refusal := h.execute(w, r, path)
	switch {
	case refusal != nil:
		if refusal.Code == replica.Overloaded {
			w.Header().Set("Connection", "close") // otherwise net/http would first wait for the rest of the body
		}
		writeError(w, refusal)
	case reply.Err != nil:
		writeError(w, h.toError(req, reply))
	case req.Read != nil && !req.Read.Query.Range && !reply.Result.Found:
		missing := refuse(NotFound, "the key does not exist")
		missing.Consistency = consistencyLabel(req.Read.Consistency)
		writeError(w, missing)
	case replyBytes(&reply.Result) > limits.SmallBodyBytesMax:
		h.writeLargeReply(r.Context(), w, req, reply)
	default:
		h.writeReply(w, req, reply)
	}
}

// execute parses an HTTP request and submits it to the store. It releases the body's reservation before it returns,
// so that a client that does not read its reply holds up no writes.
func (h *Handler) execute(w http.ResponseWriter, r *http.Request, path string) (
	replica.Request, replica.Reply, *Error) {
	deadline := time.Now().Add(queueTimeout)
	if r.ContentLength < 0 || r.ContentLength > limits.SmallBodyBytesMax {
		body := &upload{
			ReadCloser: r.Body, handler: h, ctx: r.Context(), deadline: deadline,
			control: http.NewResponseController(w),
		}
		defer body.release()
		r = new(*r) // a handler must not modify its request
		r.Body = body
	}

	req, refusal := parseRequest(r, path)
	if refusal == nil && req.Change != nil {
		refusal = h.checkAddressUnused(*req.Change)
	}
	if refusal != nil {
		return req, replica.Reply{}, refusal
	}

	conn := connectionOf(r)
	conn.markBusy()
	defer conn.markIdle()
	return req, h.submit(r.Context(), req, deadline), nil
}

// toError converts a failed reply to the error that the client receives.
func (h *Handler) toError(req replica.Request, reply replica.Reply) *Error {
	failure := reply.Err
	e := &Error{
		Code: failure.Code, Message: explain(failure), Definite: failure.Definite,
		Leader: failure.Leader, LeaderAddress: h.address(failure.Leader),
	}
	if failure.Code == replica.NoLiveMajority && req.Change != nil {
		e.Message = explainNoLiveMajority(*req.Change, reply.Configuration)
	}
	if isStoreResult(failure.Code) && req.Command.Txn != nil {
		op := reply.Result.FailedOp
		e.Operation = &op
		e.Message = "an operation of the transaction cannot be done, so none was: " + e.Message
	}
	return e
}

func (h *Handler) address(id raft.ID) string {
	if id == raft.None {
		return ""
	}
	return h.store.ClientAddr(id)
}
