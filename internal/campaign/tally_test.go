package campaign

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/harness/record/signature"
	"senkei/internal/run/tally"
)

func TestAVerdictDoesNotDependOnTheShards(t *testing.T) {
	outcomes := append(slices.Repeat([]tally.Outcome{tally.Passed, tally.Inconclusive, tally.Passed, tally.Passed}, 8), tally.Undecided)
	rapid.Check(t, func(t *rapid.T) {
		var whole tally.Tally
		r := Result{Format: formatVersion, Campaign: "c", ID: "0123456789abcdef", Shards: rapid.IntRange(1, 6).Draw(t, "shards")}
		live := rapid.Bool().Draw(t, "live")
		for number := 1; number <= r.Shards; number++ {
			var shard tally.Tally
			for _, o := range rapid.SliceOfN(rapid.SampledFrom(outcomes), 1, 4).Draw(t, "outcomes") {
				series := "part"
				if live {
					series = rapid.SampledFrom([]string{"etcd", "node"}).Draw(t, "combination")
				}
				shard.Add(series, o, "n3 was not compared.")
				whole.Add(series, o, "n3 was not compared.")
			}
			d := Done{Facts: Facts{Number: number, Part: "part", Live: live}}
			d.SetTally(&shard)
			r.Done = append(r.Done, d)
		}
		stored, err := ReadResult(bytes.NewReader(encode(r)))
		require.NoError(t, err)
		require.Equal(t, whole.Verdict(), stored.Tally(nil, 0).Verdict())
		require.Equal(t, whole.Warnings(), stored.Tally(nil, 0).Warnings())
		require.Equal(t, whole.ExitCode(), stored.Summary().ExitCode())
	})
}

func TestAFailureOnItsOwnIsNotMergedWithAnIncidentalOne(t *testing.T) {
	finding := func(incidental bool) Finding {
		return Finding{Finder: "a", Runs: 1, Failures: signature.Failures{
			{Signature: signature.Signature{Property: "a"}}, {Signature: signature.Signature{Property: "b"}, Secondary: incidental},
		}}
	}
	require.Len(t, Gather([]Finding{finding(true), finding(false)}), 2)
}
