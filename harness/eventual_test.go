package harness

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker/consistency"
	"senkei/harness/record"
	"senkei/harness/runner"
	"senkei/workloads"
)

func TestFinalReadsWaitOnlyForWhatIsMissing(t *testing.T) {
	// The fake's registers are correct. Its counters overwrite where they should add, so that adds seem to be late.
	for _, c := range []struct {
		workload workloads.Workload
		promised string
		waits    bool
	}{
		{workloads.Counter(), consistency.Eventual, true},
		{workloads.Counter(), consistency.Linearizable, false},
		{workloads.Register(), consistency.Eventual, false},
	} {
		f := newFake()
		test := Test{
			Name: "fake", Workload: c.workload.Name, PromisedModel: c.promised, Nodes: f.Nodes(), Clients: 3, Keys: 1,
			OpsPerKey: 100, Rate: 50, Time: Duration(time.Second),
		}
		dir, err := NewDir(t.TempDir(), test.Name, time.Now())
		require.NoError(t, err)
		var awaited string
		progress := func(s runner.Snapshot) { awaited = cmp.Or(s.Awaits, awaited) }
		require.NoError(t, Run(t.Context(), test, Parts{Runtime: f, Workload: c.workload, Progress: progress}, dir))
		require.Equal(t, c.waits, awaited == "the replicas to catch up", awaited)
		h, err := readHistory(dir)
		require.NoError(t, err)
		require.Equal(t, c.waits, h.Ops[len(h.Ops)-1].Start >= record.DefaultRecoveryTime, "%s, %s", c.workload.Name, c.promised)
	}
}
