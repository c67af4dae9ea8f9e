// Package kv is the client library of rpcstore, a replicated key-value store on net/rpc. The store has one bug left in
// on purpose. The guide finds the bug and fixes it: see docs/guide/go-client.md.
package kv

import (
	"context"
	"fmt"
	"time"
)

// PutArgs is the request of the method Store.Put.
type PutArgs struct {
	Key, Value string
}

// GetReply is the reply of the method Store.Get.
type GetReply struct {
	Value string
	Found bool
}

// retryDelay is the pause between two attempts at a request.
const retryDelay = 20 * time.Millisecond

// A Client finds the store's primary, and sends requests to it. It is not safe for concurrent use.
type Client struct {
	addrs    []string
	conn     Conn // to the node that is tried next
	failures int  // the number of failed attempts, which selects that node
}

// NewClient returns a client of the nodes at addrs. It connects when it needs to.
func NewClient(addrs []string) *Client {
	return &Client{addrs: addrs, conn: Conn{Addr: addrs[0]}}
}

// Get returns the value of key, and whether the key exists.
func (c *Client) Get(ctx context.Context, key string) (value string, found bool, err error) {
	var reply GetReply
	err = c.call(ctx, "Store.Get", key, &reply)
	return reply.Value, reply.Found, err
}

// Put stores value under key. After an error, the write may or may not take effect.
func (c *Client) Put(ctx context.Context, key, value string) error {
	return c.call(ctx, "Store.Put", PutArgs{Key: key, Value: value}, &struct{}{})
}

// Close closes the client's connection.
func (c *Client) Close() { c.conn.Close() }

// call sends a request to one node after another, until one of them serves it or ctx ends.
func (c *Client) call(ctx context.Context, method string, args, reply any) error {
	for {
		err := c.conn.Call(ctx, method, args, reply)
		if err == nil {
			return nil
		}

		c.failures++
		c.conn = Conn{Addr: c.addrs[c.failures%len(c.addrs)]}
		select {
		case <-time.After(retryDelay):
		case <-ctx.Done():
			return fmt.Errorf("no node served %s: %w", method, err)
		}
	}
}
