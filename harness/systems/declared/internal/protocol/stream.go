package protocol

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
)

// Stream says how to read one streaming HTTP response, such as a watch, and when to stop. The user writes these
// settings as templates (see description.Stream), and this type holds their expanded values for a single request.
type Stream struct {
	Items     string      // the path of a list in each JSON value
	Until     [][2]string // (path, value) pairs that identify the last wanted item
	Compacted string      // see Stream.Compacted
	Canceled  string      // see Stream.Canceled
	Progress  string      // see Stream.Progress
	Created   string      // see Stream.Created
}

// read collects the items of a streaming response. The response is a sequence of JSON messages, each of which
// holds a list of items. Reading stops once an item matches s.until. Any items that follow it in the same
// message are still included.
func (s *Stream) read(from io.Reader) ([]any, error) {
	limited := &io.LimitedReader{R: from, N: MaxResponseBytes}
	d := json.NewDecoder(limited)
	all := []any{}
	for {
		var message json.RawMessage
		switch err := d.Decode(&message); {
		case err != nil && limited.N == 0:
			return nil, errLongAnswer
		case err != nil:
			return nil, fmt.Errorf("the stream ended after %d items: %w", len(all), err)
		}
		_, items, err := s.parse(message)
		if err != nil {
			return nil, err
		}
		all = append(all, items...)
		if slices.ContainsFunc(items, s.isLast) {
			return all, nil
		}
	}
}

// parse returns one message of the stream as a JSON value, and its items.
func (s *Stream) parse(message []byte) (doc any, items []any, err error) {
	doc, ambiguity := ParseBody(message)
	if ambiguity != nil {
		return nil, nil, &UnclearError{
			Why:     fmt.Sprintf("the answer is ambiguous, as %v", ambiguity),
			Summary: Truncate(string(message)),
		}
	}
	found, _ := LookupPath(doc, s.Items)
	items, _ = found.([]any)
	return doc, items, nil
}

// streamResponse returns the response in which rules see the items of a stream.
func streamResponse(items []any) Response {
	return Response{Status: http.StatusOK, Text: JsonText(items), Doc: items}
}

// isLast reports whether reading should stop at this item. That is the case if, for every (path, value) pair
// in s.until, the item has that value at that path.
func (s *Stream) isLast(item any) bool {
	return !slices.ContainsFunc(s.Until, func(u [2]string) bool {
		v, ok := LookupPath(item, u[0])
		return !ok || FormatValue(v) != u[1]
	})
}
