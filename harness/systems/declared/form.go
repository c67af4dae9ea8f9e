package declared

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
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
	s.order = nil
	for _, n := range nodes {
		s.nodes[n.ID], s.order = n, append(s.order, n.ID)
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
	s.isFormed.Store(true)
	return nil
}

// allNodes returns the nodes of the cluster, in their order.
func (s *System) allNodes() (nodes []cluster.Node) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range s.order {
		nodes = append(nodes, s.nodes[id])
	}
	return nodes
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
			isAsked := f.Recipients() == "every" || (position > 0) == (f.Recipients() == "others")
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
		scope := s.clusterRequestData(n)
		scope.First, scope.Other = string(nodes[0].ID), string(f.other)
		if err := s.sendStep(ctx, n, f.Forming, scope); err != nil {
			return fmt.Errorf("%s: %w", n.ID, s.describeCheck(n, &f.RequestTemplate).explainSilence(err, false))
		}
		return nil
	}
	first := nodes[0]
	switch f.Recipients() {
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

// slowStepTimeout limits a step that takes values or follows a start. An initialization may take seconds, and its
// answer comes only once.
const slowStepTimeout = time.Minute

// sendStep sends a step of form to one node, and keeps the values that its answer gives.
func (s *System) sendStep(ctx context.Context, at cluster.Node, f *description.Forming, scope description.RequestData) error {
	takesValues := len(f.CaptureDefaults()) > 0
	if f.Repeats() || takesValues {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(traits.WithoutAttemptTimeout(ctx), slowStepTimeout)
		defer cancel()
	}

	a, err := s.send(ctx, at, &f.RequestTemplate, scope, sendOptions{})
	if err != nil {
		return s.d.StoreError(err)
	}

	// No error may quote a successful answer, because its secrets are not known yet.
	if err := s.requireOK(&f.RequestTemplate, a, scope); err != nil {
		if takesValues && a.ServerError == "" && a.Status < http.StatusMultipleChoices {
			return errors.New("it succeeded, but no rule says ok to the answer, which is not shown because it may hold secrets")
		}
		return err
	}

	rule := description.FirstMatch(f.Answers, a, scope)
	if rule == nil || len(rule.Take) == 0 {
		return nil
	}

	// The step has had its effect, so another attempt would only be refused.
	for _, t := range rule.Take {
		if _, ok := rule.Lookup(a, t.Value.String()); !ok {
			return fmt.Errorf("the answer has no %s to take: %w", t.Value, cluster.ErrPermanent)
		}
	}
	values, err := rule.Capture(a)
	if err != nil {
		return s.d.StoreError(err)
	}
	s.keepValues(at.ID, values)
	return nil
}

// clusterRequestData returns the template data for a request that may name the addresses of the other nodes.
func (s *System) clusterRequestData(at cluster.Node) description.RequestData {
	s.mu.Lock()
	defer s.mu.Unlock()

	scope := s.requestData(at, history.Input{}, description.NewSession(&s.clientIDs), s.launched[at.ID])
	scope.First = string(at.ID)
	if len(s.order) > 0 {
		scope.First = string(s.order[0])
	}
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
