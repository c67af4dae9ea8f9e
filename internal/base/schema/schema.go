// Package schema supports Senkei's YAML file formats. [Read] and [Text] accept the encodings that editors produce.
// [Special.Object] derives a JSON Schema from a Go type, so that editors can complete and validate the files.
package schema

import (
	"encoding/json"
	"reflect"
	"strings"
)

// A Special supplies the schemas of Go types that have a custom YAML syntax, since reflection cannot derive
// those. It returns nil for all other types, whose schemas are then derived by reflection.
type Special func(reflect.Type) map[string]any

// Object returns the schema of a struct type. It uses these field tags:
//
//   - "yaml" gives the field's name.
//   - "doc" gives its description.
//   - "words" lists the allowed values.
//   - "must", if not empty, makes the field required.
func (special Special) Object(t reflect.Type) map[string]any {
	properties, required := map[string]any{}, []string{}
	special.addFields(t, properties, &required)
	schema := map[string]any{"type": "object", "additionalProperties": false, "properties": properties}
	if len(required) > 0 {
		schema["required"] = required
	}
	return schema
}

func (special Special) addFields(t reflect.Type, properties map[string]any, required *[]string) {
	for i := range t.NumField() {
		f := t.Field(i)
		name, inline, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		switch {
		case inline == "inline":
			special.addFields(f.Type, properties, required)
		case name != "":
			p := special.Of(f.Type)
			if doc := f.Tag.Get("doc"); doc != "" {
				p["description"] = doc
			}
			if words := strings.Fields(f.Tag.Get("words")); len(words) > 0 {
				p = map[string]any{"enum": words, "description": f.Tag.Get("doc")}
			}
			properties[name] = p
			if f.Tag.Get("must") != "" {
				*required = append(*required, name)
			}
		}
	}
}

// Of returns the schema of t. The type must be one of the following: int, bool, string, a struct, or a type that the
// Special function handles. Pointers to these types and slices of them are also allowed.
func (special Special) Of(t reflect.Type) map[string]any {
	if schema := special(t); schema != nil {
		return schema
	}
	switch t.Kind() {
	case reflect.Pointer:
		return special.Of(t.Elem())
	case reflect.Int:
		return map[string]any{"type": "integer"}
	case reflect.Bool:
		return map[string]any{"type": "boolean"}
	case reflect.String:
		return map[string]any{"type": "string"}
	case reflect.Slice:
		return map[string]any{"type": "array", "items": special.Of(t.Elem())}
	default:
		return special.Object(t)
	}
}

// Document adds a title and the $schema keyword to schema, and returns it as the content of a JSON file.
func Document(title string, schema map[string]any) []byte {
	schema["$schema"] = "https://json-schema.org/draft/2020-12/schema"
	schema["title"] = title
	text, err := json.MarshalIndent(schema, "", "  ")
	if err != nil {
		panic("schema: it is made of maps and texts: " + err.Error())
	}
	return append(text, '\n')
}

// Time returns the schema of a duration such as 250ms.
func Time() map[string]any {
	return map[string]any{"type": "string", "pattern": `^([0-9.]+(ns|us|ms|s|m|h))+$`}
}
