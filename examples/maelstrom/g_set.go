package main

// serveGSet keeps a grow-only set, the simplest CRDT. Nodes gossip their whole state and merge by union, so the order
// and the number of the messages do not matter.
func serveGSet(n *node, mistake bool) {
	var elements set
	handle(n, "add", func(request struct{ Element int }) (body, error) {
		elements.add([]int{request.Element})
		return nil, nil
	})
	handle(n, "read", func(struct{}) (body, error) { return body{"value": elements.list()}, nil })

	n.gossip(func() body { return body{"type": "merge", "elements": elements.list()} })
	handle(n, "merge", func(request struct{ Elements []int }) (body, error) {
		if mistake {
			// Deliberate mistake: the peer's set replaces this node's set, so the elements that the peer has
			// not seen yet are lost.
			elements.clear()
		}
		elements.add(request.Elements)
		return nil, nil
	})
}
