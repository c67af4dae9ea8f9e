package history

import (
	"cmp"
	"fmt"
	"time"
)

// timeOrder finds client events whose times contradict the order of the lines.
//
// A verdict depends only on which completions precede which invocations. So two invocations, or two completions,
// may be in either order.
type timeOrder struct {
	first                            int64 // time of the first event
	latestInvocation, latestComplete int64
	count, line                      int   // number of contradictions, and the line of the first
	largest                          int64 // the largest contradiction, in nanoseconds
}

// observe records the time of an invocation or a completion. A time of 0 stands for none.
func (o *timeOrder) observe(at int64, line int, isInvocation bool) {
	if at <= 0 {
		return
	}
	o.first = cmp.Or(o.first, at)
	same, opposite := &o.latestComplete, o.latestInvocation
	if isInvocation {
		same, opposite = &o.latestInvocation, o.latestComplete
	}
	*same = max(*same, at)
	if at < opposite {
		o.count++
		o.line = cmp.Or(o.line, line)
		o.largest = max(o.largest, opposite-at)
	}
}

// jitterMax bounds the time between a thread's look at the clock and its line in a shared log.
const jitterMax = 100 * time.Millisecond

// isJitter reports whether all contradictions are as small as those of threads that share a log, as Jepsen's do.
// The order of the lines is then the true one. Logs that were written separately and joined contradict each other
// by about the length of the history.
func (o *timeOrder) isJitter() bool {
	length := max(o.latestInvocation, o.latestComplete) - o.first
	return o.largest <= min(int64(jitterMax), length/100)
}

// reportTimeOrder tells the user about times that contradict the order of the lines, unless they are jitter.
func (a *Assembler) reportTimeOrder() {
	o := &a.timeOrder
	if o.count == 0 || o.isJitter() {
		return
	}
	a.Ignore(Ignored{
		What: "times that contradict the order of the lines", Count: o.count, Line: o.line, Decisive: true, IsDisorder: true,
	})
	subject := "1 event is in a different order than its time says"
	if o.count > 1 {
		subject = fmt.Sprintf("%d events are in a different order than their times say", o.count)
	}
	a.Note("%s. Senkei used the order in the file. "+
		"If clients were logged separately and their clocks agree, pass --order time.", subject)
}
