package declared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/history"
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
	procedure := &m.Procedure
	if r.Undo {
		procedure = m.Undo
	}
	steps := procedure.Requests()
	taken := map[string]string{}
	for i, step := range steps {
		at, err := s.recipient(ctx, cmp.Or(step.On.String(), procedure.On.String()), r.Target, nodes)
		if err != nil {
			return err
		}
		scope := s.clusterRequestData(at, nodes)
		maps.Copy(scope.Taken, taken)
		scope.Target = string(r.Target)
		if _, err := step.Fill(scope); err != nil { // it must not pass for a lost answer
			return s.d.RedactError(err)
		}
		isLast := i == len(steps)-1
		if isLast && m.Undo == nil {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, lastAnswerTimeout)
			defer cancel()
		}
		a, err := s.send(ctx, at, &step.RequestTemplate, scope, sendOptions{user: m.User.String(), password: m.Password.String()})
		if err != nil {
			isAnswerLost := isLast && !errors.Is(err, cluster.ErrNoEffect)
			if isAnswerLost && !r.Undo {
				return fmt.Errorf("%w: %w", cluster.ErrUnanswered, s.d.StoreError(err))
			}
			return s.d.StoreError(err)
		}
		rule := description.FirstMatch(step.Answers, a, scope)
		if rule == nil || rule.Is.String() != "next" {
			// A step without rules leads to the next one if it succeeds.
			if err := s.requireOK(&step.RequestTemplate, a, scope); err != nil || rule != nil {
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

// recipient returns the node that gets a step; see [description.ProcedureStep.On].
func (s *System) recipient(
	ctx context.Context, on string, target history.NodeID, nodes []cluster.Node,
) (cluster.Node, error) {
	if on != "leader" {
		return s.Node(target), nil
	}
	// The target is asked last, because a removed member may never hear of a new leader.
	others := slices.DeleteFunc(slices.Clone(nodes), func(n cluster.Node) bool { return n.ID == target })
	leader, err := s.findLeader(ctx, append(others, s.Node(target)))
	if err != nil {
		return cluster.Node{}, fmt.Errorf("the leader is not known: %w", s.d.StoreError(err))
	}
	return s.Node(leader), nil
}
