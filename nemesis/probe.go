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
)

// Wanted is what a probe is to find: the fault in force, or healed.
type Wanted bool

const (
	InForce Wanted = true
	Healed  Wanted = false
)

// Probed is a fault that can be looked for by other means than those that inject and heal it.
type Probed interface {
	Fault
	// Probe looks once, and changes nothing. It returns what it saw, such as "n2 heard 0 of 5
	// packets from n1", and an error if that is not what was wanted of all that the bound fault
	// hits, or could not be told. A momentary fault is looked for right after its injection.
	Probe(ctx context.Context, c cluster.Cluster, want Wanted) (saw string, err error)
}

// look asks the operating system what the processes of the nodes do.
func look(ctx context.Context, c cluster.Cluster, want cluster.Motion, nodes []history.NodeID) (string, error) {
	return inspectAll(ctx, c, nodes, func(is cluster.Condition) (string, bool) {
		return "is " + string(is.Motion), is.Motion == want
	}, string(want))
}

// inspectAll judges the condition of each node, and tells it.
func inspectAll(ctx context.Context, c cluster.Cluster, nodes []history.NodeID, right func(cluster.Condition) (string, bool), want string) (string, error) {
	return sight(nodes, want, func(n history.NodeID) (string, bool, error) {
		is, err := inspect(ctx, c, n)
		text, ok := right(is)
		return fmt.Sprintf("%s %s", n, text), ok, err
	})
}

func inspect(ctx context.Context, c cluster.Cluster, n history.NodeID) (cluster.Condition, error) {
	inspector, err := cluster.As[cluster.Inspector](c)
	if err != nil {
		return cluster.Condition{}, err
	}
	is, err := inspector.Inspect(ctx, n)
	if err != nil {
		err = fmt.Errorf("inspect %s: %w", n, err)
	}
	return is, err
}

// test sends packets over the links and judges what became of them. No fault of a link is in force for nodes that
// have a connection around it.
func test(ctx context.Context, c cluster.Cluster, links []cluster.Link, t cluster.LinkTest, right func(cluster.LinkResult) bool, want Wanted, text string) (string, error) {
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
	past := func(r cluster.LinkResult) bool { return want == InForce && r.Around != "" }
	if slices.ContainsFunc(results, past) {
		text += "; --runtime docker leaves no way around"
	}
	return sight(results, text, func(r cluster.LinkResult) (string, bool, error) {
		if past(r) {
			return fmt.Sprintf("%s and %s talk past the link, %s", r.Link.From, r.Link.To, r.Around), false, nil
		}
		return told(r, t.Bytes >= ratedBytes), right(r), nil
	})
}

// readDisks lets each disk be looked at. look says what it saw, and whether the fault is in force.
func readDisks(ctx context.Context, c cluster.Cluster, nodes []history.NodeID, look func(cluster.DiskTester, history.NodeID) (string, bool, error), want Wanted) (string, error) {
	disks, err := cluster.As[cluster.DiskTester](c)
	if err != nil {
		return "", err
	}
	return sight(nodes, map[Wanted]string{InForce: "trouble", Healed: "none"}[want], func(n history.NodeID) (string, bool, error) {
		saw, in, err := look(disks, n)
		if err != nil {
			err = fmt.Errorf("look at the disk of %s: %w", n, err)
		}
		return fmt.Sprintf("%s: %s", n, saw), in == bool(want), err
	})
}

// probeEach runs one probe after the other, up to the first that fails, and joins what they saw.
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

// askLeader asks the node that leads in the highest term whether the nodes are voters.
func askLeader(ctx context.Context, c cluster.Cluster, nodes []history.NodeID, voters bool) (string, error) {
	observer, err := cluster.As[cluster.Observer](c)
	if err != nil {
		return "", err
	}
	var leader cluster.Status
	for _, n := range c.Nodes() {
		if s, err := observer.Status(ctx, n); err == nil && s.Leads && s.Term >= leader.Term {
			leader = s
		}
	}
	return sight(nodes, fmt.Sprintf("to vote: %t", voters), func(n history.NodeID) (string, bool, error) {
		if leader.Node == "" {
			return "", false, ErrNoLeader
		}
		votes := slices.Contains(leader.Members, cluster.Member{Node: n, Voter: true})
		return fmt.Sprintf("%s votes, says %s: %t", n, leader.Node, votes), votes == voters, nil
	})
}

// seenMax bounds how many nodes or links a probe lists.
const seenMax = 6

// ErrOtherwise means that a probe could look, and saw something else than was wanted.
var ErrOtherwise = errors.New("")

// sight looks at all that a fault hits, and tells what it saw. look also reports whether that was wanted.
func sight[T any](all []T, want string, look func(T) (saw string, wanted bool, err error)) (string, error) {
	if len(all) == 0 {
		return "", ErrUnbound
	}
	var seen, wrong []string
	for _, one := range all {
		saw, wanted, err := look(one)
		if err != nil {
			return "", err
		}
		if seen = append(seen, saw); !wanted {
			wrong = append(wrong, saw)
		}
	}
	if len(wrong) > 0 {
		return shortened(seen), fmt.Errorf("wanted %s: %s%w", want, shortened(wrong), ErrOtherwise)
	}
	return shortened(seen), nil
}

func shortened(texts []string) string {
	if more := len(texts) - seenMax; more > 0 {
		texts = append(slices.Clone(texts[:seenMax]), fmt.Sprintf("and %d more", more))
	}
	return strings.Join(texts, "; ")
}

// ratedBytes is the size of the packets of tests that measure bandwidth.
const ratedBytes = 1000

// told says what became of a test.
func told(r cluster.LinkResult, rated bool) string {
	text := fmt.Sprintf("%s heard %d of %d packets from %s", r.Link.To, r.Heard, r.Sent, r.Link.From)
	if r.Heard > 0 {
		text += fmt.Sprintf(" after %v", r.Delay.Round(10*time.Microsecond))
	}
	for _, part := range []struct {
		count int
		how   string
	}{{r.Twice, "twice"}, {r.Overtaken, "overtaken"}, {r.Corrupted, "corrupted"}} {
		if part.count > 0 {
			text += fmt.Sprintf(", %d %s", part.count, part.how)
		}
	}
	if rated {
		text += fmt.Sprintf(", at %d kbit/s", r.Rate)
	}
	return text
}

// looksMost bounds how often Confirm looks: what has just begun, or ended, may take a moment to
// show, above all on a busy machine.
const looksMost = 10

// Confirm probes until the bound fault is as wanted. A fault that cannot be probed is taken as
// it says it is.
func Confirm(ctx context.Context, c cluster.Cluster, f Fault, want Wanted) (saw string, err error) {
	probed, ok := f.(Probed)
	if !ok {
		return "", nil
	}
	for range looksMost {
		looked, e := probed.Probe(ctx, c, want)
		if ctx.Err() != nil && errors.Is(err, ErrOtherwise) {
			break // what was seen before says more than that there was no time for more
		}
		if saw, err = looked, e; err == nil || ctx.Err() != nil {
			break
		}
	}
	if err != nil {
		return saw, fmt.Errorf("%s was not seen %s: %w", f, map[Wanted]string{InForce: "in force", Healed: "healed"}[want], err)
	}
	return saw, nil
}
