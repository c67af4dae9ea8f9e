//go:build linux

package local

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

func TestAPeerWithoutPowerIsSilentUntilItIsBack(t *testing.T) {
	r := newRig(t)
	c := &Cluster{links: map[cluster.Link]*link{{From: "n1", To: "n2"}: r.forward, {From: "n2", To: "n1"}: r.backward}}
	client, server := r.connect()
	kill := func() error {
		r.expectDelivery(server, client)
		r.backward.applyShape(cluster.Traffic{Delay: time.Hour})
		r.send(server, "queued")
		return server.Close()
	}
	require.NoError(t, c.KillSilently(t.Context(), kill, "n2"))
	r.backward.clearShape()
	late := r.dial()
	for _, l := range c.links {
		l.sever()
		l.mend()
	}
	r.send(client, "x")
	r.expectSilence(client)
	r.expectSilence(late)
	result, err := testLink(t.Context(), r.forward, cluster.LinkTest{Packets: 1, Bytes: 64, Wait: time.Minute})
	require.NoError(t, err)
	require.Equal(t, 1, result.Received, "the link itself is whole")

	for _, l := range c.links {
		l.endOutage("n2")
	}
	r.expectReset(client)
}
