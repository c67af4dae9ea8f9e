package pipeline

import (
	"slices"

	"senkei/checker/converge"
	"senkei/checker/specs"
	"senkei/history"
)

// IsEventual reports whether the given value of --model names an eventually consistent model (see package
// converge).
func IsEventual(model string) bool {
	_, ok := findEventual(model)
	return ok
}

func findEventual(name string) (converge.Model, bool) {
	all := converge.Models()
	i := slices.IndexFunc(all, func(m converge.Model) bool { return m.ID == name })
	if i < 0 {
		return converge.Model{}, false
	}
	return all[i], true
}

// planEventual completes the plan for an eventually consistent model. It returns a usage error if --level,
// --algorithm, --certificate or --initial was given. Those flags need a sequential specification, which such
// a model does not have.
func (p plan) planEventual(m converge.Model) (plan, error) {
	hasInitial := p.Initial.Every != history.Absent || len(p.Initial.Keys) > 0
	if p.Level != "" || p.Limits.Algorithm != "" || p.Certificate.Path != "" || hasInitial {
		return p, usagef("--model %s takes none of --level, --algorithm, --certificate and --initial", m.ID)
	}
	object, _ := specs.Named(m.Object)
	p.spec, p.Property = specs.Spec{ID: m.ID}, m.New(converge.Options{Settle: p.Settle})
	p.Read.Operations = true
	p.Read.Admit = func(op *history.Op) error {
		// Accept two Kafka operations: reading committed offsets, and polling several keys at once. The
		// eventually consistent model supports them. admit would reject them, because it knows only the
		// linearizable model.
		ofSeveralLogs := op.In.F == history.Read || op.In.F == history.Poll && op.In.Value.IsMap()
		if object.ID == specs.Log.ID && ofSeveralLogs {
			return nil
		}
		return admit(object, op)
	}
	return p, nil
}
