package program

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/textfile"
)

// response is a client program's response, parsed as a JSON object. The line field holds the
// beginning of the original text, for quoting in messages.
type response struct {
	fields map[string]any
	line   string
}

func parseResponse(message []byte) (response, error) {
	message = textfile.Decode(message) // some languages begin their output with a byte order mark
	t := response{line: protocol.Truncate(string(message))}
	doc, ambiguity := protocol.ParseBody(message)
	if ambiguity != nil {
		return t, t.unclearf("the answer is ambiguous, as %v", ambiguity)
	}
	fields, ok := doc.(map[string]any)
	if !ok {
		return t, t.unclearf("the answer is not one line with a JSON object")
	}
	t.fields = fields
	return t, nil
}

func (p response) unclearf(format string, args ...any) error {
	return &protocol.UnclearError{Why: fmt.Sprintf(format, args...), Summary: p.line}
}

// output returns the result of an operation that the program has classified as "ok" or "refused".
func (p response) output(in history.Input, is string) (out history.Output, err error) {
	if r, exists := p.fields["revision"]; exists {
		if _, err := fmt.Sscan(protocol.FormatValue(r), &out.Revision); err != nil {
			return out, p.unclearf("its revision is not a whole number")
		}
	}
	if in.F == history.CAS && is == "ok" {
		out.Swapped = true
		return out, nil
	}
	found, exists := p.fields["value"]
	needsValue := in.F.RequiresResult() || is == "refused"
	if !exists && needsValue {
		return out, p.unclearf("it has no value, not even null, but only %s",
			strings.Join(slices.Sorted(maps.Keys(p.fields)), ", "))
	}
	out.Value, err = protocol.ToValue(found, "json")
	if err != nil {
		return out, p.unclearf("its value is invalid, as %v", err)
	}
	return out, nil
}
