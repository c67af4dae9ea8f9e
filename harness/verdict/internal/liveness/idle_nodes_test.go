package liveness

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
)

func TestAnIdleNodeCountsOnlyBesideAServingFollower(t *testing.T) {
	nodes := []history.NodeID{"n1", "n2", "n3"}
	faultOn := func(n string, from, to time.Duration) []history.FaultInterval {
		return []history.FaultInterval{{Targets: history.List(history.Text(n)), Start: from * time.Second, End: to * time.Second}}
	}
	allButN3 := func(n, _, _ int) bool { return n != 2 }

	for name, c := range map[string]struct {
		serves func(node, key, second int) bool
		kind   history.ErrorKind
		faults []history.FaultInterval
		want   checker.Status
	}{
		"all serve":                    {serves: func(_, _, _ int) bool { return true }, want: checker.Valid},
		"one follower fails":           {serves: allButN3, want: checker.Unknown},
		"and another node has a fault": {serves: allButN3, faults: faultOn("n2", 5, 20), want: checker.Unknown},
		"and fails before its fault":   {serves: allButN3, faults: faultOn("n3", 5, 20), want: checker.Unknown},
		"a fault hits it throughout":   {serves: allButN3, faults: faultOn("n3", 0, 18), want: checker.Valid},
		"it says not-leader":           {serves: allButN3, kind: history.NotLeader, want: checker.Valid},
		"it is never asked":            {serves: allButN3, kind: history.NotAsked, want: checker.Valid},
		"it joins late":                {serves: func(n, _, second int) bool { return n != 2 || second > 15 }, want: checker.Valid},
		"only the leader serves":       {serves: func(n, _, _ int) bool { return n == 0 }, want: checker.Valid},
		"two nodes lead in turn":       {serves: func(n, _, second int) bool { return n == second%2 }, want: checker.Valid},
		"it has no shard":              {serves: func(n, key, _ int) bool { return n == key%2 }, want: checker.Valid},
		"its shard has no service":     {serves: func(n, key, _ int) bool { return n == key%3 && n != 2 }, want: checker.Unknown},
	} {
		var h history.History
		for i := range 1200 {
			node, key, at := i%3, i/3%4, time.Duration(i)*time.Second/60
			op := history.Op{
				ID: i, Invoke: 2 * i, Complete: 2*i + 1, Start: at, End: at, Node: nodes[node], Outcome: history.OK,
				In: history.Input{F: history.Read, Key: fmt.Sprint("k", key)},
			}
			if !c.serves(node, key, i/60) {
				op.Outcome, op.ErrKind = history.Failed, c.kind
			}
			h.Ops = append(h.Ops, op)
		}

		v := NoIdleNode{Nodes: nodes}.Scan(h.ByKey(), c.faults)
		require.Equal(t, c.want, v.Status, "%s: %s", name, v.Reason)
	}
}

func TestANodeMayLackOnlyTheRequestsThatAllFollowersRefuse(t *testing.T) {
	nodes := []history.NodeID{"n1", "n2", "n3"}
	for name, c := range map[string]struct {
		readers, writers string // the nodes that serve
		want             string
	}{
		"all serve":                  {"n1 n2 n3", "n1 n2 n3", ""},
		"only the leader updates":    {"n1 n2 n3", "n1", ""},
		"only the leader reads":      {"n1", "n1 n2 n3", ""},
		"one follower fails reads":   {"n1 n2", "n1 n2 n3", "n3 never served a read"},
		"one follower fails updates": {"n1 n2 n3", "n1 n2", "n3 never served an update"},
		"the other follower reads":   {"n2", "n1", "n3 never served a request"},
	} {
		var h history.History
		for i := range 600 {
			node, f, servers := i%3, history.Read, c.readers
			if i/3%2 == 1 {
				f, servers = history.Write, c.writers
			}
			op := history.Op{ID: i, Invoke: 2 * i, Complete: 2*i + 1, Node: nodes[node], Outcome: history.OK, In: history.Input{F: f}}
			if !strings.Contains(servers, string(op.Node)) {
				op.Outcome = history.Failed
			}
			op.Start, op.End = time.Duration(i)*time.Millisecond, time.Duration(i)*time.Millisecond
			h.Ops = append(h.Ops, op)
		}

		v := NoIdleNode{Nodes: nodes}.Scan(h.ByKey(), nil)
		require.Equal(t, c.want == "", v.Status == checker.Valid, "%s: %s", name, v.Reason)
		require.Contains(t, v.Reason, c.want, name)
	}
}
