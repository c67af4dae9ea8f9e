package declared

import (
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

const txnDescriptionHeader = `system: ledger
promise: {consistency: linearizable}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
`

func TestTrialRejectsFailedWholeTxnOnPausedNode(t *testing.T) {
	d := read(t, txnDescriptionHeader+`objects:
  store:
    txn:
      http: POST /txn
      body: "{{.Value}}"
      answers: [{status: 200, is: ok, value: .}, {status: 502, is: fail}]
`)
	trial := NewTrial(d, Options{}, io.Discard)
	trial.System()
	// A gateway has forwarded the transaction to the paused node, and has given up waiting.
	trial.at = fixedServer(t, http.StatusBadGateway, "", nil)
	trial.invokeAll(t.Context(), trial.checkPaused)
	require.Len(t, trial.problems, 1)
	require.Contains(t, trial.problems[0], "store txn: a time-out counts as fail")
}

func TestTrialAllowsFailedStepwiseTxnOnPausedNode(t *testing.T) {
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
			trial := NewTrial(read(t, txnDescriptionHeader+stepwise+program), Options{}, io.Discard)
			trial.exchanges = []Exchange{{Request: "begin", Answer: "08006 the backend does not respond"}}
			trial.checkPaused(history.OnStore, history.Txn, cluster.ErrNoEffect)
			require.Empty(t, trial.problems)
		})
	}
}
