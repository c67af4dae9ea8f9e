package isolation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/checker/verify/levels"
	"senkei/history"
	"senkei/history/txn"
	"senkei/history/txn/txntest"
)

func TestMutatedCertificatesAreRejectedOrSound(t *testing.T) {
	rejected, right := 0, 0
	for seed := range uint64(1500) {
		rng := rand.New(rand.NewPCG(seed, 3))
		o := randomHistory(rng, seed%2 == 0)
		h := o.history()
		e := Examine(h)
		for _, v := range e.CheckLevels(t.Context(), Levels...) {
			if v.Status == checker.Unknown || v.Status == checker.Valid && o.lists && v.Level.isRegistersOnly() {
				continue
			}
			c := e.Certify(t.Context(), []Verdict{v})
			require.NotEqual(t, certificate.Unknown, c.Levels[0].Status, "seed %d: %+v", seed, v)
			require.NoError(t, levels.Certificate(h, c), "seed %d: %+v %+v", seed, v, c.Levels)
			if o.lists && v.Level.isRegistersOnly() {
				continue // the oracle defines these levels for registers only
			}
			for range 8 {
				changed := mutateCertificate(rng, h, c)
				if levels.Certificate(h, changed) != nil {
					rejected++
					continue
				}
				right++
				require.Equal(t, c.History, changed.History)
				require.True(t, o.proves(h, changed.Levels[0]), "seed %d: %+v became %+v",
					seed, c.Levels, changed.Levels)
			}
		}
	}
	require.Greater(t, rejected, 2*right)
}

// mutateCertificate returns a copy of c with one random mutation.
func mutateCertificate(rng *rand.Rand, h *txn.History, c certificate.Transactions) certificate.Transactions {
	l := c.Levels[0]
	other := func(was, limit int32) int32 { return (was + 1 + rng.Int32N(limit-1)) % limit }
	places := int32(max(len(h.Ops), len(h.Txns))) + 1
	switch {
	case rng.IntN(8) == 0:
		c.History = c.History[1:] + c.History[:1]
	case rng.IntN(4) == 0:
		for l.Level == c.Levels[0].Level || h.Lists && Level(l.Level).isRegistersOnly() {
			l.Level = string(Levels[rng.IntN(len(Levels))])
		}
	case l.Status == certificate.Valid:
		order, _ := l.Order.Unpack(2 * len(h.Txns))
		switch n := len(order); {
		case n < 2:
			order = append(order, 0)
		case rng.IntN(3) == 0:
			n = rng.IntN(n)
			order = slices.Delete(order, n, n+1)
		case rng.IntN(2) == 0:
			a, b := rng.IntN(n), rng.IntN(n-1)
			if b >= a {
				b++
			}
			order[a], order[b] = order[b], order[a]
		default:
			n = rng.IntN(n)
			order[n] = other(order[n], int32(2*len(h.Txns)))
		}
		l.Order = certificate.Pack(order)
	case l.Flaw != nil:
		flaw := other(*l.Flaw, places)
		l.Flaw = &flaw
	default:
		l.Cases = slices.Clone(l.Cases)
		at := &l.Cases[rng.IntN(len(l.Cases))]
		if len(at.Either) > 0 {
			at.Either = slices.Clone(at.Either)
			n := rng.IntN(2)
			at.Either[n] = other(at.Either[n], int32(len(h.Txns)))
			break
		}
		at.Cycle = slices.Clone(at.Cycle)
		s := &at.Cycle[rng.IntN(len(at.Cycle))]
		switch rng.IntN(4) {
		case 0:
			s.From = other(s.From, places)
		case 1:
			s.To = other(s.To, places)
		case 2:
			kinds := []certificate.Kind{certificate.WriteWrite, certificate.WriteRead, certificate.ReadWrite,
				certificate.InSession, certificate.InTime, certificate.Known}
			s.Kind = kinds[other(int32(slices.Index(kinds, s.Kind)), int32(len(kinds)))]
		default:
			n := rng.IntN(len(at.Cycle))
			at.Cycle = slices.Delete(at.Cycle, n, n+1)
		}
	}
	c.Levels = []certificate.Level{l}
	return c
}

// proves reports whether a certificate's claim is sound: either its order explains the history, or
// the transactions that it names, with their sources, have no valid order.
func (o oracle) proves(h *txn.History, c certificate.Level) bool {
	ended := make([]int, len(o.txs)) // by index in the history
	for i := range ended {
		ended[i] = i
	}
	slices.SortStableFunc(ended, func(a, b int) int { return cmp.Compare(o.txs[a].end, o.txs[b].end) })
	s, moments := shapes[Level(c.Level)]
	if c.Status == certificate.Valid {
		packed, _ := c.Order.Unpack(2 * len(h.Txns))
		var order []int
		for _, n := range packed {
			if s.snapshots {
				order = append(order, 2*ended[n/2]+int(n%2))
			} else {
				order = append(order, ended[n])
			}
		}
		switch {
		case s.snapshots:
			return o.explains(s.order, order)
		case moments:
			return o.coversCommitted(order) && o.serial(s.order, order)
		default:
			return o.coversCommitted(order) && o.commits(Level(c.Level), order)
		}
	}
	txns := map[int]bool{}
	for i := range o.txs {
		txns[i] = !moments || c.Flaw != nil || o.lists // these claims may rely on any transaction
	}
	for _, one := range c.Cases {
		for _, i := range one.Either {
			txns[ended[i]] = true
		}
		for _, s := range one.Cycle {
			for _, at := range []int32{s.From, s.To} {
				if s.Kind != certificate.InSession && s.Kind != certificate.InTime {
					if v := h.Ops[at].Version; !h.Lists && v != txn.Nothing && h.Versions[v].Writer >= 0 {
						txns[ended[h.Versions[v].Writer]] = true
					}
					at = h.TxnOf(at)
				}
				txns[ended[at]] = true
			}
		}
	}
	return !o.part(txns).allows(Level(c.Level))
}

// coversCommitted reports whether txns has no duplicates and includes every committed transaction.
func (o oracle) coversCommitted(txns []int) bool {
	once := map[int]bool{}
	for _, i := range txns {
		if once[i] || o.txs[i].outcome == txn.Aborted {
			return false
		}
		once[i] = true
	}
	for i, t := range o.txs {
		if t.outcome == txn.Committed && !once[i] {
			return false
		}
	}
	return true
}

// explains replays an order of snapshots and commits.
func (o oracle) explains(by orderConstraint, moments []int) bool {
	stores := []map[string]string{{}} // one after each commit
	snapshot, committed, last := map[int]int{}, []int{}, map[string]int{}
	for _, m := range moments {
		i := m / 2
		at, started := snapshot[i]
		after, ok := map[string]string(nil), true
		if !started {
			at = len(stores) - 1
		}
		if after, ok = o.execute(stores[at], o.txs[i]); !ok || started != (m%2 == 1) {
			return false
		}
		if !started {
			snapshot[i] = at
			for j, t := range o.txs {
				if o.before(by, j, i) && t.outcome == txn.Committed && !slices.Contains(committed, j) {
					return false
				}
			}
			continue
		}
		next := map[string]string{}
		for k, v := range stores[len(stores)-1] {
			next[k] = v
		}
		for _, op := range o.txs[i].ops {
			if op.F == history.Read {
				continue
			}
			if last[op.Key] > at {
				return false
			}
			next[op.Key] = after[op.Key]
		}
		stores, committed = append(stores, next), append(committed, i)
		for _, op := range o.txs[i].ops {
			if op.F != history.Read {
				last[op.Key] = len(stores) - 1
			}
		}
	}
	return o.coversCommitted(committed)
}

// part returns a subset of a register history, without its reads of omitted transactions' writes.
func (o oracle) part(txns map[int]bool) oracle {
	p, foreign := oracle{lists: o.lists}, map[string]bool{}
	for i, t := range o.txs {
		for _, op := range t.ops {
			if op.F != history.Read && !txns[i] && t.outcome != txn.Aborted {
				foreign[op.Key+string(op.Value)] = true
			}
		}
	}
	for i, t := range o.txs {
		t.ops = slices.DeleteFunc(slices.Clone(t.ops), func(op history.Micro) bool {
			return op.F == history.Read && foreign[op.Key+string(op.Value)]
		})
		if txns[i] {
			p.txs = append(p.txs, t)
		}
	}
	return p
}

// The verifier's steps must never form a proof against a level that allows the history.
func TestNoProofAgainstValidLevel(t *testing.T) {
	steps := 0
	for seed := range uint64(600) {
		o := randomHistory(rand.New(rand.NewPCG(seed, 4)), seed%2 == 0)
		h := o.history()
		for _, v := range CheckLevels(t.Context(), h, Levels...) {
			if v.Status != checker.Valid || o.lists && v.Level.isRegistersOnly() {
				continue
			}
			start, commit := make([]int, len(h.Txns)), make([]int, len(h.Txns))
			for at, n := range v.Order() {
				if !shapes[v.Level].snapshots {
					start[n], commit[n] = at+1, at+1
				} else if n%2 == 0 {
					start[n/2] = at + 1
				} else {
					commit[n/2] = at + 1
				}
			}
			first := map[[2]int32]int{}
			for a := range h.Txns {
				for b := range h.Txns {
					if _, ok := shapes[v.Level]; ok && commit[a] > 0 && commit[a] < start[b] {
						first[[2]int32{int32(a), int32(b)}] = 1
					}
				}
			}
			reason := levels.Steps(h, string(v.Level), first)
			places := int32(max(len(h.Ops), len(h.Txns)))
			for _, kind := range []certificate.Kind{certificate.WriteWrite, certificate.WriteRead,
				certificate.ReadWrite, certificate.InSession, certificate.InTime, certificate.Known} {
				for a := range places {
					for b := range places {
						s := certificate.Step{Kind: kind, From: a, To: b}
						from, to, ok := reason(s)
						if !ok || to != levels.Beginning && commit[to] == 0 {
							continue // it may have had no effect
						}
						steps++
						require.NotEqual(t, int32(levels.Beginning), to)
						if kind == certificate.ReadWrite {
							require.Less(t, start[from], commit[to], "seed %d: %s: %+v", seed, v.Level, s)
						} else {
							require.Less(t, commit[from], start[to], "seed %d: %s: %+v", seed, v.Level, s)
						}
					}
				}
			}
			c := certificate.Transactions{
				History: certificate.DigestTransactions(h),
				Levels:  []certificate.Level{{Level: string(v.Level), Status: certificate.Invalid}},
			}
			for at := range int32(len(h.Ops)) {
				c.Levels[0].Flaw = &at
				require.Error(t, levels.Certificate(h, c), "seed %d: %s: operation %d", seed, v.Level, at)
			}
		}
	}
	require.Greater(t, steps, 1000)
}

func TestViolationsInLongerHistoriesAreProvedToo(t *testing.T) {
	proved := map[certificate.Status]int{}
	for seed := range uint64(40) {
		rng := rand.New(rand.NewPCG(seed, 5))
		lists := seed%2 == 0
		events := txntest.Serializable(seed, txntest.Options{Lists: lists, Txns: 100, Clients: 6, Keys: 4,
			AppendsPerKey: 12, UnknownShare: 0.05})
		found := map[string][]history.Value{} // by key: the values read
		for n := range events {
			for m := range events[n].Ops {
				op := &events[n].Ops[m]
				if op.F != history.Read || events[n].Begins || events[n].Outcome != txn.Committed {
					continue
				}
				if all := found[op.Key]; len(all) > 0 && rng.IntN(40) == 0 {
					op.Value = all[max(0, len(all)-1-rng.IntN(4))] // a stale one
				}
				found[op.Key] = append(found[op.Key], op.Value)
			}
		}
		var b txn.Builder
		for n := range events {
			require.NoError(t, b.Add(&events[n]))
		}
		h, err := b.History()
		require.NoError(t, err)
		e := Examine(h)
		for _, l := range Levels {
			if lists && l.isRegistersOnly() {
				continue
			}
			c := e.Certify(t.Context(), e.CheckLevels(t.Context(), l))
			proved[c.Levels[0].Status]++
			require.NoError(t, levels.Certificate(h, c), "seed %d", seed)
		}
	}
	require.Zero(t, proved[certificate.Unknown])
	require.Greater(t, proved[certificate.Invalid], 20)
}
