package durability_test

import (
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
		return durability.Check(t.Context(), linearizable.Of(models.Register{}), "x", parseHistory(t, script), nil, checker.Limits{})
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
