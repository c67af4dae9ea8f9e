package description

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"senkei/harness/systems/declared/internal/protocol"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/grpc"
)

// This file defines the types of the basic values in a store's YAML file, such as strings, durations and regular
// expressions. Each value keeps its position in the file, so that an error found after decoding can still point
// to a line.

// position is a position in the source file. Lines and columns start at 1.
type position struct {
	line, column int
	origin       string // the built-in description that the text is inherited from; empty for the file itself
}

func positionOf(n ast.Node) position { return tokenPosition(n.GetToken()) }

func tokenPosition(t *token.Token) position {
	if t == nil {
		return position{}
	}
	return position{line: t.Position.Line, column: t.Position.Column}
}

// setOrigin records that p is a position in a built-in description, and not in the user's file. origin is
// the name of that description.
//
// A field that was omitted has the zero position, and setOrigin leaves it unchanged. Other code recognizes an
// omitted field by its zero value, so the field must stay zero.
func (p *position) setOrigin(origin string) {
	if p.line > 0 {
		p.origin = origin
	}
}

// Where names the line for a message, as in "line 7".
func (p position) Where() string {
	if p.origin != "" {
		return fmt.Sprintf("line %d of %s", p.line, cmdline.Senkei("system show", p.origin))
	}
	return fmt.Sprintf("line %d", p.line)
}

// whereInDescription is like where, for a message that is not about the description alone.
func (p position) whereInDescription() string {
	if p.origin != "" {
		return p.Where()
	}
	return p.Where() + " of the description"
}

// positionError is an error with a source position.
type positionError struct {
	position
	text string
}

func (e *positionError) Error() string { return e.text }

func (p position) errorf(format string, args ...any) error {
	return &positionError{p, fmt.Sprintf(format, args...)}
}

// Scalar is a YAML scalar with its source position.
type Scalar struct {
	position
	text string
}

// String returns the text as it was written, or "" if the field is absent.
func (w Scalar) String() string { return w.text }

// UnmarshalYAML accepts any scalar except null.
func (w *Scalar) UnmarshalYAML(n ast.Node) (err error) {
	w.position = positionOf(n)
	w.text, err = scalarText(n)
	return err
}

// scalarText returns a scalar's text as written, so that 0644 and yes are not reinterpreted.
func scalarText(n ast.Node) (string, error) {
	switch n := n.(type) {
	case *ast.StringNode:
		return n.Value, nil
	case *ast.LiteralNode:
		return n.Value.Value, nil
	case *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode:
		return n.GetToken().Value, nil
	default:
		return "", positionOf(n).errorf("expected a string here, not %s: put it in quotes", kindOf(n))
	}
}

func kindOf(n ast.Node) string {
	switch n.Type() {
	case ast.MappingType, ast.MappingValueType:
		return "a mapping"
	case ast.SequenceType:
		return "a list"
	case ast.NullType:
		return "nothing"
	default:
		return "this"
	}
}

// Flag is true, false or absent.
type Flag struct{ Scalar }

// UnmarshalYAML accepts true and false in each of YAML's spellings, such as True and FALSE.
func (f *Flag) UnmarshalYAML(n ast.Node) error {
	if err := f.Scalar.UnmarshalYAML(n); err != nil {
		return err
	}
	if !f.isTrue() && !f.isFalse() {
		return f.errorf("%q is neither true nor false", f.text)
	}
	return nil
}

func (f Flag) isSet() bool { return f.text != "" }

// isTrue and isFalse report whether w spells a boolean of YAML 1.2.
func (w Scalar) isTrue() bool  { return slices.Contains([]string{"true", "True", "TRUE"}, w.text) }
func (w Scalar) isFalse() bool { return slices.Contains([]string{"false", "False", "FALSE"}, w.text) }

// Duration is a positive duration, such as 500ms or 2m.
type Duration struct {
	position
	time.Duration
}

// UnmarshalYAML accepts a positive duration in the syntax of time.ParseDuration.
func (d *Duration) UnmarshalYAML(n ast.Node) error {
	var w Scalar
	if err := w.UnmarshalYAML(n); err != nil {
		return err
	}
	parsed, err := time.ParseDuration(w.text)
	if err != nil || parsed <= 0 {
		return w.errorf("%q is not a time: write one such as 500ms, 3s or 2m", w.text)
	}
	*d = Duration{w.position, parsed}
	return nil
}

// Pattern is a regular expression.
type Pattern struct {
	position
	*regexp.Regexp
}

// UnmarshalYAML accepts the syntax of regexp.Compile.
func (p *Pattern) UnmarshalYAML(n ast.Node) error {
	var w Scalar
	if err := w.UnmarshalYAML(n); err != nil {
		return err
	}
	compiled, err := regexp.Compile(w.text)
	if err != nil {
		return w.errorf("%q is not a regular expression: %v", w.text, err)
	}
	*p = Pattern{w.position, compiled}
	return nil
}

// matches reports whether the pattern matches the answer. It tries the answer both with and without its trailing
// newline, because in Go's regular expressions, $ does not match before a trailing newline.
func (p Pattern) matches(answer string) bool {
	return p.MatchString(answer) || p.MatchString(TrimNewline(answer))
}

// TrimNewline strips one trailing line terminator.
func TrimNewline(answer string) string {
	return strings.TrimSuffix(strings.TrimSuffix(answer, "\n"), "\r")
}

// group matches the pattern against the text "in", and returns the substring that one capture group matched.
// name is the group's name or number.
//
// ok reports whether the pattern has such a group. If the group exists but did not match, "found" is nil.
func (p Pattern) group(in, name string) (found any, ok bool) {
	i, err := strconv.Atoi(name)
	if err != nil {
		i = p.SubexpIndex(name)
	}
	if i < 0 || i > p.NumSubexp() {
		return nil, false
	}
	if !p.MatchString(in) {
		in = TrimNewline(in)
	}
	at := p.FindStringSubmatchIndex(in)
	if at == nil || at[2*i] < 0 {
		return nil, true
	}
	return protocol.RawText(in[at[2*i]:at[2*i+1]]), true
}

// Statuses are the HTTP and gRPC statuses that a rule applies to. An empty list means all.
type Statuses []Status

// Status is one HTTP status, a class such as 2xx, or one gRPC status.
type Status struct {
	position
	low, high int    // range of HTTP statuses; 0 for a gRPC status
	code      string // the name of a gRPC status
}

func (s Statuses) matchesResponse(a protocol.Response) bool {
	if a.Code != "" {
		return len(s) == 0 || s.hasCode(a.Code)
	}
	return s.matches(a.Status)
}

func (s Statuses) hasCode(code string) bool {
	return slices.ContainsFunc(s, func(one Status) bool { return one.code == code })
}

func (s Statuses) matches(status int) bool {
	contains := func(one Status) bool { return one.code == "" && one.low <= status && status <= one.high }
	return len(s) == 0 || slices.ContainsFunc(s, contains)
}

// UnmarshalYAML accepts a status such as 200, a class such as 2xx, a name such as NOT_FOUND, or a list of these.
func (s *Statuses) UnmarshalYAML(n ast.Node) error {
	nodes := []ast.Node{n}
	if list, ok := n.(*ast.SequenceNode); ok {
		nodes = list.Values
	}
	for _, n := range nodes {
		var w Scalar
		if err := w.UnmarshalYAML(n); err != nil {
			return err
		}
		if slices.Contains(grpc.Codes, w.text) {
			*s = append(*s, Status{position: w.position, code: w.text})
			continue
		}
		hundred, isHundred := strings.CutSuffix(w.text, "xx")
		number, err := strconv.Atoi(hundred)
		one := Status{position: w.position, low: number, high: number}
		if isHundred {
			one.low, one.high = 100*number, 100*number+99
		}
		if err != nil || one.low < 100 || one.high > 599 {
			return w.errorf("%q is not a status: write one such as 200 or 2xx for HTTP, or NOT_FOUND for gRPC", w.text)
		}
		*s = append(*s, one)
	}
	return nil
}

// Ordered is a YAML mapping that preserves the order of its entries.
type Ordered[T any] []Entry[T]

// Entry is one key-value pair of an Ordered.
type Entry[T any] struct {
	Name  Scalar
	Value T

	offset  portOffset  // set instead of Value for a port that follows from another
	numbers nodeNumbers // set instead of Value for a port that has a number for each node
}

// UnmarshalYAML accepts a mapping.
func (o *Ordered[T]) UnmarshalYAML(n ast.Node) error {
	if n.Type() != ast.MappingType && n.Type() != ast.MappingValueType {
		return positionOf(n).errorf("expected a mapping of names here, not %s", kindOf(n))
	}
	*o = Ordered[T]{} // non-nil, so that an empty mapping differs from an omitted one
	for _, row := range rowsOf(n) {
		var e Entry[T]
		if err := e.Name.UnmarshalYAML(row.Key); err != nil {
			return err
		}
		if err := e.decodeValue(row.Value); err != nil {
			return err
		}
		*o = append(*o, e)
	}
	return nil
}

func (e *Entry[T]) decodeValue(n ast.Node) error {
	if _, isPort := any(e.Value).(int); isPort { // ports are the only mapping of numbers
		if n.Type() == ast.SequenceType {
			return e.numbers.decode(n)
		}
		return decodePort(n, &e.Value, &e.offset)
	}
	return yaml.NodeToValue(n, &e.Value, yaml.Strict())
}

// Get returns the value for name, and whether it exists.
func (o Ordered[T]) Get(name string) (value T, ok bool) {
	for _, e := range o {
		if e.Name.text == name {
			return e.Value, true
		}
	}
	return value, false
}

// Names returns the keys in their order.
func (o Ordered[T]) Names() []string {
	var names []string
	for _, e := range o {
		names = append(names, e.Name.text)
	}
	return names
}
