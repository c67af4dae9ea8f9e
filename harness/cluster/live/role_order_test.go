package live_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
)

// tiers is a system and its cluster, whose stopped node "app" needs the role of db1, db2 and db3.
type tiers struct {
	fake
	hasQuorum bool
	down, cut []history.NodeID // until the time "until"
	until     time.Time
}

func (s *tiers) Roles() cluster.Roles {
	return cluster.Roles{
		{Name: "db", Nodes: []history.NodeID{"db1", "db2", "db3"}, Quorum: s.hasQuorum},
		{Name: "app", Nodes: []history.NodeID{"app"}, After: []string{"db"}},
	}
}

func (s *tiers) Ready(_ context.Context, at cluster.Node) error {
	if slices.Contains(s.down, at.ID) && time.Now().Before(s.until) {
		return errors.New("down")
	}
	return nil
}

func (s *tiers) TestLinks(_ context.Context, links []cluster.Link, _ cluster.LinkTest) (all []cluster.LinkResult, _ error) {
	for _, l := range links {
		result := cluster.LinkResult{Sent: 1, Received: 1}
		if slices.Contains(s.cut, l.From) && time.Now().Before(s.until) {
			result.Received = 0
		}
		all = append(all, result)
	}
	return all, nil
}

func (*tiers) Exited(context.Context, history.NodeID) error     { return cluster.ErrExited }
func (*tiers) Said(context.Context, history.NodeID, int) string { return "" }

// restart restarts "app" by calling start, within a minute.
func (s *tiers) restart(t *testing.T, start func() error) ([]cluster.HeldStart, error) {
	shell := live.New(s, history.OnRegister, map[history.NodeID]live.Address{"db1": {}, "db2": {}, "db3": {}}, time.Second)
	defer shell.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := shell.StartAfterRoles(ctx, "app", s, start)
	return shell.HeldStarts(), err
}

func TestARestartWaitsUntilTheNodeCanReachTheRoleThatItNeeds(t *testing.T) {
	type nodes = []history.NodeID
	for s, isHeld := range map[*tiers]bool{
		{}:                                    false,
		{down: nodes{"db2"}}:                  true,
		{cut: nodes{"db2"}}:                   true,
		{hasQuorum: true, down: nodes{"db2"}}: false,
		{hasQuorum: true, down: nodes{"db2"}, cut: nodes{"db3"}}: true,
	} {
		synctest.Test(t, func(t *testing.T) {
			s.until = time.Now().Add(time.Second)
			held, err := s.restart(t, func() error {
				require.Equal(t, isHeld, !time.Now().Before(s.until))
				return nil
			})
			require.NoError(t, err)
			require.Equal(t, isHeld, slices.Equal(held, []cluster.HeldStart{{Node: "app", To: time.Second}}), held)
		})
	}
}

func TestANodeIsNotStartedWhileItsRoleStaysAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &tiers{down: []history.NodeID{"db1"}, until: time.Now().Add(time.Hour)}
		held, err := s.restart(t, func() error { panic("started") })
		require.ErrorIs(t, err, cluster.ErrHeldBack)
		require.ErrorContains(t, err, "needs the role db")
		require.Equal(t, []cluster.HeldStart{{Node: "app", To: time.Minute}}, held)
	})
}

func TestOnlyAnExitForWantOfTheRoleIsExcused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &tiers{down: []history.NodeID{"db1"}}
		starts := 0
		held, err := s.restart(t, func() error {
			if starts++; starts == 1 {
				s.until = time.Now().Add(time.Second)
			}
			return cluster.ErrExited
		})
		require.ErrorIs(t, err, cluster.ErrExited)
		require.Equal(t, 2, starts)
		require.Equal(t, []cluster.HeldStart{{Node: "app", To: time.Second, Exits: 1}}, held)
	})
}
