//go:build linux

package command

import (
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"sync"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"

	"senkei/harness/cluster/agent"
)

// kernel implements agent.Kernel with its own nftables table. It cuts a link by dropping the link's packets. It
// degrades a link by queueing the packets for the shaper, which delays, drops or duplicates them in user space.
//
// In outline, the table has these chains:
//
//	input:   to the agent's control port    accept
//	         during a power cut             see powerRules
//	         a copy made by the shaper      accept, so that it is not shaped again
//	         from a peer in Rules.Cut       jump to cut, or drop if it is in Rules.BothWays
//	         from a peer in Rules.Shaped    queue for the shaper, or reject with a TCP reset
//	output:  from the agent's control port  accept
//	         during a power cut             see powerRules
//	         to a peer in Rules.Mute        unless UDP: jump to cut, or drop if it is in Rules.BothWays
//	cut:     a TCP ACK without data         accept
//	         anything else                  drop
//
// A link that is cut one way still carries ACKs without data. TCP stalls without its ACKs, so dropping them would
// cut the opposite direction too.
type kernel struct {
	conn   *nftables.Conn
	table  *nftables.Table
	chains []*nftables.Chain // in the same order as the result of ruleset
	shaper *shaper

	controlPort uint16 // no fault affects it

	mu      sync.Mutex
	applied agent.Rules
}

var _ agent.Kernel = (*kernel)(nil)

func newKernel(controlPort uint16) *kernel {
	accept := nftables.ChainPolicyAccept
	table := &nftables.Table{Family: nftables.TableFamilyIPv4, Name: "senkei"}
	hooked := func(name string, hook *nftables.ChainHook) *nftables.Chain {
		return &nftables.Chain{
			Name: name, Table: table, Type: nftables.ChainTypeFilter, Hooknum: hook,
			Priority: nftables.ChainPriorityFilter, Policy: &accept,
		}
	}
	return &kernel{
		conn: &nftables.Conn{}, table: table, controlPort: controlPort,
		shaper: &shaper{peers: map[netip.Addr]*peerState{}, wake: make(chan struct{}, 1)},
		chains: []*nftables.Chain{
			{Name: cutChain, Table: table},
			hooked("input", nftables.ChainHookInput),
			hooked("output", nftables.ChainHookOutput),
		},
	}
}

// Apply replaces all rules in one nftables transaction, so a link that stays cut never opens briefly.
func (k *kernel) Apply(r agent.Rules) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	// Start the shaper before the kernel queues packets to it.
	if err := k.shaper.shape(r.Shaped, r.Cut); err != nil {
		return err
	}
	k.conn.AddTable(k.table)
	for i, chain := range k.chains {
		k.conn.AddChain(chain)
		k.conn.FlushChain(chain)
		for _, exprs := range ruleset(r, k.controlPort)[i] {
			k.conn.AddRule(&nftables.Rule{Table: k.table, Chain: chain, Exprs: exprs})
		}
	}
	if err := k.conn.Flush(); err != nil {
		return fmt.Errorf("write the nftables table %s: %w", k.table.Name, err)
	}
	k.applied = r
	if r.Power == agent.PowerOff {
		destroyOrphans(k.controlPort, k.controlPort+1)
	}
	return nil
}

// Check verifies that the chains are still attached to their netfilter hooks and hold the rules last applied.
// It also reports any shaper error since the previous check.
func (k *kernel) Check() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := k.shaper.takeError(); err != nil {
		return err
	}
	for i, chain := range k.chains {
		actual, err := k.conn.ListChain(k.table, chain.Name)
		if err != nil {
			return fmt.Errorf("read the nftables chain %s %s: %w", k.table.Name, chain.Name, err)
		}
		if chain.Hooknum != nil && !sameHook(actual, chain) {
			return fmt.Errorf("the nftables chain %s %s is not hooked as it was", k.table.Name, chain.Name)
		}
		rules, err := k.conn.GetRules(k.table, chain)
		if err != nil {
			return fmt.Errorf("read the nftables chain %s %s: %w", k.table.Name, chain.Name, err)
		}
		if err := compareRules(rules, ruleset(k.applied, k.controlPort)[i]); err != nil {
			return fmt.Errorf("the nftables chain %s %s: %w", k.table.Name, chain.Name, err)
		}
	}
	return nil
}

// sameHook reports whether two chains are attached to the same netfilter hook. want must have a hook.
func sameHook(got, want *nftables.Chain) bool {
	return got.Hooknum != nil && *got.Hooknum == *want.Hooknum
}

// compareRules returns an error if rules and want differ. It ignores the values of counters.
func compareRules(rules []*nftables.Rule, want [][]expr.Any) error {
	if len(rules) != len(want) {
		return fmt.Errorf("it has %d rules in place of %d", len(rules), len(want))
	}
	for i, r := range rules {
		exprs := slices.Clone(r.Exprs)
		for j, e := range exprs {
			if _, counts := e.(*expr.Counter); counts {
				exprs[j] = &expr.Counter{}
			}
		}
		if !reflect.DeepEqual(exprs, want[i]) {
			return fmt.Errorf("rule %d is not the agent's", i)
		}
	}
	return nil
}
