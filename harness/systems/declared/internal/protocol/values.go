package protocol

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"senkei/history"
)

// LookupPath returns the value at a dot-separated path in doc, and whether it exists. A "*" element
// applies the rest of the path to every item of a list.
func LookupPath(doc any, path string) (any, bool) {
	if path == "." || path == "" {
		return doc, true
	}
	step, rest, _ := strings.Cut(path, ".")
	switch d := doc.(type) {
	case map[string]any:
		next, ok := d[step]
		if !ok {
			return nil, false
		}
		return LookupPath(next, rest)
	case []any:
		if step == "*" {
			all := []any{}
			for _, item := range d {
				one, ok := LookupPath(item, rest)
				if !ok {
					return nil, false
				}
				all = append(all, one)
			}
			return all, true
		}
		i, err := strconv.Atoi(step)
		if err != nil || i < 0 || i >= len(d) {
			return nil, false
		}
		return LookupPath(d[i], rest)
	default:
		return nil, false
	}
}

// ToValue converts a part of a response to a history value. "as" names the encoding of that part, such as
// "base64" (see Rule.As).
func ToValue(v any, as string) (history.Value, error) {
	switch v := v.(type) {
	case nil:
		return history.Absent, nil
	case []any:
		var items []history.Value
		for _, item := range v {
			value, err := ToValue(item, as)
			if err != nil {
				return history.Absent, err
			}
			items = append(items, value)
		}
		return history.List(items...), nil
	case RawText:
		if as == "" || as == "json" {
			as = "text"
		}
		return textValue(string(v), as)
	case string:
		if as == "" || as == "json" {
			return history.Text(v), nil
		}
		return textValue(v, as)
	}
	return history.ParseValue([]byte(JsonText(v)))
}

func textValue(s, as string) (history.Value, error) {
	switch as {
	case "string":
		return history.Text(s), nil
	case "base64":
		decoded, err := base64.StdEncoding.DecodeString(s)
		if err != nil {
			return history.Absent, fmt.Errorf("%q is not base64", s)
		}
		return textValue(string(decoded), "text")
	default:
		return history.ParseValue([]byte(s))
	}
}

// FormatValue formats a part of a response as text: a string without quotes, and anything else as JSON.
// Rule.Where compares this text, and Rule.Take captures it.
func FormatValue(v any) string {
	if t, ok := v.(RawText); ok {
		return string(t)
	}
	return JsonText(v)
}

// JsonText returns a string unchanged, and any other value as JSON.
func JsonText(v any) string {
	if s, ok := v.(string); ok {
		return s
	}
	text, err := json.Marshal(v)
	if err != nil {
		return ""
	}
	return string(text)
}
