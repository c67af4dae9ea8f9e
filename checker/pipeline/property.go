package pipeline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/checker/converge"
	"senkei/checker/isolation"
	"senkei/checker/parallel"
	"senkei/checker/specs"
	"senkei/history"
)

// This file decides what to check. It turns the flags --model, --level and --initial into a checker.Property.
// The models to choose from are listed in specs.All and converge.Models.
//
// It also rejects operations that do not fit the chosen model. A wrong flag then causes a usage error instead
// of a false violation.

// plan is a validated Request, together with the model that it selects. The request's ReadOptions have been
// adjusted to what the check needs. For example, a certificate needs the whole history in memory.
type plan struct {
	Request
	spec  specs.Spec // the model for operations that are not transactions; Property overrides it
	isRun bool       // the history is that of a recorded run, which always gets a report
}

// plan validates the request, and decides which model applies and how the history must be read.
func (req Request) plan() (plan, error) {
	p := plan{Request: req}
	if req.Certificate.Path != "" {
		p.Read.Hold, p.Limits.Orders = true, true
	}
	if req.Property != nil {
		p.Read.Operations = true
		p.Read.Hold = p.Read.Hold || parallel.NeedsWhole(req.Property)
		var err error
		if _, byLevel := isolation.LevelOf(req.Property); req.Certificate.Path != "" && !byLevel {
			p.spec, err = ModelOf(req.Property)
		}
		return p, err
	}
	if req.Watched {
		return p.planWatched()
	}
	if m, ok := findEventual(req.Model); ok {
		return p.planEventual(m)
	}
	// The name "list-append" is ambiguous. In package isolation, it is a kind of transaction history. In
	// package specs, it is an alias of the linearizable model "store". Choose the first meaning if the user
	// gave --level, and the second otherwise.
	_, isSpec := specs.Named(req.Model)
	meansSpec := isSpec && req.Level == ""
	isTxnModel := isolation.IsModel(req.Model) && !meansSpec
	byLevels := (req.Model == "" || isTxnModel) && req.Limits.Algorithm == ""
	if req.Level != "" {
		if _, err := isolation.ParseLevel(req.Level); err != nil {
			return p, UsageError{err}
		}
		if !byLevels {
			return p, usagef("--level checks transactions against an isolation level; leave out --model, --workload and --algorithm")
		}
	}
	if isTxnModel && !byLevels {
		return p, usagef("--model %s checks transactions against isolation levels; leave out --algorithm", req.Model)
	}
	name := cmp.Or(req.Model, specs.Register.ID)
	if byLevels {
		name = specs.Register.ID
	}
	spec, err := FindModel(name)
	if err != nil {
		return p, err
	}
	p.spec, p.Read.Operations = spec, !byLevels
	p.Read.Admit = func(op *history.Op) error { return admit(spec, op) }
	return p, nil
}

// ModelOf returns the model that the property p checks, in the initial state that p assumes.
func ModelOf(p checker.Property) (specs.Spec, error) {
	k, ok := p.(checker.Keyed)
	if !ok {
		return specs.Spec{}, usagef("the workload has no model; it is checked for %s", p.Name())
	}
	if k.Model() == "" {
		return specs.Spec{}, usagef("no model has all operations of the workload, so no certificate can cover them")
	}
	m, err := FindModel(k.Model())
	if err != nil {
		return m, err
	}
	return m.Beginning(checker.InitialOf(k))
}

// FindModel returns the model that --model names.
func FindModel(name string) (specs.Spec, error) {
	m, ok := specs.Named(name)
	if !ok {
		ids := modelIDs(specs.All())
		for _, eventual := range converge.Models() {
			ids = append(ids, eventual.ID)
		}
		ids = append(ids, "rw-register", "list-append")
		return m, usagef("--model %q: choose one of %s", name, strings.Join(ids, ", "))
	}
	return m, nil
}

func modelIDs(all []specs.Spec) (ids []string) {
	for _, m := range all {
		ids = append(ids, m.ID)
	}
	return ids
}

// propertyOf returns the property against which to check the input. The property's model starts in the state
// that the --initial flag specifies, if any. propertyOf returns an error if the input has an operation that the
// property cannot check.
func (p plan) propertyOf(in *Input) (checker.Property, error) {
	// Each operation was tested against the model while the file was being read (see ReadOptions.Admit). If one
	// did not fit, report that now.
	if wrong, ok := in.admitErr.(unsupportedOpError); ok {
		return nil, usagef("%w; %s", wrong, suggestModels(in.Ops))
	}
	if in.admitErr != nil || p.Property != nil {
		return p.Property, in.admitErr
	}
	if p.spec.ID == specs.OwnedMutex.ID {
		for _, ops := range in.Ops.ByKey() {
			if err := checkReturnedOwners(ops); err != nil {
				return nil, err
			}
		}
	}

	initial := p.Initial
	if len(initial.Keys) > 0 {
		var err error
		initial, err = ResolveInitial(p.spec, initial, in.Ops.Keys())
		if err != nil {
			return nil, err
		}
	}
	if initial.Every == history.Absent && len(initial.Keys) == 0 {
		return p.spec.Property, nil
	}
	spec, err := p.spec.Beginning(initial)
	if err != nil {
		return nil, usagef("--initial %w", err)
	}
	return spec.Property, nil
}

// unsupportedOpError means that the model does not support an operation in the history.
type unsupportedOpError struct{ error }

// readTypes maps a model's ID to the type of value that a read must return under that model.
//
// A result of another type is a usage error, not a violation, because it is a recording mistake that proves
// nothing about the store. For example, programs often log a set the way their language prints it, as the
// string "(1, 2)".
var readTypes = map[string]struct {
	matches     func(history.Value) bool
	description string
}{
	specs.Set.ID:     {history.Value.IsList, "the list of all elements, such as [1,2]"},
	specs.List.ID:    {history.Value.IsList, "the list of all elements, such as [1,2]"},
	specs.Bank.ID:    {history.Value.IsMap, `the accounts with their balances, such as {"0":10,"1":20}`},
	specs.Counter.ID: {isNumber, "a number without quotes"},
}

func isNumber(v history.Value) bool { return strings.IndexByte("-0123456789", v[0]) >= 0 }

// admit returns an error if the model does not support the operation, or could never produce the operation's result.
func admit(m specs.Spec, op *history.Op) error {
	if op.In.F == history.Acquire && op.Out.Value == "false" {
		return usagef("operation %d, %s: an acquire that returned false did not get the lock; record it as fail",
			op.ID, op)
	}
	found := op.In.F == history.Read && op.Outcome == history.OK && op.Out.Value != history.Absent
	if want, typed := readTypes[m.ID]; found && typed && !want.matches(op.Out.Value) {
		return usagef("operation %d, %s: a read of a %s returns %s; record it like that, or choose another --model",
			op.ID, op, m.ID, want.description)
	}

	// The completion may supply what the request lacks, which only Supports can see.
	if err := m.Admit(op.In); err != nil && !m.Supports(history.History{Ops: []history.Op{*op}}) {
		return unsupportedOpError{fmt.Errorf("operation %d, %s, does not fit the model %s: %w", op.ID, op, m.ID, err)}
	}
	return nil
}

// checkReturnedOwners returns an error if a process released a mutex under another name than its acquire returned. One of
// the two values is then likely a token or a status, and taking it for an owner would accuse a correct lock.
func checkReturnedOwners(ops []history.Op) error {
	returned := map[history.Process]history.Value{}
	for _, op := range ops {
		if op.Outcome == history.Failed {
			continue
		}
		if op.In.F == history.Acquire && op.In.Value == history.Absent {
			returned[op.Process] = op.Out.Value
			continue
		}

		owner := returned[op.Process]
		delete(returned, op.Process)
		areBothNamed := owner != history.Absent && op.In.Value != history.Absent
		if areBothNamed && op.In.Value != owner {
			return usagef("operation %d, %s: the acquire of that process returned %s, so the owner is unclear; "+
				"write who asks into the value of each invoke", op.ID, op, owner)
		}
	}
	return nil
}

// suggestModels returns advice for an error message, such as "choose --model set". The advice names each
// model that supports all operations in h.
func suggestModels(h *parallel.History) string {
	fit, hasWatches := specs.All(), false
	for _, ops := range h.ByKey() {
		hasWatches = hasWatches || slices.ContainsFunc(ops, func(op history.Op) bool { return op.In.F.SpansKeys() })
		fit = slices.DeleteFunc(fit, func(m specs.Spec) bool { return !m.Supports(history.History{Ops: ops}) })
	}
	if len(fit) == 0 && hasWatches {
		return "choose --workload lasting-watch"
	}
	if len(fit) == 0 {
		return "no model has all operations of this history"
	}
	ids := modelIDs(fit)
	for _, eventual := range converge.Models() {
		if slices.Contains(ids, eventual.Object) {
			ids = append(ids, eventual.ID)
		}
	}
	return "choose --model " + strings.Join(ids, " or --model ")
}

// partNames maps a model's ID to the word that error messages use for one part of the model's state. It lists
// only the models whose state is a single object with named parts, such as a bank with its accounts.
var partNames = map[string]string{"store": "key", "bank": "account"}

// ResolveInitial returns the initial values from the --initial flags, under the keys that the history uses.
// keys lists those keys. A flag such as "--initial a=1" is an error if the history has no key "a".
//
// Some models, such as a bank, have a single object with named parts. The flags then name those parts (the
// accounts), and ResolveInitial combines them into one initial value.
func ResolveInitial(m specs.Spec, initial history.Initial, keys []string) (history.Initial, error) {
	// The models "store" and "bank" treat the whole database as a single object, because one operation can
	// touch several keys or accounts. Their operations leave the Key field empty. So "--initial a=1 --initial
	// b=2" cannot refer to two objects, and instead gives the single object the initial state {"a":1,"b":2}.
	if part, hasParts := partNames[m.ID]; hasParts && slices.Equal(keys, []string{""}) {
		return joinParts(initial, part)
	}
	matched := history.Initial{Every: initial.Every, Keys: map[string]history.Value{}}
	for _, key := range slices.Sorted(maps.Keys(initial.Keys)) {
		v := initial.Keys[key]
		if text := history.KeyOf(history.Text(key)); !slices.Contains(keys, key) && slices.Contains(keys, text) {
			key = text // the flag says 7, but the history's key is the string "7"
		}
		if !slices.Contains(keys, key) {
			return initial, usagef("--initial %s=%s: the history has no key %s; %s",
				key, v, history.ShowKey(key), describeKeys(keys))
		}
		matched.Keys[key] = v
	}
	return matched, nil
}

// joinParts merges the --initial flags into one map value. For example, x=1 and y=2 become {"x":1,"y":2}.
// "part" is the noun for one entry of that map in error messages, such as "account".
func joinParts(initial history.Initial, part string) (history.Initial, error) {
	if initial.Every != history.Absent {
		return initial,
			usagef("--initial: give each %s its own value, as in --initial a=1 --initial b=2, or one value for all",
				part)
	}
	var all []history.Entry
	for key, v := range initial.Keys {
		all = append(all, history.Entry{Key: history.KeyValue(key), Value: v})
	}
	object, err := history.Map(all...)
	return history.Initial{Every: object}, err
}

func describeKeys(keys []string) string {
	const most = 5
	if slices.Equal(keys, []string{""}) {
		return "its operations have no key, so omit it"
	}
	var names []string
	for _, key := range keys[:min(len(keys), most)] {
		names = append(names, history.ShowKey(key))
	}
	text := "it has " + cmp.Or(strings.Join(names, ", "), "none")
	if len(keys) > most {
		text += fmt.Sprintf(" and %d more", len(keys)-most)
	}
	return text
}

// UseWorkload makes req judge a history file as a run of a workload with the property p is judged. The workload's initial
// values apply too, unless keepInitial is set.
func (req *Request) UseWorkload(p checker.Property, keepInitial bool) error {
	if HasWatches(p) {
		req.Watched = true
		return nil
	}

	// A model, unlike the property itself, can be named in a certificate.
	m, err := ModelOf(p)
	if err != nil {
		return err
	}
	req.Model = m.ID
	if !keepInitial {
		req.Initial = checker.InitialOf(p)
	}
	return nil
}
