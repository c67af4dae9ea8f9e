package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/errmark"
)

// This file confirms that faults really take effect, and really end. A probe observes the cluster independently of
// Inject and Heal, for example by sending test packets over a link or by asking the operating system about a process.

// FaultState is the state that a probe expects to find: either the fault is in force, or it is healed.
type FaultState bool

const (
	Active FaultState = true
	Healed FaultState = false
)

// choose returns its first argument if w is Active, and its second if w is Healed.
func (w FaultState) choose(inForce, healed string) string {
	if w == Active {
		return inForce
	}
	return healed
}

// Probed is implemented by faults whose effect can be observed independently of Inject and Heal.
type Probed interface {
	Fault
	// Probe looks at the cluster once, without changing it. It returns what it saw, such as "n2 heard 0 of 5
	// packets from n1". It fails unless it sees every target node and link in the wanted state.
	//
	// A fault with no duration, such as a clock jump, is probed right after Inject.
	Probe(ctx context.Context, c cluster.Cluster, want FaultState) (saw string, err error)
}

// probeProcesses checks with the operating system that the nodes' processes are in the wanted state.
func probeProcesses(
	ctx context.Context, c cluster.Cluster, want cluster.ProcessState, nodes []history.NodeID,
) (string, error) {
	return inspectAll(ctx, c, nodes, func(is cluster.NodeState) (string, bool) {
		return "is " + string(is.State), is.State == want
	}, string(want))
}

// inspectAll checks the state of each node's processes. The matches callback receives one node's state. It
// returns a description of that state, and whether the state is the expected one.
//
// The result joins these descriptions. If a node is in the wrong state, the error wraps ErrProbeMismatch and
// quotes want, which describes the expected state.
func inspectAll(
	ctx context.Context, c cluster.Cluster, nodes []history.NodeID, matches func(cluster.NodeState) (string, bool),
	want string,
) (string, error) {
	return probeAll(nodes, want, func(n history.NodeID) (string, bool, error) {
		is, err := inspect(ctx, c, n)
		text, ok := matches(is)
		return fmt.Sprintf("%s %s", n, text), ok, err
	})
}

func inspect(ctx context.Context, c cluster.Cluster, n history.NodeID) (cluster.NodeState, error) {
	inspector, err := cluster.As[cluster.Inspector](c)
	if err != nil {
		return cluster.NodeState{}, err
	}
	is, err := inspector.Inspect(ctx, n)
	if err != nil {
		err = fmt.Errorf("inspect %s: %w", n, err)
	}
	return is, err
}

// probeLinks checks that a network fault is in force or healed, as want says, by sending the test packets t
// over each link. It fails if the callback matches rejects the result for any link. The error then quotes
// text as the expected result.
func probeLinks(
	ctx context.Context, c cluster.Cluster, links []cluster.Link, t cluster.LinkTest,
	matches func(cluster.LinkResult) bool, want FaultState, text string,
) (string, error) {
	if len(links) == 0 {
		return "", ErrUnbound
	}
	tester, err := cluster.As[cluster.LinkTester](c)
	if err != nil {
		return "", err
	}
	t.Bytes = max(t.Bytes, 64)
	results, err := tester.TestLinks(ctx, links, t)
	if err != nil {
		return "", err
	}
	// Two nodes may have a direct connection that bypasses the link on which we injected the fault. Our test
	// packets would then be affected, but the nodes' own traffic would not. So the probe must fail if there is
	// such a connection.
	for _, r := range results {
		if want == Active && r.Around != "" {
			return "", &BypassError{Link: r.Link, Around: r.Around}
		}
	}

	patient, _ := c.(patientTester)
	return probeAll(results, text, func(r cluster.LinkResult) (string, bool, error) {
		isSilenced := patient.mayBeSilent && r.Received == 0 && !r.Reset
		return describeLinkResult(r, t.Bytes >= bandwidthProbeBytes), isSilenced || matches(r), nil
	})
}

// A BypassError means that two nodes reach each other past the link on which faults are injected. It wraps
// [ErrProbeMismatch].
type BypassError struct {
	Link   cluster.Link
	Around string // see [cluster.LinkResult]
}

func (e *BypassError) Error() string {
	return fmt.Sprintf("%s and %s talk past the link, %s; --runtime docker prevents that", e.Link.From, e.Link.To, e.Around)
}

func (e *BypassError) Unwrap() error { return ErrProbeMismatch }

// probeDisks checks whether a disk fault is in force on each node. The look callback examines one node's
// disk. It returns a description, and true if the disk is faulty.
func probeDisks(
	ctx context.Context, c cluster.Cluster, nodes []history.NodeID,
	look func(cluster.DiskTester, history.NodeID) (string, bool, error), want FaultState,
) (string, error) {
	disks, err := cluster.As[cluster.DiskTester](c)
	if err != nil {
		return "", err
	}
	return probeAll(nodes, want.choose("trouble", "none"), func(n history.NodeID) (string, bool, error) {
		saw, in, err := look(disks, n)
		if err != nil {
			err = fmt.Errorf("look at the disk of %s: %w", n, err)
		}
		return fmt.Sprintf("%s: %s", n, saw), in == bool(want), err
	})
}

// probeEach runs the probe callback on each item, and joins the descriptions that it returns. It stops at
// the first error.
func probeEach[T any](all []T, probe func(T) (saw string, err error)) (string, error) {
	var saw []string
	for _, one := range all {
		text, err := probe(one)
		if err != nil {
			return text, err
		}
		saw = append(saw, text)
	}
	return strings.Join(saw, "; "), nil
}

// probeVoters asks the leader which nodes are voters. With voters true, it succeeds if all of the given
// nodes are voters. With voters false, it succeeds if none are.
func probeVoters(ctx context.Context, c cluster.Cluster, nodes []history.NodeID, voters bool) (string, error) {
	leader, err := askLeader(ctx, c)
	return probeAll(nodes, fmt.Sprintf("to vote: %t", voters), func(n history.NodeID) (string, bool, error) {
		if err != nil {
			return "", false, err
		}
		votes := slices.Contains(leader.Members, cluster.Member{Node: n, Voter: true})
		if votes {
			return fmt.Sprintf("%s votes, says %s", n, leader.Node), voters, nil
		}
		return fmt.Sprintf("%s does not vote, says %s", n, leader.Node), !voters, nil
	})
}

// askLeader returns the status of the leader, with its members. If several nodes claim to lead, the one with the highest
// term counts.
func askLeader(ctx context.Context, c cluster.Cluster) (leader cluster.Status, _ error) {
	if reporter, err := cluster.As[cluster.MemberReporter](c); err == nil {
		return reporter.LeaderStatus(ctx)
	}
	observer, err := cluster.As[cluster.Observer](c)
	if err != nil {
		return leader, err
	}

	for _, n := range c.Nodes() {
		if s, err := observer.Status(ctx, n); err == nil && s.IsLeader && s.Term >= leader.Term {
			leader = s
		}
	}
	if leader.Node == "" {
		return leader, ErrNoLeader
	}
	return leader, nil
}

// maxListed is the largest number of nodes or links that a probe's summary or error message describes. The
// rest are only counted.
const maxListed = 6

// ErrProbeMismatch means that a probe made its observation, but found a state other than the wanted one.
var ErrProbeMismatch = errors.New("the probe found another state than the wanted one")

// probeAll checks the state of each item, such as a node or a link. For each item, the look callback
// returns a description, and true if the state is correct. probeAll joins the descriptions into one string.
//
// If any state is wrong, probeAll also returns an error that wraps ErrProbeMismatch. want describes the
// correct state, for the error message.
func probeAll[T any](all []T, want string, look func(T) (saw string, wanted bool, err error)) (string, error) {
	if len(all) == 0 {
		return "", ErrUnbound
	}
	var seen, wrong []string
	for _, one := range all {
		saw, wanted, err := look(one)
		if err != nil {
			return "", err
		}
		seen = append(seen, saw)
		if !wanted {
			wrong = append(wrong, saw)
		}
	}
	if len(wrong) > 0 {
		return joinTruncated(seen), errmark.Mark(fmt.Errorf("wanted %s: %s", want, joinTruncated(wrong)), ErrProbeMismatch)
	}
	return joinTruncated(seen), nil
}

func joinTruncated(texts []string) string {
	if more := len(texts) - maxListed; more > 0 {
		texts = append(slices.Clone(texts[:maxListed]), fmt.Sprintf("and %d more", more))
	}
	return strings.Join(texts, "; ")
}

// bandwidthProbeBytes is the packet size for bandwidth tests.
const bandwidthProbeBytes = 1000

// describeLinkResult describes the result of a link test. If rated is true, the description includes the
// measured bandwidth.
func describeLinkResult(r cluster.LinkResult, rated bool) string {
	text := fmt.Sprintf("%s heard %d of %d packets from %s", r.Link.To, r.Received, r.Sent, r.Link.From)
	if r.Received > 0 {
		text += fmt.Sprintf(" after %v", r.Delay.Round(10*time.Microsecond))
	}
	for _, part := range []struct {
		count int
		how   string
	}{{r.Duplicates, "twice"}, {r.Overtaken, "overtaken"}, {r.Corrupted, "corrupted"}} {
		if part.count > 0 {
			text += fmt.Sprintf(", %d %s", part.count, part.how)
		}
	}
	if rated {
		text += fmt.Sprintf(", at %d kbit/s", r.Rate)
	}
	return text
}

// maxProbes limits how often Confirm probes. One probe is not enough, because injection and healing may take a moment
// to become visible, especially on a busy machine.
const maxProbes = 10

// Confirm checks that f has taken effect or has been healed, depending on want. It tries up to maxProbes
// times. A fault that does not implement Probed always passes.
func Confirm(ctx context.Context, c cluster.Cluster, f Fault, want FaultState) (saw string, err error) {
	switch probed := f.(type) {
	case stacked:
		saw, err = probed.confirm(ctx, c, want)
	case Probed:
		saw, err = repeatProbe(ctx, func() (string, error) { return probed.Probe(ctx, c, want) })
	}
	if err != nil {
		return saw, fmt.Errorf("%s was not seen %s: %w", f, want.choose("in force", "healed"), err)
	}
	return saw, nil
}

// repeatProbe calls probe until it succeeds, at most maxProbes times.
func repeatProbe(ctx context.Context, probe func() (string, error)) (saw string, err error) {
	for range maxProbes {
		looked, e := probe()
		if ctx.Err() != nil && errors.Is(err, ErrProbeMismatch) {
			break // the previous mismatch is more informative than the timeout
		}
		saw, err = looked, e
		if err == nil || ctx.Err() != nil {
			break
		}
	}
	return saw, err
}
