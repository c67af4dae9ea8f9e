package description

import (
	"reflect"
	"strings"

	"senkei/internal/base/grpc"
	"senkei/internal/base/schema"
)

// Schema returns the JSON schema of descriptions, for editors. It is generated from the struct tags of
// Description. A type with its own UnmarshalYAML method needs a case in customSchema.
func Schema() []byte {
	root := schema.Special(customSchema).Object(reflect.TypeFor[Description]())
	// A description must have either all the required fields, or a "like" field through which it inherits
	// them.
	root["anyOf"] = []any{map[string]any{"required": root["required"]}, map[string]any{"required": []string{"like"}}}
	delete(root, "required")
	return schema.Document("A store under test, as Senkei reads it", root)
}

// anyScalar lists the JSON types that a Scalar accepts.
var anyScalar = []string{"string", "number", "boolean"}

// customSchema returns the schema of a type with custom YAML decoding, or nil for other types.
func customSchema(t reflect.Type) map[string]any {
	switch t {
	case reflect.TypeFor[Scalar](), reflect.TypeFor[Text]():
		return map[string]any{"type": anyScalar}
	case reflect.TypeFor[Rule]():
		return ruleSchema()
	case reflect.TypeFor[int]():
		return map[string]any{"type": []string{"integer", "string"}, "pattern": `\.Vars\.`}
	case reflect.TypeFor[Ordered[int]](): // ports
		port := map[string]any{"type": []string{"integer", "string", "array"}, "pattern": `\.Vars\.|` + portOffsetPattern}
		port["items"] = map[string]any{"type": "integer"}
		return map[string]any{"type": "object", "additionalProperties": port}
	case reflect.TypeFor[Endpoints]():
		return map[string]any{"type": []string{"string", "array", "object"}}
	case reflect.TypeFor[Flag]():
		return map[string]any{"type": []string{"boolean", "string"}, "pattern": `\.Vars\.`}
	case reflect.TypeFor[Pattern]():
		return map[string]any{"type": "string", "format": "regex"}
	case reflect.TypeFor[Duration]():
		return schema.Time()
	case reflect.TypeFor[Statuses]():
		pattern := "^([1-5](xx|[0-9]{2})|" + strings.Join(grpc.Codes, "|") + ")$"
		one := map[string]any{"type": []string{"integer", "string"}, "pattern": pattern}
		return map[string]any{"anyOf": []any{one, map[string]any{"type": "array", "items": one}}}
	}
	if value, ok := orderedValue(t); ok {
		return map[string]any{"type": "object", "additionalProperties": schema.Special(customSchema).Of(value)}
	}
	return nil
}

// ruleSchema returns the schema of a rule. Rules need special handling because each value in a rule's "take"
// field may be either a path or the mapping {header: NAME}. See expandHeaderPaths. A value in "where" may
// be a list.
func ruleSchema() map[string]any {
	rule := schema.Special(customSchema).Object(reflect.TypeFor[Rule]())
	path := map[string]any{"type": anyScalar}
	header := map[string]any{
		"type": "object", "properties": map[string]any{"header": path}, "additionalProperties": false,
	}
	take := rule["properties"].(map[string]any)["take"].(map[string]any)
	take["additionalProperties"] = map[string]any{"anyOf": []any{path, header}}
	where := rule["properties"].(map[string]any)["where"].(map[string]any)
	where["additionalProperties"] = map[string]any{"anyOf": []any{path, map[string]any{"type": "array", "items": path}}}
	return rule
}
