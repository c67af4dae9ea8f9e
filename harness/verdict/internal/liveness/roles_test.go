package liveness

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

var (
	twoTiers = cluster.Roles{
		{Name: "etcd", Nodes: []history.NodeID{"e1", "e2", "e3"}, Quorum: true},
		{Name: "pg", Nodes: []history.NodeID{"p1", "p2", "p3"}, Clients: true, Leader: true},
	}
	gateways = cluster.Roles{{Nodes: []history.NodeID{"g1", "g2", "g3"}, Clients: true}}
)

func TestHealthFollowsTheRoleWithTheQuorum(t *testing.T) {
	for _, c := range []struct {
		roles  cluster.Roles
		fault  string
		health Health
		hit    string
	}{
		{twoTiers, "kill, targets: [e1, e2]", Lost, "etcd nodes"},
		{twoTiers, "kill, targets: [e1, p1, p2]", Healthy, "leader"},
		{twoTiers, "kill, targets: [p2, p3]", Healthy, "followers"},
		{twoTiers, "kill, targets: [p1, p2, p3]", Unclear, "leader"},
		{twoTiers, "partition, groups: [[e1, e2, e3], [p1, p2, p3]]", Unclear, "all"},
		{gateways, "kill, targets: [g1, g2]", Healthy, ""},
		{gateways, "kill, targets: [g1, g2, g3]", Lost, "all"},
	} {
		applied, err := nemesis.ReadSchedule(strings.NewReader("- {at: 0s, for: 1s, fault: "+c.fault+"}"),
			nemesis.Kinds())
		require.NoError(t, err)
		require.Equal(t, []Period{{0, time.Second, c.health}}, Periods(applied, c.roles, time.Second), c.fault)
		var leader history.NodeID
		if len(c.roles.LeaderNodes()) > 0 {
			leader = "p1"
		}
		require.Equal(t, c.hit, role(Rebind(applied[0].Fault, c.roles.Nodes()).Damage(), c.roles, leader), c.fault)
	}
}

func TestSentencesNameAQuorumOnlyWhereThereIsOne(t *testing.T) {
	served := checker.Service{Time: time.Minute, Asked: 2, Acknowledged: 1}
	e := &checker.Availability{Healthy: served, Lost: served}
	require.Regexp(t, "^With a quorum of etcd .* Without a quorum of etcd ",
		strings.Join(describeAvailability(e, checker.Service{}, 0, twoTiers), " "))
	require.NotRegexp(t, "quorum|majority", strings.Join(describeAvailability(e, checker.Service{}, 0, gateways), " "))
}
