package description

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"senkei/internal/base/spelling"
)

// This file prepares the YAML tree of a description for decoding. The code walks the tree side by side with the Go
// types that the tree will be decoded into. The Go types tell it which fields each mapping can have.

// prepareTree prepares the YAML node n for decoding into the Go type t. It substitutes the description's
// variables, and returns the node to use in place of n.
//
// It returns an error if n has a field that t lacks. Other mismatches between n and t are left for the
// decoder to report.
func prepareTree(n ast.Node, t reflect.Type, vars variables) (_ ast.Node, err error) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch n := n.(type) {
	case *ast.StringNode, *ast.LiteralNode:
		return vars.substitute(n, t)
	case *ast.SequenceNode:
		item := reflect.TypeFor[any]()
		if t.Kind() == reflect.Slice && !hasOwnSyntax(t) {
			item = t.Elem()
		} else if t == reflect.TypeFor[Text]() { // alternatives under "where"
			item = t
		}
		for i := range n.Values {
			if n.Values[i], err = prepareTree(n.Values[i], item, vars); err != nil {
				return nil, err
			}
		}
		if item == reflect.TypeFor[Rule]() {
			n.Values, err = expandAlternatives(n.Values)
		}
		return n, err
	}
	if t == reflect.TypeFor[Rule]() {
		expandHeaderPaths(fieldNode(n, "take"))
	}
	for _, row := range rowsOf(n) {
		value, err := typeOfValue(t, row.Key)
		if err != nil {
			return nil, err
		}
		if row.Value, err = prepareTree(row.Value, value, vars); err != nil {
			return nil, err
		}
	}
	return n, nil
}

// expandedRulesMax limits the rules of one request, once their alternatives are expanded.
const expandedRulesMax = 256

// expandAlternatives replaces each rule that has a list under "where", as in where: {status: [A, B]}, with one
// rule for each item.
func expandAlternatives(rules []ast.Node) ([]ast.Node, error) {
	for i := 0; i < len(rules); {
		rule, where := rules[i], fieldNode(rules[i], "where")
		var variants []ast.Node
		for _, row := range rowsOf(where) {
			if list, ok := row.Value.(*ast.SequenceNode); ok && variants == nil {
				for _, item := range list.Values {
					variants = append(variants, withValue(rule, where, withValue(where, list, item)))
				}
			}
		}
		switch {
		case variants == nil:
			i++
		case len(rules)+len(variants) > expandedRulesMax:
			return nil, positionOf(where).errorf("these lists make more than %d rules: use match", expandedRulesMax)
		default:
			rules = slices.Replace(rules, i, i+1, variants...)
		}
	}
	return rules, nil
}

// withValue returns a copy of a mapping in which the value "old" is replaced.
func withValue(mapping, old, replacement ast.Node) ast.Node {
	rows := slices.Clone(rowsOf(mapping))
	for i, row := range rows {
		if row.Value == old {
			rows[i] = ast.MappingValue(row.Start, row.Key, replacement)
		}
	}
	return ast.Mapping(mapping.GetToken(), true, rows...)
}

// expandHeaderPaths rewrites the values in a rule's "take" field. Each mapping {header: NAME} becomes the
// path "header:NAME".
func expandHeaderPaths(take ast.Node) {
	for _, row := range rowsOf(take) {
		header := fieldNode(row.Value, "header")
		if header == nil || len(rowsOf(row.Value)) > 1 {
			continue
		}
		if name, err := scalarText(header); err == nil {
			row.Value = stringNode(headerPrefix+name, header)
		}
	}
}

// rowsOf returns the entries of the mapping n, or nil if n is not a mapping.
func rowsOf(n ast.Node) []*ast.MappingValueNode {
	switch n := n.(type) {
	case *ast.MappingNode:
		return n.Values
	case *ast.MappingValueNode:
		return []*ast.MappingValueNode{n}
	default:
		return nil
	}
}

// fieldNode returns the value of a mapping's named entry, or nil.
func fieldNode(mapping ast.Node, name string) ast.Node {
	for _, row := range rowsOf(mapping) {
		if key, _ := scalarText(row.Key); key == name {
			return row.Value
		}
	}
	return nil
}

// hasOwnSyntax reports whether t has custom decoding, that is, its own UnmarshalYAML method.
func hasOwnSyntax(t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[yaml.NodeUnmarshaler]())
}

// orderedValue reports whether t is an instance of the generic type Ordered[T]. If so, it also returns the type T.
func orderedValue(t reflect.Type) (reflect.Type, bool) {
	if !strings.HasPrefix(t.Name(), "Ordered[") {
		return nil, false
	}
	value, _ := t.Elem().FieldByName("Value")
	return value.Type, true
}

// typeOfValue returns the Go type of the value under key in a YAML mapping. t is the Go type of the whole
// mapping:
//   - If t is an Ordered[T], the result is T.
//   - If t is a struct without custom decoding, the result is the type of the field that key names. It is an
//     error if there is no such field.
//   - Otherwise the type cannot be known, and the result is "any".
func typeOfValue(t reflect.Type, key ast.Node) (reflect.Type, error) {
	if value, ok := orderedValue(t); ok {
		return value, nil
	}
	name, err := scalarText(key)
	if err != nil || t.Kind() != reflect.Struct || hasOwnSyntax(t) {
		return reflect.TypeFor[any](), nil
	}
	fields := yamlFields(t)
	if field, ok := fields[name]; ok {
		return field, nil
	}
	return nil, positionOf(key).errorf("%s", unknownField(name, slices.Sorted(maps.Keys(fields))))
}

// yamlFields returns the types of a struct's fields by their names in YAML.
func yamlFields(t reflect.Type) map[string]reflect.Type {
	fields := map[string]reflect.Type{}
	for f := range t.Fields() {
		switch name, option, _ := strings.Cut(f.Tag.Get("yaml"), ","); {
		case option == "inline":
			maps.Copy(fields, yamlFields(f.Type))
		case name != "":
			fields[name] = f.Type
		}
	}
	return fields
}

// unknownField returns the error message for a field whose name is not allowed. If possible, the message says where the
// field belongs, or which field was probably meant.
func unknownField(name string, allowed []string) string {
	text := fmt.Sprintf("unknown field %q here", name)
	if places := placesOf(name); len(places) > 0 {
		return text + "; it belongs " + strings.Join(places, " or ")
	}
	if meant := spelling.Nearest(name, allowed); meant != "" {
		return fmt.Sprintf("%s; did you mean %s?", text, meant)
	}
	return text + "; choose from " + strings.Join(allowed, ", ")
}

// placesOf returns the places in the YAML file where a field of the given name is allowed, to help a user who
// has put the field elsewhere. Each place is a phrase that completes "it belongs ...", such as "at the top
// level" or "under clients". Only the least deeply nested places are returned.
func placesOf(name string) []string {
	type section struct {
		place string
		t     reflect.Type
	}
	level := []section{{"at the top level", reflect.TypeFor[Description]()}}
	for depth := 0; depth < maxDepth && len(level) > 0; depth++ {
		var places []string
		var next []section
		for _, s := range level {
			fields := yamlFields(s.t)
			if _, ok := fields[name]; ok && !slices.Contains(places, s.place) {
				places = append(places, s.place)
			}
			for _, field := range slices.Sorted(maps.Keys(fields)) {
				if inner, ok := structWithin(fields[field]); ok {
					next = append(next, section{"under " + field, inner})
				}
			}
		}
		if len(places) > 0 {
			return places
		}
		level = next
	}
	return nil
}

// structWithin returns the type inside any pointers, slices and Ordered mappings that wrap t. For example, it
// returns Rule for []Rule. The second result reports whether that type is a struct that YAML decodes field by
// field.
func structWithin(t reflect.Type) (reflect.Type, bool) {
	if value, ok := orderedValue(t); ok {
		return structWithin(value)
	}
	if t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		return structWithin(t.Elem())
	}
	return t, t.Kind() == reflect.Struct && !hasOwnSyntax(t)
}
