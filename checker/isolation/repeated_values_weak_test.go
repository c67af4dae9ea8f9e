package isolation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/history/txn"
)

// allowsSomeSources is allows for registers with repeated values. It gives each write a value of its own, and tries
// every write of an equal value as the source of each read.
func (o oracle) allowsSomeSources(l Level) bool {
	unique := oracle{txs: slices.Clone(o.txs)}
	sources := map[history.Micro][]history.Value{} // by read
	var reads []*history.Micro
	for i := range unique.txs {
		t := &unique.txs[i]
		t.ops = slices.Clone(t.ops)
		for n := range t.ops {
			switch op := &t.ops[n]; {
			case op.F != history.Read:
				read := history.Micro{F: history.Read, Key: op.Key, Value: op.Value}
				op.Value = history.Value(fmt.Sprint(1000 + 10*i + n))
				sources[read] = append(sources[read], op.Value)
			case t.outcome == txn.Committed && op.Value != history.Absent:
				reads = append(reads, op)
			}
		}
	}
	var try func(reads []*history.Micro) bool
	try = func(reads []*history.Micro) bool {
		if len(reads) == 0 {
			return unique.allows(l)
		}
		recorded := *reads[0]
		defer func() { *reads[0] = recorded }()
		return slices.ContainsFunc(sources[recorded], func(v history.Value) bool {
			reads[0].Value = v
			return try(reads[1:])
		})
	}
	return try(reads)
}

func TestWeakLevelsWithRepeatedValuesAgreeWithTryingEverySource(t *testing.T) {
	seen := map[checker.Status]uint64{}
	for seed := *firstSeed; seed < *firstSeed+*histories; seed++ {
		o := randomHistoryWithValues(rand.New(rand.NewPCG(seed, 12)), false, 2+int(seed%2))
		for _, v := range CheckLevels(t.Context(), o.history(), PL2, ReadCommitted, ReadAtomic, Causal) {
			if seen[v.Status]++; v.Status != checker.Unknown {
				require.Equal(t, o.allowsSomeSources(v.Level), v.Status == checker.Valid,
					"seed %d: %s: %+v", seed, v.Level, o.txs)
			}
		}
	}
	require.Greater(t, seen[checker.Invalid], *histories/10)
	require.Less(t, seen[checker.Unknown], *histories/10)
}
