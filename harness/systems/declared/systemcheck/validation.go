package systemcheck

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
	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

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

// Validation checks a description against a live system. It performs each operation in each relevant state. For
// example, it reads a register both when it is empty and when it holds a value. It logs how each response was
// classified.
type Validation struct {
	// Brief logs one line for each section, and only the operations that lead up to a problem or a note.
	Brief bool

	section section

	d          *description.Description
	o          declared.Options
	out        io.Writer
	w          io.Writer // out, except while attempts go unlogged
	problems   []string
	suspicions []string            // the problems that may be bugs in the store
	exchanges  []declared.Exchange // of the latest operation

	// afterStep, if not nil, is called between two steps of an operation, which waits for it; see steps.go.
	afterStep func(*operation)

	lastProblem declared.Exchange // the request and response that caused the latest reported problem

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

// NewValidation returns a validation of d that logs each step to w.
func NewValidation(d *description.Description, o declared.Options, w io.Writer) *Validation {
	return &Validation{
		d:          d,
		o:          o,
		out:        w,
		w:          w,
		reported:   map[string]bool{},
		answers:    map[string]int{},
		minLatency: map[operationKind]time.Duration{},
	}
}

// System returns the store that the YAML description defines, set up so that v sees every request and response.
//
// Call System first, then start a cluster of nodes from its result, and then pass that cluster to [Validation.Run].
func (v *Validation) System() cluster.System {
	o := v.o
	o.Trace = v.trace
	o.Waits = func(text string) { fmt.Fprintf(v.out, "  %s\n", textfmt.Escape(v.d.Redact(text))) }
	v.sys = declared.New(v.d, o)
	return v.sys
}

// Run tries the user's YAML description of a store against the live cluster c, and returns the problems that it
// found: mistakes in the YAML, and [Validation.Suspicions]. It picks one node of each role, and tests that node while
// it is healthy, paused, killed and restarted.
//
// The cluster must have been started from the result of [Validation.System].
func (v *Validation) Run(ctx context.Context, c cluster.Cluster) ([]string, error) {
	defer v.endSection()

	v.cluster = c
	roles := cluster.RolesOf(c)
	v.problems = append(v.problems, v.d.UnsoundFailRules()...)
	isHealthy := v.checkHealthyCluster(ctx, roles)
	if err := v.runtimeFailure(); err != nil {
		return nil, err
	}
	if !isHealthy {
		v.logHeading("Nothing else was tried.")
		return v.problems, nil
	}

	defer v.warnIfSlow()
	if err := v.checkClientNode(ctx, c, roles); err != nil {
		return nil, err
	}
	if v.reportExits(ctx) {
		return v.problems, v.runtimeFailure()
	}
	if err := v.checkSupportingRoles(ctx, c); err != nil {
		return nil, err
	}
	v.checkPartition(ctx)
	return v.problems, nil
}

// checkHealthyCluster makes the checks that need no fault, and reports whether faults are worth trying.
func (v *Validation) checkHealthyCluster(ctx context.Context, roles cluster.Roles) bool {
	v.checkLeader(ctx, roles.LeaderNodes())
	if v.reported["leader"] && v.d.AsksLeader() {
		v.quoteLogs(ctx)
		return false
	}
	v.at = v.chooseNode(ctx, roles)
	if v.reportExits(ctx) {
		return false
	}

	v.logHeading("A healthy node:")
	v.awaitService(ctx)
	for i := 0; i < len(scripts) && !v.stopped; i++ {
		v.runScript(ctx, scripts[i])
	}
	if v.stopped || len(v.tried) > 0 && !v.hasServed {
		v.quoteLogs(ctx)
		return false
	}

	v.checkSteps(ctx)
	v.checkFollowers(ctx)
	v.checkChanges(ctx)
	v.checkPrograms(ctx)
	v.checkReplicas(ctx)
	return !v.stopped
}

// checkPartition briefly cuts all links between the nodes, and notes if a run could not confirm that. This is no mistake
// in the description, which may work on another runtime.
func (v *Validation) checkPartition(ctx context.Context) {
	nodes := v.survivors(v.cluster.Nodes())
	if _, err := cluster.As[cluster.Network](v.cluster); err != nil || len(nodes) < 2 {
		return
	}

	v.logHeading("A partition:")
	partition := nemesis.Partition{Shape: nemesis.Halves, Groups: slices.Collect(slices.Chunk(nodes, 1))}
	err := partition.Inject(ctx, v.cluster)
	if err == nil {
		_, err = nemesis.Confirm(ctx, v.cluster, partition, nemesis.Active)
	}
	if bypass, ok := errors.AsType[*nemesis.BypassError](err); ok {
		err = bypass
	}

	if err := cmp.Or(err, partition.Heal(ctx, v.cluster)); err != nil {
		v.logRemark("NOTE: partitions will not work here: %v", err)
		return
	}
	v.logResult("took effect", "")
}

// Suspicions returns those problems of [Validation.Run] that may be bugs in the store, and not in its description.
func (v *Validation) Suspicions() []string { return v.suspicions }

func (v *Validation) inner() *declared.System { return declared.SystemOf(v.sys) }

// checkLeader checks the leader query by polling until all nodes agree on one leader.
func (v *Validation) checkLeader(ctx context.Context, nodes []history.NodeID) {
	view, ok := v.sys.(cluster.LeaderView)
	if !ok || v.reported["leader"] {
		return
	}
	l := v.inner()
	var reports []string
	ruleMayFit := false // some answer names a node, or says that there is no leader
	agree := func() bool {
		reports = nil
		ruleMayFit = false
		leaders, claims := map[history.NodeID]bool{}, []history.NodeID{}
		for _, id := range nodes {
			one, cancel := context.WithTimeout(ctx, silentTimeout)
			status, err := view.Status(one, l.Node(id))
			switch {
			case err != nil:
				reports = append(reports, fmt.Sprintf("%s: %v", id, err))
			case status.Leader == "" && v.d.Leader.IsClaimsOnly():
				ruleMayFit = true
				reports = append(reports, fmt.Sprintf("%s does not claim to lead: %v",
					id, l.ExpectOK(one, l.Node(id), v.d.Leader.Claims)))
			case status.Leader == "":
				name := l.RawLeaderName(ctx, l.Node(id))
				ruleMayFit = ruleMayFit || !description.IsSet(name) || declared.MeansNobody(name)
				reports = append(reports,
					fmt.Sprintf("%s names no known node: the field at %s is %s", id, v.d.Leader.Is, name))
			default:
				ruleMayFit = true
				reports = append(reports, fmt.Sprintf("%s says that %s leads", id, status.Leader))
			}
			cancel()
			leaders[status.Leader] = true
			if status.IsLeader {
				claims = append(claims, id)
			}
		}
		if len(leaders) != 1 || leaders[""] {
			return false
		}
		return len(claims) == 1 && leaders[claims[0]]
	}
	v.logTopic("Who leads:")
	agreed := v.await(ctx, func() string { return "one leader: " + strings.Join(reports, "; ") }, agree)
	v.waitedInVain = !agreed
	switch answers := strings.Join(reports, "; "); {
	case agreed:
		v.logResult("one leader", answers)
	case v.hasCrashed: // the same rule has worked before
		v.reportNoRecovery("the nodes agreed on a leader before %s, but not after it: %s. %s",
			v.crashName("the"), answers, v.unlessSlow())
	case ruleMayFit:
		v.reported["leader"] = true
		v.reportSuspicion("the nodes do not agree on one leader: %s. Unless leader reads the wrong field, or the "+
			"nodes' arguments do not join them into one cluster", answers)
	default:
		v.reported["leader"] = true
		v.reportProblem("leader: the nodes do not agree on one leader: %s", answers)
	}
}

// runScript tries one script on a healthy node.
func (v *Validation) runScript(ctx context.Context, s script) {
	can := v.sys.Functions(s.object)
	watches := slices.ContainsFunc(s.steps, func(s scriptStep) bool { return s.F == history.Watch })
	if s.object == history.OnRegister && watches && !slices.Contains(can, history.Watch) {
		return
	}
	tried := triedObject{script: s, oracle: s.newOracle(), key: fmt.Sprintf("trial%d", len(v.tried)+1)}
	clients := []cluster.Client{v.sys.Open(v.at, s.object), v.sys.Open(v.at, s.object)}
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
				v.reportProblem("%s %s: no read or change returns a revision to watch from: add revision to "+
					"their rules", s.object, in.F)
				return
			}
		}
		op := v.checkOperation(ctx, client, &tried, in)
		if v.stopped {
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
		v.tried = append(v.tried, tried)
	}
}

// checkOperation performs an operation on a healthy node and reports any problem with the result.
func (v *Validation) checkOperation(
	ctx context.Context, client cluster.Client, o *triedObject, in history.Input,
) history.Op {
	in.Key = o.key
	var out history.Output
	var err error
	ask := func() bool {
		out, err = v.invoke(ctx, client, o.object, in, healthyTimeout)
		_, isUnclear := errors.AsType[*protocol.UnclearError](err)
		if err == nil || isUnclear || v.reportStartError(err) {
			v.hasServed = v.hasServed || err == nil
			return true
		}
		if cluster.OutcomeOf(err) != history.Failed {
			return o.operations > 0 // it may have happened, so it is repeated only on an object that is still empty
		}
		// A failure is safe to repeat. That helps if the request was never sent, or the store is still starting.
		shouldFail := !in.F.RequiresResult() && !o.changes(in)
		mayBeStarting := o.operations == 0 || !v.hasServed
		return !v.finalExchange().Unanswered && (shouldFail || !mayBeStarting)
	}
	v.awaitFirstAnswer(ctx, func() string { return fmt.Sprintf("the %s %s to succeed", o.object, in.F) }, ask)
	if v.stopped || err != nil && v.reportExits(ctx) {
		return history.Op{}
	}
	o.operations++
	op := history.Op{In: in, Out: out, Outcome: cluster.OutcomeOf(err)}
	blame := func(symptom, hint string) { v.blame(ctx, client, o, op, symptom, hint) }
	expectsAbsent := in.F == history.CAS && in.Expect == history.Absent
	switch {
	case op.Outcome == history.Unknown:
		blame(" on a healthy node counts as info", ": "+v.unknownOutcomeHint(o, in.F, err))
		o.accept(op)
	case op.Outcome == history.Failed && in.F.RequiresResult():
		blame(" on a healthy node counts as fail", ": "+v.failureHint(o, in.F, err))
	case op.Outcome == history.Failed && expectsAbsent && o.changes(in):
		// This compare-and-set expected an empty register, and the register was empty, so it should have
		// succeeded. However, some stores have no way to express "write only if absent", so we log a note rather
		// than report a mistake.
		//
		// If the write did happen and was wrongly classified as a failure, the next read will show that.
		v.logRemark("NOTE: the store cannot compare with absent, or the request is wrong: a run counts such a " +
			"compare-and-set as fail")
	case op.Outcome == history.Failed && o.changes(in):
		blame(" counts as fail, although it should have succeeded", ": "+v.failureHint(o, in.F, err))
	case op.Outcome == history.OK:
		why := o.accept(op)
		if why != "" && o.operations > 1 && v.catchesUp(ctx, client, o, in, briefTimeout) {
			v.reportStale(fmt.Sprint(o.object, " ", in.F), why)
		} else if why != "" {
			blame(": "+why, v.wrongResultHint(o, op))
		} else if !in.F.IsRead() || out.Value != history.Absent {
			o.worked = append(o.worked, in.F)
		}
	}
	if o.object == history.OnRegister && op.Changed() {
		o.written = in.Value
	}
	return op
}
