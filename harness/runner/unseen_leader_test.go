package runner

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/record/polling"
)

func TestOnlyTheAuthorOfADescriptionIsToldToChangeIt(t *testing.T) {
	p := &poller{leaders: true, previous: []polling.Observation{{Status: cluster.Status{Node: "n1", UnknownLeader: "a"}}}}
	require.Contains(t, p.explainUnseenLeader(true), "add `self`")
	require.NotContains(t, p.explainUnseenLeader(false), "description")
}
