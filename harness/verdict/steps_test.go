package verdict

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/record"
	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/internal/base/exchange"
)

// eventAt returns a line of a history of the key k1. fields has the function and the values.
func eventAt(ms, process int, kind, fields string) string {
	at := time.Duration(ms) * time.Millisecond
	return fmt.Sprintf(`{"process":%d,"type":%q,"time":%d,"key":"k1",%s}`+"\n", process, kind, at, fields)
}

func operationAt(ms, process int, fields string) string {
	return eventAt(ms, process, "invoke", fields) + eventAt(ms+1, process, "ok", fields)
}

const swapFields = `"f":"cas","value":[1,2]`

// overwrittenEvents has a compare-and-set that succeeds although its key was deleted and written while it was open.
var overwrittenEvents = operationAt(0, 0, `"f":"write","value":1`) +
	eventAt(10, 1, "invoke", swapFields) +
	operationAt(20, 2, `"f":"delete"`) + operationAt(30, 3, `"f":"write","value":3`) +
	eventAt(40, 1, "ok", swapFields) +
	eventAt(5000, 4, "invoke", `"f":"read"`) + eventAt(5001, 4, "ok", `"f":"read","value":2`)

var (
	twoSteps = exchange.List{{Request: "GET /k1", Reply: "version 1", Next: true}, {Request: "PUT /k1?version=1", Reply: "200"}}
	twoTries = exchange.List{{Request: "PUT /k1?expect=1", Reply: "307"}, {Request: "PUT /k1?expect=1", Reply: "200"}}
)

// checkWithRequests checks an invalid run whose compare-and-sets had the given exchanges. It returns the warnings and the
// bug report.
func checkWithRequests(t *testing.T, events string, ofCAS exchange.List) (warnings, bugReport string) {
	dir := describedRun(t, record.Record{}, events, "")
	h, err := history.ReadFile(dir.History())
	require.NoError(t, err)

	log := rundir.NewRequestLog(dir.Files().Requests(), strings.NewReplacer().Replace)
	for _, op := range h.Ops {
		exchanges := exchange.List{{Request: "the request to " + string(op.In.F), Reply: "200"}}
		if op.In.F == history.CAS {
			exchanges = ofCAS
		}
		log.Add(op, exchanges)
	}
	log.Close()

	r := checkHistory(t, dir)
	text, err := os.ReadFile(dir.BugReport())
	require.NoError(t, err)
	return strings.Join(r.Warnings(), "\n"), string(text)
}

func TestInterleavedStepsAreShownWithTheirRequests(t *testing.T) {
	warnings, bugReport := checkWithRequests(t, overwrittenEvents, twoSteps)
	require.Regexp(t, "The steps of `cas` may not be atomic: .* from 1 to 2 overlapped .* delete and .* write of 3", warnings)
	require.Contains(t, warnings, "versions begin again")
	require.Contains(t, bugReport, "may not be atomic)\n  > GET /k1\n  < version 1\n  > PUT /k1?version=1")
	require.Regexp(t, `(?s)request to delete.*request to write`, bugReport)
}

func TestARepeatedRequestHasNoSteps(t *testing.T) {
	_, bugReport := checkWithRequests(t, overwrittenEvents, twoTries)
	require.NotContains(t, bugReport, "atomic")
}

func TestUndisturbedStepsDoNotExcuseALoss(t *testing.T) {
	lost := operationAt(0, 0, `"f":"write","value":1`) + operationAt(10, 1, swapFields) +
		eventAt(5000, 4, "invoke", `"f":"read"`) + eventAt(5001, 4, "ok", `"f":"read","value":1`)
	warnings, bugReport := checkWithRequests(t, lost, twoSteps)
	require.NotContains(t, warnings, "atomic")
	require.Contains(t, bugReport, "> GET /k1\n  < version 1\n  > PUT /k1?version=1")
}

func TestStepsAreNotTakenForAnotherNode(t *testing.T) {
	failed := operationAt(0, 0, `"f":"write","value":1`) +
		eventAt(10, 1, "invoke", swapFields) + eventAt(11, 1, "fail", swapFields) +
		eventAt(20, 4, "invoke", `"f":"read"`) + eventAt(21, 4, "ok", `"f":"read","value":2`)

	_, bugReport := checkWithRequests(t, failed, twoTries)
	require.Contains(t, bugReport, "a node that it tried earlier")
	_, bugReport = checkWithRequests(t, failed, twoSteps)
	require.NotContains(t, bugReport, "a node that it tried earlier")
}

func TestUpdatesThatFollowAtOnceDoNotOverlap(t *testing.T) {
	write := history.Input{F: history.Write}
	recorded := []history.Op{
		{ID: 0, In: write, Outcome: history.Unknown, Invoke: 0, Complete: history.Never, End: 1},
		{ID: 1, In: write, Outcome: history.OK, Invoke: 1, Complete: 2, Start: 2, End: 2},
		{ID: 2, In: write, Outcome: history.OK, Invoke: 3, Complete: 4, Start: 2, End: 2},
	}
	require.Empty(t, overlappingUpdates(recorded[1], recorded))
}

func TestTheLastDeleteIsKeptAmongManyUpdates(t *testing.T) {
	var recorded []history.Op
	for id := range 10 {
		recorded = append(recorded, history.Op{ID: id, Outcome: history.OK, In: history.Input{F: history.Write}})
	}
	recorded[2].In.F = history.Delete

	require.Equal(t, []history.Op{recorded[2], recorded[7], recorded[8], recorded[9]}, overlappingUpdates(recorded[0], recorded))
}
