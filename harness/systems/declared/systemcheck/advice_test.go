package systemcheck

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
	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/grpc"
)

func TestValidationSuspectsTheStoreAndAdvisesNoWeakerPromise(t *testing.T) {
	for want, s := range map[string]*fakeStore{
		"was stale": {lags: 1}, "n2 exited": {exits: true},
		"it returned 1": {drops: "2"}, "it returned nothing": {drops: "9"}, "answered 500": {chokes: "9"},
		"it replaced 7": {alwaysSwaps: true},
	} {
		wrong, told := runValidation(t, s, "", "")
		require.NotEmpty(t, wrong)
		require.Contains(t, wrong[0], want)
		require.Contains(t, wrong[0], "this may be a bug in the store")
		require.NotRegexp(t, "WRONG|promise", told)
	}
}

func TestValidationNamesThePromiseOfAStoreWithoutADisk(t *testing.T) {
	for want, s := range map[string]*fakeStore{
		"is missing.*crash: keeps-nothing":        {forgets: true},
		"is missing.*crash: crash-stop":           {forgets: true, hasN3: true},
		"does not serve again.*crash: crash-stop": {cannotRejoin: true, hasN3: true},
	} {
		wrong, _ := runValidation(t, s, "", "")
		require.Len(t, wrong, 1)
		require.Regexp(t, want, wrong[0])
		require.Contains(t, wrong[0], "this may be a bug in the store")
	}
}

func TestValidationRestartsNoNodeOfACrashStopStore(t *testing.T) {
	const from, to = "linearizable}", "linearizable, crash: crash-stop}"
	wrong, told := runValidation(t, &fakeStore{cannotRejoin: true, hasN3: true}, from, to)
	require.Empty(t, wrong, told)
	require.Regexp(t, `(?s)without n1.*value     9`, told)

	wrong, _ = runValidation(t, &fakeStore{forgets: true, hasN3: true}, from, to)
	require.Len(t, wrong, 1)
	require.Contains(t, wrong[0], "after the loss of n1")
	require.NotContains(t, wrong[0], "crash-stop")

	wrong, told = runValidation(t, &fakeStore{forgets: true}, from, to)
	require.Empty(t, wrong, told)
	require.Contains(t, told, "n1 is no minority")
}

func TestValidationDemandsWritesWithANodeDownOnlyIfPromised(t *testing.T) {
	wrong, told := runValidation(t, &fakeStore{hasN3: true, needsAll: true}, "", "")
	require.Empty(t, wrong, told)
	require.Regexp(t, "NOTE: no write succeeded.*quorum too large", told)

	for _, promise := range []string{"available: majority", "crash: crash-stop"} {
		from, to := "linearizable}", "linearizable, "+promise+"}"
		wrong, _ = runValidation(t, &fakeStore{hasN3: true, needsAll: true}, from, to)
		require.Len(t, wrong, 1)
		require.Contains(t, wrong[0], "no write succeeded after the loss of n1")

		wrong, told = runValidation(t, &fakeStore{hasN3: true}, from, to)
		require.Empty(t, wrong, told)
		require.Contains(t, told, "writes succeed")
	}
}

func TestValidationSuspectsThePortOfSurvivorsThatItCannotReach(t *testing.T) {
	_, told := runValidation(t, &fakeStore{hasN3: true, wrongPorts: true}, leaderSection, "")
	require.Regexp(t, "NOTE: no write succeeded.*wrong port", told)
}

func TestValidationSuspectsThePortOfSurvivorsThatSpeakAnotherProtocol(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			_, _ = io.WriteString(conn, "-ERR\r\n")
			_ = conn.Close()
		}
	}))
	defer other.Close()

	_, told := runValidation(t, &fakeStore{hasN3: true, wrongPorts: true, otherAddress: other.Listener.Addr().String()}, leaderSection, "")
	require.Regexp(t, "NOTE: no write succeeded.*malformed HTTP.*wrong port", told)
}

func TestNoRuleLeadsPastADeniedDelete(t *testing.T) {
	const deletion = `    delete: {http: "DELETE /{{.Key}}", answers: [{status: 200, is: ok}, {status: 404, is: absent}]}` + "\n"
	for _, rule := range []string{"", "{status: 403, is: fail}, ", "{status: 403, is: info}, "} {
		withRule := strings.Replace(deletion, "[", "[ "+rule, 1)
		wrong, _ := runValidation(t, &fakeStore{deniesDeletes: true}, deletion, withRule)
		require.Len(t, wrong, 1, rule)
		require.Contains(t, wrong[0], "leave delete out", rule)
	}

	wrong, told := runValidation(t, &fakeStore{deniesDeletes: true}, deletion, "")
	require.Empty(t, wrong, told)
}

func TestAbsentIsProposedForAKeyThatIsGone(t *testing.T) {
	gone := protocol.Response{Status: http.StatusGone}
	advice := func(f history.Func) string { return description.NoRuleError(gone, f).(*protocol.UnclearError).Advice }
	require.Contains(t, advice(history.Read), "{status: 410, is: absent}")
	require.Contains(t, proposeRule(gone, history.Read, &triedObject{}), "{status: 410, is: absent}")

	require.Contains(t, advice(history.Write), "is: info")
	require.Contains(t, advice(history.Follow), "is: info", "the changes may have been compacted")
}

func TestValidationQuotesTheLogsAndBlamesNoRuleIfNothingIsServed(t *testing.T) {
	const from = "answers: [{status: 200, is: ok}"
	for _, rule := range []string{"{status: 503, is: info}", "{status: 503, is: fail}", "{status: 400, is: fail}"} {
		wrong, told := runValidation(t, &fakeStore{neverServes: true}, from, from+", "+rule)
		require.Len(t, wrong, 1)
		require.Regexp(t, "never served.*503 no quorum", wrong[0])
		require.Regexp(t, "(?s)n1 knows no peer.*n2 knows no peer.*Nothing else was tried", told)
		require.NotContains(t, told, "rule")
	}
}

func TestValidationNotesThatPartitionsWillNotWork(t *testing.T) {
	for bypasses, want := range map[bool]string{false: "took effect", true: "will not work here: n1 and n2 talk past"} {
		wrong, told := runValidation(t, &fakeStore{bypasses: bypasses}, "", "")
		require.Empty(t, wrong, told)
		require.Contains(t, told, want)
	}
}

func TestValidationRunsAWorkloadProgramWithoutObjects(t *testing.T) {
	const assert = `echo '{"antithesis_assert": {"message": "it adds up", "assert_type": "always", "hit": true, "condition": %t} }'`
	const awaitFinal = "read stop; read final; "
	objects := declaredtest.FakeStoreDescription[strings.Index(declaredtest.FakeStoreDescription, "objects:"):]

	for script, want := range map[string]string{
		awaitFinal + fmt.Sprintf(assert, true):  "held: it adds up",
		awaitFinal + fmt.Sprintf(assert, false): "SUSPECT: .*it adds up",
		awaitFinal:                              "WRONG: .*no check",
		"echo no such module >&2; exit 1":       "WRONG: .*no such module",
	} {
		wrong, told := runValidation(t, &fakeStore{hasN3: true}, objects, fmt.Sprintf("workload: {run: [sh, -c, %q]}\n", script))
		require.Regexp(t, want, told)
		require.Equal(t, strings.HasPrefix(want, "held"), len(wrong) == 0, told)
		require.Contains(t, told, "took effect")
	}
}

func TestValidationMovesOnIfOnlyTheLeaderServes(t *testing.T) {
	wrong, told := runValidation(t, &fakeStore{onlyN2: true}, "", "")
	require.Empty(t, wrong, told)
	require.Equal(t, 1, strings.Count(told, "clients: {of: leader}"), told)
}

func TestValidationShowsTheLogOfANodeThatExited(t *testing.T) {
	wrong, told := runValidation(t, &fakeStore{exits: true}, "leader: leader}", "leader: me}")
	require.Len(t, wrong, 1)
	require.Contains(t, wrong[0], "n2 exited")
	require.Contains(t, told, "no such peer")
}

func TestValidationLogsOnlyTheFirstAndTheLastAttempt(t *testing.T) {
	var told strings.Builder
	validation, attempts := NewValidation(read(t, declaredtest.TinyDescription), declared.Options{}, &told), 0
	validation.poll(t.Context(), settleTimeout, func() bool {
		attempts++
		validation.logf("no leader")
		return attempts == 3
	})
	require.Equal(t, "no leader\n  attempt 3:\nno leader\n", told.String())
}

func TestAProposedRuleMendsTheDescription(t *testing.T) {
	for _, rule := range []string{"{status: 200, is: ok, value: v}", "{status: 404, is: absent}"} {
		wrong, _ := runValidation(t, &fakeStore{}, rule, strings.NewReplacer("200", "201", "404", "410").Replace(rule))
		require.NotEmpty(t, wrong)
		require.Contains(t, wrong[0], "add under answers: - "+rule)
	}
	wrong, _ := runValidation(t, &fakeStore{}, "{status: 200, is: ok}", "{status: 201, is: ok}")
	require.Contains(t, wrong[0], `- {status: 200, where: {swapped: "true"}, is: ok}`)
}

func TestNoProposalCallsARefusalASuccess(t *testing.T) {
	for _, body := range []string{`{"success": false}`, `{"err": "ErrWrongLeader"}`, `{"code": 503}`, `{"redirect": "n2"}`} {
		a := protocol.Response{Status: http.StatusOK, Text: body}
		a.Doc, _ = protocol.ParseBody([]byte(body))
		require.NotRegexp(t, "is: (ok|fail)", proposeRule(a, history.Write, &triedObject{}), body)
	}
}

func TestNoProposalNamesTheKeyOfTheValidation(t *testing.T) {
	for body, want := range map[string]string{
		`{"senkei_0f_trial1":"5"}`: `is: ok, match: ':"(.+)"', value: match.1}`,
		`{"trial1":"5","v":5}`:     `is: ok, value: v}`,
		`{"/kv/trial1":{"val":5}}`: `is: ...}`,
	} {
		a := protocol.Response{Status: http.StatusOK, Text: body}
		a.Doc, _ = protocol.ParseBody([]byte(body))
		require.Contains(t, proposeRule(a, history.Read, &triedObject{key: "trial1", written: "5"}), want, body)
	}
}

func TestAClientProgramMayFailWithoutSending(t *testing.T) {
	d := read(t, declaredtest.TxnDescriptionHeader+"program: {run: [/bin/true], objects: {register: [write]}}\n")
	for why, problems := range map[string]int{"no leader is known": 0, "i/o timeout": 1} {
		validation := NewValidation(d, declared.Options{}, io.Discard)
		validation.exchanges = []declared.Exchange{{Answer: `{"is": "fail", "error": "` + why + `"}`}}
		validation.checkPaused(history.OnRegister, history.Write, cluster.ErrNoEffect)
		require.Len(t, validation.problems, problems, why)
	}
}

func TestAClientProgramMayTurnToAnotherNode(t *testing.T) {
	program := declaredtest.TxnDescriptionHeader + "program: {run: [/bin/true], objects: {register: [write]}}\n"
	for description, problems := range map[string]int{program: 0, declaredtest.FakeStoreDescription: 2} {
		validation := NewValidation(read(t, description), declared.Options{}, io.Discard)
		validation.cluster = &fakeStore{}
		validation.checkPaused(history.OnRegister, history.Write, nil)
		validation.checkKilled(history.OnRegister, history.Write, nil)
		require.Len(t, validation.problems, problems)
	}
}

func TestWithoutReflectionTheAdviceBeginsWithProto(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", grpc.ContentType)
		w.Header().Set("Grpc-Status", "12") // UNIMPLEMENTED
	}))
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	defer server.Close()

	d := read(t, declaredtest.TxnDescriptionHeader+"objects: {register: {read: {grpc: kv.KV/Get, answers: [{is: ok, value: v}]}}}\n")
	validation := NewValidation(d, declared.Options{}, io.Discard)
	validation.System()
	validation.at = cluster.Node{ID: "n1", Ports: cluster.Ports{"client": server.Listener.Addr().String()}}
	validation.runScript(t.Context(), scripts[0])
	require.Contains(t, validation.problems[0], "counts as fail: name the .proto files")
}

func TestValidationSaysWhatItWaitsForAndWaitsOnlyOnce(t *testing.T) {
	t.Parallel()
	text := strings.Replace(declaredtest.FakeStoreDescription, "recover: 300ms", "recover: 1500ms", 1)
	text = strings.ReplaceAll(text, "answers: [{status: 200, is: ok}]", "answers: [{status: 200, is: ok}, {status: 503, is: fail}]")
	text = strings.Replace(text, "- {status: 404, is: absent}", "- {status: 503, is: fail}", 1)
	at := fixedServer(t, http.StatusServiceUnavailable, "no quorum", nil)
	var told strings.Builder
	validation := NewValidation(read(t, text), declared.Options{}, &told)
	sys := validation.System()
	for _, id := range []history.NodeID{"n2", "n1"} {
		at.ID = id
		require.NoError(t, sys.Ready(t.Context(), at))
	}
	validation.at, validation.cluster = at, &fakeStore{}
	validation.awaitService(t.Context())
	require.Regexp(t, `waiting up to 1.5s for n1 to accept a change \(asked PUT .*, answered 503 no quorum\)`, told.String())
	validation.runScript(t.Context(), scripts[0])
	require.NotContains(t, told.String(), "attempt")
	require.NotEmpty(t, validation.problems)
}

func TestValidationDoesNotWaitForAStepThatShouldFail(t *testing.T) {
	var held atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if acquires := r.Method == http.MethodPost; !held.CompareAndSwap(!acquires, acquires) {
			w.WriteHeader(http.StatusConflict)
		}
	}))
	defer server.Close()
	const answers = "answers: [{status: 200, is: ok}, {status: 409, is: fail}]"
	d := read(t, declaredtest.TxnDescriptionHeader+"times: {recover: 300ms}\nobjects: {lock: {acquire: {http: POST /, "+answers+
		"}, release: {http: DELETE /, "+answers+"}}}\n")
	var told strings.Builder
	validation := NewValidation(d, declared.Options{}, &told)
	validation.System()
	validation.at = clientAt(server.Listener.Addr().String())
	for _, s := range scripts {
		validation.runScript(t.Context(), s)
	}
	require.Empty(t, validation.problems)
	require.Contains(t, told.String(), "lock release")
	require.NotContains(t, told.String(), "attempt")
}

func TestABriefValidationShowsOnlyTheOperationsBeforeAProblem(t *testing.T) {
	var log strings.Builder
	validation := NewValidation(read(t, declaredtest.TinyDescription), declared.Options{}, &log)
	validation.Brief = true

	for _, operation := range []string{"  cas", "  write", "  read"} {
		validation.logOperation([]string{operation})
	}
	validation.reportProblem("the value differs")
	validation.logOperation([]string{"  delete"})
	validation.logHeading("Who leads:")
	validation.reportProblem("nobody")

	require.Equal(t, "  write\n  read\n    WRONG: the value differs\n  tried 4 operations\nWho leads:\n    WRONG: nobody\n", log.String())
}
