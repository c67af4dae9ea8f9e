package declared

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestApparentErrorNeedsExplicitRule(t *testing.T) {
	const plain, json = "status: 200", "status: 200, value: value"
	for _, row := range []struct {
		rule, body string
		remedy     string // empty if the response is a success
	}{
		{plain, "ERROR: busy, try again\n", `match: "ERROR"`},
		{plain, "-ERR busy", `match: "ERR"`},
		{plain, `"timed out"`, `match: "timed out"`},
		{plain, `{"error": "busy"}`, "has: error"},
		{plain, `{"ok": false}`, `where: {ok: "false"}`},
		{plain, `{"redirect": "n2"}`, "has: redirect"},
		{plain, `{"status": "failed"}`, `where: {status: "failed"}`},
		{`match: "^(.*)$"`, "busy", `match: "busy"`},
		{json, `{"value": null, "error": "busy"}`, "has: error"},

		{plain, "", ""},
		{plain, "OK", ""},
		{plain, "errands: 3", ""},
		{plain, "stored at 12:07:31, revision 9, no errors", ""},
		{plain, `{"error": null, "errors": [], "err": "", "ok": true, "status": "stored"}`, ""},
		{`match: "^ERROR: none$"`, "ERROR: none", ""},
		{"has: error", `{"error": "busy"}`, ""},
		{"status: 404", "not found", ""},
	} {
		t.Run(row.rule+" "+row.body, func(t *testing.T) {
			d := read(t, fmt.Sprintf(`system: tiny
promise: {consistency: none}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
objects: {register: {write: {http: PUT /k, answers: [{%s, is: ok}]}}}
`, row.rule))
			status := 200
			if row.rule == "status: 404" {
				status = 404
			}
			_, err := invoke(t, New(d, Options{}), fixedServer(t, status, row.body, nil), history.OnRegister, history.Input{
				F:     history.Write,
				Key:   "k",
				Value: "1",
			})
			if row.remedy == "" {
				require.NoError(t, err)
				return
			}
			require.Equal(t, history.Unknown, cluster.OutcomeOf(err))
			require.ErrorIs(t, err, cluster.ErrMayServe)
			golden.Says(t, err)
		})
	}
}

func TestARefusalMayReadLikeAnError(t *testing.T) {
	d := read(t, declaredtest.TinyDescription)
	cas := history.Input{F: history.CAS, Key: "k", Value: "5", Expect: "1"}
	out, err := invoke(t, New(d, Options{}), fixedServer(t, 200, `{"ok": false, "found": 4}`, nil), history.OnRegister,
		cas)
	require.NoError(t, err)
	require.Equal(t, history.Output{Value: "4"}, out)
}

func TestAWebPageIsNoAnswerOfTheStore(t *testing.T) {
	const page = "\n<!DOCTYPE html>\n<html><body>Down for maintenance</body></html>"
	for _, row := range []struct {
		f          history.Func
		rule, body string
		want       history.Outcome
	}{
		{history.Add, "status: 200, is: ok", page, history.Unknown},
		{history.Add, "status: 200, is: ok", "<HTML lang=en>Sign in", history.Unknown},
		{history.Add, "status: 200, lacks: error, is: ok", page, history.Unknown},
		{history.Read, "status: 200, lacks: items, is: absent", page, history.Unknown},
		{history.Add, "status: 200, match: maintenance, is: ok", page, history.OK},
		{history.Add, "status: 200, is: ok", "<PutResult/>", history.OK},
	} {
		d := read(t, fmt.Sprintf(`system: tiny
promise: {consistency: none}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
objects: {set: {%s: {http: PUT /k, answers: [{%s}, {status: 201, is: ok, value: .}]}}}
`, row.f, row.rule))
		_, err := invoke(t, New(d, Options{}), fixedServer(t, 200, row.body, nil), history.OnSet,
			history.Input{F: row.f, Key: "k", Value: "1"})
		require.Equal(t, row.want, cluster.OutcomeOf(err), "%+v: %v", row, err)
		if err != nil {
			require.ErrorIs(t, err, cluster.ErrMayServe)
			require.Regexp(t, "^the rule in line 5 .* web page", err.Error())
		}
	}
}
