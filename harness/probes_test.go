package harness

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/nemesis"
	"senkei/nemesis/schedulefile"
)

// elusiveKill is a kill that cannot be observed between 3 s and 6 s.
type elusiveKill struct {
	nemesis.Kill `yaml:",inline"`
}

func (f elusiveKill) Bind(v nemesis.View) (nemesis.Fault, error) {
	bound, err := f.Kill.Bind(v)
	if err != nil {
		return nil, err
	}
	return elusiveKill{bound.(nemesis.Kill)}, nil
}

func (f elusiveKill) Probe(ctx context.Context, c cluster.Cluster, want nemesis.FaultState) (string, error) {
	if now := c.Now(); now > 3*time.Second && now < 6*time.Second {
		return "", errors.New("the probe is broken")
	}
	return f.Kill.Probe(ctx, c, want)
}

func TestFailedObservationsWarnOnce(t *testing.T) {
	step := killLeader(time.Second, 7*time.Second)
	step.Fault = elusiveKill{step.Fault.(nemesis.Kill)}
	r, _ := simulate(t, context.Background(), newFake(), nemesis.Schedule{step})
	require.Equal(t, "valid", r.Verdict, r.Reason)
	require.Equal(t, 1, strings.Count(strings.Join(r.Warnings(), "\n"), "the probe is broken"))
}

func TestASkippedStepHasItsWrittenNumber(t *testing.T) {
	run := nemesis.Profile{Nodes: newFake().Nodes(), Kinds: nemesis.Kinds(), Duration: time.Minute}
	s, err := schedulefile.Read(run, strings.NewReader("- {at: 2s, for: 1s, fault: clock, jump: 1m, targets: n1}"), nil)
	require.NoError(t, err)
	require.Len(t, s, 2, "the clock jumps back")

	f := newFake()
	f.silent = true // so that no leader is known
	s[0].Fault = nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.One}}
	s[1].Fault = killLeader(0, 0).Fault
	r, _ := simulate(t, context.Background(), f, s)
	require.Len(t, r.Missed, 1)
	require.Contains(t, r.Missed[0], "step 1 at 3s")
}
