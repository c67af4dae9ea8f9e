// Package historytest generates random histories for Senkei's own tests of readers and writers. The histories cover
// every function and every outcome, as well as faults and leader changes. They are well-formed, but follow no model, so
// the results of their operations are arbitrary. Use [History] to get one.
package historytest

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/history"
)

// values generates random scalars of every kind, including strings that must be escaped.
var values = rapid.OneOf(
	rapid.Map(rapid.Int64(), history.Int),
	rapid.Map(rapid.String(), history.Text),
	rapid.SampledFrom([]history.Value{"true", "false", "0.5", "1e300", "123456789012345678901234567890", `":a"`,
		`"a b"`, `":"`}),
)

// Maybe generates either a random scalar or history.Absent.
var Maybe = rapid.OneOf(values, rapid.Just(history.Absent))

var keys = rapid.SampledFrom([]string{"", "k1", ":k2", "-3", "<&>\u2028"})

// Lists generates random lists, both flat and nested.
var Lists = rapid.OneOf(
	rapid.Map(rapid.SliceOfN(Maybe, 0, 4), func(items []history.Value) history.Value { return history.List(items...) }),
	rapid.Map(rapid.SliceOfN(values, 0, 3), func(items []history.Value) history.Value {
		return history.List(history.List(items...), history.List())
	}),
)

func drawInput(t *rapid.T) history.Input {
	in := history.Input{F: rapid.SampledFrom(history.Funcs()).Draw(t, "f"), Key: keys.Draw(t, "key")}
	switch in.F {
	case history.Follow:
		in.Value = history.Cursor{After: rapid.Uint64Max(9).Draw(t, "after")}.Value()
	case history.Batch:
		in.Value = history.List(history.List(`"k1"`, values.Draw(t, "value")), history.List(`"k2"`, history.Absent))
	case history.Range:
		in.Value = history.List(`"k1"`, history.Int(rapid.Int64Range(0, 9).Draw(t, "revision")))
	case history.Read, history.Delete, history.Dequeue, history.Drain, history.Pop, history.Generate:
	case history.CAS:
		in.Value, in.Expect = values.Draw(t, "value"), Maybe.Draw(t, "expect")
	case history.Acquire, history.Release:
		in.Value = Maybe.Draw(t, "token")
	case history.Txn:
		in.Value = Transactions(t)
	default:
		in.Value = values.Draw(t, "value")
	}
	return in
}

// Transactions generates a random transaction as a client would request it, so its reads have no results.
func Transactions(t *rapid.T) history.Value {
	var ms []history.Micro
	for range rapid.IntRange(0, 4).Draw(t, "micros") {
		m := history.Micro{
			F:   rapid.SampledFrom([]history.Func{history.Read, history.Write, history.Append}).Draw(t, "micro"),
			Key: keys.Draw(t, "key"),
		}
		if m.F != history.Read {
			m.Value = values.Draw(t, "value")
		}
		ms = append(ms, m)
	}
	return history.Transaction(ms...)
}

// drawOutput generates a random, well-formed response to the request "in".
func drawOutput(t *rapid.T, in history.Input) history.Output {
	out := history.Output{Value: Maybe.Draw(t, "found"), Revision: rapid.Uint64Range(0, 3).Draw(t, "revision")}
	switch in.F {
	case history.CAS:
		out.Swapped = rapid.Bool().Draw(t, "swapped")
	case history.Append:
		if out.Value == "false" { // to a reader, this result would mean that the append had no effect
			out.Value = history.Absent
		}
	case history.Read:
		out.Value = rapid.OneOf(Maybe, Lists).Draw(t, "found")
	case history.Drain, history.Poll, history.Watch, history.Follow, history.Range:
		out.Value = Lists.Draw(t, "found")
	case history.Txn:
		var ms []history.Micro
		for m := range in.Value.Micros() {
			if m.F == history.Read {
				m.Value = rapid.OneOf(Maybe, Lists).Draw(t, "found")
			}
			ms = append(ms, m)
		}
		out.Value = history.Transaction(ms...)
	}
	return out
}

// Steps holds the callbacks that Run calls for each kind of event.
type Steps struct {
	Invoke   func(p history.Process, n history.NodeID, in history.Input, now time.Duration)
	Complete func(p history.Process, out history.Output, outcome history.Outcome, errText string, now time.Duration)
	Fault    func(id int, phase string, err error, now time.Duration)
	Leader   func(n history.NodeID, term uint64, now time.Duration)
}

// Run generates a random sequence of events that form a well-formed history. For each event, it calls the
// corresponding callback in s.
func Run(t *rapid.T, s Steps) {
	now := time.Duration(0)
	free := []history.Process{0, 1, 2}
	var busy []history.Process
	requests := map[history.Process]history.Input{}
	fresh := history.Process(3)
	inForce := map[int]bool{}
	take := func(from *[]history.Process) history.Process {
		i := rapid.IntRange(0, len(*from)-1).Draw(t, "who")
		p := (*from)[i]
		*from = append((*from)[:i:i], (*from)[i+1:]...)
		return p
	}
	node := func() history.NodeID {
		return rapid.SampledFrom([]history.NodeID{"", "n1", "n2"}).Draw(t, "node")
	}
	for range rapid.IntRange(0, 40).Draw(t, "events") {
		now += time.Duration(rapid.IntRange(0, 1_000_000).Draw(t, "wait"))
		switch kind := rapid.IntRange(0, 9).Draw(t, "kind"); {
		case kind < 4 && len(free) > 0:
			p := take(&free)
			requests[p] = drawInput(t)
			s.Invoke(p, node(), requests[p], now)
			busy = append(busy, p)
		case kind < 8 && len(busy) > 0:
			p := take(&busy)
			outcome := history.Outcome(rapid.IntRange(0, 2).Draw(t, "outcome"))
			out := drawOutput(t, requests[p])
			s.Complete(p, out, outcome, rapid.SampledFrom([]string{"", "timeout", "a \"quoted\"\nline"}).Draw(t,
				"error"), now)
			if outcome == history.Unknown {
				p, fresh = fresh, fresh+1
			}
			free = append(free, p)
		case kind == 8:
			id := rapid.IntRange(0, 2).Draw(t, "fault")
			phase := "inject"
			if inForce[id] {
				phase = "heal"
			} else if rapid.Bool().Draw(t, "slowly") {
				s.Fault(id, "begin", nil, now)
			}
			var err error
			if rapid.IntRange(0, 3).Draw(t, "breaks") == 0 {
				err = ErrBroken
			} else {
				inForce[id] = !inForce[id]
			}
			s.Fault(id, phase, err, now)
		case kind == 9:
			n := rapid.SampledFrom([]history.NodeID{"n1", "n2"}).Draw(t, "leader")
			s.Leader(n, rapid.Uint64().Draw(t, "term"), now)
		}
	}
}

// ErrBroken is the error that [Run] reports when it simulates a failure to inject or heal a fault.
var ErrBroken = errors.New("it does not work")

// History returns a random history. It records the events of [Run] in a temporary file in dir, and reads that
// file back.
func History(t *rapid.T, dir string) history.History {
	path := filepath.Join(dir, "history.jsonl")
	defer os.Remove(path)
	r, err := history.Create(path)
	require.NoError(t, err)
	Run(t, Recording(t, r, func(history.Op) {}))
	require.NoError(t, r.Close())
	h, err := history.ReadFile(path)
	require.NoError(t, err)
	return h
}

// Recording returns a set of callbacks that pass each event of a generated run to the Recorder r. They also
// call completed with each finished operation.
func Recording(t *rapid.T, r *history.Recorder, completed func(history.Op)) Steps {
	return Steps{
		Invoke: func(p history.Process, n history.NodeID, in history.Input, now time.Duration) {
			require.NoError(t, r.Invoke(p, n, in, now))
		},
		Complete: func(p history.Process, out history.Output, outcome history.Outcome, errText string,
			now time.Duration) {
			op, err := r.Complete(p, out, outcome, errText, now)
			require.NoError(t, err)
			completed(op)
		},
		Fault: func(id int, phase string, err error, now time.Duration) {
			record := r.Inject
			switch phase {
			case "begin":
				require.NoError(t, r.Begin(id, "kill", "kill n2", now))
				return
			case "heal":
				record = r.Heal
			}
			require.NoError(t, record(id, "kill", "kill n2", map[string]string{"node": "n2"}, err, now))
		},
		Leader: func(n history.NodeID, term uint64, now time.Duration) {
			require.NoError(t, r.Leader(n, term, now))
		},
	}
}
