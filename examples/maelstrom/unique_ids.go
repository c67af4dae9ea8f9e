package main

import (
	"fmt"
	"sync/atomic"
	"time"
)

// serveUniqueIDs generates IDs without contacting other nodes, so a partition cannot block it. An ID consists of the
// node's name, its start time and a counter. The name keeps the IDs of different nodes apart. The start time keeps a
// node from repeating its IDs after a restart.
func serveUniqueIDs(n *node, mistake bool) {
	var count atomic.Int64
	started := time.Now().UnixNano()
	handle(n, "generate", func(struct{}) (body, error) {
		if mistake {
			// Deliberate mistake: two requests can arrive within the same millisecond.
			return body{"id": time.Now().UnixMilli()}, nil
		}
		return body{"id": fmt.Sprintf("%s-%d-%d", n.id, started, count.Add(1))}, nil
	})
}
