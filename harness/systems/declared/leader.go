package declared

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net"
	"strconv"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file asks nodes for their leader, using the description's leader section. A store may name the leader by a node
// name, an address or an internal ID, and resolveName maps each of these to a node. For stores whose nodes say only
// whether they lead, see claims.go.

// leaderSystem wraps a System whose description has a leader section, and adds the Status method. It is a
// separate type so that a System that cannot find its leader does not implement cluster.LeaderView.
type leaderSystem struct{ *System }

var _ cluster.LeaderView = leaderSystem{}

// Unwrap returns the underlying System.
func (l leaderSystem) Unwrap() cluster.System { return l.System }

// Status asks a node for its leader, term and log position.
func (l leaderSystem) Status(ctx context.Context, at cluster.Node) (cluster.Status, error) {
	ask := l.statusByName
	if l.d.Leader.isClaimsOnly() {
		ask = l.statusByClaims
	}
	status, err := ask(ctx, at)
	if err == nil && !status.Leads {
		l.incumbents.Delete(at.ID)
	}
	if err == nil && status.Leads && status.Leader == at.ID {
		l.incumbents.Store(at.ID, true)
	}
	return status, err
}

// statusByName returns a node's status, for a store whose nodes name the leader.
func (l leaderSystem) statusByName(ctx context.Context, at cluster.Node) (cluster.Status, error) {
	name, status, err := l.queryLeader(ctx, at)
	if err != nil {
		return cluster.Status{}, l.d.storeError(err)
	}
	l.mu.Lock()
	status.Node, status.Leader = at.ID, l.resolveName(name)
	l.mu.Unlock()
	if given := formatValue(name); status.Leader == "" && name != nil && !meansNobody(given) {
		status.UnknownLeader = truncate(l.d.redact(given))
	}

	status.Leads = status.Leader == at.ID
	if claims := l.d.Leader.Claims; claims != nil {
		status.Leads = l.expectOK(ctx, at, claims) == nil
	}
	return status, nil
}

// leader asks the given node who the leader is. If the store's nodes cannot name the leader, it looks for a
// node that claims to be the leader instead.
func (s *System) leader(ctx context.Context, at cluster.Node) (history.NodeID, error) {
	if s.d.Leader.isClaimsOnly() {
		return s.leaderByClaims(ctx, at)
	}
	v, _, err := s.queryLeader(ctx, at)
	if err != nil {
		return "", err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	leader := s.resolveName(v)
	switch name := formatValue(v); {
	case leader != "":
		return leader, nil
	case v == nil || meansNobody(name):
		return "", fmt.Errorf("%s knows no leader", at.ID)
	default:
		return "", &unclearError{
			why: string(at.ID) + " names a leader that is not one of the nodes (if that means nobody, let a rule " +
				"under leader.answers say fail to it)",
			answer: truncate(name),
		}
	}
}

// meansNobody reports whether a leader's name, which belongs to no node, says that there is no leader. etcd says that
// with 0, and stores that count their nodes from 0 say it with -1.
func meansNobody(name string) bool {
	number, err := strconv.ParseInt(name, 10, 64)
	return name == "" || err == nil && number <= 0
}

// rawLeaderName asks a node for the leader, and returns the name exactly as the node gave it, for use in an
// error message. If there is no name, it returns a text that says why.
func (s *System) rawLeaderName(ctx context.Context, at cluster.Node) string {
	a, err := s.poll(ctx, at, &s.d.Leader.Question)
	if err != nil {
		return err.Error()
	}
	rule := s.d.matchingRule(&Question{Answers: s.d.Leader.Answers}, a, s.templateData(at, history.Input{}))
	if rule == nil {
		rule = &Rule{}
	}
	v, ok := rule.lookup(a, s.d.Leader.Is.text)
	if !ok {
		return "nothing, in " + summarize(a)
	}
	return truncate(formatValue(v))
}

// queryLeader sends the leader request to a node. It returns the leader's name as the node gave it, and a status with
// the node's term and log position.
func (s *System) queryLeader(ctx context.Context, at cluster.Node) (name any, status cluster.Status, err error) {
	how := s.d.Leader
	a, err := s.poll(ctx, at, &how.Question)
	if err != nil {
		return nil, status, err
	}

	// NATS names its leader by server_name, which need not be the node's name. The answer comes from the leader, so
	// only the greeting tells the name of the server that we asked.
	if a.serverName != "" {
		s.mu.Lock()
		s.names[a.serverName] = at.ID
		s.mu.Unlock()
	}

	if a.ambiguity != nil {
		return nil, status, unclearf(a, "the answer is ambiguous, as %v", a.ambiguity)
	}
	if a.serverError != "" || a.status >= 300 {
		return nil, status, fmt.Errorf("it answered %s", summarize(a))
	}
	rule := &Rule{}
	if len(how.Answers) > 0 {
		rule = s.d.matchingRule(&Question{Answers: how.Answers}, a, s.templateData(at, history.Input{}))
		if rule == nil || rule.Is.text != "ok" {
			return nil, status, fmt.Errorf("it answered %s", summarize(a))
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	self, hasSelf := rule.lookup(a, how.Self.text)
	if hasSelf && how.Self.text != "" && formatValue(self) != "-1" { // a node that is starting may have no ID yet
		s.names[formatValue(self)] = at.ID
	}
	numbers := []struct {
		at   Word
		what string
		to   *uint64
	}{
		{how.Term, "a term", &status.Term},
		{how.Commit, "an index", &status.Commit},
		{how.Last, "an index", &status.Last},
		{how.Applied, "an index", &status.Applied},
	}
	for _, number := range numbers {
		if number.at.text == "" {
			continue
		}
		v, _ := rule.lookup(a, number.at.text)
		*number.to, err = strconv.ParseUint(formatValue(v), 10, 64)
		if err != nil {
			return nil, status, unclearf(a, "the field at %s is not %s", number.at, number.what)
		}
	}
	if how.State.text != "" {
		v, ok := rule.lookup(a, how.State.text)
		if !ok {
			return nil, status, unclearf(a, "the answer has no %s", how.State)
		}
		status.State = s.digest(formatValue(v))
	}
	name, _ = rule.lookup(a, how.Is.text)
	return name, status, nil
}

// digest returns state unchanged if it is short and holds no secret, and a hash of it otherwise.
func (s *System) digest(state string) string {
	if len(state) <= 32 && s.d.redact(state) == state {
		return state
	}
	sum := sha256.Sum256([]byte(state))
	return hex.EncodeToString(sum[:8])
}

// resolveName returns the node that v names, or "" if the name is unknown. s.mu must be held.
func (s *System) resolveName(v any) history.NodeID {
	name := formatValue(v)
	if pair, ok := v.([]any); ok && len(pair) >= 2 {
		name = net.JoinHostPort(formatValue(pair[0]), formatValue(pair[1]))
	}
	if id, ok := s.names[name]; ok {
		return id
	}
	if _, ok := s.nodes[history.NodeID(name)]; ok {
		return history.NodeID(name)
	}
	return s.nodeWithHost(name)
}

// node returns the addresses through which the harness reaches a node.
func (s *System) node(id history.NodeID) cluster.Node {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.nodes[id]
}
