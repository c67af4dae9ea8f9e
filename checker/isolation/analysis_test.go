package isolation

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/history/txn"
)

var (
	histories = flag.Uint64("histories", 1000,
		"how many random histories of each kind are compared with trying every order")
	firstSeed = flag.Uint64("first-seed", 0,
		"the seed of the first random history, so that several processes can share the work")
)

func TestEveryLevelAgreesWithTryingEveryOrder(t *testing.T) {
	for _, lists := range []bool{true, false} {
		allowed := map[Level]uint64{}
		for seed := *firstSeed; seed < *firstSeed+*histories; seed++ {
			o := randomHistory(rand.New(rand.NewPCG(seed, 1)), lists)
			h := o.history()
			for _, v := range CheckLevels(t.Context(), h, Levels...) {
				if lists && v.Level.isRegistersOnly() {
					continue
				}
				want := checker.Invalid
				if o.allows(v.Level) {
					want = checker.Valid
					allowed[v.Level]++
				}
				if v.Status != want {
					text := ""
					for i, x := range o.txs {
						text += fmt.Sprintf("T%d client %d %d-%d %d %v\n",
							i, x.client, x.begin, x.end, x.outcome, x.ops)
					}
					t.Fatalf("seed %d lists %v: %s is %v, want %v\n%s%+v",
						seed, lists, v.Level, v.Status, want, text, v)
				}
			}
		}
		for l, n := range allowed {
			require.GreaterOrEqual(t, *histories-n, *histories/50, "%s allows too much to tell anything", l)
		}
	}
}

func TestAFewSuspectsAreExplainedAfterTheBudgetRanOut(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	explained := 0
	for seed := range uint64(3000) {
		e := Examine(randomHistory(rand.New(rand.NewPCG(seed, 8)), false).history())
		v := e.CheckLevels(t.Context(), Serializable)[0]
		if v.Suspects != nil && e.Explain(ended, v).Cycle != nil {
			explained++
		}
	}
	require.Positive(t, explained)
}

func TestSuspectsOfOneLevelRefuteAnotherOnlyIfItIsViolated(t *testing.T) {
	refuted := 0
	for seed := *firstSeed; seed < *firstSeed+*histories; seed++ {
		o := randomHistory(rand.New(rand.NewPCG(seed, 7)), seed%2 == 0)
		e := Examine(o.history())
		e.CheckLevels(t.Context(), Levels...)
		for _, l := range Levels {
			isDefined := !e.r.h.Lists || !l.isRegistersOnly()
			if isDefined && e.reuseViolation(t.Context(), l) != nil {
				refuted++
				require.False(t, o.allows(l), "seed %d, %s", seed, l)
			}
		}
	}
	require.Positive(t, refuted)
}

// If several transactions wrote the same value, the source of a read may be ambiguous.
func TestRepeatedValuesAreDecidedRightOrNotAtAll(t *testing.T) {
	decided := map[checker.Status]uint64{}
	for seed := *firstSeed; seed < *firstSeed+*histories; seed++ {
		for values := 2; values <= 4; values++ {
			o := randomHistoryWithValues(rand.New(rand.NewPCG(seed, 5)), seed%2 == 0, values)
			for l := range shapes {
				v := CheckLevels(t.Context(), o.history(), l)[0]
				if decided[v.Status]++; v.Status == checker.Unknown {
					continue
				}
				want := checker.Invalid
				if o.allows(l) {
					want = checker.Valid
				}
				require.Equal(t, want, v.Status, "seed %d, %d values: %s: %+v", seed, values, l, o.txs)
			}
		}
	}
	require.GreaterOrEqual(t, decided[checker.Valid], *histories)
	require.GreaterOrEqual(t, decided[checker.Invalid], *histories/5)
}

// At every level, a read ends with the appends of its own transaction.
func TestReadsOfOwnAppendsUnderReadCommitted(t *testing.T) {
	add := func(v history.Value) history.Micro { return history.Micro{F: history.Append, Key: "x", Value: v} }
	for found, want := range map[history.Value]checker.Status{
		"[1]": checker.Invalid, "[3]": checker.Invalid, "[1,3]": checker.Invalid, "[2,3]": checker.Valid,
		"[1,2,3]": checker.Valid,
		"[2,1]":   checker.Invalid, "[2,3,1]": checker.Invalid, "[2,1,3]": checker.Invalid, "[2,3,2]": checker.Invalid,
		"[1,2,3,2]": checker.Invalid,
	} {
		o := oracle{lists: true, txs: []tx{
			{client: 1, begin: 0, end: 2, outcome: txn.Committed, ops: []history.Micro{add("1")}},
			{client: 2, begin: 1, end: 3, outcome: txn.Committed,
				ops: []history.Micro{add("2"), add("3"), {F: history.Read, Key: "x", Value: found}}},
		}}
		require.Equal(t, want, CheckLevels(t.Context(), o.history(), PL2)[0].Status, "%s", found)
	}
}

// The last element of the read is the reader's own, so it saw only half of the other transaction.
func TestEqualAppendIsNotMistakenForOwn(t *testing.T) {
	add := func(v history.Value) history.Micro { return history.Micro{F: history.Append, Key: "x", Value: v} }
	o := oracle{lists: true, txs: []tx{
		{client: 1, begin: 0, end: 1, outcome: txn.Committed, ops: []history.Micro{add("1"), add("2")}},
		{client: 2, begin: 2, end: 3, outcome: txn.Committed,
			ops: []history.Micro{add("2"), {F: history.Read, Key: "x", Value: "[1,2]"}}},
	}}
	require.Equal(t, checker.Invalid, CheckLevels(t.Context(), o.history(), PL2)[0].Status)
}
