package kv

import (
	"maps"
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// There are few keys and values, so that commands often collide.
var (
	someKeys   = rapid.SampledFrom([]string{"a", "b", "c"})
	someValues = rapid.SampledFrom([]string{"", "0", "-1", "9223372036854775807", "9223372036854775808"})
	someDeltas = rapid.SampledFrom([]int64{0, 1, -1, math.MaxInt64, math.MinInt64})
)

// DrawCommand draws any valid command.
func DrawCommand(t *rapid.T) Command {
	c := Command{
		Op:     rapid.SampledFrom([]Op{Put, Delete, CompareAndSet, Append, Increment, Transact, Renew, Expire}).Draw(t, "op"),
		Client: rapid.SampledFrom([]string{"", "x", "y", "z", "w"}).Draw(t, "client"),
	}
	if c.Client != "" {
		c.Seq = rapid.Uint64Range(1, 5).Draw(t, "seq")
	}
	switch c.Op {
	case CompareAndSet:
		c.Key, c.Value = someKeys.Draw(t, "key"), someValues.Draw(t, "value")
		if c.ExpectAbsent = rapid.Bool().Draw(t, "absent"); !c.ExpectAbsent {
			c.Expect = someValues.Draw(t, "expect")
		}
	case Transact:
		c.Txn = drawTxn(t)
	case Renew, Expire:
		c.Key, c.Revision = someKeys.Draw(t, "key"), rapid.Uint64Range(1, 20).Draw(t, "revision")
	default:
		w := drawWrite(t, c.Op)
		c.Key, c.Value, c.Delta = w.Key, w.Value, w.Delta
	}
	if c.Op == Put || c.Op == CompareAndSet {
		c.Lease = rapid.SampledFrom([]uint32{0, 7, 9}).Draw(t, "lease")
	}
	return c
}

func drawWrite(t *rapid.T, op Op) TxnOp {
	w := TxnOp{Op: op, Key: someKeys.Draw(t, "key")}
	switch op {
	case Put, Append:
		w.Value = someValues.Draw(t, "value")
	case Increment:
		w.Delta = someDeltas.Draw(t, "delta")
	}
	return w
}

// DrawQuery draws any valid query.
func DrawQuery(t *rapid.T) Query {
	if rapid.Bool().Draw(t, "one") {
		return Query{Key: someKeys.Draw(t, "key")}
	}
	ends := []string{someKeys.Draw(t, "from"), rapid.SampledFrom([]string{"", "a", "b", "c", "d"}).Draw(t, "end")}
	if ends[1] != "" {
		slices.Sort(ends)
	}
	return Query{Key: ends[0], Range: true, End: ends[1], Limit: rapid.IntRange(0, 4).Draw(t, "limit")}
}

func drawTxn(t *rapid.T) *Txn {
	compare := rapid.Custom(func(t *rapid.T) Compare {
		c := Compare{
			Key:      someKeys.Draw(t, "key"),
			Target:   rapid.SampledFrom([]Target{Value, Revision, Exists}).Draw(t, "target"),
			Relation: rapid.SampledFrom([]Relation{Equal, NotEqual, Less, Greater}).Draw(t, "relation"),
		}
		switch c.Target {
		case Value:
			c.Value = someValues.Draw(t, "value")
		case Revision:
			c.Revision = rapid.Uint64Range(0, 8).Draw(t, "revision")
		case Exists:
			c.Relation = rapid.SampledFrom([]Relation{Equal, NotEqual}).Draw(t, "relation")
		}
		return c
	})
	op := rapid.Custom(func(t *rapid.T) TxnOp {
		if rapid.Bool().Draw(t, "read") {
			q := DrawQuery(t)
			return TxnOp{Query: &q}
		}
		return drawWrite(t, rapid.SampledFrom([]Op{Put, Delete, Append, Increment}).Draw(t, "op"))
	})
	// Use nil for an empty slice, as the decoder does.
	some := func(ops []TxnOp) []TxnOp { return append([]TxnOp(nil), ops...) }
	return &Txn{
		Compares: append([]Compare(nil), rapid.SliceOfN(compare, 0, 2).Draw(t, "compares")...),
		Then:     some(rapid.SliceOfN(op, 1, 4).Draw(t, "then")),
		Else:     some(rapid.SliceOfN(op, 0, 4).Draw(t, "else")),
	}
}

func TestChangesLeadFromOneStateToTheNext(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limit := rapid.IntRange(1, 4).Draw(t, "limit")
		store := New(limit)
		state := store.State()
		for i := range rapid.IntRange(0, 60).Draw(t, "length") {
			var command *Command
			if rapid.IntRange(0, 9).Draw(t, "no-op") > 0 {
				c := DrawCommand(t)
				command = &c
			}
			hash := store.Hash()
			before := state
			before.Items, before.Sessions = maps.Clone(state.Items), maps.Clone(state.Sessions)

			_, change := store.Apply(uint64(i+1), command)
			state.Apply(change)

			require.Equal(t, store.State(), state)
			require.Equal(t, store.Hash(), Restore(state, limit).Hash())
			if len(change.Items)+len(change.Sessions) == 0 {
				before.Applied = state.Applied
				require.Equal(t, before, state)
				require.Equal(t, hash, store.Hash())
			}
		}
	})
}

func TestARestoredStoreGoesOnAsTheFirstOne(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limit := rapid.IntRange(1, 4).Draw(t, "limit")
		first := New(limit)
		length := rapid.IntRange(0, 60).Draw(t, "length")
		restart := rapid.IntRange(0, length).Draw(t, "restart")
		var second *Store
		for i := range length {
			if i == restart {
				second = Restore(first.State(), limit)
			}
			c := DrawCommand(t)
			got, _ := first.Apply(uint64(i+1), &c)
			if second != nil {
				again, _ := second.Apply(uint64(i+1), &c)
				require.Equal(t, got, again)
				require.Equal(t, first.Hash(), second.Hash())
			}
		}
	})
}
