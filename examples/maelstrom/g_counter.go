package main

import "math/rand/v2"

// serveGCounter implements a grow-only counter. It stores the count in seq-kv, Maelstrom's sequentially
// consistent key-value service, whose reads may be stale.
func serveGCounter(n *node, mistake bool) {
	store := kv[int]{n, "seq-kv"}
	handle(n, "add", func(request struct{ Delta int }) (body, error) {
		for {
			count, err := store.read("counter")
			if err != nil {
				return nil, err
			}
			if mistake {
				// Deliberate mistake: if the read was stale, this write erases the adds that the read did not
				// see.
				return nil, store.write("counter", count+request.Delta)
			}
			// Retry only if the compare-and-set was refused. After a timeout it may have succeeded, and a
			// retry could add the delta twice.
			if err := store.compareAndSet("counter", count, count+request.Delta); !hasCode(err, codePreconditionFailed) {
				return nil, err
			}
		}
	})
	handle(n, "read", func(struct{}) (body, error) {
		// Write a dummy key first, to avoid a stale read of the counter. In seq-kv, a write always goes to
		// the newest state. Our later reads then see that state or a newer one.
		if err := store.write("barrier", int(rand.Int32())); err != nil {
			return nil, err
		}
		count, err := store.read("counter")
		return body{"value": count}, err
	})
}
