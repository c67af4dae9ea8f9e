package reference

import (
	"fmt"
	"maps"
	"slices"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/node/kv"
)

// Step is one request to the store, made as part of an operation. Most operations have a single step.
//
// Only an operation's last step can change the store. Any step that succeeds in writing ends the operation.
type Step struct {
	Query   *kv.Query  // the request, if not nil
	Watch   *kv.Watch  // the request, if not nil
	Command kv.Command // the request, if Query and Watch are nil
	// The IsRead field is true for a read-only request that comes before the operation has written anything, like
	// the read in a read-modify-write. If such a request fails or times out, the operation has definitely had no
	// effect.
	IsRead bool
	after  continuation
}

// continuation takes the result of a step, and returns either the next step or the operation's outcome. See Step.After.
type continuation func(r kv.Result) (next *Step, out history.Output, err error)

// The After method advances the operation once the store has answered the request s with the result r. It
// returns the operation's next request. If the operation is over, "next" is nil, and out and err hold the
// operation's output and error.
//
// An error that wraps cluster.ErrNoEffect is an ordinary failure, such as trying to acquire a lock that is held.
// The only other possible error is that the result makes no sense, because it holds a value that no operation
// could have written.
func (s Step) After(r kv.Result) (next *Step, out history.Output, err error) { return s.after(r) }

// Failure converts err, the error of the step's request, to the error of the whole operation. The caller sets
// definite if it knows that the request was not executed and never will be.
//
// The result wraps cluster.ErrNoEffect if the operation certainly had no effect. That is the case if
// definite is true, or if the step only reads (s.Looks).
func (s Step) Failure(err error, definite bool) error {
	if definite || s.IsRead {
		return fmt.Errorf("%w: %w", err, cluster.ErrNoEffect)
	}
	return err
}

// objects is the table of supported operations, by object and then by function. Each entry is a function that returns
// the operation's first step.
var objects = map[history.Object]map[history.Func]func(in history.Input) (Step, error){
	history.OnRegister: {
		history.Read: infallible(read), history.Write: infallible(write), history.CAS: compareAndSet,
		history.Delete: infallible(remove),
		history.Watch:  watch,
		history.Follow: infallible(follow),
	},
	history.OnCounter: {history.Read: infallible(read), history.Add: add},
	history.OnIDs:     {history.Generate: infallible(generate)},
	history.OnText: {
		history.Read: infallible(readText), history.Write: textStep(kv.Put), history.Append: textStep(kv.Append),
		history.Delete: infallible(remove),
	},
	history.OnList: {history.Read: infallible(readElements), history.Append: infallible(appendElement)},
	history.OnSet:  {history.Read: infallible(readElements), history.Add: infallible(appendElement)},
	history.OnQueue: {
		history.Enqueue: infallible(appendElement), history.Dequeue: infallible(dequeue),
		history.Drain: infallible(drain),
	},
	history.OnLog:        {history.Append: infallible(appendEntry), history.Poll: poll},
	history.OnLock:       {history.Acquire: infallible(acquire), history.Release: release},
	history.OnFencedLock: {history.Acquire: infallible(acquireFenced), history.Release: release},
	history.OnLease:      {history.Acquire: infallible(acquireLease), history.Release: release},
	history.OnStore:      {history.Txn: infallible(transact)},
	history.OnBank:       {history.Read: infallible(readBank), history.Transfer: transfer},
}

// Functions returns the functions that an object supports, in alphabetical order.
func Functions(o history.Object) []history.Func {
	return slices.Sorted(maps.Keys(objects[o]))
}

// Begin returns the first step of an operation on an object. It returns an error if the store does not support
// the operation or its input.
func Begin(o history.Object, in history.Input) (Step, error) {
	begin := objects[o][in.F]
	if begin == nil {
		return Step{}, fmt.Errorf("the store has no %s of a %s", in.F, o)
	}
	return begin(in)
}

// infallible adapts a step constructor that cannot fail to the signature that the objects table needs.
func infallible(begin func(in history.Input) Step) func(in history.Input) (Step, error) {
	return func(in history.Input) (Step, error) { return begin(in), nil }
}

// queryStep returns a step that sends the query q and ends the operation. out converts the query's result
// to the operation's output.
func queryStep(q kv.Query, out func(r kv.Result) (history.Output, error)) Step {
	return Step{Query: &q, after: finishWith(out)}
}

// commandStep returns a step that sends the command c and ends the operation. out converts the command's
// result to the operation's output.
func commandStep(c kv.Command, out func(r kv.Result) (history.Output, error)) Step {
	return Step{Command: c, after: finishWith(out)}
}

func finishWith(out func(r kv.Result) (history.Output, error)) continuation {
	return func(r kv.Result) (*Step, history.Output, error) {
		o, err := out(r)
		return nil, o, err
	}
}

func emptyOutput(kv.Result) (history.Output, error) { return history.Output{}, nil }

// refusal returns the error for an operation that the object's state does not allow, such as acquiring a lock that is
// held. The error marks a definite failure.
func refusal(format string, args ...any) error {
	return fmt.Errorf("%s: %w", fmt.Sprintf(format, args...), cluster.ErrNoEffect)
}

// maxAttempts limits the attempts of a read-modify-write that conflicts with other clients.
const maxAttempts = 8

// readModifyWrite returns the first step of an operation that reads a key and then updates it. The update is
// a compare-and-set, and the operation retries on a conflict.
//
// The modify callback computes the new value and the operation's output. To skip the update, it returns
// false as its second result.
func readModifyWrite(
	key string, modify func(held kv.Result) (text string, changes bool, out history.Output, err error),
) Step {
	var try func(left int) continuation
	try = func(left int) continuation {
		return func(held kv.Result) (*Step, history.Output, error) {
			text, changes, out, err := modify(held)
			if err != nil || !changes {
				return nil, out, err
			}
			if left == 0 {
				return nil, history.Output{}, refusal("%s was changed by others %d times meanwhile", key, maxAttempts)
			}
			c := kv.Command{Op: kv.CompareAndSet, Key: key, Value: text, Expect: held.Value, ExpectAbsent: !held.Found}
			return &Step{Command: c, after: func(r kv.Result) (*Step, history.Output, error) {
				if r.Swapped {
					return nil, out, nil
				}
				return try(left - 1)(r)
			}}, history.Output{}, nil
		}
	}
	return Step{Query: &kv.Query{Key: key}, IsRead: true, after: try(maxAttempts)}
}
