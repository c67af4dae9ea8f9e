package declared

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
)

// stream says how to read one streaming HTTP response, such as a watch, and when to stop. The user writes these
// settings as templates (see [Stream]), and this type holds their expanded values for a single request.
type stream struct {
	items     string      // the path of a list in each JSON value
	until     [][2]string // (path, value) pairs that identify the last wanted item
	compacted string      // see Stream.Compacted
	canceled  string      // see Stream.Canceled
	progress  string      // see Stream.Progress
	created   string      // see Stream.Created
}

// isLasting reports whether s, which may be nil, stays open between operations.
func (s *Stream) isLasting() bool { return s != nil && len(s.Until) == 0 }

// fill expands the stream's templates. It returns nil if s is nil.
func (s *Stream) fill(scope any) (*stream, error) {
	if s == nil {
		return nil, nil
	}
	until, err := fillPairs(s.Until, scope)
	return &stream{
		items: s.Items.text, until: until, compacted: s.Compacted.text, canceled: s.Canceled.text,
		progress: s.Progress.text, created: s.Created.text,
	}, err
}

// read collects the items of a streaming response. The response is a sequence of JSON messages, each of which
// holds a list of items. Reading stops once an item matches s.until. Any items that follow it in the same
// message are still included.
func (s *stream) read(from io.Reader) ([]any, error) {
	limited := &io.LimitedReader{R: from, N: maxResponseBytes}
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
func (s *stream) parse(message []byte) (doc any, items []any, err error) {
	doc, ambiguity := parseBody(message)
	if ambiguity != nil {
		return nil, nil, &unclearError{
			why:    fmt.Sprintf("the answer is ambiguous, as %v", ambiguity),
			answer: truncate(string(message)),
		}
	}
	found, _ := lookupPath(doc, s.items)
	items, _ = found.([]any)
	return doc, items, nil
}

// streamResponse returns the response in which rules see the items of a stream.
func streamResponse(items []any) response {
	return response{status: http.StatusOK, text: jsonText(items), doc: items}
}

// isLast reports whether reading should stop at this item. That is the case if, for every (path, value) pair
// in s.until, the item has that value at that path.
func (s *stream) isLast(item any) bool {
	return !slices.ContainsFunc(s.until, func(u [2]string) bool {
		v, ok := lookupPath(item, u[0])
		return !ok || formatValue(v) != u[1]
	})
}
