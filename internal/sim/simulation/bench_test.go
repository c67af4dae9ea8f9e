package simulation

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/marks"
	"senkei/workloads"
)

// BenchmarkRun measures one run of a profile, including planning and checking.
func BenchmarkRun(b *testing.B) {
	for _, name := range []string{"swarm", "standard"} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			profile, err := FindProfile(name)
			require.NoError(b, err)
			w := workloads.Register()
			events := 0
			for seed := range uint64(b.N) {
				p, err := MakePlan(seed, profile, w)
				require.NoError(b, err)
				o := Run(p, w, Options{Marks: &marks.Counts{}})
				require.Empty(b, o.Class)
				events += o.Counts.Events
			}
			b.ReportMetric(float64(events)/float64(b.N), "events/op")
		})
	}
}
