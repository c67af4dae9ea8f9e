package declared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/errmark"
)

var _ cluster.Maintainable = (*System)(nil)

// lastAnswerTimeout limits the wait for the last answer of a request without an undo. A crash often takes that answer
// with it, and the next scene waits. Earlier steps get longer, because giving up there would leave the work half done.
const lastAnswerTimeout = 5 * time.Second

// Maintain implements [cluster.Maintainable].
func (s *System) Maintain(ctx context.Context, r cluster.MaintenanceRequest, nodes []cluster.Node) error {
	m, ok := s.d.Maintenance.Get(r.Name)
	if !ok {
		return fmt.Errorf("%s has no maintenance %s", s.Name(), r.Name)
	}

	call := procedureCall{
		maintenance: &m, procedure: &m.Procedure, target: r.Target, mayGoUnanswered: !r.Undo,
		leader: func(ctx context.Context) (cluster.Node, error) { return s.findLeaderFor(ctx, r.Target, nodes) },
	}
	if r.Undo {
		call.procedure = m.Undo
	}
	if m.Undo == nil {
		call.lastTimeout = lastAnswerTimeout
	}
	return s.runProcedure(ctx, call)
}

// procedureCall is one use of a procedure of a maintenance request.
type procedureCall struct {
	maintenance *description.Maintenance
	procedure   *description.Procedure
	target      history.NodeID
	leader      func(context.Context) (cluster.Node, error)

	lastTimeout     time.Duration // of the last step; 0 for none of its own
	mayGoUnanswered bool          // a lost answer to the last step is reported as cluster.ErrUnanswered
}

// runProcedure sends the steps of a procedure. The error wraps cluster.ErrNoEffect if the step that failed certainly did
// nothing.
func (s *System) runProcedure(ctx context.Context, call procedureCall) error {
	login := sendOptions{user: call.maintenance.User.String(), password: call.maintenance.Password.String()}
	steps := call.procedure.Requests()
	taken := map[string]string{}
	for i, step := range steps {
		at := s.Node(call.target)
		if cmp.Or(step.On.String(), call.procedure.On.String()) == "leader" {
			var err error
			if at, err = call.leader(ctx); err != nil {
				return err
			}
		}

		scope := s.maintenanceData(at, call.target)
		maps.Copy(scope.Taken, taken)
		if _, err := step.Fill(scope); err != nil { // it must not pass for a lost answer
			return errmark.Mark(s.d.RedactError(err), cluster.ErrNoEffect)
		}

		isLast := i == len(steps)-1
		if isLast && call.lastTimeout > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, call.lastTimeout)
			defer cancel()
		}
		a, err := s.send(ctx, at, &step.RequestTemplate, scope, login)
		if err != nil {
			if isLast && call.mayGoUnanswered && !errors.Is(err, cluster.ErrNoEffect) {
				return fmt.Errorf("%w: %w", cluster.ErrUnanswered, s.d.StoreError(err))
			}
			return s.d.StoreError(err)
		}

		// A step without rules leads to the next one if it succeeds.
		rule := description.FirstMatch(step.Answers, a, scope)
		if rule == nil || rule.Is.String() != "next" {
			err := s.requireOK(&step.RequestTemplate, a, scope)
			if err != nil && isRejection(rule, a) {
				return errmark.Mark(err, cluster.ErrNoEffect)
			}
			if err != nil || rule != nil {
				return err
			}
			continue
		}

		values, err := rule.Capture(a)
		if err != nil {
			return s.d.StoreError(err)
		}
		maps.Copy(taken, step.CaptureDefaults())
		maps.Copy(taken, values)
	}
	return nil
}

// isRejection reports whether an answer that is no success says that the request had no effect. rule is the rule that
// fits it. Without one, only HTTP's redirects and client errors say so, except for a timeout.
func isRejection(rule *description.Rule, a protocol.Response) bool {
	if rule != nil {
		return rule.Is.String() == "fail" || rule.Is.String() == description.NotLeader
	}
	return a.Status >= http.StatusMultipleChoices && a.Status <= http.StatusUnavailableForLegalReasons &&
		a.Status != http.StatusRequestTimeout
}

// maintenanceData returns the template data for a request to the node "at", which is about the target.
func (s *System) maintenanceData(at cluster.Node, target history.NodeID) description.RequestData {
	scope := s.clusterRequestData(at)

	s.mu.Lock()
	defer s.mu.Unlock()
	scope.Target, scope.ListedID = string(target), s.memberIDs[target]
	scope.Incarnation = strconv.Itoa(s.joins[target] + 1)
	return scope
}

// findLeaderFor returns the leader for a request about the target.
func (s *System) findLeaderFor(ctx context.Context, target history.NodeID, nodes []cluster.Node) (cluster.Node, error) {
	// The target is asked last, because a removed member may never hear of a new leader.
	others := slices.DeleteFunc(slices.Clone(nodes), func(n cluster.Node) bool { return n.ID == target })
	leader, err := s.findLeader(ctx, append(others, s.Node(target)))
	if err != nil {
		return cluster.Node{}, fmt.Errorf("the leader is not known: %w", s.d.StoreError(err))
	}
	return s.Node(leader), nil
}
