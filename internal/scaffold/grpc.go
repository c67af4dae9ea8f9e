package scaffold

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// This file drafts the requests of a register from gRPC methods. It goes by the names of methods and fields.
// A wrong guess must be harmless, so no drafted rule says "fail", and an answer with a sign of an error stays
// unknown.

// The patterns match whole names, in lower case and without underscores.
var (
	readMethod    = namePattern(`(client|kv)?(get|read|range|fetch|lookup|query|load)(key|value|item|entry)?`)
	writeMethod   = namePattern(`(client|kv)?(put|set|write|store|upsert|insert|update)(key|value|item|entry|append)?`)
	casMethod     = namePattern(`(client|kv)?(cas|compareands(wap|et))`)
	keyField      = namePattern(`key|k|name|id|path`)
	valueField    = namePattern(`(new)?val(ue)?|v|data|content|new`)
	expectField   = namePattern(`(expect(ed)?|old|prev(ious)?)(val(ue)?)?`)
	currentField  = namePattern(`(current|actual|old|prev(ious)?)(val(ue)?)?|val(ue)?`)
	foundField    = namePattern(`(is|key)?(found|exists?|present)|hasvalue`)
	successField  = namePattern(`ok|success(ful)?|succeeded`)
	swappedField  = namePattern(`swapped`)
	errorField    = namePattern(`err(or)?(msg|message)?`)
	statusField   = namePattern(`status|code|result|err(or)?(code)?`)
	leaderField   = namePattern(`(current)?leader(id|name|addr(ess)?)?`)
	redirectField = namePattern(`(is)?redirect(ed)?(to|addr(ess)?|url|leader)?|(is)?(wrong|not)leader|forwardto`)
	hintField     = namePattern(`(leader)?hint|(current|known)?leader(id|name|addr(ess)?|port|url)?`)
	termField     = namePattern(`(current|raft)?term`)
	okValue       = namePattern(`.*(ok|success|noerror)|none`)
	absentValue   = namePattern(`.*(notfound|nokey|nosuchkey)`)
)

func namePattern(pattern string) func(protoreflect.Name) bool {
	whole := regexp.MustCompile(`^(?:` + pattern + `)$`)
	return func(name protoreflect.Name) bool {
		return whole.MatchString(strings.ToLower(strings.ReplaceAll(string(name), "_", "")))
	}
}

// call is a drafted request for one function.
type call struct {
	Function, Method, Body string
	Rules                  []string
	Guessed                bool // false for a placeholder
}

// grpcDraft is the part of a description that comes from gRPC methods.
type grpcDraft struct {
	Calls  []call
	Leader string   // a guess at the leader section, or ""
	Others []string // the methods that no call uses
}

func draftGRPC(methods []protoreflect.MethodDescriptor) *grpcDraft {
	d := &grpcDraft{}
	for _, f := range []struct {
		name     string
		isNamed  func(protoreflect.Name) bool
		draft    func(protoreflect.MethodDescriptor) (call, bool)
		fallback string // the rule of a placeholder, if the description needs this function
	}{
		{"read", readMethod, draftRead, "{status: OK, is: ok, value: value}"},
		{"write", writeMethod, draftWrite, "{status: OK, is: ok}"},
		{"cas", casMethod, draftCAS, ""},
	} {
		drafted := call{Method: methodName(methods[0]), Body: "{}", Rules: []string{f.fallback}}
		for _, m := range methods {
			if c, ok := f.draft(m); ok && f.isNamed(m.Name()) {
				c.Method, c.Guessed = methodName(m), true
				c.Rules = append(redirectRules(m.Output()), c.Rules...)
				drafted = c
				break
			}
		}
		if drafted.Guessed || f.fallback != "" {
			drafted.Function = f.name
			d.Calls = append(d.Calls, drafted)
		}
	}
	for _, m := range methods {
		if !slices.ContainsFunc(d.Calls, func(c call) bool { return c.Guessed && c.Method == methodName(m) }) {
			d.Others = append(d.Others, fmt.Sprintf("%s (%s) returns (%s)",
				methodName(m), fieldNames(m.Input()), fieldNames(m.Output())))
			d.Leader = cmp.Or(d.Leader, draftLeader(m))
		}
	}
	return d
}

func draftRead(m protoreflect.MethodDescriptor) (call, bool) {
	key, value := findField(m.Input(), keyField, holdsText), findField(m.Output(), valueField, holdsValue)
	if key == nil || value == nil {
		return call{}, false
	}
	c := call{Body: body(key.set(".Key")), Rules: []string{"{status: NOT_FOUND, is: absent}"}}
	if status := findField(m.Output(), statusField, isEnum); status.enumValue(absentValue) != "" {
		c.Rules = append(c.Rules, rule(where(status.path(), status.enumValue(absentValue)), "is: absent"))
	}
	conditions, paths := successConditions(m.Output())
	if found := findField(m.Output(), foundField, isBool); found != nil {
		c.Rules = append(c.Rules, rule(conditions, where(append(paths, found.path(), "false")...), "is: absent"))
		c.Rules = append(c.Rules, rule(conditions, where(paths...), "is: ok", value.result()))
		return c, true
	}
	c.Rules = append(c.Rules, rule(conditions, where(paths...), "has: "+value.path(), "is: ok", value.result()))
	c.Rules = append(c.Rules, rule(conditions, where(paths...), "is: absent"))
	return c, true
}

func draftWrite(m protoreflect.MethodDescriptor) (call, bool) {
	key, value := findField(m.Input(), keyField, holdsText), findField(m.Input(), valueField, holdsValue)
	if key == nil || value == nil {
		return call{}, false
	}
	conditions, paths := successConditions(m.Output())
	return call{
		Body:  body(key.set(".Key"), value.set(".Value")),
		Rules: []string{rule(conditions, where(paths...), "is: ok")},
	}, true
}

// draftCAS needs a field that says "swapped". A mere success may mean only that the request was handled.
func draftCAS(m protoreflect.MethodDescriptor) (call, bool) {
	key, value := findField(m.Input(), keyField, holdsText), findField(m.Input(), valueField, holdsValue)
	expect, swapped := findField(m.Input(), expectField, holdsText), findField(m.Output(), swappedField, isBool)
	if key == nil || value == nil || expect == nil || swapped == nil {
		return call{}, false
	}
	conditions, paths := successConditions(m.Output())
	c := call{
		Body:  body(key.set(".Key"), expect.set(".Expect"), value.set(".Value")),
		Rules: []string{rule(conditions, where(append(paths, swapped.path(), "true")...), "is: ok")},
	}
	if current := findField(m.Output(), currentField, holdsValue); current != nil {
		refused := rule(conditions, where(paths...), "has: "+current.path(), "is: refused", current.result())
		c.Rules = append(c.Rules, refused)
	}
	return c, true
}

func draftLeader(m protoreflect.MethodDescriptor) string {
	leader := findField(m.Output(), leaderField, holdsValue)
	if leader == nil || m.Input().Fields().Len() > 0 {
		return ""
	}
	text := fmt.Sprintf("{grpc: %s, leader: %s", methodName(m), leader.path())
	if term := findField(m.Output(), termField, holdsValue); term != nil {
		text += ", term: " + term.path()
	}
	return text + "}"
}

// redirectRules returns rules that leave the outcome unknown if a reply sends the client to another node. The other
// fields of such a reply have their defaults, which would read as "done" or "not found". A reply that says whether it
// is a success may name the leader in any case, so there only an outright redirect counts.
func redirectRules(reply protoreflect.MessageDescriptor) (rules []string) {
	_, successFlags := successConditions(reply)
	for _, f := range fieldsOf(reply) {
		isHint := hintField(f.Name()) && !isBool(f) && len(successFlags) == 0
		if redirectField(f.Name()) || isHint {
			rules = append(rules, rule("status: OK", "has: "+string(f.Name()), "is: info"))
		}
	}
	return rules
}

// successConditions returns the conditions under which a reply shows no sign of an error. pairs holds paths and
// values for "where".
func successConditions(reply protoreflect.MessageDescriptor) (conditions string, pairs []string) {
	conditions = "status: OK"
	if err := findField(reply, errorField, func(f protoreflect.FieldDescriptor) bool { return !isEnum(f) }); err != nil {
		conditions += ", lacks: " + err.path()
	}
	if success := findField(reply, successField, isBool); success != nil {
		pairs = append(pairs, success.path(), "true")
	}
	if status := findField(reply, statusField, isEnum); status != nil {
		pairs = append(pairs, status.path(), cmp.Or(status.enumValue(okValue), "EDIT"))
	}
	return conditions, slices.Clip(pairs)
}

// field is the way from a message to one of its fields, or to a field of a message in it.
type field []protoreflect.FieldDescriptor

// findField returns a field with a fitting name and type, or nil. It prefers the message's own fields.
func findField(
	m protoreflect.MessageDescriptor, isNamed func(protoreflect.Name) bool, fits func(protoreflect.FieldDescriptor) bool,
) field {
	var nested field
	for _, f := range fieldsOf(m) {
		if isNamed(f.Name()) && fits(f) && f.Cardinality() != protoreflect.Repeated {
			return field{f}
		}
		if f.Message() == nil || f.IsMap() {
			continue
		}
		for _, inner := range fieldsOf(f.Message()) {
			if nested == nil && isNamed(inner.Name()) && fits(inner) && inner.Cardinality() != protoreflect.Repeated {
				nested = field{f, inner}
			}
		}
	}
	return nested
}

func fieldsOf(m protoreflect.MessageDescriptor) []protoreflect.FieldDescriptor {
	all := make([]protoreflect.FieldDescriptor, m.Fields().Len())
	for i := range all {
		all[i] = m.Fields().Get(i)
	}
	return all
}

func isBool(f protoreflect.FieldDescriptor) bool { return f.Kind() == protoreflect.BoolKind }

func isEnum(f protoreflect.FieldDescriptor) bool { return f.Enum() != nil }

func holdsText(f protoreflect.FieldDescriptor) bool {
	return f.Kind() == protoreflect.StringKind || f.Kind() == protoreflect.BytesKind
}

func holdsValue(f protoreflect.FieldDescriptor) bool {
	return f.Message() == nil && !isEnum(f) && !isBool(f)
}

func (f field) last() protoreflect.FieldDescriptor { return f[len(f)-1] }

// path returns the field's path in a reply. Of a list, it takes the first item.
func (f field) path() string {
	var steps []string
	for _, step := range f {
		steps = append(steps, string(step.Name()))
		if step.IsList() {
			steps = append(steps, "0")
		}
	}
	return strings.Join(steps, ".")
}

// result returns the part of a rule that takes the operation's result from the field.
func (f field) result() string {
	switch f.last().Kind() {
	case protoreflect.BytesKind:
		return "value: " + f.path() + ", as: base64"
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Uint32Kind, protoreflect.Fixed32Kind,
		protoreflect.Sfixed32Kind, protoreflect.FloatKind, protoreflect.DoubleKind:
		return "value: " + f.path()
	}
	return "value: " + f.path() + ", as: text" // JSON has 64-bit numbers as strings
}

// enumValue returns the name of the enum's first value that fits, or "". f may be nil.
func (f field) enumValue(fits func(protoreflect.Name) bool) string {
	for i := 0; f != nil && i < f.last().Enum().Values().Len(); i++ {
		if name := f.last().Enum().Values().Get(i).Name(); fits(name) {
			return string(name)
		}
	}
	return ""
}

// assignment gives a field of a request the value of a template.
type assignment struct {
	field
	template string
}

func (f field) set(variable string) assignment {
	if f.last().Kind() == protoreflect.BytesKind {
		return assignment{f, `"{{base64 ` + variable + `}}"`}
	}
	return assignment{f, "{{json " + variable + "}}"} // numbers may be quoted too
}

// body returns the template of a request's JSON.
func body(all ...assignment) string {
	var members []string
	for len(all) > 0 {
		outer, text := all[0].field[0], all[0].template
		var inner []assignment
		all = slices.DeleteFunc(all, func(a assignment) bool {
			if a.field[0] == outer && len(a.field) > 1 {
				inner = append(inner, assignment{a.field[1:], a.template})
			}
			return a.field[0] == outer
		})
		if inner != nil {
			text = body(inner...)
		}
		if outer.IsList() {
			text = "[" + text + "]"
		}
		members = append(members, fmt.Sprintf("%q: %s", outer.Name(), text))
	}
	return "{ " + strings.Join(members, ", ") + " }"
}

// where returns a rule's "where" field for pairs of a path and a value, or "" for none.
func where(pairs ...string) string {
	var entries []string
	for pair := range slices.Chunk(pairs, 2) {
		entries = append(entries, fmt.Sprintf("%s: %q", pair[0], pair[1]))
	}
	if len(entries) == 0 {
		return ""
	}
	return "where: {" + strings.Join(entries, ", ") + "}"
}

func rule(parts ...string) string {
	return "{" + strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), ", ") + "}"
}

func methodName(m protoreflect.MethodDescriptor) string {
	return fmt.Sprintf("%s/%s", m.Parent().FullName(), m.Name())
}

func fieldNames(m protoreflect.MessageDescriptor) string {
	var names []string
	for _, f := range fieldsOf(m) {
		names = append(names, string(f.Name()))
	}
	return strings.Join(names, ", ")
}
