//go:build linux

package command

import (
	"context"
	"net/netip"
	"testing"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/agent"
	"senkei/internal/dev/golden"
)

var peer = netip.MustParseAddr("172.18.0.3")

// readBack returns rules as a kernel would hand them back.
func readBack(all [][]expr.Any) []*nftables.Rule {
	var rules []*nftables.Rule
	for _, exprs := range all {
		rules = append(rules, &nftables.Rule{Exprs: exprs})
	}
	return rules
}

func TestCompareRulesIgnoresCounters(t *testing.T) {
	r := agent.Rules{Cut: []netip.Addr{peer}, Shaped: map[netip.Addr]cluster.Traffic{peer: {Loss: 5}}}
	rules := readBack(ruleset(r, agent.Port)[1])
	require.NoError(t, compareRules(rules, ruleset(r, agent.Port)[1]))
	rules[3].Exprs[2] = &expr.Counter{Packets: 7, Bytes: 700}
	require.NoError(t, compareRules(rules, ruleset(r, agent.Port)[1]))
	golden.Says(t, compareRules(rules, ruleset(agent.Rules{}, agent.Port)[1]))
	golden.Says(t, compareRules(nil, ruleset(r, agent.Port)[1]))
}

func TestOnlyARuleForExactlyOneSourceCounts(t *testing.T) {
	r := agent.Rules{Cut: []netip.Addr{peer}}
	for name, spoil := range map[string]func(e []expr.Any) []expr.Any{
		"it accepts": func(e []expr.Any) []expr.Any {
			e[2].(*expr.Verdict).Kind = expr.VerdictAccept
			return e
		},
		"it jumps elsewhere": func(e []expr.Any) []expr.Any {
			e[2].(*expr.Verdict).Chain = "loud"
			return e
		},
		"it compares the destination": func(e []expr.Any) []expr.Any { e[0].(*expr.Payload).Offset = 16; return e },
		"it compares a prefix": func(e []expr.Any) []expr.Any {
			e[1].(*expr.Cmp).Data = []byte{172, 18}
			return e
		},
		"it means everybody else": func(e []expr.Any) []expr.Any {
			e[1].(*expr.Cmp).Op = expr.CmpOpNeq
			return e
		},
		"it compares another register": func(e []expr.Any) []expr.Any { e[1].(*expr.Cmp).Register = 2; return e },
		"it has a further condition": func(e []expr.Any) []expr.Any {
			return append(e[:2:2], &expr.Counter{}, e[2])
		},
		"it has no condition":           func(e []expr.Any) []expr.Any { return e[2:] },
		"its expressions are reordered": func(e []expr.Any) []expr.Any { return []expr.Any{e[1], e[0], e[2]} },
	} {
		rules := readBack(ruleset(r, agent.Port)[1])
		rules[2].Exprs = spoil(rules[2].Exprs)
		err := compareRules(rules, ruleset(r, agent.Port)[1])
		require.Error(t, err, name)
		golden.Says(t, err)
	}
}

func TestALinkThatIsCutBothWaysDropsEveryPacket(t *testing.T) {
	peers := []netip.Addr{peer}
	chains := ruleset(agent.Rules{Cut: peers, Mute: peers, BothWays: peers}, agent.Port)

	drop := &expr.Verdict{Kind: expr.VerdictDrop}
	require.Contains(t, chains[1], append(matchSource(peer), drop))
	require.Contains(t, chains[2], append(append(matchDestination(peer), matchAllButUDP()...), drop),
		"a node that sends UDP would get EPERM")
}

func TestAnAgentWithoutATokenDoesNotStart(t *testing.T) {
	require.ErrorContains(t, run(context.Background(), ""), agent.TokenEnv+" is not set")
}
