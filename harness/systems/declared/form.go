package declared

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/history"
)

// Form joins the started nodes into a cluster, by sending the requests in the description's "form" section.
// If the nodes have different roles, it handles one role after another. If a request fails, the next call of
// Form resumes at that request.
func (s *System) Form(ctx context.Context, nodes []cluster.Node) error {
	s.forming.Lock()
	defer s.forming.Unlock()
	s.mu.Lock()
	for _, n := range nodes {
		s.nodes[n.ID] = n
	}
	s.mu.Unlock()
	step := 0
	for _, d := range s.d.PerRole() {
		members := slices.DeleteFunc(slices.Clone(nodes), func(n cluster.Node) bool { return !d.Includes(n.ID) })
		for _, r := range formRequests(d.Form, members) {
			step++
			if step <= s.formed {
				continue
			}
			if err := s.sendFormRequest(ctx, r, members); err != nil {
				err = fmt.Errorf("form in %s: %w", s.d.FileAndLine(&r.RequestTemplate), s.d.StoreError(err))
				s.readiness.noteWait("the nodes to form a cluster", err)
				return err
			}
			s.formed = step
		}
	}
	return nil
}

// formRequest is one request of a step of the form section.
type formRequest struct {
	*description.Forming
	to    cluster.Node   // the node to ask first, unless the step asks the leader
	other history.NodeID // empty unless the step has "for"
}

// formRequests returns the requests of the steps, in the order in which they are sent.
func formRequests(steps []description.Forming, nodes []cluster.Node) []formRequest {
	var all []formRequest
	for i := range steps {
		f := &steps[i]
		for position, to := range nodes {
			isAsked := f.On.String() == "every" || (position > 0) == (f.On.String() == "others")
			if isAsked && f.For.String() == "" {
				all = append(all, formRequest{f, to, ""})
			}
			for _, other := range nodes {
				if isAsked && f.For.String() != "" && other.ID != to.ID {
					all = append(all, formRequest{f, to, other.ID})
				}
			}
		}
	}
	return all
}

// sendFormRequest sends one of the requests that join the nodes into a cluster. If its step does not say whom
// to ask, it tries the first node, and falls back to the leader if that attempt fails.
func (s *System) sendFormRequest(ctx context.Context, f formRequest, nodes []cluster.Node) error {
	ask := func(n cluster.Node) error {
		scope := s.clusterRequestData(n, nodes)
		scope.Other = string(f.other)
		if err := s.expectOKWith(ctx, n, &f.RequestTemplate, scope); err != nil {
			return fmt.Errorf("%s: %w", n.ID, s.describeCheck(n, &f.RequestTemplate).explainSilence(err, false))
		}
		return nil
	}
	first := nodes[0]
	switch f.On.String() {
	case "every", "others":
		return ask(f.to)
	case "leader":
		leader, err := s.findLeader(ctx, nodes)
		if err != nil {
			return fmt.Errorf("the leader is not known: %w", err)
		}
		return ask(s.Node(leader))
	}
	refusal := ask(first)
	canLead := s.d.Leader != nil && s.d.RoleOf(first.ID) == s.d.Leader.Role.String()
	if refusal == nil || f.On.String() == "first" || !canLead || errors.Is(refusal, cluster.ErrPermanent) {
		return refusal
	}
	leader, err := s.findLeader(ctx, nodes)
	if err != nil || leader == first.ID {
		return refusal
	}
	return ask(s.Node(leader))
}

// clusterRequestData returns the template data for a request that may name the addresses of the other nodes.
func (s *System) clusterRequestData(at cluster.Node, nodes []cluster.Node) description.RequestData {
	s.mu.Lock()
	defer s.mu.Unlock()

	scope := s.requestData(at, history.Input{}, description.NewSession(&s.clientIDs), s.launched[at.ID])
	scope.First = string(nodes[0].ID)
	return scope
}

// findLeader asks the nodes in turn until the leader is identified. One node's answer may not be enough. Some
// stores name the leader by an internal ID, and Senkei learns a node's ID only from that node's own answer.
func (s *System) findLeader(ctx context.Context, nodes []cluster.Node) (leader history.NodeID, err error) {
	for _, n := range nodes {
		leader, err = s.Leader(ctx, n)
		if err == nil || s.d.Leader.IsClaimsOnly() { // with claims, one attempt has already asked all nodes
			break
		}
	}
	return leader, err
}
