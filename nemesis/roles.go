package nemesis

import (
	"fmt"
	"slices"
	"strings"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file handles fault targets in a cluster whose nodes have roles. A role is a group of nodes that do the
// same job, such as the etcd servers within a larger system.

// Of restricts s to the nodes with the given role. For example, Majority.Of("etcd") returns "majority of
// etcd", which selects a majority of the etcd nodes.
func (s Spec) Of(role string) Spec { return s + " of " + Spec(role) }

// CutRole splits a target such as "majority of etcd" into the selector "majority" and the name of a group of
// nodes, "etcd". For a plain target such as "majority", it returns s and "". It is the inverse of Spec.Of.
func (s Spec) CutRole() (within Spec, role string) {
	before, role, found := strings.Cut(string(s), " of ")
	if !found || !nodeName.MatchString(role) {
		return s, ""
	}
	return Spec(before), role
}

// NeedsLeader reports whether s is defined in terms of the leader.
func (s Spec) NeedsLeader() bool {
	if _, group := s.Count(); group == CountedFollowers {
		return true
	}
	return slices.Contains([]Spec{Leader, Follower, Followers, FollowersButOne, LeaderAndFollower, LeaderInMinority}, s)
}

// roleError means that a fault can never work with this cluster's roles. For example, the fault asks for
// "leader of proxy", but there is no role "proxy", or the proxies have no leader.
type roleError struct{ text string }

func (e *roleError) Error() string { return e.text }

// Candidates returns the nodes from which a fault may pick its targets. s says how the targets are picked, such
// as "majority" or "leader". If role is not empty, it restricts the choice to a named group of nodes, such as
// "etcd".
func (v View) Candidates(s Spec, role string) ([]history.NodeID, error) {
	if role == "" {
		switch count, _ := s.Count(); {
		case s.NeedsLeader():
			return v.LeaderNodes(), nil
		case s == One || s == Some || s == All || count > 0:
			return v.Nodes, nil
		default:
			return v.Voters(), nil
		}
	}
	var names []string
	for _, r := range v.Roles.For(v.Nodes) {
		switch {
		case r.Name == role && s.NeedsLeader() && !r.Leader:
			return nil, &roleError{fmt.Sprintf("the role %s has no leader that Senkei knows of: "+
				"aim at %q or %q", role, One.Of(role), Majority.Of(role))}
		case r.Name == role:
			return r.Nodes, nil
		case r.Name != "":
			names = append(names, r.Name)
		}
	}
	if len(names) == 0 {
		return nil, &roleError{fmt.Sprintf("the nodes have no roles: write %s", s)}
	}
	return nil, &roleError{fmt.Sprintf("unknown role %q; the roles are %s", role, textfmt.JoinCommas(names))}
}

// Voters returns the nodes that count toward a "minority" or a "majority".
func (v View) Voters() []history.NodeID {
	roles := v.Roles.For(v.Nodes)
	// In a cluster with several groups of nodes, such as proxies and etcd servers, a majority is of interest
	// only within a group that needs a quorum. If there are several such groups, use the one that is listed
	// first. If there is none, use the nodes that serve clients.
	if quorums := roles.Quorums(); len(quorums) > 0 {
		return quorums[0]
	}
	return roles.ClientNodes()
}

// LeaderNodes returns the nodes that can become leader. Callers need a node to stand in for the leader even if
// the store has no leader. So for such a store, it returns the nodes that serve clients.
func (v View) LeaderNodes() []history.NodeID {
	roles := v.Roles.For(v.Nodes)
	if nodes := roles.LeaderNodes(); len(nodes) > 0 {
		return nodes
	}
	return roles.ClientNodes()
}
