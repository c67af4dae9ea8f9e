package steps

import (
	"cmp"
	"fmt"
	"time"

	"senkei/internal/sim/internal/rulebook"
	"senkei/node/raft"
	"senkei/node/replica"
)

// Node gives the Checker read access to the server under test.
type Node interface {
	Look(*replica.View)
	Peers() []raft.PeerStatus
	Servers() raft.Configuration
}

// Input is an event that the server under test has handled, such as a tick, a message or a client's request. It
// wraps a replica.Input with facts that the checks need, such as the decoded message.
type Input struct {
	replica.Input
	Message   *raft.Message   // the decoded payload of a replica.Received, if it is a Raft message
	Errand    replica.PeerRPC // the decoded payload of a replica.Received, if it is not a Raft message
	Malformed bool            // the input is a Request that breaks a documented limit

	raftClock time.Duration // Raft's clock after this input; see Checker.raftClock
}

// Breach describes a server's violation of a design rule.
type Breach struct {
	Rule string // such as "D29 heartbeat schedule"
	Text string // one sentence without its full stop
}

// A Checker checks the steps of one incarnation of a server, from a start to the next crash.
//
// This file holds the Checker's state and its entry points. The checks themselves are in the other files, by
// topic. The stepChecks table lists them in the order in which they run.
type Checker struct {
	cfg           replica.Config // with all defaults filled in
	node          Node
	before, after *view
	step

	// The Checker tracks three times:
	//
	//   - clock is the highest clock reading that the server has been given so far.
	//   - raftClock is Raft's logical clock, which drives the timers. A tick advances it by the time since the
	//     previous tick, but by at most one heartbeat interval.
	//   - tickedAt is the value that clock had at the latest tick.
	clock, raftClock, tickedAt time.Duration

	voter    voterState
	owed     []owedMessage
	disk     diskModel
	lead     *leadership // nil if the server does not lead, or if its leadership is in doubt
	requests requests
	store    storeModel
	breach   *Breach
}

// step holds the inputs and effects of the step that the Checker is checking, and facts derived from them.
type step struct {
	inputs  []Input
	effects []replica.Effect
	sent    []*raft.Message
	batched bool          // the step did not have exactly one input, or its outcome is in doubt
	ticked  bool          // one of the inputs was a tick
	elapsed time.Duration // how far Raft's clock advanced
	// leaderChanged is true if the leader or the term changed in this step, or a leadership transfer ended.
	// Each of these makes the server retry or fail its waiting requests. That can cause messages and disk
	// writes that the Checker has not predicted, so several checks are more lenient when this field is set.
	leaderChanged bool
}

// New returns a Checker for a server that has just started. "found" is the data that the server read from its
// disk, and "now" is the server's clock reading.
func New(cfg replica.Config, found replica.Disk, node Node, status *replica.Status, now time.Duration) *Checker {
	cfg = cfg.WithDefaults()
	j := &Checker{
		cfg: cfg, node: node, before: &view{}, after: &view{
			Status: *status, base: found.Base,
		}, clock: now, tickedAt: now,
		voter: newVoter(&cfg, now), disk: newDiskModel(&found), requests: newRequests(&found),
		store: newStoreModel(&found),
	}
	node.Look(&j.after.View)
	j.checkNewWait()
	return j
}

// Stepped tells the Checker that the server has taken a step, and checks that step against the design rules. It
// returns the first violation, or nil. The Checker must not be used after a violation.
//
// "now" is the server's clock reading at the step, and status is the server's status after the step.
func (ck *Checker) Stepped(
	now time.Duration, inputs []Input, effects []replica.Effect, status *replica.Status,
) (first *Breach) {
	// If the node behaves in a way that the checks do not expect, a check may panic. Report the panic as a
	// broken rule. If it escaped, the simulator would think that the node itself had panicked.
	defer func() {
		if r := recover(); r != nil {
			ck.fail(ruleRoleTransitions, "took a step that the design rules cannot follow (%v)", r)
			first = ck.breach
		}
	}()
	ck.before, ck.after = ck.after, ck.before
	ck.after.Status = *status
	ck.begin(now, inputs, effects)
	for i := 0; i < len(stepChecks) && ck.breach == nil; i++ {
		stepChecks[i](ck)
	}
	return ck.breach
}

// stepChecks lists the checks of a step, in order. Each check relies on the earlier checks.
var stepChecks = [...]func(*Checker){
	(*Checker).checkWrites, (*Checker).checkElections, (*Checker).checkExpectedMessages, (*Checker).checkLeader,
	(*Checker).checkCompaction, (*Checker).checkKeyLeases, (*Checker).updateStore, (*Checker).checkRequests,
	(*Checker).updateAndCheckDisk,
}

// begin prepares the Checker to check a new step. It reads the server's new state into ck.after, advances the
// Checker's clocks, and collects the messages that the server sent.
func (ck *Checker) begin(now time.Duration, inputs []Input, effects []replica.Effect) {
	b, a := ck.before, ck.after
	ck.node.Look(&a.View)
	a.base = b.base
	transferEnded := b.Transferring != raft.None && a.Transferring != b.Transferring
	ck.step = step{
		inputs: inputs, effects: effects, sent: ck.sent[:0], batched: len(inputs) != 1,
		leaderChanged: a.Leader != b.Leader || a.Term != b.Term || transferEnded,
	}
	ck.clock = max(ck.clock, now)
	for i := range inputs {
		if isTick(&inputs[i]) && !ck.ticked {
			ck.ticked, ck.elapsed = true, min(ck.clock-ck.tickedAt, ck.cfg.HeartbeatInterval)
			ck.raftClock, ck.tickedAt = ck.raftClock+ck.elapsed, ck.clock
		}
		inputs[i].raftClock = ck.raftClock
	}
	for _, e := range effects {
		if send, is := e.(replica.Send); is && send.Message != nil {
			ck.sent = append(ck.sent, send.Message)
		}
	}
}

func isTick(in *Input) bool {
	_, is := in.Input.(replica.Tick)
	return is
}

// fail records a breach of the rule with this ID. The formatted text is appended to the server's name, so it should
// start with a verb.
func (ck *Checker) fail(id, format string, args ...any) {
	if ck.breach == nil {
		ck.breach = &Breach{Rule: rulebook.ByID(id).Key(), Text: string(ck.cfg.ID) + " " + fmt.Sprintf(format, args...)}
	}
}

// span is an uncertain value, known only to lie in [least, most].
type span[T cmp.Ordered] struct{ least, most T }

func exactly[T cmp.Ordered](v T) span[T] { return span[T]{v, v} }

// describe formats a Raft message for use in the report of a violation.
func describe(m *raft.Message) string {
	kind, text := replica.Describe(replica.Send{Message: m})
	return fmt.Sprintf("%s %q", kind, text)
}

// hasType reports whether m is non-nil and its type is "a" or b.
func hasType(m *raft.Message, a, b raft.MessageType) bool {
	if m == nil {
		return false
	}
	return m.Type == a || m.Type == b
}
