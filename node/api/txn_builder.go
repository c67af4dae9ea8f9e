package api

import "senkei/node/kv"

// Txn builds a transaction for Client.Txn:
//
//	api.If(api.ValueIs("x", "1"), api.Absent("y")).
//		Then(api.Put("x", "2"), api.Increment("n", 1)).
//		Else(api.Get("x"))
type Txn struct{ txn kv.Txn }

// Compare is a condition of a transaction.
type Compare = kv.Compare

// Op is an operation of a transaction. It sees the effects of the operations before it.
type Op = kv.TxnOp

// Query asks for the keys of a range; see Prefix and Between.
type Query = kv.Query

// If returns a transaction that runs its Then branch if every compare holds, and its Else branch otherwise.
func If(compares ...Compare) Txn { return Txn{kv.Txn{Compares: compares}} }

// Atomically returns a transaction that runs the operations unconditionally.
func Atomically(ops ...Op) Txn { return If().Then(ops...) }

// Then sets the operations that run if every compare holds.
func (t Txn) Then(ops ...Op) Txn {
	t.txn.Then = ops
	return t
}

// Else sets the operations that run if a compare does not hold.
func (t Txn) Else(ops ...Op) Txn {
	t.txn.Else = ops
	return t
}

// ValueIs returns a condition that is true if the key exists with this value.
func ValueIs(key, value string) Compare { return compareValue(key, kv.Equal, value) }

// ValueIsNot returns a condition that is true if the key does not exist, or if its value differs from the given value.
func ValueIsNot(key, value string) Compare { return compareValue(key, kv.NotEqual, value) }

// ValueBelow returns a condition that is true if the key exists and its value sorts before value, bytewise.
func ValueBelow(key, value string) Compare { return compareValue(key, kv.Less, value) }

// ValueAbove returns a condition that is true if the key exists and its value sorts after value, bytewise.
func ValueAbove(key, value string) Compare { return compareValue(key, kv.Greater, value) }

func compareValue(key string, relation kv.Relation, value string) Compare {
	return Compare{Key: key, Target: kv.Value, Relation: relation, Value: value}
}

// RevisionIs returns a condition that is true if the key has the given revision. A key that does not exist
// has revision 0.
func RevisionIs(key string, revision uint64) Compare {
	return compareRevision(key, kv.Equal, revision)
}

// RevisionIsNot returns a condition that is true if the key's revision differs from the given revision.
func RevisionIsNot(key string, revision uint64) Compare {
	return compareRevision(key, kv.NotEqual, revision)
}

// RevisionBelow returns a condition that is true if the key was last changed before this revision, or does not exist.
func RevisionBelow(key string, revision uint64) Compare {
	return compareRevision(key, kv.Less, revision)
}

// RevisionAbove returns a condition that is true if the key exists and was last changed after the given revision.
func RevisionAbove(key string, revision uint64) Compare {
	return compareRevision(key, kv.Greater, revision)
}

func compareRevision(key string, relation kv.Relation, revision uint64) Compare {
	return Compare{Key: key, Target: kv.Revision, Relation: relation, Revision: revision}
}

// Exists returns a condition that is true if the key exists.
func Exists(key string) Compare { return Compare{Key: key, Target: kv.Exists, Relation: kv.Equal} }

// Absent returns a condition that is true if the key does not exist.
func Absent(key string) Compare { return Compare{Key: key, Target: kv.Exists, Relation: kv.NotEqual} }

// Get reads a key.
func Get(key string) Op { return Op{Query: &Query{Key: key}} }

// Range reads the keys of a range.
func Range(q Query) Op { return Op{Query: &q} }

// Put stores a value.
func Put(key, value string) Op { return Op{Op: kv.Put, Key: key, Value: value} }

// Delete removes a key.
func Delete(key string) Op { return Op{Op: kv.Delete, Key: key} }

// Append appends value to the key's value.
func Append(key, value string) Op { return Op{Op: kv.Append, Key: key, Value: value} }

// Increment adds a number to the key's value. A missing key counts as 0.
func Increment(key string, by int64) Op { return Op{Op: kv.Increment, Key: key, Delta: by} }

// Prefix asks for all keys that begin with p.
func Prefix(p string) Query { return kv.Prefix(p) }

// Between asks for the keys in the range [from, to). If the second argument is empty, the range has no upper bound.
func Between(from, to string) Query { return Query{Key: from, Range: true, End: to} }
