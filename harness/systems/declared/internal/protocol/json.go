package protocol

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/go-json-experiment/json/jsontext"
)

// decoders holds idle decoders. Their tables cost more to allocate than a typical response does to parse.
var decoders = sync.Pool{New: func() any { return new(jsontext.Decoder) }}

// ParseBody parses a response body as JSON. A body that is not JSON is returned as RawText, without an error.
//
// It returns an error only if the body is ambiguous, meaning that JSON parsers could disagree about its
// content. That is the case if a string is malformed, or if an object has two keys that are equal when case
// is ignored, such as "id" and "ID".
func ParseBody(body []byte) (doc any, ambiguity error) {
	if !json.Valid(body) {
		return RawText(body), nil
	}
	d := decoders.Get().(*jsontext.Decoder)
	defer decoders.Put(d)
	d.Reset(bytes.NewBuffer(body)) // it reads a Buffer in place
	doc, ambiguity = jsonValue(d)
	if ambiguity != nil {
		return RawText(body), ambiguity
	}
	return doc, nil
}

// jsonValue reads the next value from d: a string, json.Number, bool, nil, slice or map.
func jsonValue(d *jsontext.Decoder) (any, error) {
	t, err := d.ReadToken()
	if err != nil {
		return nil, err
	}
	switch t.Kind() {
	case '{':
		return jsonObject(d)
	case '[':
		all := []any{}
		for d.PeekKind() != ']' {
			one, err := jsonValue(d)
			if err != nil {
				return nil, err
			}
			all = append(all, one)
		}
		_, err := d.ReadToken()
		return all, err
	case '"':
		return t.String(), nil
	case '0':
		return json.Number(t.String()), nil
	case 'n':
		return nil, nil
	default:
		return t.Bool(), nil
	}
}

// jsonObject reads the rest of a JSON object, after its opening brace. It rejects two keys that are equal when case is
// ignored.
func jsonObject(d *jsontext.Decoder) (any, error) {
	all, folded := map[string]any{}, map[string]string{}
	for d.PeekKind() != '}' {
		t, err := d.ReadToken()
		if wrong, ok := errors.AsType[*jsontext.SyntacticError](err); ok && wrong.Err == jsontext.ErrDuplicateName {
			return nil, fmt.Errorf("it has %q twice", wrong.JSONPointer.LastToken())
		}
		if err != nil {
			return nil, err
		}
		name := t.String()
		if other, twice := folded[strings.ToLower(name)]; twice {
			return nil, fmt.Errorf("it has both %q and %q", other, name)
		}
		folded[strings.ToLower(name)] = name
		all[name], err = jsonValue(d)
		if err != nil {
			return nil, err
		}
	}
	_, err := d.ReadToken()
	return all, err
}
