package description

import (
	"encoding/base64"
	"encoding/json"
	"net/url"
	"strconv"
	"strings"
	"text/template"

	"github.com/goccy/go-yaml/ast"

	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Text is a field of a description that is a template, in the syntax of package text/template. To fill a Text means to
// execute the template.
type Text struct {
	Scalar
	template *template.Template // nil if the text has no template actions
}

// templateFuncs holds the functions that are available in every template. Users' descriptions call them by name, and
// docs/reference/descriptions.md lists them, so they must not be renamed.
var templateFuncs = template.FuncMap{
	"quote":  strconv.Quote,
	"json":   func(s string) string { return string(history.Text(s)) },
	"base64": func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) },
	"shell":  textfmt.ShellQuote,
	"path":   url.PathEscape,
	"paths":  escapeSegments,
	"query":  url.QueryEscape,
	"join":   func(separator string, all []string) string { return strings.Join(all, separator) },

	// The remaining functions compute a new value from one that the client has read. If a store has no
	// increment or append operation, users can build one from a read, one of these functions and a write.
	"unbase64": func(s string) (string, error) {
		text, err := base64.StdEncoding.DecodeString(s)
		return string(text), err
	},
	"sum":    sum,
	"append": appendJSON,
}

// escapeSegments escapes a text for the path of a URL, and keeps its slashes. It also escapes the plus sign, which
// some servers read as a space.
func escapeSegments(s string) string {
	return strings.NewReplacer("%2F", "/", "+", "%2B").Replace(url.PathEscape(s))
}

// sum adds two integers, which may be numbers or decimal strings. An empty string counts as 0.
func sum(a, b any) (string, error) {
	total := int64(0)
	for _, s := range []string{protocol.JsonText(a), protocol.JsonText(b)} {
		if s == "" {
			continue
		}
		n, err := strconv.ParseInt(s, 10, 64)
		if err != nil {
			return "", err
		}
		total += n
	}
	return strconv.FormatInt(total, 10), nil
}

// appendJSON appends element to a JSON array. An empty string counts as the empty array.
func appendJSON(list, element string) (string, error) {
	var all []json.RawMessage
	if list != "" {
		if err := json.Unmarshal([]byte(list), &all); err != nil {
			return "", err
		}
	}
	longer, err := json.Marshal(append(all, json.RawMessage(element)))
	return string(longer), err
}

// UnmarshalYAML accepts a scalar and parses it as a template.
func (t *Text) UnmarshalYAML(n ast.Node) error {
	if err := t.Scalar.UnmarshalYAML(n); err != nil {
		return err
	}
	return t.parse()
}

func (t *Text) parse() error {
	if !strings.Contains(t.text, "{{") {
		return nil
	}
	parsed, err := template.New("").Option("missingkey=error").Funcs(templateFuncs).Parse(t.text)
	if err != nil {
		return t.errorf("the template cannot be read: %s", templateErrorText(err))
	}
	t.template = parsed
	return nil
}

// templateErrorText returns the text of a template error without the leading "template: :". That prefix would name the
// template, but the templates of a description have no names.
func templateErrorText(err error) string {
	_, text, found := strings.Cut(err.Error(), `template: :`)
	if !found {
		return err.Error()
	}
	return text
}

// fill executes the template with data.
func (t Text) fill(data any) (string, error) {
	if t.template == nil {
		return t.text, nil
	}
	var b strings.Builder
	if err := t.template.Execute(&b, data); err != nil {
		return "", t.errorf("the template cannot be filled in: %s", templateErrorText(err))
	}
	return b.String(), nil
}

// fillAll executes each of the templates with the given data.
func fillAll(texts []Text, data any) ([]string, error) {
	return mapSlice(texts, func(t Text) (string, error) { return t.fill(data) })
}

// fillPairs executes each value of the mapping as a template with the given data. It returns {name, result}
// pairs.
func fillPairs(mapping Ordered[Text], data any) ([][2]string, error) {
	return mapSlice(mapping, func(e Entry[Text]) ([2]string, error) {
		text, err := e.Value.fill(data)
		return [2]string{e.Name.text, text}, err
	})
}

// fillEnv executes the value of each environment variable as a template with the given data. It returns the
// variables in the form NAME=value.
func fillEnv(env Ordered[Text], data any) ([]string, error) {
	return mapSlice(env, func(e Entry[Text]) (string, error) {
		text, err := e.Value.fill(data)
		return e.Name.text + "=" + text, err
	})
}

// mapSlice converts each element of a slice with the given function. It stops at the first error.
func mapSlice[T, U any](all []T, to func(T) (U, error)) (converted []U, err error) {
	for _, one := range all {
		u, err := to(one)
		if err != nil {
			return nil, err
		}
		converted = append(converted, u)
	}
	return converted, nil
}
