package history_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/history"
	"senkei/history/instant"
	"senkei/internal/dev/golden"
)

// timedHistory returns a write of 1, a write of 2 and a read. times gives the JSON time of each of
// the six events, or "" for none.
func timedHistory(times ...string) string {
	var text strings.Builder
	for i, event := range []string{
		`"process":0,"type":"invoke","f":"write","value":1`, `"process":0,"type":"ok","f":"write","value":1`,
		`"process":0,"type":"invoke","f":"write","value":2`, `"process":0,"type":"ok","f":"write","value":2`,
		`"process":1,"type":"invoke","f":"read"`, `"process":1,"type":"ok","f":"read","value":1`,
	} {
		if times[i] != "" {
			event += `,"time":` + times[i]
		}
		fmt.Fprintf(&text, "{%s}\n", event)
	}
	return text.String()
}

// timeFormats format a time, given in nanoseconds since the start of an hour, as various loggers do.
var timeFormats = map[string]func(ns int64) string{
	"seconds":            func(ns int64) string { return fmt.Sprintf("%d.%09d", 1_700_000_000+ns/1e9, ns%1e9) },
	"seconds since then": func(ns int64) string { return fmt.Sprintf("%d.%09d", ns/1e9, ns%1e9) },
	"milliseconds":       func(ns int64) string { return fmt.Sprintf("%d.%06d", 1_700_000_000_000+ns/1e6, ns%1e6) },
	"microseconds":       func(ns int64) string { return fmt.Sprintf(`"%d.%03d"`, 1_700_000_000_000_000+ns/1e3, ns%1e3) },
	"nanoseconds":        func(ns int64) string { return fmt.Sprint(1_700_000_000_000_000_000 + ns) },
	"nanoseconds since":  func(ns int64) string { return fmt.Sprint(ns) },
	"a text":             func(ns int64) string { return fmt.Sprintf(`"%d"`, ns) },
	"an exponent":        func(ns int64) string { return fmt.Sprintf("%d.%09de9", ns/1e9, ns%1e9) },
	"RFC 3339":           func(ns int64) string { return quoted(moment(ns).Format(time.RFC3339Nano)) },
	"another zone": func(ns int64) string {
		return quoted(moment(ns).In(time.FixedZone("", int(ns%3)*3600)).Format(time.RFC3339Nano))
	},
	"no zone": func(ns int64) string { return quoted(moment(ns).Format("2006-01-02 15:04:05,000000000")) },
}

func moment(ns int64) time.Time { return time.Unix(1_700_000_000, ns).UTC() }

func quoted(text string) string {
	b, _ := json.Marshal(text)
	return string(b)
}

func TestEventsAreOrderedByTimesOfEveryForm(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ns := rapid.SliceOfNDistinct(rapid.Int64Range(1, 100e9), 6, 6, rapid.ID).Draw(t, "ns")
		slices.Sort(ns)
		begins := rapid.IntRange(0, 4).Draw(t, "the read begins")
		ends := rapid.IntRange(begins+1, 5).Draw(t, "the read ends")
		reads := []int64{ns[begins], ns[ends]}
		ns = append(slices.Delete(slices.Delete(ns, ends, ends+1), begins, begins+1), reads...)
		var want []string
		for name, write := range timeFormats {
			times := make([]string, len(ns))
			for i := range ns {
				times[i] = write(ns[i])
			}
			h, err := history.Options{Order: history.ByTime}.Decode(strings.NewReader(timedHistory(times...)))
			require.NoError(t, err, name)
			require.Empty(t, h.Notes, name)
			var got []string
			for _, op := range h.Ops {
				got = append(got, fmt.Sprintf("%v from %d to %d, %v", op, op.Invoke, op.Complete, op.End-op.Start))
			}
			if want == nil {
				want = got
			}
			require.Equal(t, want, got, "%s: %v", name, times)
		}
	})
}

func TestUnreadableTimeFailsOrderByTime(t *testing.T) {
	for _, c := range []struct{ times, says string }{
		{`10,20,"later",40,50,60`, `line 3: the time "later" cannot be read`},
		{`10,20,30,40,,60`, "line 5: the event has no time"},
		{`"2026-12-01T10:00:00Z","2026-12-01T10:00:01Z","2026-12-01T10:00:02",3,4,5`, "line 3: the time is a date without a zone"},
		{`10,20,[30],40,50,60`, `line 3: the time "[30]" cannot be read`},
		{`1700000000,1700000001,0,1700000002,1700000003,1700000004`, "line 3: the time 0 is not a date"},
		{`,,,,,`, "no event has a time"},
	} {
		text := timedHistory(strings.Split(c.times, ",")...)
		_, err := history.Options{Order: history.ByTime}.Decode(strings.NewReader(text))
		require.ErrorContains(t, err, c.says)
		_, err = history.Decode(strings.NewReader(text))
		require.NoError(t, err)
	}
	h, err := history.Decode(strings.NewReader(timedHistory("10", "20", `"later"`, "40", `"so\non"`, "60")))
	require.NoError(t, err)
	require.Len(t, h.Notes, 1)
	golden.Says(t, h.Notes[0])
}

func TestBackwardTimesAreNoted(t *testing.T) {
	for name, write := range timeFormats {
		times := make([]string, 6)
		for i, ns := range []int64{1e9, 2e9, 5e9, 6e9, 3e9, 4e9} {
			times[i] = write(ns)
		}
		h, err := history.Decode(strings.NewReader(timedHistory(times...)))
		require.NoError(t, err)
		require.Len(t, h.Notes, 1, name)
		golden.Says(t, h.Notes[0])
	}
}

func TestJitterOfTimesIsNoReservation(t *testing.T) {
	for _, c := range []struct {
		times    string // two operations, one after the other, and then a third
		isJitter bool
	}{
		{"1000 5000001 5000000 9000000 9000001 9000002", true},
		{"1000 5000000 4000000 9000000 9000001 9000002", false},
		{"1000 5000000000 4000000000 9000000000 9000000001 9000000000000", false},
	} {
		h, err := history.Decode(strings.NewReader(timedHistory(strings.Fields(c.times)...)))
		require.NoError(t, err)
		require.Equal(t, c.isJitter, len(h.Ignored) == 0, c.times)
		require.Equal(t, c.isJitter, len(h.Notes) == 0, c.times)
	}
}

func TestClientsThatShareATimeCountAsConcurrent(t *testing.T) {
	h, err := history.Options{Order: history.ByTime, Unit: instant.Second}.Decode(strings.NewReader(timedHistory("1", "2", "2", "3", "3", "3")))
	require.NoError(t, err)
	golden.Says(t, h.Notes)
	require.Less(t, h.Ops[2].Invoke, h.Ops[1].Complete)
	require.Equal(t, 2*time.Second, h.Ops[1].Start)
}

// At 20, both clients end an operation and begin the next. If each stayed sequential, one client's end
// would precede the other's start, and the write would wrongly precede the last read.
func TestNoOrderIsInventedAtOneInstant(t *testing.T) {
	h, err := history.Options{Order: history.ByTime}.Decode(strings.NewReader(`
{"process":0,"type":"invoke","f":"write","value":1,"time":10}
{"process":0,"type":"ok","f":"write","value":1,"time":20}
{"process":0,"type":"invoke","f":"read","value":null,"time":20}
{"process":0,"type":"ok","f":"read","value":1,"time":30}
{"process":1,"type":"invoke","f":"read","value":null,"time":10}
{"process":1,"type":"ok","f":"read","value":null,"time":20}
{"process":1,"type":"invoke","f":"read","value":null,"time":20}
{"process":1,"type":"ok","f":"read","value":null,"time":30}
`))
	require.NoError(t, err)
	require.Len(t, h.Ops, 4)
	for _, a := range h.Ops {
		for _, b := range h.Ops {
			require.False(t, a.Process != b.Process && a.Complete < b.Invoke, "nobody knows whether %v came before %v", a, b)
		}
	}
}
