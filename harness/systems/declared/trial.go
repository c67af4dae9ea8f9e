package declared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

// This file implements a trial: a short test of the YAML file in which a user describes a store. A mistake in
// that file could later be blamed on the store, so the trial looks for such mistakes first.
//
// A trial runs fixed sequences of operations on a healthy node, and compares each result with a model (see
// trial_scripts.go). It then pauses, kills and restarts a node, and checks that the operations are given the
// right outcomes (see trial_crash.go). Last, it tries a partition.

const (
	// healthyTimeout is the operation timeout on a healthy node. silentTimeout is the operation timeout on an
	// unresponsive node.
	healthyTimeout = 10 * time.Second
	silentTimeout  = time.Second
	// settleTimeout is how long to wait for the nodes to elect a leader or to start responding, unless the
	// store's YAML file sets its own recovery time. settleInterval is how often to poll during that wait.
	settleTimeout  = 30 * time.Second
	settleInterval = 250 * time.Millisecond
)

// Trial checks a description against a live system. It performs each operation in each relevant state. For
// example, it reads a register both when it is empty and when it holds a value. It logs how each response was
// classified.
type Trial struct {
	// Brief logs one line for each section, and only the operations that lead up to a problem or a note.
	Brief bool

	section section

	d          *Description
	o          Options
	out        io.Writer
	w          io.Writer // out, except while attempts go unlogged
	problems   []string
	suspicions []string // the problems that may be bugs in the store
	exchanges  []Exchange

	lastProblem Exchange // the request and response that caused the latest reported problem

	answers map[string]int // number of occurrences of each response

	sys      cluster.System
	cluster  cluster.Cluster
	probes   int          // how many keys tryChange has used
	at       cluster.Node // node that receives the requests
	tried    []triedObject
	reported map[string]bool // functions, and topics such as "leader", that have been reported

	// warmUp is the time that a client program gets for its first answer, besides the timeout; see tryFirstChange.
	warmUp time.Duration

	minLatency map[operationKind]time.Duration
	hasServed  bool // an operation of a script has succeeded
	hasChanged bool // a change has succeeded, in a script or not
	hasCrashed bool // a node was killed, and the store should have recovered or be about to
	// lost is the node that is down. Under the promise crash-stop, it stays so.
	lost history.NodeID
	// waitedInVain is set if the store has not served within its time, since the latest start of a node.
	waitedInVain bool
	stopped      bool // the client program failed to start, a node exited, or the store never served
}

// triedObject is an object in the store, such as a register, that we have used to try out the operations in the
// user's YAML file.
type triedObject struct {
	script     // the operations
	oracle     // a model of the object, which knows the state that the operations should have left
	key        string
	operations int
	written    history.Value  // the value that a register should hold
	worked     []history.Func // the functions that have given a right result, other than an empty read
	// firstWrongFunc is the type, such as cas, of the first operation that gave a wrong result on this object.
	// It is "" if there was none. After a wrong result, the store may no longer be in the state that we expect,
	// so later wrong results may only be a consequence of the first.
	firstWrongFunc history.Func
}

// NewTrial returns a trial of d that logs each step to w.
func NewTrial(d *Description, o Options, w io.Writer) *Trial {
	return &Trial{
		d:          d,
		o:          o,
		out:        w,
		w:          w,
		reported:   map[string]bool{},
		answers:    map[string]int{},
		minLatency: map[operationKind]time.Duration{},
	}
}

// System returns the store that the YAML description defines, set up so that t sees every request and response.
//
// Call System first, then start a cluster of nodes from its result, and then pass that cluster to [Trial.Run].
func (t *Trial) System() cluster.System {
	o := t.o
	o.Trace = func(e Exchange) {
		t.exchanges = append(t.exchanges, e)
		t.answers[e.Answer]++
	}
	o.Waits = func(text string) { fmt.Fprintf(t.out, "  %s\n", textfmt.Escape(t.d.redact(text))) }
	t.sys = New(t.d, o)
	return t.sys
}

// Run tries the user's YAML description of a store against the live cluster c, and returns the problems that it
// found: mistakes in the YAML, and [Trial.Suspicions]. It picks one node of each role, and tests that node while it is healthy, paused, killed
// and restarted.
//
// The cluster must have been started from the result of [Trial.System].
func (t *Trial) Run(ctx context.Context, c cluster.Cluster) ([]string, error) {
	defer t.endSection()

	t.cluster = c
	roles := cluster.RolesOf(c)
	t.problems = append(t.problems, t.d.unsoundFailRules()...)
	isHealthy := t.checkHealthyCluster(ctx, roles)
	if err := t.runtimeFailure(); err != nil {
		return nil, err
	}
	if !isHealthy {
		t.logHeading("Nothing else was tried.")
		return t.problems, nil
	}

	defer t.warnIfSlow()
	if err := t.checkClientNode(ctx, c, roles); err != nil {
		return nil, err
	}
	if t.reportExits(ctx) {
		return t.problems, t.runtimeFailure()
	}
	if err := t.checkSupportingRoles(ctx, c); err != nil {
		return nil, err
	}
	t.checkPartition(ctx)
	return t.problems, nil
}

// checkHealthyCluster makes the checks that need no fault, and reports whether faults are worth trying.
func (t *Trial) checkHealthyCluster(ctx context.Context, roles cluster.Roles) bool {
	t.checkLeader(ctx, roles.LeaderNodes())
	if t.reported["leader"] && t.d.asksLeader() {
		t.quoteLogs(ctx)
		return false
	}
	t.at = t.chooseNode(ctx, roles)
	if t.reportExits(ctx) {
		return false
	}

	t.logHeading("A healthy node:")
	t.awaitService(ctx)
	for i := 0; i < len(scripts) && !t.stopped; i++ {
		t.runScript(ctx, scripts[i])
	}
	if t.stopped || len(t.tried) > 0 && !t.hasServed {
		t.quoteLogs(ctx)
		return false
	}

	t.checkFollowers(ctx)
	t.checkChanges(ctx)
	t.checkPrograms(ctx)
	t.checkReplicas(ctx)
	return !t.stopped
}

// checkPartition briefly cuts all links between the nodes, and notes if a run could not confirm that. This is no mistake
// in the description, which may work on another runtime.
func (t *Trial) checkPartition(ctx context.Context) {
	nodes := t.survivors(t.cluster.Nodes())
	if _, err := cluster.As[cluster.Network](t.cluster); err != nil || len(nodes) < 2 {
		return
	}

	t.logHeading("A partition:")
	partition := nemesis.Partition{Shape: nemesis.Halves, Groups: slices.Collect(slices.Chunk(nodes, 1))}
	err := partition.Inject(ctx, t.cluster)
	if err == nil {
		_, err = nemesis.Confirm(ctx, t.cluster, partition, nemesis.Active)
	}
	if bypass, ok := errors.AsType[*nemesis.BypassError](err); ok {
		err = bypass
	}

	if err := cmp.Or(err, partition.Heal(ctx, t.cluster)); err != nil {
		t.logRemark("NOTE: partitions will not work here: %v", err)
		return
	}
	t.logResult("took effect", "")
}

// Suspicions returns those problems of [Trial.Run] that may be bugs in the store, and not in its description.
func (t *Trial) Suspicions() []string { return t.suspicions }

func (t *Trial) inner() *System {
	if l, ok := t.sys.(leaderSystem); ok {
		return l.System
	}
	return t.sys.(*System)
}

// checkLeader checks the leader query by polling until all nodes agree on one leader.
func (t *Trial) checkLeader(ctx context.Context, nodes []history.NodeID) {
	l, ok := t.sys.(leaderSystem)
	if !ok || t.reported["leader"] {
		return
	}
	var reports []string
	ruleMayFit := false // some answer names a node, or says that there is no leader
	agree := func() bool {
		reports = nil
		ruleMayFit = false
		leaders, claims := map[history.NodeID]bool{}, []history.NodeID{}
		for _, id := range nodes {
			one, cancel := context.WithTimeout(ctx, silentTimeout)
			status, err := l.Status(one, l.node(id))
			switch {
			case err != nil:
				reports = append(reports, fmt.Sprintf("%s: %v", id, err))
			case status.Leader == "" && t.d.Leader.isClaimsOnly():
				ruleMayFit = true
				reports = append(reports, fmt.Sprintf("%s does not claim to lead: %v",
					id, l.expectOK(one, l.node(id), t.d.Leader.Claims)))
			case status.Leader == "":
				name := l.rawLeaderName(ctx, l.node(id))
				ruleMayFit = ruleMayFit || !isSet(name) || meansNobody(name)
				reports = append(reports,
					fmt.Sprintf("%s names no known node: the field at %s is %s", id, t.d.Leader.Is, name))
			default:
				ruleMayFit = true
				reports = append(reports, fmt.Sprintf("%s says that %s leads", id, status.Leader))
			}
			cancel()
			leaders[status.Leader] = true
			if status.Leads {
				claims = append(claims, id)
			}
		}
		if len(leaders) != 1 || leaders[""] {
			return false
		}
		return len(claims) == 1 && leaders[claims[0]]
	}
	t.logTopic("Who leads:")
	agreed := t.await(ctx, func() string { return "one leader: " + strings.Join(reports, "; ") }, agree)
	t.waitedInVain = !agreed
	switch answers := strings.Join(reports, "; "); {
	case agreed:
		t.logResult("one leader", answers)
	case t.hasCrashed: // the same rule has worked before
		t.reportNoRecovery("the nodes agreed on a leader before %s, but not after it: %s. %s",
			t.crashName("the"), answers, t.unlessSlow())
	case ruleMayFit:
		t.reported["leader"] = true
		t.reportSuspicion("the nodes do not agree on one leader: %s. Unless leader reads the wrong field, or the "+
			"nodes' arguments do not join them into one cluster", answers)
	default:
		t.reported["leader"] = true
		t.reportProblem("leader: the nodes do not agree on one leader: %s", answers)
	}
}

// runScript tries one script on a healthy node.
func (t *Trial) runScript(ctx context.Context, s script) {
	can := t.sys.Functions(s.object)
	watches := slices.ContainsFunc(s.steps, func(s scriptStep) bool { return s.F == history.Watch })
	if s.object == history.OnRegister && watches && !slices.Contains(can, history.Watch) {
		return
	}
	tried := triedObject{script: s, oracle: s.newOracle(), key: fmt.Sprintf("trial%d", len(t.tried)+1)}
	clients := []cluster.Client{t.sys.Open(t.at, s.object), t.sys.Open(t.at, s.object)}
	defer func() {
		for _, c := range clients {
			_ = c.Close() // no request is in flight
		}
	}()
	var token, revision history.Value
	for _, step := range s.steps {
		if !slices.Contains(can, step.F) {
			continue
		}
		in, client := step.Input, clients[0]
		if step.secondClient {
			client = clients[1]
		}
		switch in.Value {
		case tokenPlaceholder:
			in.Value = token
		case revisionPlaceholder:
			in.Value = revision
			if revision == history.Absent {
				t.reportProblem("%s %s: no read or change returns a revision to watch from: add revision to "+
					"their rules", s.object, in.F)
				return
			}
		}
		op := t.checkOperation(ctx, client, &tried, in)
		if t.stopped {
			return
		}
		if in.F == history.Acquire && op.Outcome == history.OK {
			token = op.Out.Value
		}
		if r := op.Out.Revision; r > 0 && revision == history.Absent {
			revision = history.Int(int64(r))
		}
	}
	if tried.operations > 0 {
		t.tried = append(t.tried, tried)
	}
}

// checkOperation performs an operation on a healthy node and reports any problem with the result.
func (t *Trial) checkOperation(
	ctx context.Context, client cluster.Client, o *triedObject, in history.Input,
) history.Op {
	in.Key = o.key
	var out history.Output
	var err error
	ask := func() bool {
		out, err = t.invoke(ctx, client, o.object, in, healthyTimeout)
		_, isUnclear := errors.AsType[*unclearError](err)
		if err == nil || isUnclear || t.reportStartError(err) {
			t.hasServed = t.hasServed || err == nil
			return true
		}
		if cluster.OutcomeOf(err) != history.Failed {
			return o.operations > 0 // it may have happened, so it is repeated only on an object that is still empty
		}
		// A failure is safe to repeat. That helps if the request was never sent, or the store is still starting.
		shouldFail := !in.F.Tells() && !o.changes(in)
		mayBeStarting := o.operations == 0 || !t.hasServed
		return !t.finalExchange().unanswered && (shouldFail || !mayBeStarting)
	}
	t.awaitFirstAnswer(ctx, func() string { return fmt.Sprintf("the %s %s to succeed", o.object, in.F) }, ask)
	if t.stopped || err != nil && t.reportExits(ctx) {
		return history.Op{}
	}
	o.operations++
	op := history.Op{In: in, Out: out, Outcome: cluster.OutcomeOf(err)}
	blame := func(symptom, hint string) { t.blame(ctx, client, o, op, symptom, hint) }
	expectsAbsent := in.F == history.CAS && in.Expect == history.Absent
	switch {
	case op.Outcome == history.Unknown:
		blame(" on a healthy node counts as info", ": "+t.unknownOutcomeHint(o, in.F, err))
		o.accept(op)
	case op.Outcome == history.Failed && in.F.Tells():
		blame(" on a healthy node counts as fail", ": "+t.failureHint(o, in.F, err))
	case op.Outcome == history.Failed && expectsAbsent && o.changes(in):
		// This compare-and-set expected an empty register, and the register was empty, so it should have
		// succeeded. However, some stores have no way to express "write only if absent", so we log a note rather
		// than report a mistake.
		//
		// If the write did happen and was wrongly classified as a failure, the next read will show that.
		t.logRemark("NOTE: the store cannot compare with absent, or the request is wrong: a run counts such a " +
			"compare-and-set as fail")
	case op.Outcome == history.Failed && o.changes(in):
		blame(" counts as fail, although it should have succeeded", ": "+t.failureHint(o, in.F, err))
	case op.Outcome == history.OK:
		why := o.accept(op)
		if why != "" && o.operations > 1 && t.catchesUp(ctx, client, o, in, briefTimeout) {
			t.reportStale(fmt.Sprint(o.object, " ", in.F), why)
		} else if why != "" {
			blame(": "+why, t.wrongResultHint(o, op))
		} else if !in.F.Looks() || out.Value != history.Absent {
			o.worked = append(o.worked, in.F)
		}
	}
	if o.object == history.OnRegister && op.Changed() {
		o.written = in.Value
	}
	return op
}

// invoke performs one operation and logs its requests and responses.
func (t *Trial) invoke(
	ctx context.Context, client cluster.Client, o history.Object, in history.Input, within time.Duration,
) (history.Output, error) {
	if within != silentTimeout { // any operation may be the first of its program
		within += t.warmUp
	}

	t.exchanges = nil
	var out history.Output
	err := cluster.StartClient(ctx, client)
	if err == nil {
		one, cancel := context.WithTimeout(ctx, within)
		defer cancel()
		began := time.Now()
		out, err = client.Invoke(one, in)
		if err == nil {
			t.recordLatency(o, in.F, time.Since(began))
			t.hasChanged = t.hasChanged || !in.ReadOnly()
		}
	}
	words := strings.TrimSpace(fmt.Sprintf("%s %s %s", o, in.F, string(in.Value)))
	if in.F == history.CAS {
		words = fmt.Sprintf("%s cas from %s to %s", o, cmp.Or(string(in.Expect), "nothing"), in.Value)
	}

	lines := []string{"  " + words}
	if len(t.exchanges) == 0 {
		lines = append(lines, fmt.Sprintf("    nothing was asked: %v", err))
	}
	for _, e := range t.exchanges {
		lines = append(lines,
			"    asked     "+e.Request,
			"    answered  "+cmp.Or(trimNewline(e.Answer), "(nothing)"),
			fmt.Sprintf("    which is  %s%s", e.Is, classificationReason(e)))
	}
	if err == nil && out.Value != history.Absent {
		lines = append(lines, fmt.Sprintf("    value     %s", out.Value))
	}
	t.logOperation(lines)
	return out, err
}

// classificationReason explains why the response in e was classified as it was. It returns "" if no reason is
// known. Any other result starts with a comma, ready to be appended to a log message.
func classificationReason(e Exchange) string {
	switch {
	case e.Why != "":
		return ", because " + e.Why
	case e.Rule != "":
		return ", by the rule in " + e.Rule
	default:
		return ""
	}
}
