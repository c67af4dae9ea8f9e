package maelstrom

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/internal/maelstrom/network"
)

func TestJournalTimesConvertExactlyToTheHistorysClock(t *testing.T) {
	c := &pipeCluster{network: network.New(network.Options{})}
	defer c.network.Close()
	c.Shell = live.New(system{c}, history.OnRegister, nil, clientTimeout)
	defer c.Shell.Close()

	for range 10_000 {
		invoked := c.Now()
		sent := c.network.Now()
		completed := c.Now()

		sent -= c.journalOrigin()
		require.GreaterOrEqual(t, sent, invoked)
		require.LessOrEqual(t, sent, completed)
	}
}
