package description

import (
	"reflect"
	"regexp"
	"slices"

	"github.com/goccy/go-yaml/ast"
)

// This file refuses a template in a field that takes its text literally. A condition with such a template would never fit,
// and a correct store would get the blame.

// proseFields may mention a template, because they are text for people, or the values of variables.
var proseFields = []string{"about", "note", "vars", "choices"}

// dataUse matches a template action that uses data, such as {{.Key}} or {{if .Expect}}. Nested JSON and the repetitions of a
// regular expression have braces too, but no such operand.
var dataUse = regexp.MustCompile(`\{\{(?:[^{}]*[\s(|$-])?\.[A-Za-z][^{}]*\}\}`)

// rejectStrayTemplates returns an error if the YAML node n, which will be decoded into the Go type t, has a template where
// none is filled in. field is the name of the field that holds n. Variables are left to [variables.substitute].
func rejectStrayTemplates(n ast.Node, t reflect.Type, field string) error {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice && !hasOwnSyntax(t) {
		t = t.Elem()
	}
	if list, isList := n.(*ast.SequenceNode); isList {
		for _, item := range list.Values {
			if err := rejectStrayTemplates(item, t, field); err != nil {
				return err
			}
		}
		return nil
	}

	isLiteral := t == scalarType || t == reflect.TypeFor[Pattern]()
	if text, err := scalarText(n); err == nil && isLiteral && !variableUse.MatchString(text) {
		return rejectTemplate(n, field)
	}

	_, hasFreeNames := orderedValue(t)
	for _, row := range rowsOf(n) {
		valueType, err := typeOfValue(t, row.Key)
		name, _ := scalarText(row.Key)
		if err != nil || !hasFreeNames && slices.Contains(proseFields, name) { // prepareTree reports the error
			continue
		}

		if hasFreeNames {
			name = field
			hasTemplateNames := field == "headers" && valueType == reflect.TypeFor[Text]()
			if err := rejectTemplate(row.Key, "a name under "+field); err != nil && !hasTemplateNames {
				return err
			}
		}
		if err := rejectStrayTemplates(row.Value, valueType, name); err != nil {
			return err
		}
	}
	return nil
}

// rejectTemplate returns an error if the scalar n is a template. place says where it stands.
func rejectTemplate(n ast.Node, place string) error {
	text, _ := scalarText(n)
	if !dataUse.MatchString(text) {
		return nil
	}

	advice := "write the text itself, or use {{.Vars.NAME}} in a value"
	if place == "match" || place == "error" {
		advice = "compare with a template under where, as in where: {match.1: \"{{.Expect}}\"}. " +
			"For a cas that expects no value, write expects: nothing"
	}
	return positionOf(n).errorf("%s is not a template, so this would be taken literally: %s", place, advice)
}
