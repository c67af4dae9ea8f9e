package declared

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"senkei/history"
	"senkei/internal/base/grpc"
)

// This file matches responses against rules, and extracts values from responses. Both use paths. A path such as
// "kvs.0.value" selects a part of the parsed body, "header:ETag" selects a header, and "match.1" selects a capture
// group of the rule's pattern.

// response is a server's response to one request.
type response struct {
	status      int    // HTTP status; 0 for other protocols
	serverError string // the text of an error response; never set for HTTP
	text        string // the whole response
	doc         any    // the parsed response: a JSON value, or rawText
	unsent      bool   // the server refused the connection, so the request was never sent
	ambiguity   error  // non-nil if JSON parsers could disagree about the body; see parseBody
	isUnframed  bool   // only the end of the connection marked the end of an HTTP body

	headers http.Header // HTTP headers, or gRPC metadata
	code    string      // gRPC status; empty for other protocols

	serverName string // the name that a NATS server gave in its greeting; empty for other protocols
}

// rawText is a string that did not come from JSON, such as a Redis bulk string.
type rawText string

// lookupPath returns the value at a dot-separated path in doc, and whether it exists. A "*" element
// applies the rest of the path to every item of a list.
func lookupPath(doc any, path string) (any, bool) {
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
		return lookupPath(next, rest)
	case []any:
		if step == "*" {
			all := []any{}
			for _, item := range d {
				one, ok := lookupPath(item, rest)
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
		return lookupPath(d[i], rest)
	default:
		return nil, false
	}
}

// toValue converts a part of a response to a history value. "as" names the encoding of that part, such as
// "base64" (see Rule.As).
func toValue(v any, as string) (history.Value, error) {
	switch v := v.(type) {
	case nil:
		return history.Absent, nil
	case []any:
		items, err := mapSlice(v, func(item any) (history.Value, error) { return toValue(item, as) })
		if err != nil {
			return history.Absent, err
		}
		return history.List(items...), nil
	case rawText:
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
	return history.ParseValue([]byte(jsonText(v)))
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

// value converts a part of a response to a history value. v is the part that the path r.Value selects.
//
// If the rule has a template in r.Each, that template builds the result. Otherwise v is decoded from the
// encoding that r.As names, such as "base64".
func (r *Rule) value(v any) (history.Value, error) {
	if r.Each.text == "" {
		encoding, _ := r.encoding()
		return toValue(v, encoding)
	}
	all, several := v.([]any)
	if !several || !strings.Contains(r.Value.text, "*") {
		return r.expandEach(v)
	}
	items, err := mapSlice(all, r.expandEach)
	if err != nil {
		return history.Absent, err
	}
	return history.List(items...), nil
}

// expandEach executes the template r.Each with v as its data, and parses the output as a JSON value.
func (r *Rule) expandEach(v any) (history.Value, error) {
	made, err := r.Each.fill(v)
	if err != nil {
		return history.Absent, err
	}
	return history.ParseValue([]byte(made))
}

// matchPrefix is the prefix of paths that refer to a capture group of the rule's Match pattern.
const matchPrefix = "match."

// headerPrefix is the prefix of paths that refer to a response header. It ends in a colon instead of a dot, because
// many JSON responses have a field named header.
const headerPrefix = "header:"

// lookup returns the value at path in the response, and whether it exists.
func (r *Rule) lookup(a response, path string) (any, bool) {
	if name, ok := strings.CutPrefix(path, headerPrefix); ok && a.headers != nil {
		values := a.headers.Values(name)
		return rawText(strings.Join(values, ", ")), len(values) > 0
	}
	if group, ok := strings.CutPrefix(path, matchPrefix); ok && r.Match.Regexp != nil {
		return r.Match.group(a.text, group)
	}
	doc, exists := lookupPath(a.doc, path)
	switch doc.(type) {
	case json.Number, bool: // with "as: string", keep plain text that happens to be valid JSON
		if encoding, _ := r.encoding(); encoding == "string" && path == "." {
			return rawText(a.text), true
		}
	}
	return doc, exists
}

// balancesToMap converts a list of (account, balance) pairs to a map. If v is already a map, or is
// history.Absent, it is returned unchanged.
//
// The list form exists for accounts that are not strings, such as numbers. These cannot be the keys of a JSON
// object.
func balancesToMap(v history.Value) (history.Value, error) {
	if v == history.Absent || v.IsMap() {
		return v, nil
	}
	var entries []history.Entry
	for item := range v.Elements() {
		pair := slices.Collect(item.Elements())
		if len(pair) != 2 {
			return history.Absent, &unclearError{
				why:    "it should list pairs of an account and its balance",
				answer: truncate(string(item)),
			}
		}
		entries = append(entries, history.Entry{Key: pair[0], Value: pair[1]})
	}
	return history.Map(entries...)
}

// matches reports whether the response satisfies all of the rule's conditions.
func (r *Rule) matches(a response, scope any) bool {
	if !r.Status.matchesResponse(a) {
		return false
	}
	// A rule that was written for normal responses must not match an error, such as a Redis or SQL error. So an
	// error matches only if the rule has an error pattern (r.Error) or names a gRPC status. HTTP has no separate
	// error responses, only status codes, so isError is always false for HTTP.
	wantsError, isError := r.Error.Regexp != nil, a.serverError != ""
	namesCode := a.code != "" && len(r.Status) > 0
	if wantsError && !isError || isError && !wantsError && !namesCode {
		return false
	}
	if wantsError && !r.Error.MatchString(a.serverError) {
		return false
	}
	if r.Match.Regexp != nil && !r.Match.matches(a.text) {
		return false
	}
	if asked, ok := scope.(asking); ok && r.Expects.text != "" && (asked.Expect == "") != (r.Expects.text == "nothing") {
		return false
	}
	if r.Has.text != "" && !r.hasPath(a, r.Has.text) {
		return false
	}
	if r.Lacks.text != "" && r.hasPath(a, r.Lacks.text) {
		return false
	}
	return !slices.ContainsFunc(r.Where, func(e Entry[Text]) bool {
		want, err := e.Value.fill(scope)
		found, ok := r.lookup(a, e.Name.text)
		return err != nil || !ok || formatValue(found) != want
	})
}

// hasPath reports whether the response has a value other than null at path. In a gRPC message, a field that holds its
// default value counts as missing.
func (r *Rule) hasPath(a response, path string) bool {
	if a.code == grpc.OK { // its text lacks those fields, and any ambiguity has shown in doc
		a.doc, _ = parseBody([]byte(a.text))
	}
	v, ok := r.lookup(a, path)
	return ok && v != nil
}

// formatValue formats a part of a response as text: a string without quotes, and anything else as JSON.
// Rule.Where compares this text, and Rule.Take captures it.
func formatValue(v any) string {
	if t, ok := v.(rawText); ok {
		return string(t)
	}
	return jsonText(v)
}
