package description

import (
	"reflect"
	"slices"
	"strings"
)

// checkFields returns an error if a required field is missing or an enumerated field has an unknown value.
// The struct tag "must" marks a required field, and the tag "words" lists a field's allowed values. The JSON
// schema is built from the same tags.
func (d *Description) checkFields() error {
	return checkTags(reflect.ValueOf(*d), "", position{line: 1, column: 1})
}

var scalarType = reflect.TypeFor[Scalar]()

// checkTags validates v, and all values inside it, against their struct tags. The tag "must" marks a required
// field, and the tag "words" lists a field's allowed values.
//
// The other arguments are used only in the error for a missing field. "within" is the name of the field that
// encloses v. near is the source position to report if v has no position of its own.
func checkTags(v reflect.Value, within string, near position) error {
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			return nil
		}
		return checkTags(v.Elem(), within, near)
	case reflect.Slice:
		for i := range v.Len() {
			if err := checkTags(v.Index(i), within, near); err != nil {
				return err
			}
		}
		return nil
	case reflect.Struct:
		if name := v.FieldByName("Name"); name.IsValid() && strings.HasPrefix(v.Type().Name(), "Entry[") {
			word := name.Interface().(Scalar)
			return checkTags(v.FieldByName("Value"), word.text, word.position)
		}
		return checkStructTags(v, within, near)
	default:
		return nil
	}
}

func checkStructTags(v reflect.Value, within string, near position) error {
	if v.Type() == scalarType || v.Type().PkgPath() != scalarType.PkgPath() {
		return nil
	}
	if v.IsZero() && v.Type() != reflect.TypeFor[Promise]() {
		return nil
	}
	near = firstPosition(v, near)
	for i := range v.NumField() {
		f := v.Type().Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		if f.Tag.Get("yaml") == "" {
			continue
		}
		field := v.Field(i)
		isEmptyList := field.Kind() == reflect.Slice && field.Len() == 0
		if f.Tag.Get("must") != "" && (field.IsZero() || isEmptyList) {
			return near.errorf("%s is missing: it is %s", strings.TrimPrefix(within+"."+name, "."), f.Tag.Get("doc"))
		}
		if w, ok := v.Field(i).Interface().(Scalar); ok {
			words := strings.Fields(f.Tag.Get("words"))
			word := w.text
			if w.isTrue() || w.isFalse() {
				word = strings.ToLower(word)
			}
			if len(words) > 0 && word != "" && !slices.Contains(words, word) {
				return w.errorf("%s: unknown word %q; choose one of %s", name, w.text, strings.Join(words, ", "))
			}
		}
		if err := checkTags(v.Field(i), name, near); err != nil {
			return err
		}
	}
	return nil
}

// firstPosition returns the source position of the first field of v that has one. If no field has a position,
// it returns the fallback, otherwise.
func firstPosition(v reflect.Value, otherwise position) position {
	for i := range v.NumField() {
		if !v.Type().Field(i).IsExported() {
			continue
		}
		f := v.Field(i)
		if f.Kind() == reflect.Slice && f.Len() > 0 && strings.HasPrefix(f.Index(0).Type().Name(), "Entry[") {
			f = f.Index(0).FieldByName("Name")
		}
		switch w := f.Interface().(type) {
		case Scalar:
			if w.line > 0 {
				return w.position
			}
		case Text:
			if w.line > 0 {
				return w.position
			}
		}
	}
	return otherwise
}
