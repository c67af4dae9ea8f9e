package verdict

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// describedRun returns a finished run of a described store, with the given files of JSON lines.
func describedRun(t *testing.T, test record.Record, events, probe string) record.Dir {
	test.System, test.Described, test.Workload = "store.yaml", true, "register"
	test.Started, test.Ended = time.Unix(1, 0), time.Unix(2, 0)

	dir := record.Dir(t.TempDir())
	require.NoError(t, dir.WriteTest(test))
	require.NoError(t, os.WriteFile(dir.History(), []byte(events), 0o600))
	require.NoError(t, os.WriteFile(dir.Files().Probe(), []byte(probe), 0o600))
	return dir
}

func checkHistory(t *testing.T, dir record.Dir) record.Result {
	r, err := Judge(t.Context(), dir, workloads.Register(), Options{})
	require.NoError(t, err)
	require.Equal(t, checker.Invalid, r.Checks.Status, r.Reason)
	return r
}

const writeOfOne = `{"process":0,"type":"invoke","f":"write","key":"k1","value":1}
{"process":0,"type":"ok","f":"write","key":"k1","value":1}
`

const killEvents = `{"process":"nemesis","type":"info","f":"kill","fault":1,"phase":"inject","text":"kill n1"}
{"process":"nemesis","type":"info","f":"kill","fault":1,"phase":"heal","text":"kill n1"}
`

func readEvents(key, value string) string {
	return `{"process":1,"type":"invoke","f":"read","key":"` + key + `"}
{"process":1,"type":"ok","f":"read","key":"` + key + `","value":` + value + "}\n"
}

func TestAWrongAnswerToTheProbeAlonePointsToTheDescription(t *testing.T) {
	for _, faults := range []string{"", killEvents} {
		r := checkHistory(t, describedRun(t, record.Record{}, writeOfOne+faults+readEvents("k1", "1"), readEvents("new", `""`)))
		warnings := strings.Join(r.Warnings(), "\n")
		require.Contains(t, warnings, "senkei system check store.yaml")
		require.Equal(t, faults == "", strings.Contains(warnings, "No fault was needed"), warnings)
	}
}

func TestAFailedWriteThatTookEffectNamesItsRule(t *testing.T) {
	const failedWrite = `{"process":0,"type":"invoke","f":"write","key":"k1","value":2}
{"process":0,"type":"fail","f":"write","key":"k1","value":2,"error":"503","error_kind":"not-leader"}
`
	r := checkHistory(t, describedRun(t, record.Record{}, writeOfOne+failedWrite+readEvents("k1", "2"), ""))
	require.Contains(t, strings.Join(r.Warnings(), "\n"), "`is: not-leader`")

	r = checkHistory(t, describedRun(t, record.Record{}, writeOfOne+failedWrite+readEvents("k1", "3"), ""))
	require.NotContains(t, strings.Join(r.Warnings(), "\n"), "`is: ")
}

func TestAnUnreadableAnswerToTheProbeIsNoPass(t *testing.T) {
	const unreadable = `{"process":1,"type":"invoke","f":"read","key":"k1"}
{"process":1,"type":"info","f":"read","key":"k1","error":"200 torn","error_kind":"unreadable"}
`
	dir := describedRun(t, record.Record{}, writeOfOne+readEvents("k1", "1"), unreadable)
	r, err := Judge(t.Context(), dir, workloads.Register(), Options{})
	require.NoError(t, err)
	require.Equal(t, checker.NotUnderstood, r.Checks.Kind, r.Reason)
	require.Contains(t, r.Reason, "200 torn")
}

func TestAnUnconfirmedFaultIsNotDenied(t *testing.T) {
	test := record.Record{Outcome: record.Outcome{Deviations: []nemesis.Deviation{{Cause: nemesis.FaultUnconfirmed, Kind: "pause", To: time.Second}}}}
	lostWrite := writeOfOne + readEvents("k1", "null")
	r := checkHistory(t, describedRun(t, test, lostWrite+killEvents, ""))

	explanation := strings.Join(r.Checks.Because(), " ")
	require.Contains(t, explanation, "No confirmed fault was in force")
	require.NotContains(t, explanation, "No fault")
}

func TestTheRequestsOfABurstEndWithinItsSpan(t *testing.T) {
	spans := surgeSpans(record.Record{Test: record.Test{OpTimeout: record.Duration(2 * time.Second)}}, nemesis.Schedule{
		{At: time.Second}, {At: 5500 * time.Millisecond, Load: nemesis.Burst},
	})
	require.Equal(t, []history.FaultInterval{{Start: 5 * time.Second, End: 8500 * time.Millisecond}}, spans)
}
