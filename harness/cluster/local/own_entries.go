package local

import (
	"bytes"
	"fmt"
	"slices"
	"sync/atomic"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/history"
)

// An addressWatch notices when a node tells its peers an address on which it really listens.
//
// A node that listens on its own entry in the list of peers takes that address for the one at which others reach it,
// and may pass it on. Whoever dials it then bypasses the proxies. Such connections can be too short for
// [Cluster.findBypasses] to see, so a fault on the node's links cannot be confirmed once the address is out.
type addressWatch struct {
	node      history.NodeID
	addresses []string
	told      atomic.Pointer[string] // an address that the node has sent to a peer; nil if there is none
}

// watchOwnEntries begins to search all that node id sends to its peers for the given addresses.
func (c *Cluster) watchOwnEntries(id history.NodeID, addresses []string) {
	if len(addresses) == 0 {
		return
	}

	w := &addressWatch{node: id, addresses: addresses}
	c.watches = append(c.watches, w)
	for ends, l := range c.links {
		if ends.From == id {
			l.watch.Store(w)
		}
	}
}

// newSearch returns a function to be called with the consecutive pieces of one stream. w may be nil.
func (w *addressWatch) newSearch() func(piece []byte) {
	// An address may straddle two pieces, so the end of each is searched again with the next.
	const overlap = len("127.0.0.1:65535") - 1
	var text []byte

	return func(piece []byte) {
		if w == nil || w.told.Load() != nil {
			return
		}

		text = append(text, piece...)
		for i, address := range w.addresses {
			if bytes.Contains(text, []byte(address)) {
				w.told.Store(&w.addresses[i])
			}
		}
		text = append(text[:0], text[max(0, len(text)-overlap):]...)
	}
}

// exposedLinks returns the links from and to each node that has told its real address. Any node may know it by now.
func (c *Cluster) exposedLinks() directConnections {
	exposed := directConnections{}
	for _, w := range c.watches {
		address := w.told.Load()
		if address == nil {
			continue
		}

		for ends := range c.links {
			if ends.From == w.node || ends.To == w.node {
				exposed[ends] = fmt.Sprintf("or can: %s has told its peers that it listens on %s", w.node, *address)
			}
		}
	}
	return exposed
}

// equalizePeerLists lets the nodes dial each other without the proxies, if one of them listens on its own entry. All
// then get the same list of peers, as a store needs that hashes their addresses. No fault can hit their links.
func equalizePeerLists(sys cluster.System, endpoints []cluster.Endpoint) {
	listensOnOwnEntry := func(e cluster.Endpoint) bool { return len(sys.Launch(e).OwnEntries) > 0 }
	if !slices.ContainsFunc(endpoints, listensOnOwnEntry) {
		return
	}

	for i, e := range endpoints {
		endpoints[i].Peers, endpoints[i].Direct = e.Direct, nil
	}
}

var _ traits.PeerListReporter = (*Cluster)(nil)

// PeerListsDiffer reports whether the nodes were given different addresses for the same node. They were if a node
// listens on its own entry in the list of peers, where the others have the address of its proxy.
func (c *Cluster) PeerListsDiffer() bool { return len(c.watches) > 0 && len(c.ids) > 1 }
