// Package stepyaml finds the steps in the YAML of a schedule file, and gives errors a position in it. It serves both the
// exact reader in package nemesis and the lenient one in package schedulefile.
package stepyaml

import (
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"senkei/internal/base/schema"
	"senkei/internal/base/yamlread"
)

// StepsMax is the largest number of steps in a schedule.
const StepsMax = 10_000

// BytesMax is the largest size of a schedule file.
const BytesMax = 1 << 20

// ReadText reads a schedule file, and decodes its bytes. An error shows the example, which is a valid step.
func ReadText(r io.Reader, example string) (string, error) {
	text, err := io.ReadAll(io.LimitReader(r, BytesMax+1))
	if err != nil {
		return "", err
	}
	if len(text) > BytesMax {
		return "", fmt.Errorf("it is longer than %d bytes: shorten it", BytesMax)
	}
	text, err = schema.Text(text)
	if err != nil {
		return "", fmt.Errorf("%w: write a list of steps like - %s, or [] for no faults", err, example)
	}
	return string(text), nil
}

var tabIndent = regexp.MustCompile(`(?m)^ *\t`)

// ParseList returns the YAML of each step. The list may stand under a key, such as "steps". An error may show the
// example, which is a valid step.
func ParseList(text, example string) ([]ast.Node, error) {
	file, err := yamlread.Parse(text, scheduleLimits)
	if exceeded, ok := errors.AsType[*yamlread.LimitError](err); ok {
		return nil, explainLimit(exceeded)
	}
	if err != nil && tabIndent.MatchString(text) {
		return nil, fmt.Errorf("%w; indent with spaces, not tabs", WithPosition(err, nil, ""))
	}
	if err != nil {
		return nil, WithPosition(err, nil, "")
	}
	if len(file.Docs) != 1 {
		return nil, fmt.Errorf("it holds %d YAML documents: put all steps into one list", len(file.Docs))
	}
	body, err := unwrapList(file.Docs[0].Body)
	if err != nil {
		return nil, err
	}
	list, ok := body.(*ast.SequenceNode)
	if !ok {
		return nil, fmt.Errorf("it is not a list of steps: write a list of steps like - %s, or [] for no faults",
			example)
	}
	if len(list.Values) > StepsMax {
		return nil, fmt.Errorf("%d steps are more than the %d that a schedule may have", len(list.Values), StepsMax)
	}
	return list.Values, nil
}

// listFields are the fields that may hold the steps, at the top of a file.
var listFields = []string{"steps", "schedule", "faults", "nemesis"}

// RemarkFields are the fields that hold comments, at the top of a file or in a handwritten step.
var RemarkFields = []string{"name", "comment", "description", "note", "label"}

// unwrapList returns the value of a field such as "steps", or else body itself. Only remarks may stand beside that field.
func unwrapList(body ast.Node) (ast.Node, error) {
	top, ok := body.(*ast.MappingNode)
	if !ok {
		return body, nil
	}
	list := slices.IndexFunc(top.Values, func(f *ast.MappingValueNode) bool {
		return slices.Contains(listFields, f.Key.GetToken().Value) && f.Value.Type() == ast.SequenceType
	})
	if list < 0 {
		return body, nil
	}

	for i, f := range top.Values {
		name := f.Key.GetToken().Value
		if i != list && !slices.Contains(RemarkFields, name) {
			err := fmt.Errorf("%.40q cannot stand beside the steps: omit it, and set up the run with flags, such as --time 20s", name)
			return nil, WithPosition(err, f.Key, "")
		}
	}
	return top.Values[list].Value, nil
}

// scheduleLimits are limits that no valid schedule exceeds.
var scheduleLimits = yamlread.Limits{Brackets: 4, Fields: 32, Plain: true}

// explainLimit words a text's excess over scheduleLimits.
func explainLimit(exceeded *yamlread.LimitError) error {
	switch at := exceeded.Token; exceeded.Excess {
	case yamlread.NotPlain:
		return fmt.Errorf("line %d: %q is YAML that schedules do not support: write the step out", at.Position.Line, at.Value)
	case yamlread.TooDeep:
		return fmt.Errorf("line %d: it is nested deeper than a step: begin each step with a dash in the first column",
			at.Position.Line)
	case yamlread.TooManyFields:
		return fmt.Errorf("line %d: no step has more than %d fields: begin each step with a dash",
			at.Position.Line, scheduleLimits.Fields)
	}
	return exceeded
}

// WithPosition prefixes the message of err with a line and a column. It points at the bad field of the step
// n, or else at the step itself. An error from the YAML library keeps its own position.
//
// example is a valid step to show at the end of the message. It may be empty.
func WithPosition(err error, n ast.Node, example string) error {
	text, at := Message(err), fieldOf(n, err.Error())
	if fault, ok := errors.AsType[yaml.Error](err); ok && fault.GetToken() != nil {
		at = fault.GetToken()
	}
	if example != "" {
		text += "; write a step like - " + example
	}
	if at == nil {
		return errors.New(text)
	}
	return fmt.Errorf("line %d, column %d: %s", at.Position.Line, at.Position.Column, text)
}

// Message returns the text of err, without the position and the excerpt that the YAML library adds.
func Message(err error) string {
	if _, mistyped := errors.AsType[*yaml.TypeError](err); mistyped {
		return "a value is of the wrong type"
	}
	if fault, ok := errors.AsType[yaml.Error](err); ok {
		return fault.GetMessage()
	}
	return err.Error()
}

// fieldOf returns the YAML token that an error message should point at. n is the YAML of one step. By
// convention, a message starts with the name of the bad field, as in "every: ...". If n has no field of that
// name, fieldOf returns the token of n itself.
func fieldOf(n ast.Node, text string) *token.Token {
	if n == nil {
		return nil
	}
	word, _, _ := strings.Cut(text, " ")
	if mapping, ok := n.(ast.MapNode); ok {
		for fields := mapping.MapRange(); fields.Next(); {
			if key := fields.Key().GetToken(); key != nil && key.Value == strings.Trim(word, `:"`) {
				return key
			}
		}
	}
	return n.GetToken()
}

// Text returns a decoded YAML scalar as text. It returns "" for null.
func Text(value any) string {
	if number, ok := value.(float64); ok && math.Abs(number-math.Round(number)) < 1e-6 {
		return strconv.FormatFloat(number, 'f', 1, 64) // 2.0 is a factor where 2 is not
	}
	if value == nil {
		return ""
	}
	return fmt.Sprint(value)
}
