package declared

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

func TestTrialSuspectsTheStoreAndAdvisesNoWeakerPromise(t *testing.T) {
	for want, s := range map[string]*fakeStore{
		"was stale": {lags: 1}, "n2 exited": {exits: true},
		"it returned 1": {drops: "2"}, "it returned nothing": {drops: "9"}, "answered 500": {chokes: "9"},
		"it replaced 7": {alwaysSwaps: true},
	} {
		wrong, told := runTrial(t, s, "", "")
		require.NotEmpty(t, wrong)
		require.Contains(t, wrong[0], want)
		require.Contains(t, wrong[0], "this may be a bug in the store")
		require.NotRegexp(t, "WRONG|promise", told)
	}
}

func TestTrialNamesThePromiseOfAStoreWithoutADisk(t *testing.T) {
	for want, s := range map[string]*fakeStore{
		"is missing.*crash: keeps-nothing":        {forgets: true},
		"is missing.*crash: crash-stop":           {forgets: true, hasN3: true},
		"does not serve again.*crash: crash-stop": {cannotRejoin: true, hasN3: true},
	} {
		wrong, _ := runTrial(t, s, "", "")
		require.Len(t, wrong, 1)
		require.Regexp(t, want, wrong[0])
		require.Contains(t, wrong[0], "this may be a bug in the store")
	}
}

func TestTrialRestartsNoNodeOfACrashStopStore(t *testing.T) {
	const from, to = "linearizable}", "linearizable, crash: crash-stop}"
	wrong, told := runTrial(t, &fakeStore{cannotRejoin: true, hasN3: true}, from, to)
	require.Empty(t, wrong, told)
	require.Regexp(t, `(?s)without n1.*value     9`, told)

	wrong, _ = runTrial(t, &fakeStore{forgets: true, hasN3: true}, from, to)
	require.Len(t, wrong, 1)
	require.Contains(t, wrong[0], "after the loss of n1")
	require.NotContains(t, wrong[0], "crash-stop")

	wrong, told = runTrial(t, &fakeStore{forgets: true}, from, to)
	require.Empty(t, wrong, told)
	require.Contains(t, told, "n1 is no minority")
}

func TestTrialDemandsWritesWithANodeDownOnlyIfPromised(t *testing.T) {
	wrong, told := runTrial(t, &fakeStore{hasN3: true, needsAll: true}, "", "")
	require.Empty(t, wrong, told)
	require.Regexp(t, "NOTE: no write succeeded.*quorum too large", told)

	for _, promise := range []string{"available: majority", "crash: crash-stop"} {
		from, to := "linearizable}", "linearizable, "+promise+"}"
		wrong, _ = runTrial(t, &fakeStore{hasN3: true, needsAll: true}, from, to)
		require.Len(t, wrong, 1)
		require.Contains(t, wrong[0], "no write succeeded after the loss of n1")

		wrong, told = runTrial(t, &fakeStore{hasN3: true}, from, to)
		require.Empty(t, wrong, told)
		require.Contains(t, told, "writes succeed")
	}
}

func TestTrialSuspectsThePortOfSurvivorsThatItCannotReach(t *testing.T) {
	_, told := runTrial(t, &fakeStore{hasN3: true, wrongPorts: true}, leaderSection, "")
	require.Regexp(t, "NOTE: no write succeeded.*wrong port", told)
}

func TestTrialSuspectsThePortOfSurvivorsThatSpeakAnotherProtocol(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			_, _ = io.WriteString(conn, "-ERR\r\n")
			_ = conn.Close()
		}
	}))
	defer other.Close()

	_, told := runTrial(t, &fakeStore{hasN3: true, wrongPorts: true, otherAddress: other.Listener.Addr().String()}, leaderSection, "")
	require.Regexp(t, "NOTE: no write succeeded.*malformed HTTP.*wrong port", told)
}

func TestNoRuleLeadsPastADeniedDelete(t *testing.T) {
	const deletion = `    delete: {http: "DELETE /{{.Key}}", answers: [{status: 200, is: ok}, {status: 404, is: absent}]}` + "\n"
	for _, rule := range []string{"", "{status: 403, is: fail}, ", "{status: 403, is: info}, "} {
		withRule := strings.Replace(deletion, "[", "[ "+rule, 1)
		wrong, _ := runTrial(t, &fakeStore{deniesDeletes: true}, deletion, withRule)
		require.Len(t, wrong, 1, rule)
		require.Contains(t, wrong[0], "leave delete out", rule)
	}

	wrong, told := runTrial(t, &fakeStore{deniesDeletes: true}, deletion, "")
	require.Empty(t, wrong, told)
}

func TestAbsentIsProposedForAKeyThatIsGone(t *testing.T) {
	gone := response{status: http.StatusGone}
	advice := func(f history.Func) string { return noRuleError(gone, f).(*unclearError).advice }
	require.Contains(t, advice(history.Read), "{status: 410, is: absent}")
	require.Contains(t, proposeRule(gone, history.Read, &triedObject{}), "{status: 410, is: absent}")

	require.Contains(t, advice(history.Write), "is: info")
	require.Contains(t, advice(history.Follow), "is: info", "the changes may have been compacted")
}

func TestQueryIsProposedForASpaceInTheURL(t *testing.T) {
	write := history.Input{F: history.Write, Key: "k", Value: history.Text(" 1")}
	for value, isProposed := range map[string]bool{"{{.Value}}": true, "{{query .Value}}": false} {
		for _, rules := range []string{"{status: 200, is: ok}", "{status: 200, is: ok}, {status: 400, is: fail}"} {
			d := read(t, txnDescriptionHeader+"objects: {register: {write: {http: 'PUT /{{.Key}}?v="+value+"', answers: ["+rules+"]}}}\n")
			_, err := invoke(t, New(d, Options{}), fixedServer(t, http.StatusBadRequest, "", nil), history.OnRegister, write)
			require.Equal(t, isProposed, strings.Contains(err.Error(), "{{query .Value}}"), err)
		}
	}
}

func TestTrialQuotesTheLogsAndBlamesNoRuleIfNothingIsServed(t *testing.T) {
	const from = "answers: [{status: 200, is: ok}"
	for _, rule := range []string{"{status: 503, is: info}", "{status: 503, is: fail}", "{status: 400, is: fail}"} {
		wrong, told := runTrial(t, &fakeStore{neverServes: true}, from, from+", "+rule)
		require.Len(t, wrong, 1)
		require.Regexp(t, "never served.*503 no quorum", wrong[0])
		require.Regexp(t, "(?s)n1 knows no peer.*n2 knows no peer.*Nothing else was tried", told)
		require.NotContains(t, told, "rule")
	}
}

func TestTrialNotesThatPartitionsWillNotWork(t *testing.T) {
	for bypasses, want := range map[bool]string{false: "took effect", true: "will not work here: n1 and n2 talk past"} {
		wrong, told := runTrial(t, &fakeStore{bypasses: bypasses}, "", "")
		require.Empty(t, wrong, told)
		require.Contains(t, told, want)
	}
}

func TestTrialRunsAWorkloadProgramWithoutObjects(t *testing.T) {
	const assert = `echo '{"antithesis_assert": {"message": "it adds up", "assert_type": "always", "hit": true, "condition": %t} }'`
	const awaitFinal = "read stop; read final; "
	objects := fakeStoreDescription[strings.Index(fakeStoreDescription, "objects:"):]

	for script, want := range map[string]string{
		awaitFinal + fmt.Sprintf(assert, true):  "held: it adds up",
		awaitFinal + fmt.Sprintf(assert, false): "SUSPECT: .*it adds up",
		awaitFinal:                              "WRONG: .*no check",
		"echo no such module >&2; exit 1":       "WRONG: .*no such module",
	} {
		wrong, told := runTrial(t, &fakeStore{hasN3: true}, objects, fmt.Sprintf("workload: {run: [sh, -c, %q]}\n", script))
		require.Regexp(t, want, told)
		require.Equal(t, strings.HasPrefix(want, "held"), len(wrong) == 0, told)
		require.Contains(t, told, "took effect")
	}
}

func TestTrialMovesOnIfOnlyTheLeaderServes(t *testing.T) {
	wrong, told := runTrial(t, &fakeStore{onlyN2: true}, "", "")
	require.Empty(t, wrong, told)
	require.Equal(t, 1, strings.Count(told, "clients: {of: leader}"), told)
}

func TestTrialShowsTheLogOfANodeThatExited(t *testing.T) {
	wrong, told := runTrial(t, &fakeStore{exits: true}, "leader: leader}", "leader: me}")
	require.Len(t, wrong, 1)
	require.Contains(t, wrong[0], "n2 exited")
	require.Contains(t, told, "no such peer")
}

func TestTrialLogsOnlyTheFirstAndTheLastAttempt(t *testing.T) {
	var told strings.Builder
	trial, attempts := NewTrial(read(t, tinyDescription), Options{}, &told), 0
	trial.poll(t.Context(), settleTimeout, func() bool {
		attempts++
		trial.logf("no leader")
		return attempts == 3
	})
	require.Equal(t, "no leader\n  attempt 3:\nno leader\n", told.String())
}

func TestAProposedRuleMendsTheDescription(t *testing.T) {
	for _, rule := range []string{"{status: 200, is: ok, value: v}", "{status: 404, is: absent}"} {
		wrong, _ := runTrial(t, &fakeStore{}, rule, strings.NewReplacer("200", "201", "404", "410").Replace(rule))
		require.NotEmpty(t, wrong)
		require.Contains(t, wrong[0], "add under answers: - "+rule)
	}
	wrong, _ := runTrial(t, &fakeStore{}, "{status: 200, is: ok}", "{status: 201, is: ok}")
	require.Contains(t, wrong[0], `- {status: 200, where: {swapped: "true"}, is: ok}`)
}

func TestNoProposalCallsARefusalASuccess(t *testing.T) {
	for _, body := range []string{`{"success": false}`, `{"err": "ErrWrongLeader"}`, `{"code": 503}`, `{"redirect": "n2"}`} {
		a := response{status: http.StatusOK, text: body}
		a.doc, _ = parseBody([]byte(body))
		require.NotRegexp(t, "is: (ok|fail)", proposeRule(a, history.Write, &triedObject{}), body)
	}
}

func TestNoProposalNamesTheKeyOfTheTrial(t *testing.T) {
	for body, want := range map[string]string{
		`{"senkei_0f_trial1":"5"}`: `is: ok, match: ':"(.+)"', value: match.1}`,
		`{"trial1":"5","v":5}`:     `is: ok, value: v}`,
		`{"/kv/trial1":{"val":5}}`: `is: ...}`,
	} {
		a := response{status: http.StatusOK, text: body}
		a.doc, _ = parseBody([]byte(body))
		require.Contains(t, proposeRule(a, history.Read, &triedObject{key: "trial1", written: "5"}), want, body)
	}
}

func TestAClientProgramMayFailWithoutSending(t *testing.T) {
	d := read(t, txnDescriptionHeader+"program: {run: [/bin/true], objects: {register: [write]}}\n")
	for why, problems := range map[string]int{"no leader is known": 0, "i/o timeout": 1} {
		trial := NewTrial(d, Options{}, io.Discard)
		trial.exchanges = []Exchange{{Answer: `{"is": "fail", "error": "` + why + `"}`}}
		trial.checkPaused(history.OnRegister, history.Write, cluster.ErrNoEffect)
		require.Len(t, trial.problems, problems, why)
	}
}

func TestAClientProgramMayTurnToAnotherNode(t *testing.T) {
	program := txnDescriptionHeader + "program: {run: [/bin/true], objects: {register: [write]}}\n"
	for description, problems := range map[string]int{program: 0, fakeStoreDescription: 2} {
		trial := NewTrial(read(t, description), Options{}, io.Discard)
		trial.cluster = &fakeStore{}
		trial.checkPaused(history.OnRegister, history.Write, nil)
		trial.checkKilled(history.OnRegister, history.Write, nil)
		require.Len(t, trial.problems, problems)
	}
}

func TestResourceExhaustedIsNoDefiniteFailure(t *testing.T) {
	require.Len(t, readGRPC(t, "{}", "ABORTED", "RESOURCE_EXHAUSTED").unsoundFailRules(), 1)
}

func TestWithoutReflectionTheAdviceBeginsWithProto(t *testing.T) {
	d, store := readGRPC(t, "{}"), newGRPCStore(t)
	store.files = nil
	trial := NewTrial(d, Options{}, io.Discard)
	trial.System()
	trial.at = clientAt(store.start(t, d))
	trial.runScript(t.Context(), scripts[0])
	require.Contains(t, trial.problems[0], "counts as fail: name the .proto files")
}

func TestTrialSaysWhatItWaitsForAndWaitsOnlyOnce(t *testing.T) {
	t.Parallel()
	text := strings.Replace(fakeStoreDescription, "recover: 300ms", "recover: 1500ms", 1)
	text = strings.ReplaceAll(text, "answers: [{status: 200, is: ok}]", "answers: [{status: 200, is: ok}, {status: 503, is: fail}]")
	text = strings.Replace(text, "- {status: 404, is: absent}", "- {status: 503, is: fail}", 1)
	at := fixedServer(t, http.StatusServiceUnavailable, "no quorum", nil)
	var told strings.Builder
	trial := NewTrial(read(t, text), Options{}, &told)
	sys := trial.System()
	for _, id := range []history.NodeID{"n2", "n1"} {
		at.ID = id
		require.NoError(t, sys.Ready(t.Context(), at))
	}
	trial.at, trial.cluster = at, &fakeStore{}
	trial.awaitService(t.Context())
	require.Regexp(t, `waiting up to 1.5s for n1 to accept a change \(asked PUT .*, answered 503 no quorum\)`, told.String())
	trial.runScript(t.Context(), scripts[0])
	require.NotContains(t, told.String(), "attempt")
	require.NotEmpty(t, trial.problems)
}

func TestTrialDoesNotWaitForAStepThatShouldFail(t *testing.T) {
	var held atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if acquires := r.Method == http.MethodPost; !held.CompareAndSwap(!acquires, acquires) {
			w.WriteHeader(http.StatusConflict)
		}
	}))
	defer server.Close()
	const answers = "answers: [{status: 200, is: ok}, {status: 409, is: fail}]"
	d := read(t, txnDescriptionHeader+"times: {recover: 300ms}\nobjects: {lock: {acquire: {http: POST /, "+answers+
		"}, release: {http: DELETE /, "+answers+"}}}\n")
	var told strings.Builder
	trial := NewTrial(d, Options{}, &told)
	trial.System()
	trial.at = clientAt(server.Listener.Addr().String())
	for _, s := range scripts {
		trial.runScript(t.Context(), s)
	}
	require.Empty(t, trial.problems)
	require.Contains(t, told.String(), "lock release")
	require.NotContains(t, told.String(), "attempt")
}

func TestABriefTrialShowsOnlyTheOperationsBeforeAProblem(t *testing.T) {
	var log strings.Builder
	trial := NewTrial(read(t, tinyDescription), Options{}, &log)
	trial.Brief = true

	for _, operation := range []string{"  cas", "  write", "  read"} {
		trial.logOperation([]string{operation})
	}
	trial.reportProblem("the value differs")
	trial.logOperation([]string{"  delete"})
	trial.logHeading("Who leads:")
	trial.reportProblem("nobody")

	require.Equal(t, "  write\n  read\n    WRONG: the value differs\n  tried 4 operations\nWho leads:\n    WRONG: nobody\n", log.String())
}
