package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/kv"
)

// TestNewCommandsWaitForUpgrade upgrades a cluster of three, one server at a time. A put with a
// lease must fail definitely until the last server understands leases. Ordinary writes succeed
// throughout.
func TestNewCommandsWaitForUpgrade(t *testing.T) {
	c := newCluster(t, 3)
	leader := c.leader()
	old := c.otherThan(leader)
	lock := Request{Command: kv.Command{Op: kv.Put, Key: "lock", Value: "me", Lease: 60_000}}
	tell := func(knows kv.Generation) {
		for _, id := range c.ids {
			if id != old {
				c.step(id, Knows{Server: old, Commands: knows})
			}
		}
	}

	tell(kv.BeforeLeases)
	for _, id := range c.ids { // sent to the leader directly, or forwarded
		ask := lock
		ask.Forward = true
		refused := c.request(id, ask)
		c.run(100 * time.Millisecond)
		require.Equal(t, &Error{Code: UpgradePending, Definite: true}, c.replies[refused].Err)
	}
	write := c.request(leader, put("x", "1"))
	c.run(100 * time.Millisecond)
	c.ok(write)

	tell(kv.Newest)
	accepted := c.request(leader, lock)
	c.run(100 * time.Millisecond)
	c.ok(accepted)
}
