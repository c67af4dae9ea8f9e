package declared

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/description"
	"senkei/history"
)

func casWithRules(rules, more string) (*Description, error) {
	return description.Read(fmt.Appendf(nil, `system: kv
promise: {consistency: linearizable}
endpoints: 127.0.0.1:1
objects:
  register:
    cas: {http: "POST /{{.Key}}", answers: [%s]}
    read: {http: "GET /{{.Key}}", answers: [{status: 200, is: ok, value: .}]}
    write: {http: "PUT /{{.Key}}", answers: [{status: 200, is: ok}]}
vars: {word: done}
%s`, rules, more), "kv.yaml", "", nil)

}

func TestATemplateThatNothingFillsInIsRefused(t *testing.T) {
	for _, c := range []struct{ condition, more, want string }{
		{condition: `match: '{{if .Expect}}a{{else}}b{{end}}'`, want: "kv.yaml:6:"},
		{condition: `has: '{{.Key}}'`, want: "has is not a template"},
		{condition: `where: {'{{.Key}}': a}`, want: "a name under where"},
		{condition: `take: {a: 'keys.{{ .Key }}'}`, want: "take is not a template"},
		{condition: "status: 200", more: `clients: {headers: {X-Id: "{{.Client}}"}}`, want: "kv.yaml:10:"},
		{condition: "status: 200", more: `logs: {fail: ["{{.ID}} lost"]}`, want: "kv.yaml:10:"},

		{condition: `match: '{{.Vars.word}}'`},
		{condition: `match: '^\{{2}.a}}$'`},
		{condition: `where: {a: '{{.Key}}'}`},
		{condition: "status: 200", more: `about: "it keeps {{.Data}} small"`},
	} {
		_, err := casWithRules("{"+c.condition+", is: ok}", c.more)
		if c.want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, c.want)
		}
	}
}

func TestARuleCanDependOnWhetherAValueIsExpected(t *testing.T) {
	d, err := casWithRules("{status: 404, expects: nothing, is: ok}, {status: 404, is: absent}", "")
	require.NoError(t, err)

	for expect, swaps := range map[history.Value]bool{history.Absent: true, "4": false} {
		in := history.Input{F: history.CAS, Key: "k", Expect: expect, Value: "5"}
		out, err := invoke(t, New(d, Options{}), fixedServer(t, 404, "", nil), history.OnRegister, in)
		require.NoError(t, err)
		require.Equal(t, swaps, out.Swapped)
	}

	_, err = casWithRules("{status: 200, is: ok}", "clients: {answers: [{expects: value, is: info}]}")
	require.ErrorContains(t, err, "only a cas expects")
}
