package declared

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/known"
	"senkei/history"
)

// registerWithRules describes a register whose reads and writes have the given rules.
func registerWithRules(t *testing.T, read, write string) cluster.System {
	d, err := description.Read(fmt.Appendf(nil, `
system: kv
promise: {consistency: linearizable}
endpoints: 127.0.0.1:1
objects:
  register:
    read: {http: "GET /{{.Key}}", answers: [%s]}
    write: {http: "PUT /{{.Key}}", body: "{{.Value}}", answers: [%s]}
`, read, write), "kv.yaml", "", nil)

	require.NoError(t, err)
	return New(d, Options{})
}

func TestRuleWithoutStatusSkipsServerErrors(t *testing.T) {
	const found = "{status: 200, is: ok, value: .}, "
	for _, c := range []struct {
		f      history.Func
		rules  string
		status int
		want   history.Outcome
	}{
		{history.Read, "{is: absent}", 404, history.OK},
		{history.Read, "{is: absent}", 500, history.Unknown},
		{history.Read, "{is: absent}", 429, history.Unknown},
		{history.Read, "{lacks: value, is: absent}", 503, history.Unknown},
		{history.Read, "{status: 500, is: absent}", 500, history.OK},
		{history.Read, "{match: no key, is: absent}", 500, history.OK},
		{history.Write, "{is: ok}", 204, history.OK},
		{history.Write, "{is: ok}", 403, history.Unknown},
		{history.Write, "{is: ok}", 500, history.Unknown},
		{history.Write, "{status: 200, is: ok}, {is: fail}", 400, history.Failed},
		{history.Write, "{status: 200, is: ok}, {is: fail}", 504, history.Unknown},
	} {
		read, write := found+c.rules, "{is: ok}"
		if c.f == history.Write {
			read, write = found, c.rules
		}
		sys := registerWithRules(t, read, write)
		in := history.Input{F: c.f, Key: "k", Value: "1"}
		_, err := invoke(t, sys, fixedServer(t, c.status, "key k: no key", nil), history.OnRegister, in)
		require.Equal(t, c.want, cluster.OutcomeOf(err), "%s on %d: %v", c.rules, c.status, err)
	}
}

func TestValueThatNoHistoryHoldsIsUnclear(t *testing.T) {
	sys := registerWithRules(t, "{status: 200, is: ok, value: .}", "{is: ok}")
	for depth, isClear := range map[int]bool{40: true, 70: false} {
		body := strings.Repeat("[", depth) + strings.Repeat("]", depth)
		_, err := invoke(t, sys, fixedServer(t, 200, body, nil), history.OnRegister, history.Input{F: history.Read, Key: "k"})
		if isClear {
			require.NoError(t, err)
		} else {
			require.ErrorIs(t, err, cluster.ErrMayServe)
		}
	}
}

func knownS3(t *testing.T, set map[string]string) cluster.System {
	set["access_key"], set["secret_key"] = "access-key", "secret-key"
	text, err := known.Source("s3")
	require.NoError(t, err)
	d, err := description.Read(text, "s3", "", set)
	require.NoError(t, err)
	return New(d, Options{})
}

func TestCorruptS3ObjectIsAValue(t *testing.T) {
	sys := knownS3(t, map[string]string{})
	for body, want := range map[string]history.Value{
		"7": "7", "[1, 2]": "[1,2]", "": `"corrupt: "`, "[1,": `"corrupt: [1,"`, "null": `"corrupt: null"`,
	} {
		out, err := invoke(t, sys, fixedServer(t, 200, body, nil), history.OnRegister, history.Input{F: history.Read, Key: "k"})
		require.NoError(t, err)
		require.Equal(t, want, out.Value)
	}
}

func TestS3BucketIsCreatedInItsRegion(t *testing.T) {
	for region, isNamed := range map[string]bool{"us-east-1": false, "eu-west-1": true} {
		var asked string
		sys := knownS3(t, map[string]string{"create_bucket": "true", "region": region})
		require.NoError(t, sys.(cluster.Former).Form(t.Context(), []cluster.Node{fixedServer(t, 200, "", &asked)}))
		require.Equal(t, isNamed, strings.Contains(asked, "<LocationConstraint>"+region+"<"), asked)
	}
}
