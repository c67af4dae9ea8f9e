package main

import "sync"

// serveLinKV forwards each request to the service lin-kv, and returns the service's reply or error to the client.
func serveLinKV(n *node, mistake bool) {
	var cache sync.Map // the last value that this node read, by key
	handle(n, "read", func(request struct{ Key int }) (body, error) {
		if v, ok := cache.Load(request.Key); ok && mistake {
			// Deliberate mistake: the cached value may be stale, because a write through another node does not
			// clear this cache.
			return body{"value": v}, nil
		}
		var reply struct{ Value int }
		if err := n.call("lin-kv", body{"type": "read", "key": request.Key}, &reply); err != nil {
			return nil, err
		}
		cache.Store(request.Key, reply.Value)
		return body{"value": reply.Value}, nil
	})
	handle(n, "write", func(request struct{ Key, Value int }) (body, error) {
		defer cache.Delete(request.Key)
		return nil, n.call("lin-kv", body{"type": "write", "key": request.Key, "value": request.Value}, nil)
	})
	handle(n, "cas", func(request struct{ Key, From, To int }) (body, error) {
		defer cache.Delete(request.Key)
		return nil, n.call("lin-kv", body{"type": "cas", "key": request.Key, "from": request.From, "to": request.To}, nil)
	})
}
