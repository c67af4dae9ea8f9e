package description

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
)

// validate checks a parsed description, and returns the first error. It contacts no node, and checks
// templates by filling them in with sample data. Some checks also fill in defaults or load files that later
// checks need, so their order matters.
func (d *Description) validate() error {
	checks := []func() error{
		d.checkFields, d.completeNodes, d.checkNames, d.checkNodePorts, d.loadTLS, d.loadProto, d.checkNodes,
		d.checkForm, d.checkLeader, d.checkObjects, d.checkTransactions, d.checkProgram, d.checkWorkload, d.checkEndpoints,
		d.checkCompose, d.checkFaults, d.checkMaintenance, d.checkLogs, d.checkReplicas,
		d.checkPackages, d.parseDate,
	}
	for _, check := range checks {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

func (d *Description) checkNames() error {
	if strings.ContainsAny(d.System.text, "/\\ ") || strings.HasSuffix(d.System.text, ".yaml") {
		return d.System.errorf("%q is not a valid folder name: omit slashes and spaces", d.System.text)
	}
	if d.Nodes < 0 || d.Nodes > maxNodes {
		return d.System.errorf("nodes: %d is not between 1 and 9", d.Nodes)
	}
	return checkPorts(d.Ports)
}

// checkNodes validates how the nodes of each role start.
func (d *Description) checkNodes() error {
	for _, view := range d.PerRole() {
		if err := view.checkProcesses(); err != nil {
			return err
		}
		for i := range view.Ready {
			if err := view.checkYesOrNo(&view.Ready[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d *Description) checkProcesses() error {
	for _, p := range d.Processes {
		if p.Value.Image.text == "" && p.Value.Build.text == "" && p.Value.Binary.text == "" && p.Value.Package.text == "" {
			return p.Name.errorf("process %s: say how to start it, with image, build, binary or package", p.Name)
		}
		if p.Value.Image.text != "" && p.Value.Build.text != "" {
			return p.Value.Build.errorf("process %s is started from an image or from a folder to build, not from "+
				"both; omit one", p.Name)
		}
	}
	e := d.sampleEndpoint()
	if _, err := d.launch(e, LaunchOptions{}); err != nil {
		return err
	}
	e.ID = e.Nodes[0] // templates often have a branch for the first node
	if _, err := d.launch(e, LaunchOptions{}); err != nil {
		return err
	}
	e.Members = e.Nodes // and for one that joins later
	_, err := d.launch(e, LaunchOptions{})
	return err
}

// sampleEndpoint returns a made-up endpoint for validating templates.
func (d *Description) sampleEndpoint() cluster.Endpoint {
	e := cluster.Endpoint{
		ID:      "n2",
		Nodes:   []history.NodeID{"n1", "n2", "n3"},
		Peers:   map[history.NodeID]cluster.Ports{},
		DataDir: "/data",
	}
	everyone := e.Nodes
	if d.members != nil {
		everyone = d.ClusterRoles().Nodes()
		e.ID, e.Nodes = d.members[len(d.members)-1], d.members
	}
	for _, n := range everyone {
		e.Peers[n] = d.ForNode(n).samplePorts("10.0.0.1:1000")
	}
	e.Listen = d.samplePorts("0.0.0.0:1000")
	return e
}

// samplePorts returns made-up ports for validating templates. Every port that the description declares gets
// the same given address.
func (d *Description) samplePorts(address string) cluster.Ports {
	ports := cluster.Ports{}
	for _, p := range d.Ports {
		ports[p.Name.text] = address
	}
	return ports
}

// checkYesOrNo validates a request whose response matters only as success or failure, such as a readiness
// check.
func (d *Description) checkYesOrNo(q *RequestTemplate) error {
	if err := d.checkRequest(q, nil); err != nil {
		return err
	}
	if len(q.Answers) > 0 && !HasVerdict(q.Answers, "ok") {
		return q.Answers[0].Is.errorf("no answer counts as success: one of the rules has to say ok")
	}
	return nil
}

func (d *Description) checkLeader() error {
	l := d.Leader
	if l == nil {
		if d.AsksLeader() {
			return d.Clients.Of.errorf("clients cannot ask the leader unless it can be identified: write own, or " +
				"add a line such as leader: {http: GET /status, leader: PATH}. If followers only refuse, write own, " +
				"and let the rule for their answer say not-leader")
		}
		return nil
	}
	if i := slices.Index(d.Roles.Names(), l.Role.text); i >= 0 {
		d = d.forRole(d.Roles[i])
	}
	if l.Claims != nil {
		if err := d.checkYesOrNo(l.Claims); err != nil {
			return err
		}
	}
	if l.Claims != nil && reflect.DeepEqual(*l, Leader{Role: l.Role, Claims: l.Claims}) {
		return nil
	}
	if l.Is.text == "" {
		near := firstPosition(reflect.ValueOf(*l), l.position())
		return near.errorf("leader.leader is missing: it is the path of the leader in the answer; or give only claims")
	}
	if l.State.text != "" && l.Applied.text == "" {
		return l.State.errorf("states can be compared only if their applied index is known: " +
			"add applied")
	}
	return withPosition(d.checkRequest(&l.RequestTemplate, nil), l.Is.position)
}

func (d *Description) checkObjects() error {
	for _, o := range d.Objects {
		if !slices.Contains(history.Objects(), history.Object(o.Name.text)) {
			return o.Name.errorf("%q is not a kind of object: choose one of %s", o.Name, JoinNames(history.Objects()))
		}
		for i := range o.Value {
			f := o.Value[i].Name
			if !slices.Contains(history.Funcs(), history.Func(f.text)) {
				return f.errorf("%q is not a function: choose one of %s", f, JoinNames(history.Funcs()))
			}
			if err := d.checkOperation(f, &o.Value[i].Value, handleNames(o.Value, f)); err != nil {
				return err
			}
		}
	}
	return d.checkCommonRules()
}

// JoinNames lists the names for a message, separated by commas.
func JoinNames[T ~string](all []T) string {
	var words []string
	for _, one := range all {
		words = append(words, string(one))
	}
	return strings.Join(words, ", ")
}

// checkOperation validates the steps of the operation for the function f. It checks them in order, because the
// templates of a step may use only the values that earlier steps capture, and those in taken.
func (d *Description) checkOperation(f Scalar, op *Operation, taken map[string]string) error {
	steps := op.Requests()
	if len(steps) > 1 && op.Protocol() != "" {
		return f.errorf("%s: one question or steps, not both: make the question the first step", f)
	}
	if sql := steps[0].Protocol(); op.Txn.text != "" && sql != "postgres" && sql != "mysql" {
		return op.Txn.errorf("only SQL has transactions; omit it")
	}
	for i, q := range steps {
		if q.Protocol() == "tcp" {
			return q.TCP.errorf("a connection alone is not an operation: write http, grpc, redis, nats, " +
				"postgres or mysql")
		}
		if q.Protocol() == "command" || q.Protocol() == "program" {
			return q.position().errorf("%s answers only ready, form and leader: for operations, describe a "+
				"client program at the top level", q.Protocol())
		}
		if err := d.checkRequest(q, taken); err != nil {
			return withPosition(err, f.position)
		}
		if err := d.checkClassifications(f, q, i < len(steps)-1); err != nil {
			return err
		}
		maps.Copy(taken, q.CaptureDefaults())
	}
	return d.checkSuccess(f, steps)
}

// checkRequest validates one request in the user's YAML file: its protocol, ports and templates, and its rules
// for classifying the response.
//
// If the request is a later step of an operation, it can use values from the responses to earlier steps, as in
// {{.Taken.id}}. The keys of taken are the names of those values. Every request also has those of form.
func (d *Description) checkRequest(q *RequestTemplate, earlier map[string]string) error {
	taken := d.FormValues()
	maps.Copy(taken, earlier)

	protocol := q.Protocol()
	if protocol == "" {
		return q.position().errorf("give the request as exactly one of tcp, http, grpc, redis, nats, postgres, " +
			"mysql, command and program")
	}
	if protocol == "program" && d.Program == nil {
		return q.Program.errorf("no client program could answer this: add program with its run at the top level")
	}
	for _, port := range []Scalar{q.Port, q.TCP, d.Clients.Port} {
		if _, ok := d.Ports.Get(port.text); !ok && port.text != "" {
			return port.errorf("unknown port %q; choose one of %s", port, strings.Join(d.Ports.Names(), ", "))
		}
	}
	if q.Stream != nil && protocol != "http" {
		return q.Stream.Items.errorf("only HTTP answers with a stream; omit it")
	}
	if q.Stream != nil {
		if err := d.checkStream(q.Stream); err != nil {
			return err
		}
	}
	scope := operationData("n1", history.Input{F: history.CAS, Key: "k", Value: "1", Expect: "2"}).with(taken)
	scope.Changes = []change{{Key: "k1", Value: "1"}, {Key: "k2"}}
	scope.ports = d.samplePorts("10.0.0.1:1000")
	scope.launch = d.sampleEndpoint()
	scope.First, scope.Other = string(scope.launch.ID), string(scope.launch.ID)
	scope.Target, scope.Incarnation = scope.First, "1"
	if member, _ := d.Maintenance.Get(MemberRequest); member.List != nil {
		scope.ListedID = "1"
	}
	sample, err := q.Fill(scope)
	if err != nil {
		return err
	}
	if err := d.checkTransport(q, sample); err != nil {
		return err
	}
	for _, r := range q.Answers {
		if _, err := fillPairs(r.Where, scope); err != nil {
			return err
		}
	}
	return checkRules(q.Answers, protocol, sampleStatements(q, taken))
}

// sampleStatements returns the SQL statements that q expands to for two sample compare-and-sets: one that
// expects a value, and one that expects an empty register. A template may produce a different statement for
// each.
func sampleStatements(q *RequestTemplate, taken map[string]string) []string {
	var all []string
	for _, expect := range []history.Value{"", "2"} {
		in := history.Input{F: history.CAS, Key: "k", Value: "1", Expect: expect}
		if r, err := q.Fill(operationData("n1", in).with(taken)); err == nil && r.Statement != "" {
			all = append(all, r.Statement)
		}
	}
	return all
}

func (d *Description) checkProgram() error {
	if !d.HasObjects() && d.Workload == nil {
		return d.System.errorf("nothing says what clients can do: add objects, program or workload")
	}
	if d.Program == nil {
		return nil
	}
	if err := d.checkProgramCommand(d.ClientProgram()); err != nil {
		return err
	}
	for _, o := range d.Program.Objects {
		if len(o.Value) == 0 {
			return o.Name.errorf("%s: name the functions that the program knows, such as [read, write]", o.Name)
		}
		if !slices.Contains(history.Objects(), history.Object(o.Name.text)) {
			return o.Name.errorf("%q is not a kind of object: choose one of %s", o.Name, JoinNames(history.Objects()))
		}
		for _, f := range o.Value {
			if !slices.Contains(history.Funcs(), history.Func(f.text)) {
				return f.errorf("%q is not a function: choose one of %s", f, JoinNames(history.Funcs()))
			}
		}
	}
	return nil
}
