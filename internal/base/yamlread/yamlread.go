// Package yamlread is the only way in which Senkei parses YAML. It refuses a text on which the YAML library would spend
// far more time or memory than the text's length suggests.
package yamlread

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
)

// Limits tightens the default limits for one kind of file. A zero field keeps its default.
type Limits struct {
	Bytes    int  // the length of the text
	Brackets int  // the depth of nested brackets and braces
	Fields   int  // the entries of one mapping
	Plain    bool // refuses anchors, aliases, merge keys, explicit keys and tags
}

// The default limits.
const (
	bytesMax  = 16 << 20
	depthMax  = 32 // of brackets, and separately of indentation
	fieldsMax = 2000
)

func (l Limits) withDefaults() Limits {
	l.Bytes = cmp.Or(l.Bytes, bytesMax)
	l.Brackets = cmp.Or(l.Brackets, depthMax)
	l.Fields = cmp.Or(l.Fields, fieldsMax)
	return l
}

// An Excess says which limit a text exceeds.
type Excess int

// The ways to exceed a limit.
const (
	TooLong       Excess = iota + 1 // Limits.Bytes
	TooDeep                         // Limits.Brackets, or the depth of indentation
	TooManyFields                   // Limits.Fields
	NotPlain                        // Limits.Plain
	TooComplex                      // aliases, long keys or omitted values multiply the work
)

// A LimitError reports a text that exceeds its limits.
type LimitError struct {
	Excess Excess
	Token  *token.Token // where it does so; nil for TooLong
	Advice string       // what is wrong and how to correct it, without the position
}

func (e *LimitError) Error() string {
	if e.Token == nil {
		return e.Advice
	}
	return fmt.Sprintf("line %d: %s", e.Token.Position.Line, e.Advice)
}

func exceeds(excess Excess, at *token.Token, format string, args ...any) error {
	return &LimitError{Excess: excess, Token: at, Advice: fmt.Sprintf(format, args...)}
}

// Parse returns the syntax tree of a text. The error is a *[LimitError] if the text exceeds the limits. Otherwise the
// tree is safe to decode with [yaml.NodeToValue].
func Parse(text string, limits Limits) (*ast.File, error) {
	limits = limits.withDefaults()
	if len(text) > limits.Bytes {
		return nil, exceeds(TooLong, nil, "it is longer than %d bytes: shorten it", limits.Bytes)
	}

	tokens := tokenize(text)
	if err := checkTokens(tokens, limits); err != nil {
		return nil, err
	}
	file, err := parser.Parse(tokens, 0)
	if err != nil {
		return nil, err
	}
	if err := bindAliases(file, len(text)); err != nil {
		return nil, err
	}
	return file, nil
}

// Check returns an error only if text exceeds the limits. It is for a file that another library goes on to parse, and
// whose syntax that library judges.
func Check(text string, limits Limits) error {
	_, err := Parse(text, limits)
	if exceeded, ok := errors.AsType[*LimitError](err); ok {
		return exceeded
	}
	return nil
}

// Unmarshal is [yaml.UnmarshalWithOptions] within the default limits. Unlike [Parse], it keeps the library's reading of
// colons, on which stored checksums depend. It also keeps its reading of repeated anchors, so use it only for text that
// Senkei has written or checked.
func Unmarshal(text []byte, into any, options ...yaml.DecodeOption) error {
	if _, err := Parse(string(text), Limits{}); err != nil {
		return err
	}
	return yaml.UnmarshalWithOptions(text, into, options...)
}
