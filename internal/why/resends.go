package why

import (
	"fmt"
	"regexp"

	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/gosim/trace"
)

// This file shows a client program that sent the same key and value several times.

// returnedWrite returns the write whose value the wrong read returned. It returns nil unless there is exactly one.
func (in *investigation) returnedWrite() *history.Op {
	if in.read == nil || in.read.Out.Value == history.Absent {
		return nil
	}

	writes := filter(in.ops, func(op history.Op) bool {
		return !op.In.ReadOnly() && op.In.Key == in.read.In.Key && op.In.Value == in.read.Out.Value
	})
	if len(writes) != 1 {
		return nil
	}
	return &writes[0]
}

// resendEvidence shows the stacks from which a client program repeatedly sent the key and the value that the wrong read
// returned, while their write was under way. It finds nothing if the protocol does not carry them as text.
func (in *investigation) resendEvidence() evidence {
	ev := evidence{title: "Repeated messages of client programs", limit: shortList}
	write := in.returnedWrite()
	if write == nil {
		return ev
	}

	key, value := write.In.Key, string(write.In.Value)
	sends := in.events(func(e trace.Event) bool {
		isDuring := write.Start <= e.At && e.At <= write.End
		return e.Kind == trace.Send && e.Node == trace.ClientHost && isDuring && contains(e.Data, key) && contains(e.Data, value)
	})

	for _, group := range groupBy(sends, in.code.siteKey) {
		if len(group) > 1 {
			text := fmt.Sprintf("A client program sent %d messages that contain `%s` and `%s` from here, %s.",
				len(group), key, textfmt.Truncate(value, sourceRunesMax), describePeriod(group[0].At, group[len(group)-1].At))
			ev.add(in.code.observe(group[0], text))
		}
	}
	return ev
}

// contains reports whether a message has the given text, other than as a part of a longer number.
func contains(message []byte, text string) bool {
	found, _ := regexp.Match(`(^|\D)`+regexp.QuoteMeta(text)+`(\D|$)`, message) // fails only for invalid UTF-8
	return found
}
