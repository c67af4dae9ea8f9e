package runner

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/recovery"
	"senkei/harness/runner/loop"
	"senkei/history"
)

const (
	// inspectTimeout bounds one inspection.
	inspectTimeout = 20 * time.Second
	// failedInspectionsMax is the number of inspections that must fail in a row before a problem is reported.
	failedInspectionsMax = 3
	// stoppedInspectionsMin is the number of inspections in a row that must find a node stopped for good.
	stoppedInspectionsMin = 3
	// exitedInspectionsMin is the number of inspections in a row that must find a program of a node gone.
	exitedInspectionsMin = 2
)

// probeInterval returns the interval between probes of an active fault. On virtual time, nothing but Senkei can end a
// fault, so the probes at its injection and healing are enough.
func probeInterval(t record.Record) time.Duration {
	if t.Traits().SimulatesPrograms() {
		return 48 * time.Hour // longer than any run
	}
	return record.InspectInterval
}

// nodeInspector watches for unexpected changes to the nodes. It notices when a node is restarted, stopped,
// removed or moved to another network, and no injected fault explains it. The node may have crashed, or
// something outside the run may have interfered. Each such change is recorded in Outcome.Problems.
//
// A nodeInspector is a loop.Task. It asks the runtime about every node once per record.InspectInterval.
type nodeInspector struct {
	cluster   cluster.Cluster
	inspector cluster.Inspector
	injector  *loop.Injector
	notef     func(kind record.NoteKind, format string, args ...any)
	isSilent  func(history.NodeID) bool

	inspecting bool
	next       time.Duration
	nodes      map[history.NodeID]*inspectedNode
	stopped    bool // some node was found stopped, and no fault had stopped it
	downtimes  []recovery.Downtime
	// exits holds the periods in which a node may have been down because it had exited. Each begins when the node was
	// last seen up, and so earlier than its entry in downtimes.
	exits []recovery.Downtime

	rounds         int  // completed inspections
	urgentUntil    int  // until this many are completed, there is no pause between them
	expectsChanges bool // the run itself restarts nodes
}

// inspectedNode holds the inspection state of one node.
type inspectedNode struct {
	touched int // the result of Injector.Touched when this inspection began
	current cluster.NodeState
	err     error
	seenUp  time.Duration // when the last inspection ended that found all its programs

	known           bool
	previous        cluster.NodeState
	previousTouched int // the touched field at the time of the previous inspection
	failures        int // consecutive failed inspections
	stops           int // consecutive inspections that found the node stopped
	exits           int // consecutive inspections that found a program gone, although no fault was at work on the node
	downtime        int // the position of its current entry in downtimes, from 1; 0 if it is up
	exit            int // the same for its entry in exits
}

// newNodeInspector returns a nodeInspector, or nil if the cluster is not a cluster.Inspector.
func newNodeInspector(r *run) *nodeInspector {
	c := r.cluster
	inspector, err := cluster.As[cluster.Inspector](c)
	if err != nil {
		return nil
	}
	w := &nodeInspector{
		cluster: c, inspector: inspector, injector: r.injector, notef: r.notef,
		isSilent: r.poller.mayBeSilent, nodes: map[history.NodeID]*inspectedNode{},
	}
	for _, n := range c.Nodes() {
		w.nodes[n] = &inspectedNode{}
	}
	return w
}

// Due implements loop.Task. It starts an inspection of the nodes if it is time for one, and returns when it
// should be called again.
func (i *nodeInspector) Due(now time.Duration) (time.Duration, error) {
	if !i.inspecting && (now >= i.next || i.rounds < i.urgentUntil) {
		i.inspecting = true
		for n, node := range i.nodes {
			node.touched, _ = i.injector.Touched(n)
		}
		i.cluster.Act(&cluster.Action{
			Name: "look at every node", Timeout: inspectTimeout, Do: i.inspect, Done: i.finishInspection,
		})
	}
	return max(i.next, now+record.InspectInterval), nil
}

func (i *nodeInspector) inspect(ctx context.Context) error {
	var all sync.WaitGroup
	for n, node := range i.nodes {
		all.Go(func() { node.current, node.err = i.inspector.Inspect(ctx, n) })
	}
	all.Wait()
	return nil
}

func (i *nodeInspector) finishInspection(error) error {
	now := i.cluster.Now()
	i.inspecting, i.next = false, now+record.InspectInterval
	i.rounds++
	for _, n := range i.cluster.Nodes() {
		touched, held := i.injector.Touched(n)
		node := i.nodes[n]
		node.stops++
		if node.err != nil || node.current.State != cluster.Stopped {
			node.stops = 0
		}
		isGone := node.err == nil && (node.current.State == cluster.Stopped || node.current.State == cluster.Mixed)
		faultAtWork := touched != node.touched || held && !i.injector.Idle()
		node.exits++
		if !isGone || faultAtWork || slices.Contains(i.injector.Crashed(), n) {
			node.exits = 0
		}
		i.trackDowntime(n, now)
		i.trackExit(n, now)
		if node.err == nil && !isGone {
			node.seenUp = now
		}

		// A node's own failure may explain a stop or a restart, but no other change.
		kind := record.SymptomNote
		if node.err != nil || node.current.Place != node.previous.Place {
			kind = record.ProblemNote
		}
		change, wasStopped := node.describeChange(touched != node.touched || held || i.expectsChanges)
		if change != "" {
			i.notef(kind, "%s %s by %v, and no fault did that", n, change, now.Round(time.Millisecond))
			i.stopped = i.stopped || wasStopped
		}
	}
	return nil
}

// trackDowntime extends or begins a downtime of node n if it has exited, or if its restart is taking long.
func (i *nodeInspector) trackDowntime(n history.NodeID, now time.Duration) {
	node := i.nodes[n]
	since, restarting, _ := i.injector.Restarting(n)
	if !restarting {
		since = now
	}
	isStarting := now-since >= record.InspectInterval && i.isSilent(n)
	if node.exits == 0 && !isStarting || i.expectsChanges {
		node.downtime = 0
		return
	}
	if node.downtime == 0 {
		i.downtimes = append(i.downtimes, recovery.Downtime{Node: n, From: since})
		node.downtime = len(i.downtimes)
	}
	i.downtimes[node.downtime-1].To = now + record.InspectInterval
}

// trackExit extends or begins an entry in i.exits if node n has exited.
func (i *nodeInspector) trackExit(n history.NodeID, now time.Duration) {
	node := i.nodes[n]
	if node.exits == 0 || i.expectsChanges {
		node.exit = 0
		return
	}

	if node.exit == 0 {
		i.exits = append(i.exits, recovery.Downtime{Node: n, From: node.seenUp})
		node.exit = len(i.exits)
	}
	i.exits[node.exit-1].To = now + record.InspectInterval
}

// isHalted reports whether the latest inspection found node n stopped or paused.
func (i *nodeInspector) isHalted(n history.NodeID) bool {
	motion := i.nodes[n].previous.State
	return motion == cluster.Stopped || motion == cluster.Frozen
}

// hasExited reports whether a program of node n is gone, and no fault is going to restart it.
func (i *nodeInspector) hasExited(n history.NodeID) bool {
	touched, _ := i.injector.Touched(n)
	return i.nodes[n].exits >= exitedInspectionsMin && touched == i.nodes[n].previousTouched
}

// haveExited reports whether all of the given nodes have been stopped for a while, and no fault is going to restart
// them.
func (i *nodeInspector) haveExited(nodes []history.NodeID) bool {
	mayRun := func(n history.NodeID) bool {
		touched, _ := i.injector.Touched(n)
		restartedSince := touched != i.nodes[n].previousTouched // a healing has ended since the latest inspection began
		return restartedSince || i.nodes[n].stops < stoppedInspectionsMin
	}
	return i.injector.Idle() && !slices.ContainsFunc(nodes, mayRun)
}

// describeChange says how the node has changed since the previous inspection, or returns "" if there is nothing
// to report. It does not report a stop or a restart that one of our own faults may have caused.
//
// hitDuringInspection is true if a fault affected the node at any time during the current inspection.
func (n *inspectedNode) describeChange(hitDuringInspection bool) (change string, wasStopped bool) {
	if n.err != nil {
		n.failures++
		if n.failures == failedInspectionsMax {
			return fmt.Sprintf("could not be looked at any more (%v)", n.err), false
		}
		return "", false
	}
	n.failures = 0
	before, known := n.previous, n.known
	hitSincePrevious := n.touched != n.previousTouched
	n.previous, n.known, n.previousTouched = n.current, true, n.touched
	switch {
	case !known:
	case n.current.Place != before.Place:
		return fmt.Sprintf("was in another network (%s in place of %s)", n.current.Place, before.Place), false
	case hitDuringInspection || hitSincePrevious || n.current.Lives == before.Lives:
	case n.current.State == cluster.Stopped:
		return "was stopped", true
	case n.current.State == cluster.Mixed && before.State == cluster.Mixed:
		return "lost or restarted a process", false
	case n.current.State == cluster.Mixed && before.State != cluster.Stopped:
		return "lost a process", false
	default:
		return fmt.Sprintf("was restarted (%s in place of %s)", n.current.Lives, before.Lives), false
	}
	return "", false
}
