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
)

func TestWriteThatArrivesLaterIsNotLost(t *testing.T) {
	h := parseHistory(t, "+0 p0 write 1\n+1 p0 =\n+2000 p1 read\n+1 p1 = null\n")
	for later, want := range map[string]string{
		"+9000 p1 read\n+1 p1 = 1\n":                         "Visible too late: ",
		"+9000 p1 read\n+1 p1 = null\n":                      "Lost for good: ",
		"+9000 p1 write 1\n+1 p1 =\n+1 p1 read\n+1 p1 = 1\n": "Lost for good: ",
	} {
		replicas := durability.Replicas{Lag: time.Second, Later: parseHistory(t, later).Ops}
		v := replicas.Check(t.Context(), linearizable.Of(models.Register{}), "x", h, checker.Limits{})
		require.Contains(t, v.Reason, want, later)
		require.Equal(t, want == "Lost for good: ", v.Kind == checker.LostForGood, later)
	}
}

func TestWriteThatArrivesLaterLeavesOnlyAStaleRead(t *testing.T) {
	h := parseHistory(t, "+0 p0 write 1\n+1 p0 =\n+2000 p1 read\n+1 p1 = null\n")
	replicas := durability.Replicas{Later: parseHistory(t, "+9000 p1 read\n+1 p1 = 1\n").Ops}
	v := replicas.Check(t.Context(), linearizable.Of(models.Register{}), "x", h, checker.Limits{})
	require.Equal(t, checker.Valid, v.Status, v.Reason)
}

func TestWronglyAcceptedSwapIsNotCalledALoss(t *testing.T) {
	const finalRead = "+2000 p2 read\n+1 p2 = 2\n"
	check := func(script string) checker.Verdict {
		return durability.Replicas{}.Check(t.Context(), linearizable.Of(models.Register{}), "x", parseHistory(t, script), checker.Limits{})
	}

	ofEmptyKey := check("+0 p0 cas 2 1\n+1 p0 =\n" + finalRead)
	require.Equal(t, checker.Valid, ofEmptyKey.Status, ofEmptyKey.Reason)

	ofOldValue := check("+0 p0 write 1\n+1 p0 =\n+1 p0 write 3\n+1 p0 =\n+1 p1 cas 2 1\n+1 p1 =\n" + finalRead)
	require.Equal(t, "acknowledged writes contradict each other", ofOldValue.Summary)
}

func TestLossAllowsForThePromise(t *testing.T) {
	const (
		one      = "+0 p0 write 1\n+1 p0 =\n"
		otherTwo = "+1 p1 write 2\n+1 p1 =\n"
	)
	read := func(after, found string) string { return "+" + after + " p2 read\n+1 p2 = " + found + "\n" }
	strict := durability.Replicas{}
	lagging := durability.Replicas{Lag: 5 * time.Second}
	unordered := durability.Replicas{Lag: 5 * time.Second, Unordered: true}
	for _, c := range []struct {
		name     string
		replicas durability.Replicas
		history  string
		want     checker.Kind
	}{
		{"a key in use until the end", strict, one + "+2000 p1 write 2\n+1 p1 =\n" + read("1", "null"), checker.LostForGood},
		{"a write that was read before its loss", strict, one + read("1500", "1") + read("2000", "null"), checker.LostForGood},
		{"a write that may still arrive", lagging, one + read("2000", "null"), checker.MissingAtEnd},
		{"a write that is overdue", lagging, one + read("6000", "null"), checker.LostForGood},
		{"an older write of another client", lagging, one + otherTwo + read("6000", "1"), checker.LostForGood},
		{"that write ordered last", unordered, one + otherTwo + read("6000", "1"), ""},
		{"an older write of the same client", unordered, one + "+1 p0 write 2\n+1 p0 =\n" + read("6000", "1"), checker.LostForGood},
		{"a value that was swapped out", unordered, one + "+1 p1 cas 2 1\n+1 p1 =\n" + read("6000", "1"), checker.LostForGood},
		{"two swaps of one value", unordered, one + "+1 p1 cas 2 1\n+1 p1 =\n+1 p0 cas 3 1\n+1 p0 =\n" + read("6000", "2"), ""},
	} {
		v := c.replicas.Check(t.Context(), linearizable.Of(models.Register{}), "x", parseHistory(t, c.history), checker.Limits{})
		require.Equal(t, c.want, v.Kind, "%s: %s", c.name, v.Reason)
		require.Equal(t, c.want == "", v.Status == checker.Valid, c.name)
	}
}

func TestAWriteIsNotLostIfALaterStateMayIncludeIt(t *testing.T) {
	const (
		timedOut   = "+0 p0 write 1\n+1 p0 =\n+1 p0 write 2\n+1 p0 =\n+1 p0 write 3\n+2000 p1 read\n+1 p1 = 1\n"
		concurrent = "+0 p0 write 1\n+1 p0 =\n+1 p2 write 3\n+1 p0 write 2\n+1 p2 =\n+1 p0 =\n+1 p1 read\n+1 p1 = 2\n+2000 p1 read\n+1 p1 = 1\n"
		twoAdds    = "+0 p0 add 1\n+1 p0 =\n+1 p0 add 2\n+1 p0 =\n+2000 p1 read\n+1 p1 = 1\n"
		addOfFour  = "+9000 p1 add 4\n+1 p1 =\n"
	)
	read := func(found string) string { return "+9000 p1 read\n+1 p1 = " + found + "\n" }
	register, counter := linearizable.Of(models.Register{}), linearizable.Of(models.Counter{})

	for name, c := range map[string]struct {
		property       checker.Keyed
		history, later string
		want           string
	}{
		"the value of a later write that timed out":       {register, timedOut, read("3"), "Missing at the end: "},
		"the value of a concurrent write that came first": {register, concurrent, read("3"), "Missing at the end: "},
		"an even older state":                             {register, timedOut, read("null"), "Lost for good: "},
		"a value of the probe":                            {register, timedOut, "+9000 p1 write 7\n+1 p1 =\n" + read("7"), "Lost for good: "},
		"the whole sum":                                   {counter, twoAdds, read("3"), "Visible too late: "},
		"the whole sum, with a later add":                 {counter, twoAdds, addOfFour + read("7"), "Visible too late: "},
		"only the later add":                              {counter, twoAdds, addOfFour + read("5"), "Lost for good: "},
	} {
		replicas := durability.Replicas{Lag: time.Second, Later: parseHistory(t, c.later).Ops}
		v := replicas.Check(t.Context(), c.property, "x", parseHistory(t, c.history), checker.Limits{})
		require.Contains(t, v.Reason, c.want, name)
	}
}

func TestAStoreThatTakesNoUpdateMayNotHaveAppliedTheWrite(t *testing.T) {
	h := parseHistory(t, "+0 p0 write 1\n+1 p0 =\n+2000 p1 read\n+1 p1 = null\n")
	v := durability.Replicas{RefusesUpdates: true}.Check(t.Context(), linearizable.Of(models.Register{}), "x", h, checker.Limits{})
	require.Equal(t, checker.Invalid, v.Status)
	require.Equal(t, durability.Missing, v.Summary)
	require.True(t, strings.HasPrefix(v.Reason, "Missing at the end: "), v.Reason)
}

func TestAllLostElementsAreCounted(t *testing.T) {
	var script strings.Builder
	for i := range 25 {
		fmt.Fprintf(&script, "+1 p0 add %d\n+1 p0 =\n", i)
	}
	h := parseHistory(t, script.String()+"+2000 p1 read\n+1 p1 = [0,1]\n")

	v := durability.Replicas{}.Check(t.Context(), linearizable.Of(models.Set{}), "x", h, checker.Limits{})
	require.Contains(t, v.Because()[1], "23 acknowledged writes of x are missing")
}
