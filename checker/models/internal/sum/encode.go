package sum

import (
	"cmp"
	"math"

	"github.com/cespare/xxhash/v2"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// EncodeCounter implements model.Hints.Sums. It encodes each operation as one number: the amount of an add,
// or the result of a read. It returns false if one of those is not an integer.
func EncodeCounter(ops []history.Op) (model.Sums, bool) {
	s := model.Sums{Known: true, Plain: true, Step: combineAdds, Terms: make([]model.Term, len(ops))}
	for i := range ops {
		op := &ops[i]
		value := op.In.Value
		s.Terms[i].Reads = op.In.F == history.Read
		if s.Terms[i].Reads {
			value = cmp.Or(op.Out.Value, "0")
		}
		n, isNumber := inspect.ParseInt(value, math.MaxInt64)
		if !isNumber {
			return s, false
		}
		s.Terms[i].Sum = uint64(n)
	}
	return s, true
}

// combineAdds returns one synthetic add whose amount is the total of the adds in ops.
func combineAdds(ops []history.Op) history.Op {
	sum := int64(0)
	for i := range ops {
		n, _ := inspect.ParseInt(ops[i].In.Value, math.MaxInt64)
		sum += n
	}
	return history.Op{In: history.Input{F: history.Add, Value: history.Int(sum)}}
}

// EncodeBank lets the checker treat a bank like a single counter, which is much faster to check (see
// model.Sums). The counter's value is a weighted sum of the balances, in which each account's weight is a hash
// of its name.
//
// Say that account a has weight 3 and account b has weight 7. A read of {a: 10, b: 1} then counts as a read of
// 37, and a transfer of 1 from a to b counts as adding 4.
//
// canonicalAccount maps all spellings of an account to one name.
func EncodeBank(ops []history.Op, canonicalAccount func(history.Value) history.Value) (model.Sums, bool) {
	s, untracked := model.Sums{Terms: make([]model.Term, len(ops))}, map[history.Value]bool{}
	weight := func(account history.Value) uint64 {
		account = canonicalAccount(account)
		if untracked[account] {
			return 0
		}
		return xxhash.Sum64String(string(account)) | 1
	}
	for i := range ops {
		op, t := &ops[i], &s.Terms[i]
		found := op.Out.Value
		switch {
		case op.In.F == history.Transfer:
			m, _ := history.ParseTransfer(op.In.Value)
			t.Sum = uint64(m.Amount) * (weight(m.To) - weight(m.From))
			continue
		case op.In.F == history.Write && !op.In.Value.IsMap():
			for account := range op.In.Value.Elements() {
				untracked[account] = true
			}
			continue
		case op.In.F == history.Write:
			found = op.In.Value
		}
		t.Reads = true
		for account, balance := range found.Entries() {
			n, isNumber := inspect.ParseInt(balance, math.MaxInt64)
			if !isNumber {
				return s, false
			}
			t.Sum += uint64(n) * weight(account)
		}
	}
	return s, true
}
