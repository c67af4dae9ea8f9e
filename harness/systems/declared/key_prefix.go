package declared

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"slices"
	"strings"

	"senkei/checker/changes"
	"senkei/harness/cluster"
	"senkei/history"
)

// A store may hold data of earlier runs and of other users, if it is already running or can reach the user's folders.
// This file keeps a run apart from that data by adding a random prefix to every key that is sent to the store. The
// history records the keys without the prefix.

// newKeyPrefix returns a prefix that no other run has. The prefix is not derived from the seed, because several runs
// may use the same seed. Its characters are valid in URLs, NATS subjects and SQL identifiers.
func newKeyPrefix() string {
	var random [6]byte
	rand.Read(random[:])
	return "senkei_" + hex.EncodeToString(random[:]) + "_"
}

// KeyPrefix returns the prefix that is added to every key, to keep the run away from data that the store
// already holds. It returns "" if the store certainly starts empty; see [Options.OldData].
func (s *System) KeyPrefix() string { return s.keyPrefix }

// withKeyPrefix returns a client that adds prefix to every key, including those within transactions and watches.
func withKeyPrefix(c cluster.Client, prefix string) cluster.Client {
	if prefix == "" {
		return c
	}
	return withStarterOf(c, prefixedClient{c, prefix})
}

type prefixedClient struct {
	cluster.Client
	prefix string
}

func (c prefixedClient) Invoke(ctx context.Context, in history.Input) (history.Output, error) {
	in.Key = c.prefix + in.Key
	if in.F.SpansKeys() {
		return c.invokeOnSeveralKeys(ctx, in)
	}
	if in.F != history.Txn {
		return c.Client.Invoke(ctx, in)
	}
	in.Value = renameKeys(in.Value, func(key string) string { return c.prefix + key })
	out, err := c.Client.Invoke(ctx, in)
	if err == nil { // c.Client has verified that the result has the same prefixed keys as the request
		out.Value = renameKeys(out.Value, func(key string) string { return strings.TrimPrefix(key, c.prefix) })
	}
	return out, err
}

// invokeOnSeveralKeys performs a follow, a batch or a range read, whose argument or result names further keys.
func (c prefixedClient) invokeOnSeveralKeys(ctx context.Context, in history.Input) (history.Output, error) {
	switch in.F {
	case history.Batch:
		updates := changes.ParseBatch(in.Value)
		for i := range updates {
			updates[i].Key = c.prefix + updates[i].Key
		}
		in.Value = changes.Batch(updates...)
	case history.Range:
		q, _ := changes.ParseQuery(in.Value)
		q.Prefix = c.prefix + q.Prefix
		in.Value = q.Value()
	}

	out, err := c.Client.Invoke(ctx, in)
	if in.F == history.Follow || out.Value.IsList() {
		events := slices.Collect(changes.Events(out.Value))
		for i := range events {
			events[i].Key = strings.TrimPrefix(events[i].Key, c.prefix)
		}
		out.Value = changes.EventList(events...)
	}
	return out, err
}

// renameKeys returns the transaction txn with each key replaced by rename(key).
func renameKeys(txn history.Value, rename func(string) string) history.Value {
	var ms []history.Micro
	for m := range txn.Micros() {
		m.Key = rename(m.Key)
		ms = append(ms, m)
	}
	return history.Transaction(ms...)
}
