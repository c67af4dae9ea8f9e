package description

import (
	"encoding/json"
	"slices"
	"strings"

	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/grpc"
)

// This file matches responses against rules, and extracts values from responses. Both use paths. A path such as
// "kvs.0.value" selects a part of the parsed body, "header:ETag" selects a header, and "match.1" selects a capture
// group of the rule's pattern.

// value converts a part of a response to a history value. v is the part that the path r.Value selects.
//
// If the rule has a template in r.Each, that template builds the result. Otherwise v is decoded from the
// encoding that r.As names, such as "base64".
func (r *Rule) value(v any) (history.Value, error) {
	if r.Each.text == "" {
		encoding, _ := r.encoding()
		return protocol.ToValue(v, encoding)
	}
	all, several := v.([]any)
	if !several || !strings.Contains(r.Value.text, "*") {
		return r.ExpandEach(v)
	}
	items, err := mapSlice(all, r.ExpandEach)
	if err != nil {
		return history.Absent, err
	}
	return history.List(items...), nil
}

// ExpandEach executes the template r.Each with v as its data, and parses the output as a JSON value.
func (r *Rule) ExpandEach(v any) (history.Value, error) {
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

// Lookup returns the value at path in the response, and whether it exists.
func (r *Rule) Lookup(a protocol.Response, path string) (any, bool) {
	if name, ok := strings.CutPrefix(path, headerPrefix); ok && a.Headers != nil {
		values := a.Headers.Values(name)
		return protocol.RawText(strings.Join(values, ", ")), len(values) > 0
	}
	if group, ok := strings.CutPrefix(path, matchPrefix); ok && r.Match.Regexp != nil {
		return r.Match.group(a.Text, group)
	}
	doc, exists := protocol.LookupPath(a.Doc, path)
	switch doc.(type) {
	case json.Number, bool: // with "as: string", keep plain text that happens to be valid JSON
		if encoding, _ := r.encoding(); encoding == "string" && path == "." {
			return protocol.RawText(a.Text), true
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
			return history.Absent, &protocol.UnclearError{
				Why:     "it should list pairs of an account and its balance",
				Summary: protocol.Truncate(string(item)),
			}
		}
		entries = append(entries, history.Entry{Key: pair[0], Value: pair[1]})
	}
	return history.Map(entries...)
}

// Matches reports whether the response satisfies all of the rule's conditions.
func (r *Rule) Matches(a protocol.Response, scope any) bool {
	if !r.Status.matchesResponse(a) {
		return false
	}
	// A rule that was written for normal responses must not match an error, such as a Redis or SQL error. So an
	// error matches only if the rule has an error pattern (r.Error) or names a gRPC status. HTTP has no separate
	// error responses, only status codes, so isError is always false for HTTP.
	wantsError, isError := r.Error.Regexp != nil, a.ServerError != ""
	namesCode := a.Code != "" && len(r.Status) > 0
	if wantsError && !isError || isError && !wantsError && !namesCode {
		return false
	}
	if wantsError && !r.Error.MatchString(a.ServerError) {
		return false
	}
	if r.Match.Regexp != nil && !r.Match.matches(a.Text) {
		return false
	}
	if asked, ok := scope.(RequestData); ok && r.Expects.text != "" && (asked.Expect == "") != (r.Expects.text == "nothing") {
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
		found, ok := r.Lookup(a, e.Name.text)
		return err != nil || !ok || protocol.FormatValue(found) != want
	})
}

// hasPath reports whether the response has a value other than null at path. In a gRPC message, a field that holds its
// default value counts as missing.
func (r *Rule) hasPath(a protocol.Response, path string) bool {
	if a.Code == grpc.OK { // its text lacks those fields, and any ambiguity has shown in doc
		a.Doc, _ = protocol.ParseBody([]byte(a.Text))
	}
	v, ok := r.Lookup(a, path)
	return ok && v != nil
}

// FirstMatch returns the first of the rules that fits the answer, or nil.
func FirstMatch(rules []Rule, a protocol.Response, scope RequestData) *Rule {
	for i := range rules {
		if rules[i].Matches(a, scope) {
			return &rules[i]
		}
	}
	return nil
}
