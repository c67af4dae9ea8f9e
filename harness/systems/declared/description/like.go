package description

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/known"
)

// This file implements inheritance through a description's "like" field. With "like: etcd", for example, a
// description inherits every field that it omits from the built-in description of etcd. The built-in
// description is then called the base.

// parseBuiltIn parses one of the YAML files that come with Senkei, such as the one for the name "etcd". It
// returns the syntax tree, and the default values of the file's variables.
func parseBuiltIn(name Scalar) (ast.Node, variables, error) {
	if !slices.Contains(known.Names(), name.text) {
		return nil, nil, name.errorf("like: %q is not a known store; choose one of %s", name,
			strings.Join(known.Names(), ", "))
	}
	text, err := known.Source(name.text)
	if err != nil {
		return nil, nil, err
	}
	body, err := parseTree(text)
	if err != nil {
		return nil, nil, err
	}
	vars, err := declaredVariables(body)
	return body, vars, err
}

// decodeKnown decodes the YAML tree of a built-in description. The like argument holds that description's
// name.
//
// Every source position in the result is tagged with that name. Error messages then point to the built-in
// description instead of the user's file.
func decodeKnown(like Scalar, body ast.Node, vars variables) (*Description, error) {
	base := &Description{}
	if err := decodeTree(body, vars, base); err != nil {
		return nil, like.errorf("like: %s%v", like, formatWithPosition(err))
	}
	markOrigin(reflect.ValueOf(base), like.text)
	return base, nil
}

// markOrigin walks v, and tags every source position in it with origin, the name of the built-in
// description that v was decoded from.
func markOrigin(v reflect.Value, origin string) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			markOrigin(v.Elem(), origin)
		}
	case reflect.Slice:
		for i := range v.Len() {
			markOrigin(v.Index(i), origin)
		}
	case reflect.Struct:
		if p, ok := v.Addr().Interface().(interface{ setOrigin(string) }); ok {
			p.setOrigin(origin)
			return
		}
		for f, field := range v.Fields() {
			if f.IsExported() {
				markOrigin(field, origin)
			}
		}
	}
}

// decodeWithBase decodes a description's YAML tree into d. If the description names a built-in description in
// its "like" field, it inherits all omitted fields from that one. The set map overrides the default values
// of the description's variables.
func decodeWithBase(body ast.Node, set map[string]string, d *Description) error {
	own, err := declaredVariables(body)
	if err != nil {
		return err
	}
	var like Scalar
	var baseBody ast.Node
	vars := variables{}
	if n := fieldNode(body, "like"); n != nil {
		if err := like.UnmarshalYAML(n); err != nil {
			return err
		}
		if baseBody, vars, err = parseBuiltIn(like); err != nil {
			return err
		}
	}
	defaults := maps.Clone(vars)
	maps.Copy(vars, own)
	if err := vars.override(set); err != nil {
		return err
	}
	if err := d.secrets.resolve(vars); err != nil {
		return err
	}
	d.findCredentials(body, baseBody, vars, own)

	// A run stores the values that its seed has chosen.
	fixed := fixedVariables(body, baseBody)
	for _, name := range d.secrets.variables {
		fixed[name] = "a credential"
	}
	used := usedVariables(body) // decoding replaces them
	if err := decodeTree(body, vars, d); err != nil {
		return err
	}
	if baseBody == nil {
		return d.settleChoices(vars, fixed)
	}
	base, err := decodeKnown(like, baseBody, d.variablesForBase(vars, defaults, used))
	if err != nil {
		return err
	}
	if fieldNode(body, "maintenance") != nil { // even an empty section replaces the base's
		base.Maintenance = nil
	}
	if fieldNode(body, "choices") != nil {
		base.Choices = nil
	}
	if d.Workload != nil && fieldNode(body, "objects") != nil && len(d.Objects) == 0 { // the program is to run alone
		base.Objects = nil
	}
	d.inherit(base)
	return d.settleChoices(vars, fixed)
}

// inherit fills in the fields that d omits with those of the base.
//
// Most top-level fields are inherited whole or not at all. The sections "promise", "times", "clients" and
// "objects" are instead inherited entry by entry. For example, d can set times.hold and still inherit
// times.recover.
//
// These fields are not inherited:
//
//   - "system" and "about". If d omits "system", it is set to d's "like".
//   - The note of the promise, if d sets any part of "promise".
//   - The promises about revisions, watches and compaction, if d has its own registers or a program, which may report
//     other revisions.
//   - The promise about compaction, if d has its own maintenance or a workload program, or does not start the base's
//     processes.
//   - "nodes", "ports", "processes", "ready", "quorum" and "endpoints", if d has roles.
//   - "maintenance", if d has roles or endpoints. Nobody expects a test to compact a running cluster.
//   - Maintenance with an undo, if d has "clients" or "ready". Only the base's rules know the answers while it lasts.
//   - Maintenance with "join", if d does not start the base's processes. Only those know how to join.
//   - "choices", if d does not start the base's processes.
//   - An entry of "maintenance" or "choices" whose name d uses for a fault or a variable.
func (d *Description) inherit(base *Description) {
	if !reflect.ValueOf(d.Promise).IsZero() {
		base.Promise.Note = Scalar{} // the base's note is about the base's promise, which d overrides
	}
	if _, own := d.Objects.Get("register"); own || d.Program != nil {
		base.Promise.Revisions, base.Promise.Watches, base.Promise.Compaction = Scalar{}, Scalar{}, Scalar{}
	}
	base.System, base.About = Scalar{}, Scalar{}
	if len(d.Roles) > 0 {
		base.Nodes, base.Ports, base.Processes, base.Ready, base.Quorum = 0, nil, nil, nil, Flag{}
		base.Endpoints = Endpoints{}
	}
	isOtherCluster := len(d.Roles) > 0 || d.IsRunning()
	hasOwnRules := len(d.Ready) > 0 || !reflect.ValueOf(d.Clients).IsZero()
	hasOtherProcesses := isOtherCluster || len(d.Processes) > 0 || d.Compose != nil
	base.Maintenance = slices.DeleteFunc(base.Maintenance, func(m Entry[Maintenance]) bool {
		if hasOwnRules && m.Value.Undo != nil || hasOtherProcesses && m.Value.Join.text != "" {
			return true
		}
		return isOtherCluster || slices.Contains(d.Faults.Names(), m.Name.text)
	})
	base.Choices = slices.DeleteFunc(base.Choices, func(c Entry[[]Scalar]) bool {
		return hasOtherProcesses || slices.Contains(d.Vars.Names(), c.Name.text)
	})
	if hasOtherProcesses || len(d.Maintenance) > 0 || d.Workload != nil {
		base.Promise.Compaction = Scalar{}
	}
	if base.JoinOrder() != cluster.KeepsRunning && len(d.Maintenance) == 0 && !reflect.ValueOf(d.Logs).IsZero() {
		d.Logs.Allow = slices.Concat(d.Logs.Allow, base.Logs.Allow) // they tell how the base's removed members stop
	}
	fillUnset(&d.Promise, &base.Promise)
	fillUnset(&d.Times, &base.Times)
	fillUnset(&d.Clients, &base.Clients)
	for _, object := range base.Objects {
		if _, own := d.Objects.Get(object.Name.text); !own {
			d.Objects = append(d.Objects, object)
		}
	}
	fillUnset(d, base)
	if d.System.text == "" {
		d.System = d.Like
	}
}

// fillUnset copies defaults from one struct to another. Each exported field of "to" that is zero gets the
// value of the same field of "from".
func fillUnset[T any](to, from *T) {
	source := reflect.ValueOf(from).Elem()
	for f, field := range reflect.ValueOf(to).Elem().Fields() {
		if f.IsExported() && field.IsZero() {
			field.Set(source.FieldByIndex(f.Index))
		}
	}
}
