package durability_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/durability"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/harness/record/signature"
	"senkei/history"
)

// changes returns the events of acknowledged changes with the values from first to last.
func changes(f history.Func, first, last int) string {
	var text strings.Builder
	for v := first; v <= last; v++ {
		fmt.Fprintf(&text, "+1 p0 %s %d\n+1 p0 =\n", f, v)
	}
	return text.String()
}

// readOf returns the events of a read that begins after the given number of milliseconds.
func readOf(value string, after int) string {
	return fmt.Sprintf("+%d p1 read\n+1 p1 = %s\n", after, value)
}

func TestALossIsShownByTheLastLostWrite(t *testing.T) {
	register, set := linearizable.Of(models.Register{}), linearizable.Of(models.Set{})
	counter := linearizable.Of(models.Counter{})
	for _, c := range []struct {
		says     string
		property checker.Keyed
		text     string
		kind     checker.Kind
		want     string // the write, the last sighting and the first miss
	}{
		{"overwritten writes", register, changes("write", 1, 8) + readOf("8", 1) + readOf("null", 1) + readOf("null", 2000),
			checker.LostForGood, "write 8, read → 8, read → nothing"},
		{"more lost writes than are listed", register, changes("write", 1, 40) + readOf("40", 1) + readOf("3", 2000),
			checker.LostForGood, "write 40, read → 40, read → 3"},
		{"concurrent writes", register, "+1 p2 write 7\n" + changes("write", 8, 8) + "+1 p2 =\n" + readOf("8", 1) + readOf("null", 2000),
			checker.LostForGood, "write 8, read → 8, read → nothing"},
		{"elements that were lost at different times", set,
			changes("add", 1, 2) + readOf("[2]", 1) + changes("add", 3, 4) + readOf("[2,3,4]", 1) + readOf("[2,4]", 2000),
			checker.LostForGood, "add 3, read → [2,3,4], read → [2,4]"},
		{"more lost elements than are listed", set, changes("add", 1, 30) + readOf("[29,30]", 2000),
			checker.LostForGood, "add 28, add 28, read → [29,30]"},
		{"only a recent write is missing", register, changes("write", 1, 2) + "+2000 p0 write 3\n+1 p0 =\n" + readOf("2", 1),
			checker.MissingAtEnd, "write 3, write 3, read → 2"},
		{"a recent write was the last to be seen", register, changes("write", 1, 2) + "+2000 p0 write 3\n+1 p0 =\n" + readOf("3", 1) + readOf("null", 200),
			checker.LostForGood, "write 3, read → 3, read → nothing"},
		{"an unanswered write was the last to be seen", register,
			changes("write", 1, 2) + readOf("2", 1) + "+1 p2 write 3\n" + readOf("3", 1) + readOf("null", 2000),
			checker.LostForGood, "write 2, read → 2, read → nothing"},
		{"a counter that was reset, and counts on", counter,
			changes("add", 1, 4) + readOf("10", 1) + readOf("0", 500) + changes("add", 5, 5) + readOf("5", 1) +
				changes("add", 10, 10) + readOf("15", 1) + readOf("15", 2000),
			checker.LostForGood, "add 4, read → 10, read → 0"},
		{"a counter that lost an add before anybody saw it", counter,
			changes("add", 1, 2) + readOf("3", 1) + changes("add", 4, 4) + readOf("3", 500) + changes("add", 4, 4) + readOf("7", 2000),
			checker.LostForGood, "add 4, add 4, read → 3"},
		{"a recent write does not weaken the verdict", register, changes("write", 1, 3) + "+2000 p0 write 4\n+1 p0 =\n" + readOf("1", 1),
			checker.LostForGood, "write 3, write 3, read → 1"},
	} {
		t.Run(c.says, func(t *testing.T) {
			v := durability.Replicas{}.Check(t.Context(), c.property, "x", parseHistory(t, c.text), checker.Limits{})
			require.Equal(t, c.kind, v.Kind, v.Reason)

			l := checker.CoreOf(v.Evidence).Loss
			var labels []string
			for _, op := range []history.Op{l.Write, l.Seen, l.Missed} {
				labels = append(labels, op.Label(func(s string) string { return s }))
			}
			require.Equal(t, c.want, strings.Join(labels, ", "))
			require.Contains(t, v.Reason, l.Write.In.String())
		})
	}
}

func TestAnElementInTheWrongPlaceIsNotLost(t *testing.T) {
	for result, want := range map[string]checker.Status{"[2,1]": checker.Valid, "[2]": checker.Invalid} {
		h := parseHistory(t, changes("append", 1, 2)+readOf(result, 2000))
		v := durability.Replicas{}.Check(t.Context(), linearizable.Of(models.List{}), "x", h, checker.Limits{})
		require.Equal(t, want, v.Status, v.Reason)
	}
}

func TestAnElementThatIsDeliveredLateIsNotLost(t *testing.T) {
	for drained, want := range map[string]checker.Status{"[1]": checker.Valid, "[]": checker.Invalid} {
		h := parseHistory(t, changes("enqueue", 1, 1)+"+1 p1 dequeue\n+1 p1 = null\n+2000 p1 drain\n+1 p1 = "+drained)
		v := durability.Replicas{}.Check(t.Context(), linearizable.Of(models.UnorderedQueue{}), "x", h, checker.Limits{})
		require.Equal(t, want, v.Status, v.Reason)
	}
}

func TestARefusedSwapThatTookEffectIsNoLoss(t *testing.T) {
	h := parseHistory(t, changes("write", 1, 1)+"+1 p0 cas 2 1\n+1 p0 = 2\n+1 p0 cas 3 2\n+1 p0 =\n"+readOf("3", 2000))
	h.Ops[1].Out.Swapped = false
	v := durability.Replicas{}.Check(t.Context(), linearizable.Of(models.Register{}), "x", h, checker.Limits{})
	require.Equal(t, checker.Valid, v.Status, v.Reason)
}

func TestTheSignatureOfALossFollowsTheFirstLostWrite(t *testing.T) {
	h := parseHistory(t, changes("add", 1, 1)+readOf("[]", 1000)+changes("add", 2, 2)+readOf("[]", 2000))
	v := durability.Replicas{}.Check(t.Context(), linearizable.Of(models.Set{}), "x", h, checker.Limits{})
	require.Contains(t, v.Reason, "add of 2")

	run := signature.Run{Nodes: 1, Crashes: []signature.Crash{
		{Fault: signature.Kill, From: 500 * time.Millisecond, To: 600 * time.Millisecond},
		{Fault: signature.PowerCut, From: 2 * time.Second, To: 2100 * time.Millisecond},
	}}
	require.Equal(t, "durability: missing writes, across a kill", run.Failures(v).First().String())
}
