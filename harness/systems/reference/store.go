package reference

import (
	"fmt"
	"strconv"
	"strings"

	"senkei/history"
	"senkei/node/kv"
)

// This file handles the operations that span several keys: transactions, and the transfers and reads of the bank
// workload. It translates each of them into requests to Senkei's own key-value store. The objects map in
// step.go says which function handles which operation.

// transact returns a step that sends all of a transaction's reads, writes and appends as a single kv.Txn with
// no conditions.
func transact(in history.Input) Step {
	txn := &kv.Txn{}
	for m := range in.Value.Micros() {
		op := kv.TxnOp{Op: kv.Put, Key: m.Key, Value: string(m.Value)}
		switch m.F {
		case history.Read:
			op = kv.TxnOp{Query: &kv.Query{Key: m.Key}}
		case history.Append:
			op.Op, op.Value = kv.Append, encodeElement(m.Value)
		}
		txn.Then = append(txn.Then, op)
	}
	return commandStep(kv.Command{Op: kv.Transact, Txn: txn}, func(r kv.Result) (history.Output, error) {
		var ms []history.Micro
		for m := range in.Value.Micros() {
			if m.F == history.Read {
				var err error
				m.Value, err = decodeRegisterOrList(m.Key, r.Results[len(ms)])
				if err != nil {
					return history.Output{}, err
				}
			}
			ms = append(ms, m)
		}
		return history.Output{Value: history.Transaction(ms...)}, nil
	})
}

// decodeRegisterOrList decodes the value of a key that transactions use, which may hold a register or a list. The two
// encodings cannot be confused: a list begins with the separator, and a register's JSON text never does.
func decodeRegisterOrList(key string, r kv.Result) (history.Value, error) {
	if strings.HasPrefix(r.Value, separator) {
		return decodeList(r), nil
	}
	return decodeRegister(key, r)
}

// A bank stores an account's balance under the key BANK/ACCOUNT. The account's first transfer creates that key.

func accountKey(bank string, name history.Value) string { return bank + "/" + string(name) }

func readBank(in history.Input) Step {
	prefix := accountKey(in.Key, "")
	return queryStep(kv.Prefix(prefix), func(r kv.Result) (history.Output, error) {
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

// transfer reads the balances, and then writes the two new balances if neither account has changed since the read. It
// retries on a conflict.
func transfer(in history.Input) (Step, error) {
	t, err := history.ParseTransfer(in.Value)
	if err != nil {
		return Step{}, err
	}
	from, to := accountKey(in.Key, t.From), accountKey(in.Key, t.To)
	var try func(left int) Step
	try = func(left int) Step {
		look := kv.Prefix(accountKey(in.Key, ""))
		return Step{Query: &look, IsRead: true, after: func(r kv.Result) (*Step, history.Output, error) {
			if left == 0 {
				return nil, history.Output{}, refusal("the accounts were changed by others %d times meanwhile",
					maxAttempts)
			}
			txn := &kv.Txn{}
			for _, leg := range []struct {
				key   string
				delta int64
			}{{from, -t.Amount}, {to, t.Amount}} {
				if err := addBalanceUpdate(txn, r, leg.key, leg.delta); err != nil {
					return nil, history.Output{}, err
				}
			}
			return &Step{Command: kv.Command{Op: kv.Transact, Txn: txn},
				after: func(r kv.Result) (*Step, history.Output, error) {
					if r.Succeeded {
						return nil, history.Output{}, nil
					}
					again := try(left - 1)
					return &again, history.Output{}, nil
				}}, history.Output{}, nil
		}}
	}
	return try(maxAttempts), nil
}

// addBalanceUpdate extends txn with a write that adds delta to the balance of the account at key. "read" is
// the result of an earlier read of all balances.
//
// It also adds a condition, so that txn succeeds only if the account has not changed since that read.
func addBalanceUpdate(txn *kv.Txn, read kv.Result, key string, delta int64) error {
	balance := int64(0)
	compare := kv.Compare{Key: key, Target: kv.Exists, Relation: kv.NotEqual}
	for _, item := range read.Items {
		if item.Key != key {
			continue
		}
		var err error
		balance, err = strconv.ParseInt(item.Item.Value, 10, 64)
		if err != nil {
			return fmt.Errorf("account %s holds %q, which is not a balance", key, item.Item.Value)
		}
		compare = kv.Compare{Key: key, Target: kv.Revision, Relation: kv.Equal, Revision: item.Item.Revision}
	}
	txn.Compares = append(txn.Compares, compare)
	txn.Then = append(txn.Then, kv.TxnOp{Op: kv.Put, Key: key, Value: strconv.FormatInt(balance+delta, 10)})
	return nil
}
