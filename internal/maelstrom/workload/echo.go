package workload

import (
	"context"
	"fmt"
	"iter"
	"math/rand/v2"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/maelstrom/protocol"
	"senkei/workloads"
)

// newEcho returns the echo workload. Histories have no echo operation, so each echo is recorded as a read.
// The read's key is the text that was sent, and its result is the text that came back.
//
// In Maelstrom's protocol, the message type and the field that holds the text are both named "echo".
func newEcho(o Options) Workload {
	return Workload{
		Workload: workloads.Workload{
			Object: history.OnRegister, Functions: []history.Func{history.Read},
			Property: checker.Scanned{Scanner: echoed{}},
			Phases: func(workloads.Options) workloads.Phases {
				return o.phases(sourceFunc(func(rng *rand.Rand) history.Input {
					return history.Input{F: history.Read, Key: fmt.Sprintf("hello %d", rng.IntN(128))}
				}), nil)
			},
		},
		Requests: map[history.Func]string{history.Read: "echo"},
		Perform: func(ctx context.Context, s *Session, in history.Input) (history.Output, error) {
			return s.query(ctx, protocol.Fields{"type": "echo", "echo": in.Key}, "echo", anyValue)
		},
	}
}

// echoed is the property that the echo workload checks: each reply must contain the text of its request.
type echoed struct{}

// noEcho is the kind of the verdict on a text that did not come back.
const noEcho checker.Kind = "no-echo"

func (echoed) Name() string { return "echo" }

func (e echoed) Scan(keys iter.Seq2[string, []history.Op], _ []history.FaultInterval) checker.Verdict {
	var first *history.Op
	for key, ops := range keys {
		for _, op := range ops {
			if op.Outcome == history.Unknown && !op.Ended() {
				continue // the run was cut short
			}
			wrong := op.Outcome != history.OK || op.Out.Value != history.Text(key)
			if wrong && (first == nil || op.Invoke < first.Invoke) {
				first = &op
			}
		}
	}
	if first == nil {
		return checker.Verdict{Property: e.Name(), Status: checker.Valid, Summary: "every text came back"}
	}
	got := "got " + textfmt.Excerpt(first.Out.Value.String()) + " back"
	if first.Outcome != history.OK {
		got = "got no echo: " + first.Err
	}
	sentence := textfmt.Sentence(fmt.Sprintf("%s sent %q to %s, and %s", first.ClientName(), first.In.Key, first.Node, got))
	return checker.Verdict{
		Property: e.Name(), Status: checker.Invalid, Kind: noEcho, Summary: "a text did not come back", Reason: sentence,
		Evidence: &checker.Core{
			Key: first.In.Key, Sentences: []string{sentence}, Culprit: *first, Ops: []history.Op{*first},
		},
	}
}
