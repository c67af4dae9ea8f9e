package description

import (
	"cmp"
	"maps"
	"reflect"

	"senkei/nemesis"
)

// Maintenance is an operator's task that the store must survive, such as a compaction or a transfer of leadership.
type Maintenance struct {
	Procedure `yaml:",inline"`
	Targets   Scalar     `yaml:"targets" doc:"its targets unless a schedule names others, such as leader or follower; if absent, the leader, one node or a minority"`
	Undo      *Procedure `yaml:"undo" doc:"the request that reverses it, such as adding a removed member again; it is repeated until it succeeds"`
	User      Scalar     `yaml:"user" doc:"the login for its SQL, Redis or NATS requests, if not that of the clients"`
	Password  Scalar     `yaml:"password" doc:"the password of that user"`

	// See members.go.
	List      *MemberList `yaml:"list" doc:"for member: how to ask a node who the members are, and who votes; the request then carries out the built-in fault"`
	Promote   *Procedure  `yaml:"promote" doc:"for member: the request that makes an added learner a voter; it is repeated until list shows the vote"`
	Join      Scalar      `yaml:"join" doc:"for member: a removed node returns as a new server with an empty disk, which starts before or after undo adds it; if absent, it keeps running" words:"start-then-add add-then-start"`
	VotersMin int         `yaml:"voters-min" doc:"for member: the fewest voters that removals may leave; if absent, one"`
	To        Scalar      `yaml:"to" doc:"for transfer: the target leads afterwards; the request then carries out the built-in fault" words:"target"`
}

// Procedure holds the requests of a [Maintenance]: a single one, or a sequence of Steps.
type Procedure struct {
	ProcedureStep `yaml:",inline"`
	Steps         []ProcedureStep `yaml:"steps" doc:"several requests in turn: an answer that is next leads to the next one"`
}

// ProcedureStep is one request of a [Procedure].
type ProcedureStep struct {
	RequestTemplate `yaml:",inline"`
	On              Scalar `yaml:"on" doc:"the node to ask: the target (the default) or the leader; templates get the target as {{.Target}}" words:"target leader"`
}

// Requests returns the requests of p, which may be nil.
func (p *Procedure) Requests() []ProcedureStep {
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
			Momentary:   m.Value.Undo == nil && m.Value.List == nil,
			Maintenance: true,
			BuiltIn:     m.Value.isBuiltIn(),
		})
	}
	return all
}

func (d *Description) checkMaintenance() error {
	for _, e := range d.Maintenance {
		name, m := e.Name, e.Value
		if _, isFault := d.Faults.Get(name.text); isFault {
			return name.errorf("%s is also one of the faults: give it another name", name)
		}
		// Of the built-in kinds, only these two are requests to the store.
		if _, err := nemesis.Kinds().Named(name.text); err == nil && name.text != MemberRequest && name.text != TransferRequest {
			return name.errorf("%s is a built-in fault: give the request another name", name)
		}
		err := cmp.Or(checkFaultName(name), checkTargets(m.Targets))
		if err == nil {
			err = cmp.Or(d.checkMemberFields(name, &m), d.checkProcedure(name, &m.Procedure))
		}
		if err == nil && m.Undo != nil {
			err = d.checkProcedure(name, m.Undo)
		}
		if err != nil {
			return withPosition(err, name.position)
		}
	}
	return nil
}

func (d *Description) checkProcedure(name Scalar, p *Procedure) error {
	if len(p.Steps) > 0 && !reflect.ValueOf(p.RequestTemplate).IsZero() {
		return name.errorf("%s: one request or steps, not both: make the request the first step", name)
	}
	steps := p.Requests()
	taken := map[string]string{}
	for i, step := range steps {
		if err := d.checkRequest(&step.RequestTemplate, taken); err != nil {
			return err
		}
		success := "next"
		if i == len(steps)-1 {
			success = "ok"
		}
		switch {
		case step.Protocol() == "tcp":
			return step.TCP.errorf("a connection alone does nothing: write a request, such as http")
		case cmp.Or(step.On.text, p.On.text) == "leader" && d.Leader == nil:
			return name.errorf("%s asks the leader, but nothing says who leads: add a line such as "+
				"leader: {http: GET /status, leader: PATH}", name)
		case len(step.Answers) > 0 && !HasVerdict(step.Answers, success):
			return step.Answers[0].Is.errorf("no answer counts as success: one of the rules has to say %s", success)
		}
		maps.Copy(taken, step.CaptureDefaults())
	}
	return nil
}
