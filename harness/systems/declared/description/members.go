package description

import (
	"cmp"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strconv"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/nemesis"
)

// This file holds the fields with which the maintenance requests member and transfer carry out the built-in faults of those
// names. Without them, Senkei cannot tell what such a request has done, and only sends it.

// The names of the two requests.
const (
	MemberRequest   = "member"
	TransferRequest = "transfer"
)

// MemberList describes how to ask a node for the members of its cluster.
type MemberList struct {
	RequestTemplate `yaml:",inline"`
	Members         Scalar          `yaml:"members" doc:"the path of the members: a list, or a mapping by their names" must:"yes"`
	Name            Scalar          `yaml:"name" doc:"the path, within one member, of its node's name, address or own ID; if absent, the member itself, or its key in a mapping"`
	ID              Scalar          `yaml:"id" doc:"the path, within one member, of the ID that requests get as {{.MemberID}}; if absent, its key in a mapping, or else its name"`
	Voter           Ordered[Scalar] `yaml:"voter" doc:"the values at these paths, within one member, that only a voter has"`
	Learner         Ordered[Scalar] `yaml:"learner" doc:"the values at these paths, within one member, that only a member without a vote has"`
}

// ListedMember is one member in the answer to a [MemberList].
type ListedMember struct {
	Name  any // as the store gives it
	ID    string
	Voter bool
}

// Read returns the members in an answer.
func (l *MemberList) Read(a protocol.Response) ([]ListedMember, error) {
	if a.Ambiguity != nil {
		return nil, protocol.Unclearf(a, "the answer is ambiguous, as %v", a.Ambiguity)
	}

	// keys stays nil for a list.
	var keys []string
	found, _ := protocol.LookupPath(a.Doc, l.Members.text)
	items, isList := found.([]any)
	if mapping, isMapping := found.(map[string]any); isMapping {
		keys = slices.Sorted(maps.Keys(mapping))
		for _, key := range keys {
			items = append(items, mapping[key])
		}
	} else if !isList {
		return nil, protocol.Unclearf(a, "the answer has no list of members at %s", l.Members)
	}

	var all []ListedMember
	for i, item := range items {
		name, hasName := protocol.LookupPath(item, l.Name.text)
		if keys != nil && l.Name.text == "" {
			name = keys[i]
		}
		id, hasID := name, true
		switch {
		case l.ID.text != "":
			id, hasID = protocol.LookupPath(item, l.ID.text)
		case keys != nil:
			id = keys[i]
		}

		switch {
		case !hasName:
			return nil, protocol.Unclearf(a, "a member has no %s", l.Name)
		case !hasID:
			return nil, protocol.Unclearf(a, "a member has no %s", l.ID)
		}
		isLearner := len(l.Learner) > 0 && hasValues(item, l.Learner)
		all = append(all, ListedMember{Name: name, ID: protocol.FormatValue(id), Voter: hasValues(item, l.Voter) && !isLearner})
	}
	return all, nil
}

// hasValues reports whether doc has all the wanted values at their paths.
func hasValues(doc any, wanted Ordered[Scalar]) bool {
	return !slices.ContainsFunc(wanted, func(e Entry[Scalar]) bool {
		found, ok := protocol.LookupPath(doc, e.Name.text)
		return !ok || protocol.FormatValue(found) != e.Value.text
	})
}

// isBuiltIn reports whether m carries out a built-in fault.
func (m *Maintenance) isBuiltIn() bool { return m.List != nil || m.To.text != "" }

// JoinOrder returns how the store's removed members return.
func (d *Description) JoinOrder() cluster.JoinOrder {
	m, _ := d.Maintenance.Get(MemberRequest)
	return cluster.JoinOrder(m.Join.text)
}

// LacksCapability returns the reason why the store cannot change its members or its leader; see [cluster.Restricted].
func (d *Description) LacksCapability(can cluster.Capability) error {
	member, _ := d.Maintenance.Get(MemberRequest)
	transfer, _ := d.Maintenance.Get(TransferRequest)

	// Such a store may answer from any node's own state, and promises that this never goes back.
	promisesProgress := d.Promise.Consistency.text == "sequential" || d.Promise.Consistency.text == "causal"

	switch {
	case can == cluster.CanTransfer && transfer.To.text == "":
		return errors.New("the description does not say how to hand the leadership to a node: add transfer, with `to: target`, " +
			"under maintenance")
	case can != cluster.CanChangeMembers:
		return nil
	case member.List == nil:
		return errors.New("the description does not say how members change: add member, with `list`, under maintenance")
	case member.Join.text != "" && promisesProgress:
		return errors.New("a node that joins with an empty disk could show its clients an older state, which is no fault of " +
			"a store that is only " + d.Promise.Consistency.text)
	}
	return nil
}

// checkMemberFields validates the fields of a maintenance request that only member and transfer have.
func (d *Description) checkMemberFields(name Scalar, m *Maintenance) error {
	hasMemberFields := m.List != nil || m.Promote != nil || m.Join.text != "" || m.VotersMin != 0
	switch {
	case m.To.text != "" && name.text != TransferRequest:
		return m.To.errorf("only the request transfer has a successor: omit to")
	case m.To.text != "" && m.Undo != nil:
		return m.To.errorf("a transfer is over once its target leads: omit undo")
	case m.To.text != "" && m.Targets.text != "":
		return m.Targets.errorf("with `to: target`, the target is any node but the leader: omit targets")
	case hasMemberFields && name.text != MemberRequest:
		return name.errorf("only the request member has list, promote, join and voters-min: rename %s, or omit them", name)
	case hasMemberFields && m.List == nil:
		return name.errorf("member.list is missing: it is the request that tells who votes, such as " +
			"list: {http: GET /members, members: PATH, name: PATH}")
	case m.isBuiltIn() && d.Leader == nil:
		return name.errorf("%s needs to know who leads: add a line such as leader: {http: GET /status, leader: PATH}", name)
	case m.List == nil:
		return nil
	}

	join := cluster.JoinOrder(m.Join.text)
	switch {
	case m.VotersMin < 0 || m.VotersMin >= maxNodes:
		return name.errorf("voters-min: %d is not between 1 and %d", m.VotersMin, maxNodes-1)
	case len(d.Roles) > 0:
		return m.List.Members.errorf("only a cluster without roles can change its members: omit list")
	case join != cluster.KeepsRunning && (d.IsRunning() || d.Compose != nil):
		return m.Join.errorf("only the nodes of processes can start as new servers: omit join")
	case m.Undo == nil && join != cluster.StartThenAdd:
		return name.errorf("member.undo is missing: it is the request that adds the member again. If a new server joins " +
			"by itself, write join: start-then-add")
	case len(m.List.Voter) > 0 && len(m.List.Learner) > 0:
		return m.List.Learner[0].Name.errorf("voter already tells who votes: omit one of the two")
	case m.Promote != nil && len(m.List.Voter) == 0 && len(m.List.Learner) == 0:
		return m.List.Members.errorf("promote needs to know who has no vote yet: add voter or learner to list")
	case m.List.Protocol() == "tcp":
		return m.List.TCP.errorf("a connection alone tells nothing: write a request, such as http")
	}

	if use, found := findUse(reflect.ValueOf(m.List), "(MemberID|Target)"); found {
		return use.errorf("list asks for all members, so it has no target")
	}
	if m.Targets.text != "" {
		if err := (nemesis.Member{Targets: nemesis.Targets{Spec: nemesis.Spec(m.Targets.text)}}).Check(); err != nil {
			return m.Targets.errorf("%v", err)
		}
	}
	if err := withPosition(d.checkYesOrNo(&m.List.RequestTemplate), m.List.Members.position); err != nil {
		return err
	}
	if m.Promote == nil {
		return nil
	}
	return d.checkProcedure(name, m.Promote)
}

// MemberID returns the ID that the latest list of the members gave to the target.
func (a RequestData) MemberID() (string, error) {
	if a.ListedID == "" {
		return "", errors.New("it comes from member.list, for the target of a maintenance request")
	}
	return a.ListedID, nil
}

// Joining reports whether the node starts as a new server, to join a cluster that has already formed.
func (s launchData) Joining() bool { return s.e.Members != nil }

// Members returns the cluster's present members, including this node.
func (s launchData) Members() []string {
	if s.Joining() {
		return nodeNames(s.e.Members, "")
	}
	return s.Nodes()
}

// Incarnation returns the number of the server in this node's place: 1 at first, and one more with each join.
func (s launchData) Incarnation() string { return strconv.Itoa(cmp.Or(s.incarnation, 1)) }
