package runner

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
)

func TestNoDrawnScheduleHasWhatIsSkipped(t *testing.T) {
	for _, name := range []string{"power", "kill", "partition", "pause", "delay", "crash", "stall", "isolate-all"} {
		count := func(skip ...string) (n int) {
			for seed := range uint64(30) {
				test := record.Test{Seed: seed, Nodes: []history.NodeID{"n1", "n2", "n3"}, Time: record.Duration(time.Minute), Skip: skip}
				test.Profile = []string{"mixed", "mixed", "storm", "default", ""}[seed%5]
				test.Nemesis = []string{"kill", "power", "crash"}
				s, err := Plan(test, nemesis.Kinds(), nil)
				require.NoError(t, err)
				for _, step := range s {
					if step.Scene == name || step.Fault != nil && (nemesis.Skip{name}).Covers(step.Fault) {
						n++
					}
				}
			}
			return n
		}
		require.Positive(t, count(), name)
		require.Zero(t, count(name), name)
	}
}
