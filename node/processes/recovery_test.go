//go:build linux

package processes

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func forceNewCluster(t *testing.T, id, dir string) (string, error) {
	output, err := exec.CommandContext(t.Context(), current(t), "--id", id, "--data", dir, "--force-new-cluster").CombinedOutput()
	return string(output), err
}

func TestOneSurvivorFoundsANewCluster(t *testing.T) {
	c := newCluster(t, 3).start()
	load := c.load(2)
	load.awaitProgress(100)
	require.NoError(t, load.stop())
	survivor := c.others(c.awaitAgreement())[0]
	former := c.others(survivor)
	for _, n := range c.nodes {
		n.kill()
	}

	for range 2 { // an operator may well repeat it
		output, err := forceNewCluster(t, string(survivor.id), survivor.data)
		require.NoError(t, err, output)
		require.Contains(t, output, "Any later writes are lost")
	}
	c.nodes = []*node{survivor}
	survivor.start()
	c.awaitVoters(c.join())

	// The old cluster returns after all. The two must stay apart.
	for _, n := range former {
		n.start()
	}
	c.awaitLeader(former...)
	survivor.awaitLog("belong to different clusters")
	load.verify()
	c.awaitAgreement()
	c.awaitVoters(c.nodes...)
}

func TestAMistakenRecoveryChangesNothing(t *testing.T) {
	c := newCluster(t, 2).start()
	n := c.node("n1")
	requireRefusal := func(id, dir, reason string) {
		output, err := forceNewCluster(t, id, dir)
		require.Error(t, err, output)
		require.Contains(t, output, reason)
	}

	requireRefusal("n1", n.data, "stop it first")
	n.stop()
	requireRefusal("n2", n.data, "belongs to another server")
	requireRefusal("n9", n.data, "give the --id that the server had")
	mistyped := filepath.Join(c.dir, "mistyped")
	requireRefusal("n1", mistyped, "found no data")
	require.NoDirExists(t, mistyped)

	n.start()
	c.awaitAgreement()
	c.awaitVoters(c.nodes...)
}
