package nemesis

import (
	"maps"
	"reflect"

	"senkei/internal/base/schema"
)

// Schema returns a JSON schema for schedule files that use the fault kinds in t. Editors can use it to check
// such files. It also accepts any step whose fault is one of the synonyms.
func (t Table) Schema(synonyms []string) []byte {
	of := schema.Special(customSchema)
	steps := []any{of.Object(reflect.TypeFor[expectationStep]())}
	for _, k := range t {
		step := of.Object(reflect.TypeFor[faultStep[emptyFault]]())
		fields := step["properties"].(map[string]any)
		maps.Copy(fields, of.Object(reflect.TypeOf(k.zero))["properties"].(map[string]any))
		for _, p := range k.Parameters {
			if field, known := fields[p.Name].(map[string]any); known {
				field["description"] = p.Meaning + ": " + p.Range
			}
		}
		fields["fault"] = map[string]any{"const": k.Name(), "description": k.Summary}
		fields["until"] = schema.Time()
		step["required"] = []string{"fault"}
		steps = append(steps, step)
	}
	// The schema knows only Senkei's own fields, so it leaves a step with another word for its fault unchecked.
	steps = append(steps, map[string]any{
		"type": "object", "required": []string{"fault"},
		"properties": map[string]any{"fault": map[string]any{"enum": synonyms}},
	})
	return schema.Document("A schedule of faults, as Senkei reads it", map[string]any{
		"type": "array", "items": map[string]any{"anyOf": steps},
	})
}

// emptyFault is a fault without fields. Schema uses it to obtain the fields that all steps share.
type emptyFault struct{ Fault }

// customSchema returns the JSON schema of a type with a custom YAML form, or nil for other types.
func customSchema(t reflect.Type) map[string]any {
	text := map[string]any{"type": "string"}
	switch t {
	case reflect.TypeFor[Duration]():
		return map[string]any{"type": "string", "pattern": `^-?([0-9.]+(ns|us|ms|s|m|h))+$`}
	case reflect.TypeFor[Targets]():
		return map[string]any{"anyOf": []any{text, map[string]any{"type": "array", "items": text}}}
	case reflect.TypeFor[Load]():
		return map[string]any{"enum": Loads}
	case reflect.TypeFor[Link]():
		return map[string]any{"type": "string", "pattern": "^[^>]+>[^>]+$"}
	case reflect.TypeFor[Events]():
		event := map[string]any{
			"anyOf": []any{
				map[string]any{"enum": events}, schema.Time(),
				map[string]any{"type": "string", "pattern": stepEventPattern.String()},
				map[string]any{
					"type": "object", "additionalProperties": false, "required": []string{"log"},
					"properties": map[string]any{
						"log": map[string]any{"type": "string", "description": "a regular expression for a line that a node logs"},
					},
				},
				map[string]any{
					"type": "object", "additionalProperties": false, "required": []string{"function"},
					"properties": map[string]any{
						"function": map[string]any{"type": "string", "description": "a function of a simulated Go program"},
						"count": map[string]any{
							"type": []string{"integer", "string"}, "minimum": 1, "maximum": OperationsMax, "pattern": `^\d+-\d+$`,
							"description": "the operation in the function to wait for, or a range such as 1-20",
						},
					},
				},
			},
		}
		return map[string]any{"anyOf": []any{event, map[string]any{"type": "array", "items": event}}}
	case reflect.TypeFor[Expectations]():
		fields := map[string]any{}
		for _, o := range observables {
			field := schema.Time()
			if o.Is != nil {
				field = map[string]any{"enum": o.Is}
			}
			if o.Observable == ExpectAvailable {
				field = map[string]any{"type": "boolean"}
			}
			field["description"] = o.Meaning
			fields[string(o.Observable)] = field
		}
		return map[string]any{"type": "object", "additionalProperties": false, "properties": fields}
	}
	return nil
}
