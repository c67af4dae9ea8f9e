package instant_test

import (
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/history/instant"
	"senkei/internal/dev/golden"
)

// toNanoseconds converts texts to nanoseconds, as if they were all the times of one file.
func toNanoseconds(t require.TestingT, unit instant.Unit, texts ...string) []int64 {
	var times []instant.Time
	scale := instant.Scale{Unit: unit}
	for _, text := range texts {
		one, err := instant.Parse(text)
		require.NoError(t, err)
		times = append(times, one)
		scale.See(one)
	}
	var all []int64
	for _, one := range times {
		ns, err := scale.At(one)
		require.NoError(t, err)
		all = append(all, ns)
	}
	return all
}

func TestAllFormsOfOneTimeAreEqual(t *testing.T) {
	moment := time.Date(2026, 12, 1, 10, 0, 0, 123456789, time.UTC)
	for _, text := range []string{
		"2026-12-01T10:00:00.123456789Z", "2026-12-01T10:00:00,123456789Z", "2026-12-01 10:00:00.123456789+00:00", " 2026-12-01t10:00:00.1234567899z ",
		"2026-12-01T11:00:00.123456789+01:00", "2026-12-01T05:30:00.123456789-0430", "2026-12-01 10:00:00.123456789 UTC", "20261201T100000.123456789Z",
		"2026/12/01 10:00:00.123456789 +00", "2026-12-01 11:00:00.123456789 +0100 CET m=+0.000012", "2026-12-01T11:00:00.123456789+01:00[Europe/Berlin]", "2026-12-01 10:00:00,123456789{GMT}",
		moment.String(), moment.Format(time.RFC3339Nano),
		"1796119200.123456789", "1796119200,123456789", "1.796119200123456789e9", "1796119200123.456789", "1796119200123456.789", "1796119200123456789", "01796119200123456789", "+1.796119200123456789E+18",
	} {
		require.Equal(t, []int64{moment.UnixNano()}, toNanoseconds(t, instant.Detect, text), text)
	}
	require.Equal(t, []int64{moment.Unix() * 1e9, moment.UnixNano()}, toNanoseconds(t, instant.Detect, "2026-12-01T10:00:00", "2026-12-01T10:00:00.123456789"))
}

func TestUnitIsInferredFromAllTimes(t *testing.T) {
	for _, c := range []struct {
		texts string
		unit  instant.Unit
		want  []int64
	}{
		{"100 200 300", instant.Detect, []int64{100, 200, 300}},
		{"100 200 300", instant.Millisecond, []int64{1e8, 2e8, 3e8}},
		{"0 1 1.5", instant.Detect, []int64{0, 1e9, 15e8}},
		{"-1.25 0.000000001 1e-3", instant.Second, []int64{-125e7, 1, 1e6}},
		{"1500000000 1700000000000", instant.Detect, []int64{1500000000, 1700000000000}}, // 1.5 s and 28 min of a run
		{"1700000000 1700000000001 1700000000000002", instant.Detect, []int64{17e17, 17e17 + 1e6, 17e17 + 2e3}},
		{"1700000000 2026-12-01T10:00:00Z", instant.Detect, []int64{17e17, 1796119200e9}},
		{"0 1.0 2.0", instant.Detect, []int64{0, 1e9, 2e9}},
		{"12.0 5123456789012.0", instant.Detect, []int64{12, 5123456789012}},
		{"12 1.5e3", instant.Detect, []int64{12, 1500}},
		{"100ms 1m2.5s 1.5µs", instant.Detect, []int64{1e8, 625e8, 1500}},
		{"10:00:00.5 10:01", instant.Detect, []int64{360005e8, 36060e9}},
	} {
		require.Equal(t, c.want, toNanoseconds(t, c.unit, strings.Fields(c.texts)...), c.texts)
	}
}

func TestIncomparableTimesAreRejected(t *testing.T) {
	for _, c := range []struct{ first, then, says string }{
		{"2026-12-01T10:00:00", "2026-12-01T10:00:00Z", "with a zone, but the first one of the file is a date without"},
		{"2026-12-01T10:00:00Z", "100", "a number without a date"},
		{"10:00:00", "2026-12-01T10:00:00Z", "a time of day"},
		{"1700000000", "12", "not a date"},
		{"1", "9300000000", "292 years"},
	} {
		scale := instant.Scale{}
		if c.says == "292 years" {
			scale.Unit = instant.Second
		}
		first, err := instant.Parse(c.first)
		require.NoError(t, err)
		scale.See(first)
		then, err := instant.Parse(c.then)
		require.NoError(t, err)
		_, err = scale.At(then)
		require.ErrorContains(t, err, c.says, c.then)
	}
}

func TestTimesOfDayDoNotGoPastMidnight(t *testing.T) {
	late, err := instant.Parse("23:59:59.9")
	require.NoError(t, err)
	early, err := instant.Parse("00:00:00.1")
	require.NoError(t, err)
	scale := instant.Scale{}
	scale.See(late)
	scale.See(early)
	_, err = scale.At(early)
	golden.Says(t, err)
}

func TestInvalidOrAmbiguousTimeIsRejected(t *testing.T) {
	for text, says := range map[string]string{
		"": "cannot be read", "yesterday": "cannot be read", "NaN": "cannot be read", "Infinity": "cannot be read", "2026-12-01": "cannot be read",
		"01/12/2026 10:00:00": "cannot be read", "12,345": "may divide thousands", "1,234,567": "cannot be read", "1e999": "not a time", "99999999999999999999": "not a time",
		"2026-02-30T10:00:00Z": "no such date", "2026-13-01T10:00:00Z": "no such date", "2026-12-01T24:00:00Z": "no such date", "2026-12-01T10:00:00 CET": "its zone",
		"2026-12-01T10:00:00.Z": "cannot be read", "--1": "cannot be read", "1.": "", "+": "cannot be read", "1e": "cannot be read",
	} {
		_, err := instant.Parse(text)
		if says == "" {
			require.NoError(t, err, text)
			continue
		}
		require.ErrorContains(t, err, says, text)
	}
}

func TestNumbersAreExactInEveryUnit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ns := rapid.Int64Range(-1<<62, 1<<62).Draw(t, "ns")
		unit := rapid.SampledFrom([]instant.Unit{instant.Nanosecond, instant.Microsecond, instant.Millisecond, instant.Second}).Draw(t, "unit")
		exact := new(big.Rat).SetFrac64(ns, int64(unit))
		require.Equal(t, []int64{ns}, toNanoseconds(t, unit, exact.FloatString(9)))
		require.Equal(t, []int64{ns}, toNanoseconds(t, unit, fmt.Sprintf("%s%s", exact.FloatString(12), "e0")))
	})
}

func FuzzParse(f *testing.F) {
	f.Add("2026-12-01T10:00:00.1+01:00")
	f.Add("-1.5e3")
	f.Fuzz(func(t *testing.T, text string) {
		if one, err := instant.Parse(text); err == nil {
			var scale instant.Scale
			scale.See(one)
			_, _ = scale.At(one)
		}
	})
}
