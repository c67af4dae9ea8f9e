package declared

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"senkei/harness/cluster"
	"senkei/harness/verdict/assertions"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// System implements cluster.System from a Description. It holds the state of one run, such as the nodes'
// addresses and the running client programs. The harness calls it to launch nodes, to check that they are
// ready, and to open clients.
type System struct {
	d *Description
	o Options

	keyPrefix string // see key_prefix.go
	clientIDs clientIDs

	mu    sync.Mutex
	nodes map[history.NodeID]cluster.Node // addresses as seen from the harness
	names map[string]history.NodeID       // maps advertised addresses and self-reported names to nodes
	hosts map[string]history.NodeID       // maps the host names of a compose file to nodes
	size  int                             // number of nodes

	launched map[history.NodeID]cluster.Endpoint // what each node was started with; guarded by mu

	forming  sync.Mutex                // guards s.formed
	formed   int                       // number of completed requests of Description.Form, over all roles
	dataDirs map[history.NodeID]string // known only if the nodes report assertions

	likelyLeader atomic.Pointer[history.NodeID] // the node to ask first after a refusal; see not_leader.go

	succeeded  sync.Map // the operations that have succeeded; see classifyError
	refusals   sync.Map // the latest response of each node that was no success; see ProposeNotLeader
	claims     claimTable
	incumbents sync.Map // the nodes that have been seen to lead, and not refused since; see target.go
	proxied    proxiedPorts
	probes     sync.Map // the *programProbe of each node
	programs   programPool
	watches    watchPool
	values     *valueMasker
	registers  *registerTracker
	stderr     stderrLog
	checks     assertions.Tally
	readiness  readinessReporter

	pollConnections sync.Map // the idle connection for each pollKey; see Options.KeepPollConnections
}

var (
	_ cluster.System   = (*System)(nil)
	_ cluster.Former   = (*System)(nil)
	_ cluster.RoleView = (*System)(nil)
	_ cluster.Timed    = (*System)(nil)
)

// New returns the system that d describes, for use in a single run. If d has a leader section, the
// result implements cluster.LeaderView.
func New(d *Description, o Options) cluster.System {
	s := &System{
		d:        d,
		o:        o,
		nodes:    map[history.NodeID]cluster.Node{},
		names:    map[string]history.NodeID{},
		launched: map[history.NodeID]cluster.Endpoint{},
		dataDirs: map[history.NodeID]string{},
		programs: programPool{
			starting: make(chan struct{}, maxConcurrentStarts),
			nodes:    map[history.NodeID]*nodePrograms{},
		},
		watches:   watchPool{idle: map[uint64]*watchConn{}, clients: map[*client]bool{}},
		values:    newValueMasker(d.secrets),
		registers: newRegisterTracker(d),
		stderr:    stderrLog{path: o.Said, remaining: maxStderrBytes},
		checks:    assertions.Tally{FailPattern: d.Logs.failPattern, IsAllowed: d.Logs.allows, Mask: d.redact, Logs: d.logChecks()},
		readiness: readinessReporter{
			report:   o.Waits,
			delay:    slowStartDelay,
			waits:    map[string]*wait{},
			wasReady: map[history.NodeID]bool{},
		},
	}
	if d.IsRunning() || o.OldData {
		s.keyPrefix = newKeyPrefix()
		s.clientIDs.skipUsedIDs()
	}
	if d.IsRunning() {
		s.size = d.Nodes
		for _, n := range d.RunningNodes() {
			s.nodes[n.ID] = n
			for _, address := range n.Ports {
				s.names[address] = n.ID
			}
		}
	}
	if d.Leader == nil {
		return s
	}
	return leaderSystem{s}
}

// Name returns the name that the description gives.
func (s *System) Name() string { return s.d.System.text }

// Ports returns the description's ports.
func (s *System) Ports() []cluster.Port { return clusterPorts(s.d.Ports) }

// Launch expands the description's process templates for the node at e.
func (s *System) Launch(e cluster.Endpoint) cluster.Launch {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.size = max(s.size, len(e.Nodes))
	s.learnHostNames(e.HostNames)
	s.launched[e.ID] = e
	for id, ports := range e.Peers {
		for _, address := range ports {
			s.names[address] = id
		}
	}
	l, err := s.d.forNode(e.ID).launch(e, s.o)
	if err != nil {
		// An error is possible here even though the description was validated, because validation executes
		// the templates only with sample nodes. A template may name a node that this run lacks, or fail in a
		// branch that the samples did not take.
		err = s.d.redactError(formatWithPosition(err))
		return cluster.Launch{Err: fmt.Errorf("the description of %s%w", s.Name(), err)}
	}
	for _, address := range l.OwnEntries { // the node may name itself by these
		s.names[address] = e.ID
	}
	s.directAssertions(l, e)
	return l
}

// Ready returns nil if the node passes all of the description's readiness checks.
func (s *System) Ready(ctx context.Context, at cluster.Node) error {
	s.mu.Lock()
	s.nodes[at.ID] = at
	s.mu.Unlock()
	ready := s.d.forNode(at.ID).Ready
	for i := range ready {
		if err := s.expectOK(ctx, at, &ready[i]); err != nil {
			return s.readiness.recordFailure(at.ID, s.describeCheck(at, &ready[i]), err)
		}
	}
	s.readiness.recordSuccess(at.ID)
	return nil
}

// Times returns the timing settings from the description, such as how long a fault lasts and when a client
// gives up.
func (s *System) Times() cluster.Times {
	t := s.d.Times
	return cluster.Times{
		Hold:      t.Hold.Duration,
		Interval:  t.Interval.Duration,
		Recover:   t.Recover.Duration,
		OpTimeout: t.OpTimeout.Duration,
	}
}

// Functions returns the functions that the system supports on o.
func (s *System) Functions(o history.Object) []history.Func { return s.d.Functions(o) }

// Functions returns the kinds of operation, such as read and write, that the store supports on objects of type
// o. If the client program has objects of that type, it gets all their operations, so only its own functions count.
// Otherwise the result lists those whose requests the YAML file spells out.
func (d *Description) Functions(o history.Object) []history.Func {
	var all []history.Func
	if d.usesProgramFor(o) {
		words, _ := d.Program.Objects.get(string(o))
		for _, f := range words {
			all = append(all, history.Func(f.text))
		}
		return all
	}

	object, _ := d.Objects.get(string(o))
	if _, whole := object.get(string(history.Txn)); o == history.OnStore && len(object) > 0 && !whole {
		return append(all, history.Txn) // the object's functions are the steps of a transaction
	}
	for _, f := range object {
		all = append(all, history.Func(f.Name.text))
	}
	return all
}

// usesProgramFor reports whether the client program performs the operations on objects of type o.
func (d *Description) usesProgramFor(o history.Object) bool {
	return d.Program != nil && slices.Contains(d.Program.Objects.names(), string(o))
}

// Open returns a client for objects of type o, such as registers or sets. If the description has an external
// client program for that type, the client uses the program. Otherwise it sends the requests that the
// description spells out.
func (s *System) Open(at cluster.Node, o history.Object) cluster.Client {
	if s.d.usesProgramFor(o) {
		return s.wrap(openProgram(s, at, o), o)
	}
	c := &client{route: route{s: s, at: at}, object: o, conns: map[string]connection{}}
	c.session.ids = &s.clientIDs
	s.watches.join(c)
	return s.wrap(c, o)
}

// wrap adds the layers that all clients of objects of type o have, whatever their protocol.
func (s *System) wrap(c cluster.Client, o history.Object) cluster.Client {
	c = withKeyPrefix(c, s.keyPrefix)
	c = s.withPlaceholders(c, o)
	return s.withMasking(c, o)
}

// withStarterOf returns wrapper, together with the method Start of the client that it wraps, if that has one.
func withStarterOf(wrapped, wrapper cluster.Client) cluster.Client {
	starter, ok := wrapped.(cluster.Starter)
	if !ok {
		return wrapper
	}
	return struct {
		cluster.Client
		cluster.Starter
	}{wrapper, starter}
}

// expectOK sends q once, and returns nil if q's rules classify the response as ok. If q has no rules, a
// response is ok unless it is a server error or has an HTTP status of 300 or above.
func (s *System) expectOK(ctx context.Context, at cluster.Node, q *Question) error {
	return s.expectOKWith(ctx, at, q, s.templateData(at, history.Input{}))
}

func (s *System) expectOKWith(ctx context.Context, at cluster.Node, q *Question, scope asking) error {
	a, err := s.send(ctx, at, q, scope, false)
	if err != nil {
		return s.d.storeError(err)
	}
	return s.requireOK(q, a, scope)
}

// requireOK returns an error unless the response to q is ok; see [System.expectOK].
func (s *System) requireOK(q *Question, a response, scope asking) error {
	ok := len(q.Answers) == 0 && a.serverError == "" && a.status < 300
	if i := slices.IndexFunc(q.Answers, func(r Rule) bool {
		return r.matches(a, scope)
	}); i >= 0 {
		ok = q.Answers[i].Is.text == "ok"
	}
	if ok {
		return nil
	}
	return &refusalError{textfmt.Escape(s.d.redact(summarize(a)))}
}

// refusalError is the error for a node that did respond, but whose response did not count as a success.
type refusalError struct{ answer string }

func (e *refusalError) Error() string { return "it answered " + e.answer }

// poll sends q, a request that is repeated throughout the run.
func (s *System) poll(ctx context.Context, at cluster.Node, q *Question) (response, error) {
	return s.send(ctx, at, q, s.templateData(at, history.Input{}), s.o.KeepPollConnections)
}

// pollKey identifies a kept connection.
type pollKey struct {
	node history.NodeID
	q    *Question
}

// send sends q over a new connection, and closes it. If keep is set, a connection that worked stays open instead, for
// the next time that q is sent to this node.
func (s *System) send(ctx context.Context, at cluster.Node, q *Question, scope asking, keep bool) (response, error) {
	r, err := q.fill(scope)
	if err != nil {
		return response{}, err
	}
	d := s.d.forNode(at.ID)
	switch r.protocol {
	case "command":
		return d.askCommand(ctx, r.words)
	case "program":
		return s.askProgram(ctx, at, q.Program.text)
	}
	if r.protocol == "tcp" && at.Listens != nil {
		if err := at.Listens(ctx, d.port(q)); err != nil {
			return response{}, err
		}
		return s.proxied.probe(ctx, at.Ports[d.port(q)])
	}
	key := pollKey{at.ID, q}
	kept, _ := s.pollConnections.LoadAndDelete(key)
	conn, ok := kept.(connection)
	if !ok {
		conn = d.newConnectionAs(scope.login, r.protocol, d.port(q), at.Ports[d.port(q)])
	}
	a, err := conn.send(ctx, r)
	if !keep || err != nil {
		conn.close()
	} else if other, loaded := s.pollConnections.Swap(key, conn); loaded {
		other.(connection).close()
	}
	return a, err
}

// templateData returns the template data for a request to the given node. The request counts as the first of a new
// client.
func (s *System) templateData(at cluster.Node, in history.Input) asking {
	a := newAsking(at.ID, in)
	a.Size, a.ports = s.size, at.Ports
	a.session = &session{ids: &s.clientIDs}
	if len(s.d.Roles) > 0 {
		a.Size = len(s.d.forNode(at.ID).members)
	}
	return a
}

// port returns the name of the port for the request q. It takes the first that is set: q's own port, the port
// in the clients section, and the first port in the ports section.
func (d *Description) port(q *Question) string {
	return cmp.Or(q.TCP.text, q.Port.text, d.Clients.Port.text, d.Ports[0].Name.text)
}
