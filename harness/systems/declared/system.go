package declared

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"senkei/harness/cluster"
	"senkei/harness/record/assertions"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/harness/systems/declared/program"
	"senkei/history"
	"senkei/internal/base/redact"
	"senkei/internal/base/textfmt"
)

// System implements cluster.System from a Description. It holds the state of one run, such as the nodes'
// addresses and the running client programs. The harness calls it to launch nodes, to check that they are
// ready, and to open clients.
type System struct {
	d *Description
	o Options

	keyPrefix string // see key_prefix.go
	clientIDs description.ClientIDs

	mu    sync.Mutex
	nodes map[history.NodeID]cluster.Node // addresses as seen from the harness
	names map[string]history.NodeID       // maps advertised addresses and self-reported names to nodes
	hosts map[string]history.NodeID       // maps the host names of a compose file to nodes
	size  int                             // number of nodes

	launched map[history.NodeID]cluster.Endpoint // what each node was started with; guarded by mu

	joins     map[history.NodeID]int    // how often each node was replaced by a new server; guarded by mu
	memberIDs map[history.NodeID]string // from the latest list of members that had each node; guarded by mu

	forming    sync.Mutex // guards s.formed
	formed     int        // number of completed requests of Description.Form, over all roles
	isFormed   atomic.Bool
	order      []history.NodeID  // the nodes that Form was given; guarded by mu
	formValues map[string]string // see [description.Description.FormValues]
	taken      takenValues
	starts     startLog

	dataDirs map[history.NodeID]string // known only if the nodes report assertions

	likelyLeader atomic.Pointer[history.NodeID] // the node to ask first after a refusal; see not_leader.go

	succeeded  sync.Map // the operations that have succeeded; see classifyError
	refusals   sync.Map // the latest response of each node that was no success; see ProposeNotLeader
	claims     claimTable
	incumbents sync.Map // the nodes that have been seen to lead, and not refused since; see route.go
	proxied    protocol.ProxiedPorts
	probes     sync.Map // the *program.Probe of each node
	programs   *program.Pool
	watches    watchPool
	values     *valueMasker
	registers  *registerTracker
	stderr     *program.StderrLog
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
	secrets, public := d.SecretValues()
	s := &System{
		d:          d,
		o:          o,
		nodes:      map[history.NodeID]cluster.Node{},
		names:      map[string]history.NodeID{},
		launched:   map[history.NodeID]cluster.Endpoint{},
		joins:      map[history.NodeID]int{},
		memberIDs:  map[history.NodeID]string{},
		formValues: d.FormValues(),
		starts:     startLog{pending: map[history.NodeID]*pendingStart{}, held: map[history.NodeID]bool{}},
		dataDirs:   map[history.NodeID]string{},
		programs:   program.NewPool(),
		watches:    watchPool{idle: map[uint64]*protocol.WatchConn{}, clients: map[*client]bool{}},
		values:     newValueMasker(d.Secrets(), secrets, public),
		registers:  newRegisterTracker(d),
		stderr:     program.NewStderrLog(o.Said),
		checks: assertions.Tally{
			FailPattern: d.Logs.FailPattern, IsAllowed: d.Logs.Allows, Mask: d.Redact, Logs: d.LogChecks(),
		},
		readiness: readinessReporter{
			report:   o.Waits,
			delay:    slowStartDelay,
			waits:    map[string]*wait{},
			wasReady: map[history.NodeID]bool{},
		},
	}
	if d.IsRunning() || o.OldData {
		s.keyPrefix = newKeyPrefix()
		s.clientIDs.SkipUsedIDs()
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
func (s *System) Name() string { return s.d.System.String() }

// Ports returns the description's ports.
func (s *System) Ports() []cluster.Port { return description.ClusterPorts(s.d.Ports) }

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
	options := s.o.LaunchOptions()
	options.Incarnation = s.joins[e.ID] + 1
	l := s.d.Launch(e, options)
	if l.Err != nil {
		return l
	}
	for _, address := range l.OwnEntries { // the node may name itself by these
		s.names[address] = e.ID
	}
	s.directAssertions(l, e)
	return l
}

// Ready returns nil if the node passes all of the description's readiness checks, and has had the steps that follow its
// latest start.
func (s *System) Ready(ctx context.Context, at cluster.Node) error {
	s.mu.Lock()
	s.nodes[at.ID] = at
	s.mu.Unlock()
	ready := s.d.ForNode(at.ID).Ready
	for i := range ready {
		if err := s.ExpectOK(ctx, at, &ready[i]); err != nil {
			return s.readiness.recordFailure(at.ID, s.describeCheck(at, &ready[i]), err)
		}
	}
	s.readiness.recordSuccess(at.ID)
	return s.finishStart(ctx, at)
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

// Open returns a client for objects of type o, such as registers or sets. If the description has an external
// client program for that type, the client uses the program. Otherwise it sends the requests that the
// description spells out.
func (s *System) Open(at cluster.Node, o history.Object) cluster.Client {
	if s.d.UsesProgramFor(o) {
		return s.wrap(openProgram(s, at, o), o)
	}
	c := &client{
		route:   route{s: s, at: at},
		object:  o,
		conns:   map[string]protocol.Conn{},
		session: description.NewSession(&s.clientIDs),
	}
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

// ExpectOK sends q once, and returns nil if q's rules classify the response as ok. If q has no rules, a
// response is ok unless it is a server error or has an HTTP status of 300 or above.
func (s *System) ExpectOK(ctx context.Context, at cluster.Node, q *description.RequestTemplate) error {
	scope := s.templateData(at, history.Input{})
	a, err := s.send(ctx, at, q, scope, sendOptions{})
	if err != nil {
		return s.d.StoreError(err)
	}
	return s.requireOK(q, a, scope)
}

// requireOK returns an error unless the response to q is ok; see [System.ExpectOK].
func (s *System) requireOK(q *description.RequestTemplate, a protocol.Response, scope description.RequestData) error {
	ok := len(q.Answers) == 0 && a.ServerError == "" && a.Status < 300
	if i := slices.IndexFunc(q.Answers, func(r description.Rule) bool {
		return r.Matches(a, scope)
	}); i >= 0 {
		ok = q.Answers[i].Is.String() == "ok"
	}
	if ok {
		return nil
	}
	return &refusalError{textfmt.Escape(s.d.Redact(protocol.Summarize(a)))}
}

// refusalError is the error for a node that did respond, but whose response did not count as a success.
type refusalError struct{ answer string }

func (e *refusalError) Error() string { return "it answered " + e.answer }

// poll sends q, a request that is repeated throughout the run.
func (s *System) poll(ctx context.Context, at cluster.Node, q *description.RequestTemplate) (protocol.Response, error) {
	return s.send(ctx, at, q, s.templateData(at, history.Input{}), sendOptions{keep: s.o.KeepPollConnections})
}

// pollKey identifies a kept connection.
type pollKey struct {
	node history.NodeID
	q    *description.RequestTemplate
}

// sendOptions holds the exceptions for one call of [System.send].
type sendOptions struct {
	keep           bool   // a connection that worked stays open, for the next time that the request is sent to this node
	user, password string // replace the clients' login, if user is set
}

// send sends q over a new connection, and closes it.
func (s *System) send(
	ctx context.Context, at cluster.Node, q *description.RequestTemplate, scope description.RequestData, o sendOptions,
) (protocol.Response, error) {
	r, err := q.Fill(scope)
	if err != nil {
		return protocol.Response{}, err
	}
	d := s.d.ForNode(at.ID)
	switch r.Protocol {
	case "command":
		return askCommand(ctx, d, r.Words)
	case "program":
		return s.askProgram(ctx, at, q.Program.String())
	}
	if r.Protocol == "tcp" && at.Listens != nil {
		if err := at.Listens(ctx, d.Port(q)); err != nil {
			return protocol.Response{}, err
		}
		return s.proxied.Probe(ctx, at.Ports[d.Port(q)])
	}
	key := pollKey{at.ID, q}
	kept, _ := s.pollConnections.LoadAndDelete(key)
	conn, ok := kept.(protocol.Conn)
	if !ok {
		config := s.connConfig(d, at, d.Port(q))
		if o.user != "" {
			config.Login.User, config.Login.Password = o.user, o.password
		}
		conn = protocol.NewConn(r.Protocol, config)
	}
	a, err := conn.Send(ctx, r)
	if !o.keep || err != nil {
		conn.Close()
	} else if other, loaded := s.pollConnections.Swap(key, conn); loaded {
		other.(protocol.Conn).Close()
	}
	return a, err
}

// templateData returns the template data for a request to the given node. The request counts as the first of a new
// client.
func (s *System) templateData(at cluster.Node, in history.Input) description.RequestData {
	return s.requestData(at, in, description.NewSession(&s.clientIDs), cluster.Endpoint{})
}

// requestData is like [description.NewRequestData], and adds the number of nodes and the values of form.
func (s *System) requestData(
	at cluster.Node, in history.Input, session *description.Session, launch cluster.Endpoint,
) description.RequestData {
	a := description.NewRequestData(at, in, session, launch)
	if len(s.formValues) > 0 {
		maps.Copy(a.Taken, s.formValues)
		s.taken.copyTo(a.Taken, at.ID)
	}

	a.Size = s.size
	if len(s.d.Roles) > 0 {
		role, _ := s.d.Roles.Get(s.d.RoleOf(at.ID))
		a.Size = role.Count
	}
	return a
}

// RunningNodes returns the nodes that the description's endpoints section lists.
func (s *System) RunningNodes() []cluster.Node { return s.d.RunningNodes() }

// Roles returns the store's groups of nodes, such as its database servers and its coordinators. They come from
// the roles section of the store's YAML file.
//
// If there is no such section, all nodes are alike. The result is then nil, or a single unnamed group if that is
// needed to report the nodes' names, or to say that the store needs no majority.
func (s *System) Roles() cluster.Roles { return s.d.ClusterRoles() }

// Secrets implements [redact.Source].
func (s *System) Secrets() *redact.Redactor { return s.d.Secrets() }
