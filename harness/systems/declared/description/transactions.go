package description

import (
	"fmt"
	"slices"
	"strings"

	"senkei/checker/isolation"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

// sqlIsolationNames lists the levels that an SQL transaction can request.
var sqlIsolationNames = []string{"serializable", "repeatable-read", "read-committed"}

// Isolation looks up a name in the description's promise section. It returns the level to ask the store for,
// and the level that the store then guarantees. For example, asking PostgreSQL for repeatable-read gives
// snapshot isolation.
//
// An empty name selects the first entry, or gives empty results if there are no entries.
func (d *Description) Isolation(name string) (asked string, promised isolation.Level, err error) {
	offered := d.Promise.Isolation
	if name == "" && len(offered) > 0 {
		name = offered[0].Name.text
	}
	level, known := offered.Get(name)
	if name != "" && !known {
		if len(offered) == 0 {
			return "", "", fmt.Errorf("%s offers no choice: its description has no promise: isolation", d.System)
		}
		return "", "", fmt.Errorf("%s offers %s", d.System, strings.Join(offered.Names(), ", "))
	}
	return name, isolation.Level(level.text), nil
}

// checkTransactions validates the description's isolation levels and transaction operations.
func (d *Description) checkTransactions() error {
	for _, e := range d.Promise.Isolation {
		if !slices.Contains(isolation.Levels, isolation.Level(e.Value.text)) {
			return e.Value.errorf("%q is no isolation level: choose one of %s", e.Value, JoinNames(isolation.Levels))
		}
	}
	store, _ := d.Objects.Get(string(history.OnStore))
	if _, whole := store.Get(string(history.Txn)); whole || len(store) == 0 {
		return nil
	}
	protocols := map[string]bool{}
	for _, f := range []history.Func{history.Read, history.Write, history.Append} {
		op, ok := store.Get(string(f))
		if !ok {
			return store[0].Name.errorf("transactions read, write and append: add %s", f)
		}
		if len(op.Steps) > 0 || op.Txn.text != "" {
			return store[0].Name.errorf("%s is one request of a transaction: omit steps and transaction", f)
		}
		protocols[op.Protocol()] = true
	}
	sql := protocols["postgres"] || protocols["mysql"]
	hasTransactions := sql || protocols["redis"]
	if len(protocols) != 1 || !hasTransactions {
		return store[0].Name.errorf("only postgres, mysql and redis have transactions of several requests: " +
			"describe txn, which sends the whole transaction at once, and omit the others")
	}
	for _, e := range d.Promise.Isolation {
		if sql && !slices.Contains(sqlIsolationNames, e.Name.text) {
			return e.Name.errorf("SQL transactions cannot ask for %q: choose one of %s",
				e.Name, strings.Join(sqlIsolationNames, ", "))
		}
	}
	return nil
}

// HasStepwiseTxns reports whether Senkei sends a transaction one micro-operation at a time. It does not if the
// store takes the whole transaction in one request, or if a client program runs the transaction.
func (d *Description) HasStepwiseTxns() bool {
	if d.Program != nil {
		if _, delegated := d.Program.Objects.Get(string(history.OnStore)); delegated {
			return false
		}
	}
	store, _ := d.Objects.Get(string(history.OnStore))
	_, whole := store.Get(string(history.Txn))
	return len(store) > 0 && !whole
}

// parseTxnResult parses the result of a whole transaction. It also checks that the result lists the same
// micro-operations as the request.
func parseTxnResult(in history.Input, found history.Value) (history.Value, error) {
	if found == history.Absent {
		return history.Absent, &protocol.UnclearError{
			Why:     "it should list the operations of the transaction, with what each read found",
			Summary: "null",
		}
	}
	done, err := history.ParseTransaction([]byte(found))
	same := err == nil
	if same {
		asked := slices.Collect(in.Value.Micros())
		did := slices.Collect(done.Micros())
		same = slices.EqualFunc(asked, did, func(a, b history.Micro) bool {
			if a.F != b.F || a.Key != b.Key {
				return false
			}
			return a.F == history.Read || a.Value == b.Value
		})
	}
	if !same {
		return history.Absent, &protocol.UnclearError{
			Why: "it should list the operations of the transaction as they were asked for, with what " +
				"each read found",
			Summary: protocol.Truncate(string(found)),
		}
	}
	return done, nil
}
