package reference

import (
	"fmt"
	"strconv"

	"senkei/history"
	"senkei/node/kv"
)

// A lock is held while its key exists, and free otherwise. A fenced lock's token is the key's revision. That is
// set by the acquisition, so it grows with each one. A lease's key expires by itself.

// held is what the key of a lock holds.
const held = "held"

// leaseMillis is how long who acquires a lease holds it at most.
const leaseMillis = 500

func acquire(in history.Input) Step { return acquiring(in, 0, silent) }

func acquireFenced(in history.Input) Step { return acquiring(in, 0, token) }

func acquireLease(in history.Input) Step { return acquiring(in, leaseMillis, token) }

func token(r kv.Result) (history.Output, error) {
	return history.Output{Value: history.Int(int64(r.Revision))}, nil
}

func acquiring(in history.Input, lease uint32, out func(kv.Result) (history.Output, error)) Step {
	c := kv.Command{Op: kv.CompareAndSet, Key: in.Key, Value: held, ExpectAbsent: true, Lease: lease}
	return command(c, func(r kv.Result) (history.Output, error) {
		if !r.Swapped {
			return history.Output{}, refused("%s is held", in.Key)
		}
		return out(r)
	})
}

// release frees a lock that is held or, where it names a token, is held with that.
func release(in history.Input) (Step, error) {
	compare := kv.Compare{Key: in.Key, Target: kv.Exists, Relation: kv.Equal}
	if in.Value != history.Absent {
		token, err := strconv.ParseUint(string(in.Value), 10, 63)
		if err != nil || token == 0 {
			return Step{}, fmt.Errorf("the token %s is not a number above 0", in.Value)
		}
		compare.Target, compare.Revision = kv.Revision, token
	}
	txn := &kv.Txn{Compares: []kv.Compare{compare}, Then: []kv.TxnOp{{Op: kv.Delete, Key: in.Key}}}
	return command(kv.Command{Op: kv.Transact, Txn: txn}, func(r kv.Result) (history.Output, error) {
		if !r.Succeeded {
			return history.Output{}, refused("%s is not held so", in.Key)
		}
		return history.Output{}, nil
	}), nil
}
