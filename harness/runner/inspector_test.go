package runner

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

func TestANodeThatLostAProcessWasNotRestarted(t *testing.T) {
	n := inspectedNode{current: cluster.NodeState{State: cluster.Running, Lives: "a b"}}
	require.Empty(t, changeOf(&n))

	n.current = cluster.NodeState{State: cluster.Mixed, Lives: "a"}
	require.Equal(t, "lost a process", changeOf(&n))

	n.current = cluster.NodeState{State: cluster.Running, Lives: "a c"}
	require.Contains(t, changeOf(&n), "was restarted")
}

func changeOf(n *inspectedNode) string {
	change, _ := n.describeChange(false)
	return change
}
