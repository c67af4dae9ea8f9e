package systemcheck

import (
	"io"
	"net/http"
	"testing"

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
	validation.invokeAll(t.Context(), validation.checkPaused)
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
