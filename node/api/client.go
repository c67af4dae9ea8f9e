package api

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
)

// Consistency says how fresh the answer to a read must be.
type Consistency = replica.Consistency

// These are the consistency levels of a read. Package replica documents what each level guarantees.
const (
	Linearizable = replica.Linearizable
	Lease        = replica.Lease
	Stale        = replica.Stale
)

// Options are the settings of a Client. With zero Options, the client sends each request once, to one server, without
// TLS.
type Options struct {
	// Forward asks a follower to pass requests on to the leader, instead of refusing them.
	Forward bool
	// Consistency says how fresh the answers of Get and Range must be.
	Consistency Consistency
	// Retries is the maximum number of times that a failed request is sent again. If the failed response
	// names a leader, the retry goes to that leader.
	//
	// A retried write takes effect at most once. Each write carries a sequence number within the client's
	// session, so the store recognizes a retry. This guarantee holds only as long as the store remembers the
	// session. The store may forget it if limits.SessionsMax other sessions begin between two attempts.
	Retries int
	// Token is the cluster's bearer token, or empty if it requires none.
	Token string
	// TLS configures TLS. If it is nil, the client uses plain HTTP.
	TLS *tls.Config
}

// Client talks to one node, one request at a time; concurrent calls wait for each other. Unless
// Options.Retries or a [Fallback] is set, an operation is sent exactly once. Every error is an *Error: CodeOf
// returns its cause, and Definite reports whether the operation is known to have had no effect.
type Client struct {
	home    string // host:port of the node that was passed to NewClient
	options Options

	mu      sync.Mutex
	session session
	addr    string // where requests go: home, or a leader that a failed response named
	conn    *conn  // nil if no connection is open
	buffer  []byte // reused for encoding requests

	fallback *Fallback // may be nil
}

// NewClient returns a client for the node at addr (host:port). It does not connect yet.
func NewClient(addr string, options Options) *Client {
	return &Client{home: addr, addr: addr, options: options, session: newSession()}
}

// Close closes the connection. The client may be used again.
func (c *Client) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.disconnect()
	return nil
}

// Get reads a key. A missing key is not an error; see Reply.Found.
func (c *Client) Get(ctx context.Context, key string) (Reply, error) {
	q := Query{Key: key}
	if err := q.Validate(); err != nil {
		return Reply{}, refuse(replica.Invalid, "%v", err)
	}
	reply, err := doCall[Reply](ctx, c,
		call{method: http.MethodGet, path: keyPath(key), query: c.consistency(), retryable: true})
	if failure, ok := errors.AsType[*Error](err); ok && failure.Code == NotFound {
		return Reply{Consistency: failure.Consistency}, nil
	}
	return reply, err
}

// Range reads the keys of a range in ascending order; see Prefix and Between. If RangeReply.More is set,
// RangeReply.Next returns the query for the next page.
func (c *Client) Range(ctx context.Context, q Query) (RangeReply, error) {
	q.Range = true
	if err := q.Validate(); err != nil {
		return RangeReply{}, refuse(replica.Invalid, "%v", err)
	}
	values := url.Values{"from": {q.Key}}
	if q.End != "" {
		values.Set("to", q.End)
	}
	if q.Limit > 0 {
		values.Set("limit", strconv.Itoa(q.Limit))
	}
	query := strings.TrimSuffix(values.Encode()+"&"+c.consistency(), "&")
	return doCall[RangeReply](ctx, c, call{method: http.MethodGet, path: "/kv", query: query, retryable: true})
}

// consistency returns the URL query parameter that asks for the client's consistency level, such
// as "consistency=stale". It returns "" for Linearizable, which is the server's default.
func (c *Client) consistency() string {
	if c.options.Consistency == Linearizable {
		return ""
	}
	return "consistency=" + c.options.Consistency.String()
}

// Put sets the key to the given value. All values in the store must be UTF-8 text of at most
// limits.ValueBytesMax bytes.
func (c *Client) Put(ctx context.Context, key, value string) (Reply, error) {
	return c.write(ctx, kv.Command{Op: kv.Put, Key: key, Value: value}, http.MethodPut, "", value)
}

// Delete removes the key. Reply.Found says whether it existed.
func (c *Client) Delete(ctx context.Context, key string) (Reply, error) {
	return c.write(ctx, kv.Command{Op: kv.Delete, Key: key}, http.MethodDelete, "", "")
}

// CompareAndSet stores value if the key's current value equals *expect. If expect is nil, it stores the
// value only if the key does not exist. If the comparison fails, Reply.Swapped is false, and the rest of the
// reply describes the key's current state.
func (c *Client) CompareAndSet(ctx context.Context, key string, expect *string, value string) (Reply, error) {
	command := kv.Command{Op: kv.CompareAndSet, Key: key, Value: value, ExpectAbsent: expect == nil}
	if expect != nil {
		command.Expect = *expect
	}
	body := marshal(map[string]any{"expect": expect, "value": value})
	return c.write(ctx, command, http.MethodPost, "/cas", string(body))
}

// Acquire stores value with a lease if the key does not exist. The lease must be at least a millisecond. The key
// expires after that time unless the lease is renewed.
//
// Reply.Swapped says whether the value was stored. If it was, Reply.Revision is greater than the revision of any
// earlier holder of the key. The revision can therefore serve as a fencing token.
func (c *Client) Acquire(ctx context.Context, key, value string, lease time.Duration) (Reply, error) {
	command := kv.Command{Op: kv.CompareAndSet, Key: key, Value: value, ExpectAbsent: true}
	if err := command.Validate(); err != nil {
		return Reply{}, refuse(replica.Invalid, "%v", err)
	}
	body := marshal(map[string]any{"expect": nil, "value": value})
	return doCall[Reply](ctx, c, call{
		method: http.MethodPost, path: keyPath(key) + "/cas", query: "lease=" + url.QueryEscape(lease.String()),
		body: string(body), inSession: true, retryable: true,
	})
}

// Renew restarts a key's lease if the key still has the given revision. A different revision means that the
// lease has already ended, and Reply.Found is then false.
func (c *Client) Renew(ctx context.Context, key string, revision uint64) (Reply, error) {
	body := marshal(map[string]uint64{"revision": revision})
	return c.write(ctx, kv.Command{Op: kv.Renew, Key: key, Revision: revision}, http.MethodPost, "/renew", string(body))
}

// Append appends value to the key's value. A missing key counts as empty.
func (c *Client) Append(ctx context.Context, key, value string) (Reply, error) {
	return c.write(ctx, kv.Command{Op: kv.Append, Key: key, Value: value}, http.MethodPost, "/append", value)
}

// Increment adds a number to the key's value, and returns the sum in Reply.Value. A missing key counts as
// 0. It fails with NotNumber if the value is not a 64-bit decimal integer, and with OutOfRange if the sum
// overflows.
func (c *Client) Increment(ctx context.Context, key string, by int64) (Reply, error) {
	body := marshal(map[string]int64{"by": by})
	return c.write(ctx, kv.Command{Op: kv.Increment, Key: key, Delta: by}, http.MethodPost, "/increment", string(body))
}

// Txn runs a transaction. Use [If] to build one. When an operation fails, the whole transaction has no
// effect, and Error.Operation says which operation it was.
func (c *Client) Txn(ctx context.Context, t Txn) (TxnReply, error) {
	if err := (kv.Command{Op: kv.Transact, Txn: &t.txn}).Validate(); err != nil {
		return TxnReply{}, refuse(replica.Invalid, "%v", err)
	}
	call := call{method: http.MethodPost, path: "/txn", body: encodeTxn(&t.txn), inSession: true, retryable: true}
	return doCall[TxnReply](ctx, c, call)
}

// write sends a command that changes one key. action is appended to the key's URL path, as in "/cas", and
// may be empty. If the command is invalid, write returns an error without sending it.
func (c *Client) write(ctx context.Context, command kv.Command, method, action, body string) (Reply, error) {
	if err := command.Validate(); err != nil {
		return Reply{}, refuse(replica.Invalid, "%v", err)
	}
	call := call{method: method, path: keyPath(command.Key) + action, body: body, inSession: true, retryable: true}
	return doCall[Reply](ctx, c, call)
}

// Members returns the cluster's servers, as far as the client's node knows them.
func (c *Client) Members(ctx context.Context) (Members, error) {
	return getOnce[Members](ctx, c, "/members")
}

// AddMember adds a server to the cluster. address is the host:port at which the other servers reach it. If the server
// is already a member, AddMember only changes its address. A new server votes once it has caught up with the log.
func (c *Client) AddMember(ctx context.Context, id raft.ID, address string) (Members, error) {
	return c.addMember(ctx, id, address, false)
}

// AddNewMember is like [Client.AddMember], but fails with replica.AlreadyMember instead of changing a member's address.
// Nodes of earlier releases do not make that check.
func (c *Client) AddNewMember(ctx context.Context, id raft.ID, address string) (Members, error) {
	return c.addMember(ctx, id, address, true)
}

func (c *Client) addMember(ctx context.Context, id raft.ID, address string, onlyNew bool) (Members, error) {
	if err := validMember(id, address); err != nil {
		return Members{}, refuse(replica.Invalid, "%v", err)
	}
	body := marshal(map[string]string{"id": string(id), "address": address})
	call := call{method: http.MethodPost, path: "/members", body: string(body), retryable: true, onlyNew: onlyNew}
	return doCall[Members](ctx, c, call)
}

// RemoveMember removes a server. It does nothing if the server is not a member.
func (c *Client) RemoveMember(ctx context.Context, id raft.ID) (Members, error) {
	if err := validID(id); err != nil {
		return Members{}, refuse(replica.Invalid, "%v", err)
	}
	return doCall[Members](ctx, c,
		call{method: http.MethodDelete, path: "/members/" + escape(string(id)), retryable: true})
}

// TransferLeadership asks the leader to hand over to the given server, and returns once that server leads.
//
// If "to" is empty, the leader chooses its successor. Repeating that request could move the leadership twice,
// so the client retries only after an attempt that definitely had no effect.
func (c *Client) TransferLeadership(ctx context.Context, to raft.ID) (Leader, error) {
	transfer := call{method: http.MethodPost, path: "/leader", noForward: true, retryable: to != raft.None}
	if to != raft.None {
		if err := validID(to); err != nil {
			return Leader{}, refuse(replica.Invalid, "%v", err)
		}
		transfer.body = string(marshal(map[string]string{"to": string(to)}))
	}
	return doCall[Leader](ctx, c, transfer)
}

// Status asks the node how it sees itself and the cluster.
func (c *Client) Status(ctx context.Context) (Status, error) {
	return getOnce[Status](ctx, c, "/status")
}

// keyPath returns the URL path of a key.
func keyPath(key string) string { return "/kv/" + escape(key) }

// escape escapes a path segment. A segment of only dots needs escaping too, or it would be resolved as a
// relative path.
func escape(segment string) string {
	if strings.Trim(segment, ".") == "" {
		return strings.ReplaceAll(segment, ".", "%2E")
	}
	return url.PathEscape(segment)
}
