package systemcheck

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

func TestValidationRejectsFailedWholeTxnOnPausedNode(t *testing.T) {
	d := read(t, declaredtest.TxnDescriptionHeader+`objects:
  store:
    txn:
      http: POST /txn
      body: "{{.Value}}"
      answers: [{status: 200, is: ok, value: .}, {status: 502, is: fail}]
`)
	validation := NewValidation(d, declared.Options{}, io.Discard)
	validation.System()
	// A gateway has forwarded the transaction to the paused node, and has given up waiting.
	validation.at = fixedServer(t, http.StatusBadGateway, "", nil)
	validation.invokeAll(t.Context(), healthyTimeout, false, validation.checkPaused)
	require.Len(t, validation.problems, 1)
	require.Contains(t, validation.problems[0], "store txn: a time-out counts as fail")
}

func TestValidationAllowsFailedStepwiseTxnOnPausedNode(t *testing.T) {
	const stepwise = `objects:
  store:
    read: {postgres: SELECT 1, answers: [{is: ok, value: rows.0.0}]}
    write: {postgres: SELECT 1, answers: [{is: ok}]}
    append: {postgres: SELECT 1, answers: [{is: ok}]}
clients: {user: u, database: d}
`
	for name, program := range map[string]string{
		"without a program":                 "",
		"with a program for another object": "program: {run: [/bin/true], objects: {register: [read]}}\n",
	} {
		t.Run(name, func(t *testing.T) {
			validation := NewValidation(read(t, declaredtest.TxnDescriptionHeader+stepwise+program), declared.Options{}, io.Discard)
			validation.exchanges = []declared.Exchange{{Request: "begin", Answer: "08006 the backend does not respond"}}
			validation.checkPaused(history.OnStore, history.Txn, cluster.ErrNoEffect)
			require.Empty(t, validation.problems)
		})
	}
}

func TestOperationsOnAPausedNodeWaitSideBySide(t *testing.T) {
	d := read(t, declaredtest.TxnDescriptionHeader+`objects:
  register:
    read: {http: "GET /{{.Key}}", answers: [{status: 200, is: ok, value: v}]}
    write: {http: "PUT /{{.Key}}", body: "{{.Value}}", answers: [{status: 200, is: ok}, {status: 502, is: fail}]}
`)

	// A gateway gives up only once it holds both requests.
	var arrivals atomic.Int32
	bothArrived := make(chan struct{})
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if arrivals.Add(1) == 2 {
			close(bothArrived)
		}
		select {
		case <-bothArrived:
			w.WriteHeader(http.StatusBadGateway)
		case <-r.Context().Done():
		}
	}))
	defer gateway.Close()

	var log strings.Builder
	validation := NewValidation(d, declared.Options{}, &log)
	validation.System()
	validation.at = clientAt(gateway.Listener.Addr().String())
	validation.invokeAll(t.Context(), time.Minute, true, validation.checkPaused)

	require.Len(t, validation.problems, 1)
	require.Contains(t, validation.problems[0], "register write: a time-out counts as fail")
	require.Regexp(t, `register read\n +asked +GET /silence\n +answered +502.*\n.*\n  register write .*\n +asked +PUT `, log.String(),
		"each operation is logged with its own request")
}
