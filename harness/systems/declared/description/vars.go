package description

import (
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// variables maps the names of a description's variables to their values. Variables are substituted while the
// description is read, so they work in every field. A variable's value is always plain text: it is never parsed as YAML
// or as a template.
type variables map[string]string

var (
	variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

	// quotedText matches a string constant of a template.
	quotedText     = `"(?:\\.|[^"\\])*"|` + "`[^`]*`"
	templateAction = regexp.MustCompile(`(?s)\{\{(?:` + quotedText + `|.)*?\}\}`)
	// actionOperand matches the tokens that variables.inline has to examine inside {{ }}:
	//   - a variable, such as .Vars.port, which it replaces;
	//   - a string constant, such as "abc", whose contents it must leave alone;
	//   - any other "." or "$", as in .Key, which shows that the template needs data that is known only later.
	actionOperand = regexp.MustCompile(quotedText + `|\$?\.Vars\b(?:\.\w+)?|[.$]`)
	// bareCondition matches an action that uses a variable directly as a condition, such as {{if .Vars.tls}}.
	bareCondition = regexp.MustCompile(`\bif\s+(?:not\s+)?\$?\.Vars\.(\w+)\s*-?\}\}$`)
)

// declaredVariables returns the defaults in the vars field of a description's tree.
func declaredVariables(body ast.Node) (variables, error) {
	var defaults Ordered[Scalar]
	if n := fieldNode(body, "vars"); n != nil && n.Type() != ast.NullType {
		if err := defaults.UnmarshalYAML(n); err != nil {
			return nil, err
		}
	}
	vars := variables{}
	for _, v := range defaults {
		if !variableName.MatchString(v.Name.text) {
			return nil, v.Name.errorf("%q is not a valid variable name: use letters, digits and _", v.Name)
		}
		if strings.Contains(v.Value.text, ".Vars.") {
			return nil, v.Value.errorf("the default of %s is not a template: write its value", v.Name)
		}
		vars[v.Name.text] = v.Value.text
	}
	return vars, nil
}

// override replaces the values of variables. It returns an error if values names an undeclared variable.
func (vars variables) override(values map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if _, ok := vars[name]; !ok {
			return fmt.Errorf("%s cannot be set: %s", name, vars.choices())
		}
		vars[name] = values[name]
	}
	return nil
}

// choices lists the names of the declared variables, worded for use in an error message.
func (vars variables) choices() string {
	if len(vars) == 0 {
		return "the description has no vars"
	}
	return "the description has the vars " + strings.Join(slices.Sorted(maps.Keys(vars)), ", ")
}

// substitute returns the scalar n with each reference to a variable replaced by the variable's value. t is the Go
// type that n will be decoded into.
func (vars variables) substitute(n ast.Node, t reflect.Type) (ast.Node, error) {
	var w Scalar
	if err := w.UnmarshalYAML(n); err != nil || !strings.Contains(w.text, ".Vars") {
		return n, err
	}
	source, constant, err := vars.inline(w)
	if err != nil || source == w.text {
		return n, err
	}
	mayBeTemplate := t == reflect.TypeFor[Text]() || t.Kind() == reflect.Interface
	if !constant && mayBeTemplate {
		return stringNode(source, n), nil
	}
	if !constant {
		return nil, w.errorf("this field is the same for all nodes and requests, so it can use only .Vars")
	}
	text := Text{Scalar: Scalar{w.position, source}}
	if err := text.parse(); err != nil {
		return nil, err
	}
	value, err := text.fill(nil)
	if err != nil {
		return nil, err
	}
	if mayBeTemplate && strings.Contains(value, "{{") {
		return stringNode(source, n), nil
	}
	if t.Kind() == reflect.Int {
		if _, err := strconv.Atoi(value); err != nil {
			return nil, w.errorf("%s is %q, but this field needs a whole number", w.text, value)
		}
	}
	return stringNode(value, n), nil
}

// inline replaces the variables in the template w with string constants, and returns the new template's
// source. For example, {{.Vars.port}} becomes {{"5432"}}.
//
// constant is false if the new template still refers to data that is known only later, such as .Key. If
// constant is true, the template can be executed right away.
func (vars variables) inline(w Scalar) (source string, constant bool, err error) {
	constant = true
	replaceOperand := func(operand string) string {
		name, isVariable := strings.CutPrefix(strings.TrimPrefix(operand, "$"), ".Vars")
		if !isVariable {
			constant = constant && operand != "." && operand != "$"
			return operand
		}
		value, ok := vars[strings.TrimPrefix(name, ".")]
		if !ok {
			err = w.errorf("%s is no variable: %s", operand, vars.choices())
		}
		return strconv.Quote(value)
	}
	source = templateAction.ReplaceAllStringFunc(w.text, func(action string) string {
		if m := bareCondition.FindStringSubmatch(action); m != nil && (Scalar{text: vars[m[1]]}).isFalse() {
			err = w.errorf(`%s is the text %q, and if takes any text for true: compare it, as in `+
				`{{if eq .Vars.%[1]s "true"}}`, m[1], vars[m[1]])
		}
		return actionOperand.ReplaceAllStringFunc(action, replaceOperand)
	})
	return source, constant, err
}

// stringNode returns a scalar with the given text, at the position of old.
func stringNode(text string, old ast.Node) ast.Node {
	return ast.String(token.DoubleQuote(text, strconv.Quote(text), old.GetToken().Position))
}
