package reference

import (
	"fmt"
	"strconv"
	"strings"

	"senkei/history"
	"senkei/node/kv"
)

// transact carries out what a transaction says, in any case: it does not compare.
func transact(in history.Input) Step {
	txn := &kv.Txn{}
	for m := range in.Value.Micros() {
		op := kv.TxnOp{Op: kv.Put, Key: m.Key, Value: string(m.Value)}
		switch m.F {
		case history.Read:
			op = kv.TxnOp{Query: &kv.Query{Key: m.Key}}
		case history.Append:
			op.Op, op.Value = kv.Append, element(m.Value)
		}
		txn.Then = append(txn.Then, op)
	}
	return command(kv.Command{Op: kv.Transact, Txn: txn}, func(r kv.Result) (history.Output, error) {
		var ms []history.Micro
		for m := range in.Value.Micros() {
			if m.F == history.Read {
				var err error
				if m.Value, err = registerOrList(m.Key, r.Results[len(ms)]); err != nil {
					return history.Output{}, err
				}
			}
			ms = append(ms, m)
		}
		return history.Output{Value: history.Transaction(ms...)}, nil
	})
}

// registerOrList reads what a key of a store holds. No scalar's JSON text begins with the
// separator.
func registerOrList(key string, r kv.Result) (history.Value, error) {
	if strings.HasPrefix(r.Value, separator) {
		return list(r), nil
	}
	return value(key, r)
}

// A bank stores an account's balance under the key BANK/ACCOUNT, once the account has had a transfer.

func account(bank string, name history.Value) string { return bank + "/" + string(name) }

func readBank(in history.Input) Step {
	prefix := account(in.Key, "")
	return query(kv.Prefix(prefix), func(r kv.Result) (history.Output, error) {
		var entries []history.Entry
		for _, item := range r.Items {
			entries = append(entries, history.Entry{
				Key: history.Value(strings.TrimPrefix(item.Key, prefix)), Value: history.Value(item.Item.Value),
			})
		}
		balances, err := history.Map(entries...)
		return history.Output{Value: balances}, err
	})
}

// transfer reads both balances, and stores what they become if they are the same still.
func transfer(in history.Input) (Step, error) {
	t, err := history.ParseTransfer(in.Value)
	if err != nil {
		return Step{}, err
	}
	from, to := account(in.Key, t.From), account(in.Key, t.To)
	var try func(left int) Step
	try = func(left int) Step {
		look := kv.Prefix(account(in.Key, ""))
		return Step{Query: &look, Looks: true, after: func(r kv.Result) (*Step, history.Output, error) {
			if left == 0 {
				return nil, history.Output{}, refused("the accounts were changed by others %d times meanwhile", changesTried)
			}
			txn := &kv.Txn{}
			for _, leg := range []struct {
				key   string
				delta int64
			}{{from, -t.Amount}, {to, t.Amount}} {
				if err := book(txn, r, leg.key, leg.delta); err != nil {
					return nil, history.Output{}, err
				}
			}
			return &Step{Command: kv.Command{Op: kv.Transact, Txn: txn}, after: func(r kv.Result) (*Step, history.Output, error) {
				if r.Succeeded {
					return nil, history.Output{}, nil
				}
				again := try(left - 1)
				return &again, history.Output{}, nil
			}}, history.Output{}, nil
		}}
	}
	return try(changesTried), nil
}

// book adds to a transaction that an account with the balance that was read gets another.
func book(txn *kv.Txn, read kv.Result, key string, delta int64) error {
	balance := int64(0)
	compare := kv.Compare{Key: key, Target: kv.Exists, Relation: kv.NotEqual}
	for _, item := range read.Items {
		if item.Key != key {
			continue
		}
		var err error
		if balance, err = strconv.ParseInt(item.Item.Value, 10, 64); err != nil {
			return fmt.Errorf("account %s holds %q, which is not a balance", key, item.Item.Value)
		}
		compare = kv.Compare{Key: key, Target: kv.Revision, Relation: kv.Equal, Revision: item.Item.Revision}
	}
	txn.Compares = append(txn.Compares, compare)
	txn.Then = append(txn.Then, kv.TxnOp{Op: kv.Put, Key: key, Value: strconv.FormatInt(balance+delta, 10)})
	return nil
}
