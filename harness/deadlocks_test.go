package harness

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/dev/golden"
	"senkei/nemesis"
	"senkei/workloads"
)

// libraryStore is a fake that reports no leader, and whose clients avoid a node that hangs.
type libraryStore struct {
	*fake
	// waiter returns the number and the state of a goroutine of n3.
	waiter func(now time.Duration) (id int, state string)
}

func (s *libraryStore) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return struct {
		cluster.Cluster
		cluster.Killer
		cluster.Inspector
		traits.StackReader
	}{s.fake, s.fake, s.fake, s}, nil
}

func (s *libraryStore) Stacks(n history.NodeID) []string {
	if n != "n3" {
		return []string{""}
	}
	id, state := s.waiter(s.now)
	const traceback = "goroutine %d [%s]:\nsync.(*Mutex).Lock(...)\n\tsync/mutex.go:46\nmain.apply()\n\tstore/main.go:7 +0x1d\n"
	return []string{fmt.Sprintf(traceback, id, state)}
}

func TestADeadlockThatClientsAvoidIsNamed(t *testing.T) {
	const lock = "sync.Mutex.Lock"
	forEver := func(time.Duration) (int, string) { return 7, lock }

	for _, c := range []struct {
		says, crash, verdict string
		waiter               func(time.Duration) (int, string)
	}{
		{"a lock is never released", "", "unknown", forEver},
		{"its holder may wait for the crashed node", record.CrashStop, "unknown", forEver},
		{"one goroutine after another gets it", "", "valid", func(now time.Duration) (int, string) { return int(now.Seconds()), lock }},
		{"a goroutine is idle", "", "valid", func(time.Duration) (int, string) { return 7, "chan receive" }},
	} {
		s := &libraryStore{newFake(), c.waiter}
		test := Test{
			Name: "library", Crash: c.crash, Nodes: s.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 200, Seed: 1,
			Time: Duration(2 * time.Second), Recover: Duration(10 * time.Second),
		}
		kill := nemesis.Schedule{{At: time.Second, For: 100 * time.Millisecond, Fault: killFragile}}
		dir, err := NewDir(t.TempDir(), test.Name, time.Now())
		require.NoError(t, err)
		require.NoError(t, Run(t.Context(), test, Parts{Runtime: s, Workload: workloads.Register(), Schedule: kill}, dir))

		r := judgeAgain(t, dir)
		require.Equal(t, c.verdict, r.Verdict, "%s: %s", c.says, r.Reason)
		require.Empty(t, r.Warnings(), c.says)
		if c.verdict == "unknown" {
			golden.Says(t, r.Reason)
		}
	}
}
