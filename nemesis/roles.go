package nemesis

import (
	"fmt"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file handles fault targets in a cluster whose nodes have roles. A role is a group of nodes that do the
// same job, such as the etcd servers within a larger system.

// Of restricts s to the nodes with the given role. For example, Majority.Of("etcd") returns "majority of
// etcd", which selects a majority of the etcd nodes.
func (s Spec) Of(role string) Spec { return s + " of " + Spec(role) }

// cutRole is the inverse of Spec.Of: it splits "majority of etcd" into "majority" and "etcd". If s names no
// role, it returns s and "".
func (s Spec) cutRole() (within Spec, role string) {
	before, role, found := strings.Cut(string(s), " of ")
	if !found || !nodeName.MatchString(role) {
		return s, ""
	}
	return Spec(before), role
}

// needsLeader reports whether s is defined in terms of the leader.
func (s Spec) needsLeader() bool {
	return slices.Contains([]Spec{Leader, Follower, Followers, FollowersButOne, LeaderAndFollower}, s)
}

// roleError means that a fault can never work with this cluster's roles. For example, the fault asks for
// "leader of proxy", but there is no role "proxy", or the proxies have no leader.
type roleError struct{ text string }

func (e *roleError) Error() string { return e.text }

// candidates returns the nodes from which targets may be picked. For the target "majority of etcd", s is
// "majority" and `role` is "etcd". For a plain "majority", `role` is empty.
func (v View) candidates(s Spec, role string) ([]history.NodeID, error) {
	if role == "" {
		switch {
		case s.needsLeader():
			return v.leaderNodes(), nil
		case s == One || s == Some || s == All:
			return v.Nodes, nil
		default:
			return v.voters(), nil
		}
	}
	var names []string
	for _, r := range v.Roles.For(v.Nodes) {
		switch {
		case r.Name == role && s.needsLeader() && !r.Leader:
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
	return nil, &roleError{fmt.Sprintf("unknown role %q; the roles are %s", role, joinNames(names))}
}

// voters returns the nodes that count toward a "minority" or a "majority".
func (v View) voters() []history.NodeID {
	roles := v.Roles.For(v.Nodes)
	// A cluster may have several groups of nodes with different jobs. The voters are the first group that needs
	// a quorum to work. If no group needs a quorum, fall back to the nodes that serve clients.
	if quorums := roles.Quorums(); len(quorums) > 0 {
		return quorums[0]
	}
	return roles.ClientNodes()
}

// leaderNodes returns the nodes that can become leader. If no node can, it returns the nodes that serve clients.
func (v View) leaderNodes() []history.NodeID {
	roles := v.Roles.For(v.Nodes)
	if nodes := roles.LeaderNodes(); len(nodes) > 0 {
		return nodes
	}
	return roles.ClientNodes()
}

// The `view` method returns the cluster as the planner first sees it: no fault is in force, and the leader is
// unknown.
func (p Profile) view() View { return View{Nodes: p.Nodes, Roles: p.Roles} }

// The Among method returns an error if the step mentions a node that is not in the list. For a cluster with
// roles, use AmongRoles.
func (s Step) Among(nodes []history.NodeID) error { return s.AmongRoles(cluster.Roles{}.For(nodes)) }
