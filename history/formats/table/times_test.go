package table

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/instant"
	"senkei/internal/dev/golden"
)

func TestTimesAreReadAsSpreadsheetsShowThem(t *testing.T) {
	want, err := instant.Parse("2026-03-14 13:05:06.5")
	require.NoError(t, err)
	for _, text := range []string{
		"14/03/2026 13:05:06.5", "3/14/2026 1:05:06.5 PM", "14.03.2026 13:05:06,5", "14.3.26 13:05:06.5", "2026/03/14 13:05:06.5",
		"14 Mar 2026 13:05:06.5", "14-Mar-26 13:05:06.5", "Mar 14, 2026, 1:05:06.5 p.m.", "Sat, 14 March 2026 13:05:06.5", "14/03/2026, 13:05:06.5",
	} {
		got, err := parseTime([]byte(text), false)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for text, plain := range map[string]string{"1,234,567": "1234567", "1,234.5": "1234.5", "1\u00a0234.5": "1234.5", "1.7000000001234E+09": "1700000000.1234", "1E+00": "1"} {
		got, err := parseTime([]byte(text), false)
		require.NoError(t, err, text)
		want, err := instant.Parse(plain)
		require.NoError(t, err)
		require.Equal(t, want, got, text)
	}
	for text, plain := range map[string]string{"1.234.567": "1234567", "1.234,5": "1234.5", "12,345": "12.345", "7": "7"} {
		got, err := parseTime([]byte(text), true)
		require.NoError(t, err, text)
		want, err := instant.Parse(plain)
		require.NoError(t, err)
		require.Equal(t, want, got, text)
	}
}

func TestAmbiguousTimeIsRejected(t *testing.T) {
	for text, outcome := range map[string]string{
		"01/02/2024 10:00:00": "the date 01/02/2024 may be in January or in February; write it as yyyy-mm-dd",
		"1/2/24 10:00:00 PM":  "the date 1/2/24 may be in January or in February",
		"00:01.5":             "may be hours and minutes, or minutes and seconds",
		"13/02/2024 10:00":    "the time 13/02/2024 10:00 has lost its seconds",
		"1.7E+09":             "the time 1.7E+09 has lost its last digits",
		"1.23457E+12":         "has lost its last digits",
		"12,345":              "may divide thousands",
		"yesterday 10:00:00":  "cannot be read",
	} {
		_, err := parseTime([]byte(text), false)
		require.ErrorContains(t, err, outcome, text)
	}
}

func TestADecimalCommaIsOneForAllTimes(t *testing.T) {
	for want, texts := range map[bool][][]string{
		true:  {{"12", "12,5"}, {"12,345", "0,125"}, {"1.234,5", "17"}, {"1700000000,125"}},
		false: {{"12", "13"}, {"12,345", "13,456"}, {"12.5"}, {"1,234.5"}, {"12,345", "1700000000.125"}},
	} {
		for _, times := range texts {
			require.Equal(t, want, usesDecimalComma(',', times), times)
		}
	}
}

func TestSemicolonsSuggestDecimalComma(t *testing.T) {
	for want, tables := range map[bool][][]string{
		true:  {{"12,345", "13,100"}, {"12,345", "24.12.2026 10:00:00,100"}},
		false: {{"12,345", "13.5"}, {"12,345", "1,234,567"}, {"12,345", "1.234"}, {"12", "13"}},
	} {
		for _, times := range tables {
			require.Equal(t, want, usesDecimalComma(';', times), times)
		}
	}
}

func TestNumberTurnedIntoDateIsReported(t *testing.T) {
	for _, text := range []string{"01. Apr", "01. Dez", "1-Apr", "Apr 04", "Mrz 04", "4-Apr"} {
		_, err := parseTime([]byte(text), false)
		golden.Says(t, err)
	}
}

// One client writes twice, and then another reads. The start times have no unit.
func TestStartAndDurationUnitsMayDiffer(t *testing.T) {
	const rows = "client,op,key,value,start,%s,result\n0,put,a,1,%s,50,ok\n0,put,a,2,%s,50,ok\n1,get,a,,%s,50,1\n"
	for _, c := range []struct {
		starts string
		unit   string
		clear  bool
	}{
		{"0 100 200", "latency_ms", false},            // milliseconds, most likely
		{"0 100000000 200000000", "latency_ms", true}, // nanoseconds: the client waits for each answer
		{"0 100 200", "latency_ns", true},
		{"0.0 0.1 0.2", "latency_ms", true}, // seconds: as milliseconds, the client would not wait
		{"0.5 100.5 200.5", "latency_ms", false},
		{"1700000000 1700000001 1700000002", "latency_ms", true},
	} {
		at := strings.Fields(c.starts)
		text := fmt.Sprintf(rows, c.unit, at[0], at[1], at[2])
		h, err := Decode(strings.NewReader(text), Options{})
		if !c.clear {
			require.ErrorContains(t, err, "--time-unit", text)
			h, err = Decode(strings.NewReader(text), Options{Options: history.Options{Unit: instant.Millisecond}})
		}
		require.NoError(t, err, text)
		require.Less(t, h.Ops[0].Complete, h.Ops[1].Invoke, text)
		require.Less(t, h.Ops[1].Complete, h.Ops[2].Invoke, text)
	}
}

func TestObjectsWithUnknownStartUnitAreRejected(t *testing.T) {
	const text = `{"client":0,"op":"put","value":1,"start":0,"latency_ms":50}{"client":0,"op":"get","value":1,"start":100,"latency_ms":50}`
	_, err := DecodeObjects(strings.NewReader(text), Options{})
	require.ErrorContains(t, err, "--time-unit")
}

// Client 0 starts each operation as soon as the previous one ends, as in a loop.
func TestTimestampMayBeEndTime(t *testing.T) {
	const text = "%s,latency_ms,client,op,value,result\n1700000000.100,100,0,put,1,ok\n1700000000.150,50,0,put,2,ok\n1700000000.190,20,1,get,,1\n"
	_, err := Decode(strings.NewReader(fmt.Sprintf(text, "timestamp")), Options{})
	golden.Says(t, err)
	ended := Options{Columns: map[string]string{"end": "timestamp"}}
	for name, o := range map[string]Options{"timestamp": ended, "end": {}} {
		h, err := Decode(strings.NewReader(fmt.Sprintf(text, name)), o)
		require.NoError(t, err, name)
		require.Equal(t, 50*time.Millisecond, h.Ops[1].End-h.Ops[1].Start)
		require.Less(t, h.Ops[1].Complete, h.Ops[2].Invoke)
	}
	h, err := Decode(strings.NewReader("timestamp,latency_ms,op,value,result\n1700000000.100,100,put,1,ok\n"), Options{})
	require.NoError(t, err)
	golden.Says(t, strings.Join(h.Notes, " "))
}
