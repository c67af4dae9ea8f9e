package program

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
)

// request is a request to a client program, sent as one line of JSON.
type request struct {
	ID     int            `json:"id"` // counts from 1 with each start of the program
	Node   history.NodeID `json:"node"`
	Ports  cluster.Ports  `json:"ports"`  // host:port by name
	Object history.Object `json:"object"` // such as register
	F      history.Func   `json:"f"`      // such as read
	Key    string         `json:"key"`
	Value  history.Value  `json:"value"`
	Expect history.Value  `json:"expect"` // for a cas
	// Isolation is the isolation level that a transaction should request. It is omitted if the store's YAML file
	// lists no isolation levels.
	Isolation string `json:"isolation,omitempty"`
	// TimeoutMS is the time within which the program should answer, if only with info. It is omitted if the operation
	// has no deadline.
	TimeoutMS int64 `json:"timeout_ms,omitempty"`
}

// Client is one client's use of the client program. It holds at most one instance. If a request gets no answer, that
// instance is given up, and the next call of [Client.Start] obtains another.
type Client struct {
	pool   *Pool
	node   history.NodeID // the client's own node
	object history.Object
	launch func() (*Instance, error)

	p           *Instance // nil if no program is running
	hasTimedOut bool      // the latest question got no answer in time
}

// Open returns a client of the given node, for objects of type o. launch starts a program when the pool has none to spare.
func (pool *Pool) Open(node history.NodeID, o history.Object, launch func() (*Instance, error)) *Client {
	pool.addClient(node)
	return &Client{pool: pool, node: node, object: o, launch: launch}
}

// Start makes sure that the client has a running instance of the client program. If it has none, it takes
// an idle instance from the pool, or starts a new one and waits until it is ready.
func (c *Client) Start(ctx context.Context) (err error) {
	if c.p == nil {
		c.p, err = c.pool.get(ctx, c.node, c.launch)
	}
	return err
}

// Encode returns the line that asks the running program to perform an operation on the node "at". isolation and
// timeoutMS are omitted if they are zero.
func (c *Client) Encode(at cluster.Node, in history.Input, isolation string, timeoutMS int64) ([]byte, error) {
	return json.Marshal(request{
		c.p.nextID(), at.ID, at.Ports, c.object, in.F, in.Key, in.Value, in.Expect, isolation, timeoutMS,
	})
}

// Exchange sends the running program a line for the given key, and waits for the answer until ctx ends. After an error,
// the client has no program.
func (c *Client) Exchange(ctx context.Context, question []byte, key string) ([]byte, error) {
	message, err := c.p.exchange(ctx, question, key)
	c.hasTimedOut = errors.Is(err, context.DeadlineExceeded)
	if c.hasTimedOut {
		err = c.p.silenceError(err)
	}
	if err != nil {
		c.abandon(err) // a late answer would be mistaken for the answer to the next question
	}
	return message, err
}

// Interpret parses a client program's response. It returns the operation's result and the program's verdict,
// such as "ok" or "fail". The verdict comes from the response's "is" field.
func (c *Client) Interpret(message []byte, in history.Input) (out history.Output, is string, err error) {
	t, err := c.p.parseAnswer(message)
	if err != nil {
		return out, "", err
	}

	is, _ = t.fields["is"].(string)
	why, _ := t.fields["error"].(string)
	switch is {
	case "ok", "refused":
		out, err = t.output(in, is)
		return out, is, err
	case "fail":
		return out, is, fmt.Errorf("%s: %w", why, cluster.ErrNoEffect)
	case "not-leader":
		return out, is, fmt.Errorf("%s: %w", why, cluster.ErrNotLeader)
	case "gone":
		return out, is, fmt.Errorf("%s: %w", why, cluster.ErrGone)
	case "info":
		return out, is, errors.New(why)
	default:
		return out, "", t.unclearf("its field named is must be ok, refused, fail, not-leader, info or gone")
	}
}

// abandon gives up the program after an exchange that failed with err. It kills the program, unless the pool
// lets it finish its start.
func (c *Client) abandon(err error) {
	if c.p.mayBeWarmingUp(err) && !c.usesLocks() && c.pool.warmUp(c.node, c.p) {
		c.p = nil
		return
	}
	c.Kill()
}

// usesLocks reports whether the client's program may hold a lock, which the next client to use it would inherit.
func (c *Client) usesLocks() bool {
	return slices.Contains([]history.Object{history.OnLock, history.OnFencedLock, history.OnLease}, c.object)
}

// Kill kills the program, if one is running. The next call of [Client.Start] obtains another.
func (c *Client) Kill() {
	if c.p != nil {
		c.p.kill()
	}
	c.p = nil
}

// Close returns the client's program to the pool for reuse, or kills it if it may hold a lock.
func (c *Client) Close() {
	if c.usesLocks() {
		c.Kill()
	}
	if c.p != nil {
		c.pool.put(c.node, c.p)
	}
	c.pool.removeClient(c.node, c.hasTimedOut)
}
