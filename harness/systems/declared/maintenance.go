package declared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// Maintenance is an operator's task that the store must survive, such as a compaction or a transfer of leadership.
type Maintenance struct {
	Procedure `yaml:",inline"`
	Targets   Word       `yaml:"targets" doc:"its targets unless a schedule names others, such as leader or follower; if absent, the leader, one node or a minority"`
	Undo      *Procedure `yaml:"undo" doc:"the request that reverses it, such as adding a removed member again; it is repeated until it succeeds"`
	User      Word       `yaml:"user" doc:"the login for its SQL, Redis or NATS requests, if not that of the clients"`
	Password  Word       `yaml:"password" doc:"the password of that user"`
}

// Procedure holds the requests of a [Maintenance]: a single one, or a sequence of Steps.
type Procedure struct {
	ProcedureStep `yaml:",inline"`
	Steps         []ProcedureStep `yaml:"steps" doc:"several requests in turn: an answer that is next leads to the next one"`
}

// ProcedureStep is one request of a [Procedure].
type ProcedureStep struct {
	Question `yaml:",inline"`
	On       Word `yaml:"on" doc:"the node to ask: the target (the default) or the leader; templates get the target as {{.Target}}" words:"target leader"`
}

var _ cluster.Maintainable = (*System)(nil)

// steps returns the requests of p, which may be nil.
func (p *Procedure) steps() []ProcedureStep {
	switch {
	case p == nil:
		return nil
	case len(p.Steps) == 0:
		return []ProcedureStep{p.ProcedureStep}
	}
	return p.Steps
}

// MaintenanceDefinitions returns a kind of fault for each entry of the maintenance section.
func (d *Description) MaintenanceDefinitions() []nemesis.Definition {
	var all []nemesis.Definition
	for _, m := range d.Maintenance {
		all = append(all, nemesis.Definition{
			Name:        m.Name.text,
			Targets:     nemesis.Spec(m.Value.Targets.text),
			Momentary:   m.Value.Undo == nil,
			Maintenance: true,
		})
	}
	return all
}

// lastAnswerTimeout limits the wait for the last answer of a request without an undo. A crash often takes that answer
// with it, and the next scene waits. Earlier steps get longer, because giving up there would leave the work half done.
const lastAnswerTimeout = 5 * time.Second

// Maintain implements [cluster.Maintainable].
func (s *System) Maintain(ctx context.Context, r cluster.MaintenanceRequest, nodes []cluster.Node) error {
	m, ok := s.d.Maintenance.get(r.Name)
	if !ok {
		return fmt.Errorf("%s has no maintenance %s", s.Name(), r.Name)
	}
	procedure := &m.Procedure
	if r.Undo {
		procedure = m.Undo
	}
	steps := procedure.steps()
	taken := map[string]string{}
	for i, step := range steps {
		at, err := s.recipient(ctx, cmp.Or(step.On.text, procedure.On.text), r.Target, nodes)
		if err != nil {
			return err
		}
		scope := s.launchData(at, nodes).with(taken)
		scope.Target = string(r.Target)
		scope.login = credentials{user: m.User.text, password: m.Password.text}
		if _, err := step.fill(scope); err != nil { // it must not pass for a lost answer
			return s.d.redactError(err)
		}
		isLast := i == len(steps)-1
		if isLast && m.Undo == nil {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, lastAnswerTimeout)
			defer cancel()
		}
		a, err := s.send(ctx, at, &step.Question, scope, false)
		if err != nil {
			isAnswerLost := isLast && !errors.Is(err, cluster.ErrNoEffect)
			if isAnswerLost && !r.Undo {
				return fmt.Errorf("%w: %w", cluster.ErrUnanswered, s.d.storeError(err))
			}
			return s.d.storeError(err)
		}
		rule := firstMatch(step.Answers, a, scope)
		if rule == nil || rule.Is.text != "next" {
			// A step without rules leads to the next one if it succeeds.
			if err := s.requireOK(&step.Question, a, scope); err != nil || rule != nil {
				return err
			}
			continue
		}
		values, err := rule.capture(a)
		if err != nil {
			return s.d.storeError(err)
		}
		maps.Copy(taken, step.captureDefaults())
		maps.Copy(taken, values)
	}
	return nil
}

// recipient returns the node that gets a step; see [ProcedureStep.On].
func (s *System) recipient(
	ctx context.Context, on string, target history.NodeID, nodes []cluster.Node,
) (cluster.Node, error) {
	if on != "leader" {
		return s.node(target), nil
	}
	// The target is asked last, because a removed member may never hear of a new leader.
	others := slices.DeleteFunc(slices.Clone(nodes), func(n cluster.Node) bool { return n.ID == target })
	leader, err := s.findLeader(ctx, append(others, s.node(target)))
	if err != nil {
		return cluster.Node{}, fmt.Errorf("the leader is not known: %w", s.d.storeError(err))
	}
	return s.node(leader), nil
}

func (d *Description) checkMaintenance() error {
	for _, e := range d.Maintenance {
		name, m := e.Name, e.Value
		if _, isFault := d.Faults.get(name.text); isFault {
			return name.errorf("%s is also one of the faults: give it another name", name)
		}
		// Of the built-in kinds, only these two are requests to the store.
		if _, err := nemesis.Kinds().Named(name.text); err == nil && name.text != "member" && name.text != "transfer" {
			return name.errorf("%s is a built-in fault: give the request another name", name)
		}
		err := cmp.Or(checkFaultName(name), checkTargets(m.Targets), d.checkProcedure(name, &m.Procedure))
		if err == nil && m.Undo != nil {
			err = d.checkProcedure(name, m.Undo)
		}
		if err != nil {
			return withPosition(err, name.position)
		}
	}
	return nil
}

func (d *Description) checkProcedure(name Word, p *Procedure) error {
	if len(p.Steps) > 0 && !reflect.ValueOf(p.Question).IsZero() {
		return name.errorf("%s: one request or steps, not both: make the request the first step", name)
	}
	steps := p.steps()
	taken := map[string]string{}
	for i, step := range steps {
		if err := d.checkQuestion(&step.Question, taken); err != nil {
			return err
		}
		success := "next"
		if i == len(steps)-1 {
			success = "ok"
		}
		switch {
		case step.protocol() == "tcp":
			return step.TCP.errorf("a connection alone does nothing: write a request, such as http")
		case cmp.Or(step.On.text, p.On.text) == "leader" && d.Leader == nil:
			return name.errorf("%s asks the leader, but nothing says who leads: add a line such as "+
				"leader: {http: GET /status, leader: PATH}", name)
		case len(step.Answers) > 0 && !hasVerdict(step.Answers, success):
			return step.Answers[0].Is.errorf("no answer counts as success: one of the rules has to say %s", success)
		}
		maps.Copy(taken, step.captureDefaults())
	}
	return nil
}
