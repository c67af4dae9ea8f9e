package declared

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net"
	"net/url"
	"strconv"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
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
	if l.d.Leader.IsClaimsOnly() {
		ask = l.statusByClaims
	}
	status, err := ask(ctx, at)
	if err == nil && !status.IsLeader {
		l.incumbents.Delete(at.ID)
	}
	if err == nil && status.IsLeader && status.Leader == at.ID {
		l.incumbents.Store(at.ID, true)
	}
	return status, err
}

// statusByName returns a node's status, for a store whose nodes name the leader.
func (l leaderSystem) statusByName(ctx context.Context, at cluster.Node) (cluster.Status, error) {
	name, status, err := l.queryLeader(ctx, at)
	if err != nil {
		return cluster.Status{}, l.d.StoreError(err)
	}
	l.mu.Lock()
	status.Node, status.Leader = at.ID, l.resolveName(name)
	l.mu.Unlock()
	if given := protocol.FormatValue(name); status.Leader == "" && name != nil && !MeansNobody(given) {
		status.UnknownLeader = protocol.Truncate(l.d.Redact(given))
	}

	status.IsLeader = status.Leader == at.ID
	if claims := l.d.Leader.Claims; claims != nil {
		status.IsLeader = l.ExpectOK(ctx, at, claims) == nil
	}
	return status, nil
}

// Leader asks the given node who the leader is. If the store's nodes cannot name the leader, it looks for a
// node that claims to be the leader instead.
func (s *System) Leader(ctx context.Context, at cluster.Node) (history.NodeID, error) {
	if s.d.Leader.IsClaimsOnly() {
		return s.leaderByClaims(ctx, at)
	}
	v, _, err := s.queryLeader(ctx, at)
	if err != nil {
		return "", err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	leader := s.resolveName(v)
	switch name := protocol.FormatValue(v); {
	case leader != "":
		return leader, nil
	case v == nil || MeansNobody(name):
		return "", fmt.Errorf("%s knows no leader", at.ID)
	default:
		return "", &protocol.UnclearError{
			Why: string(at.ID) + " names a leader that is not one of the nodes (if that means nobody, let a rule " +
				"under leader.answers say fail to it)",
			Summary: protocol.Truncate(name),
		}
	}
}

// MeansNobody reports whether a leader's name, which belongs to no node, says that there is no leader. etcd says that
// with 0, and stores that count their nodes from 0 say it with -1.
func MeansNobody(name string) bool {
	number, err := strconv.ParseInt(name, 10, 64)
	return name == "" || err == nil && number <= 0
}

// RawLeaderName asks a node for the leader, and returns the name exactly as the node gave it, for use in an
// error message. If there is no name, it returns a text that says why.
func (s *System) RawLeaderName(ctx context.Context, at cluster.Node) string {
	a, err := s.poll(ctx, at, &s.d.Leader.RequestTemplate)
	if err != nil {
		return err.Error()
	}
	rule := s.d.MatchingRule(&description.RequestTemplate{Answers: s.d.Leader.Answers}, a, s.templateData(at, history.Input{}))
	if rule == nil {
		rule = &description.Rule{}
	}
	v, ok := rule.Lookup(a, s.d.Leader.Is.String())
	if !ok {
		return "nothing, in " + protocol.Summarize(a)
	}
	return protocol.Truncate(protocol.FormatValue(v))
}

// queryLeader sends the leader request to a node. It returns the leader's name as the node gave it, and a status with
// the node's term and log position.
func (s *System) queryLeader(ctx context.Context, at cluster.Node) (name any, status cluster.Status, err error) {
	how := s.d.Leader
	a, err := s.poll(ctx, at, &how.RequestTemplate)
	if err != nil {
		return nil, status, err
	}

	// NATS names its leader by server_name, which need not be the node's name. The answer comes from the leader, so
	// only the greeting tells the name of the server that we asked.
	if a.ServerName != "" {
		s.mu.Lock()
		s.names[a.ServerName] = at.ID
		s.mu.Unlock()
	}

	if a.Ambiguity != nil {
		return nil, status, protocol.Unclearf(a, "the answer is ambiguous, as %v", a.Ambiguity)
	}
	if a.ServerError != "" || a.Status >= 300 {
		return nil, status, fmt.Errorf("it answered %s", protocol.Summarize(a))
	}
	rule := &description.Rule{}
	if len(how.Answers) > 0 {
		rule = s.d.MatchingRule(&description.RequestTemplate{Answers: how.Answers}, a, s.templateData(at, history.Input{}))
		if rule == nil || rule.Is.String() != "ok" {
			return nil, status, fmt.Errorf("it answered %s", protocol.Summarize(a))
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	self, hasSelf := rule.Lookup(a, how.Self.String())
	if hasSelf && how.Self.String() != "" && protocol.FormatValue(self) != "-1" { // a node that is starting may have no ID yet
		s.names[protocol.FormatValue(self)] = at.ID
	}
	numbers := []struct {
		at   description.Scalar
		what string
		to   *uint64
	}{
		{how.Term, "a term", &status.Term},
		{how.Commit, "an index", &status.Commit},
		{how.Last, "an index", &status.Last},
		{how.Applied, "an index", &status.Applied},
	}
	for _, number := range numbers {
		if number.at.String() == "" {
			continue
		}
		v, _ := rule.Lookup(a, number.at.String())
		*number.to, err = strconv.ParseUint(protocol.FormatValue(v), 10, 64)
		if err != nil {
			return nil, status, protocol.Unclearf(a, "the field at %s is not %s", number.at, number.what)
		}
	}
	if how.State.String() != "" {
		v, ok := rule.Lookup(a, how.State.String())
		if !ok {
			return nil, status, protocol.Unclearf(a, "the answer has no %s", how.State)
		}
		status.State = s.digest(protocol.FormatValue(v))
	}
	name, _ = rule.Lookup(a, how.Is.String())
	return name, status, nil
}

// digest returns state unchanged if it is short and holds no secret, and a hash of it otherwise.
func (s *System) digest(state string) string {
	if len(state) <= 32 && s.d.Redact(state) == state {
		return state
	}
	sum := sha256.Sum256([]byte(state))
	return hex.EncodeToString(sum[:8])
}

// resolveName returns the node that v names, or "" if the name is unknown. s.mu must be held.
func (s *System) resolveName(v any) history.NodeID {
	name := protocol.FormatValue(v)
	if pair, ok := v.([]any); ok && len(pair) >= 2 {
		name = net.JoinHostPort(protocol.FormatValue(pair[0]), protocol.FormatValue(pair[1]))
	}
	if id, ok := s.names[name]; ok {
		return id
	}
	if u, err := url.Parse(name); err == nil && s.names[u.Host] != "" {
		return s.names[u.Host]
	}
	if _, ok := s.nodes[history.NodeID(name)]; ok {
		return history.NodeID(name)
	}
	return s.nodeWithHost(name)
}

// Node returns the addresses through which the harness reaches a node.
func (s *System) Node(id history.NodeID) cluster.Node {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.nodes[id]
}
