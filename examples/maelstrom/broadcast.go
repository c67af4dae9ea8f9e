package main

// serveBroadcast spreads messages to all nodes. A node that gets a message from a client sends it directly to
// every peer, and retries until the peer acknowledges it. Peers never pass a message on, so the node ignores
// the network topology that Maelstrom suggests.
func serveBroadcast(n *node, mistake bool) {
	var messages set
	peers := newOutbox(n, messages.add)
	handle(n, "topology", func(struct{}) (body, error) { return nil, nil })
	handle(n, "broadcast", func(request struct{ Message int }) (body, error) {
		messages.add([]int{request.Message})
		if mistake {
			// Deliberate mistake: no retries. A message that a partition drops is gone.
			for _, peer := range n.peers {
				n.send(peer, body{"type": "batch", "items": []int{request.Message}})
			}
			return nil, nil
		}
		peers.add(request.Message)
		return nil, nil
	})
	handle(n, "read", func(struct{}) (body, error) { return body{"messages": messages.list()}, nil })
}
