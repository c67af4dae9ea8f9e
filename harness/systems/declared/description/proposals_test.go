package description

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
)

func TestTheProposedRuleFitsEveryVariantOfARefusal(t *testing.T) {
	text := func(status int, body string) protocol.Response {
		doc, _ := protocol.ParseBody([]byte(body))
		return protocol.Response{Status: status, Text: body, Doc: doc}
	}
	failure := func(code, message string) protocol.Response {
		return protocol.Response{Code: code, ServerError: message}
	}
	for _, c := range []struct{ seen, variant, other protocol.Response }{
		{text(503, "not the leader; ask 2"), text(503, "not the leader"), text(503, "leadership lost")},
		{text(200, "leader is n2\n"), text(200, "leader is n3\n"), text(200, "done")},
		{text(500, "try node 2"), text(500, "try node 3"), text(500, "disk full")},
		{text(200, `{"err":"ErrWrongLeader 2"}`), text(200, `{"err":"ErrWrongLeader 0"}`), text(200, `{"err":"OK"}`)},
		{text(200, `{"error":"go to n2"}`), text(200, `{"error":"go to n3"}`), text(200, `{"error":"busy"}`)},
		{text(200, `{"notLeader":true,"at":1}`), text(200, `{"notLeader":true}`), text(200, `{"notLeader":false}`)},
		{failure("", "MOVED 12 a:1"), failure("", "MOVED 7 b:2"), failure("", "BUSY")},
		{
			failure("UNAVAILABLE", "UNAVAILABLE: not leader (leader=2)"), failure("UNAVAILABLE", "UNAVAILABLE: not leader"),
			failure("UNAVAILABLE", "UNAVAILABLE: shutting down"),
		},
	} {
		proposal := "{" + strings.Join(RefusalConditions(c.seen), ", ") + ", is: not-leader}"
		d := read(t, declaredtest.TxnDescriptionHeader+"program: {run: [/bin/true], objects: {register: [write]}}\n"+
			"clients: {answers: ["+proposal+"]}\n")
		rule := d.Clients.Answers[0]
		require.True(t, rule.Matches(c.seen, nil), proposal)
		require.True(t, rule.Matches(c.variant, nil), proposal)
		require.False(t, rule.Matches(c.other, nil), proposal)
	}
}

func TestARunProposesNotLeaderForARedirect(t *testing.T) {
	advice := func(a protocol.Response) string { return NoRuleError(a, history.Write).(*protocol.UnclearError).Advice }
	require.Contains(t, advice(protocol.Response{Status: 307}), "{status: 307, is: not-leader}")
	require.Contains(t, advice(protocol.Response{ServerError: "MOVED 12 10.0.0.2:6379"}), `{error: "MOVED", is: not-leader}`)
	require.Contains(t, advice(protocol.Response{Status: 303}), "is: info", "it may point to the result of a write")
}

func TestAProposedPatternFitsAMessageWithOtherNumbers(t *testing.T) {
	d := &Description{}
	require.Equal(t, `'^retry in \d+ms$'`, d.quotedPattern("retry in 30ms", true))
	require.Equal(t, `'^007$'`, d.quotedPattern("007", true))
}
