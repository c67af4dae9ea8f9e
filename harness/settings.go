package harness

import "reflect"

// Each field of a [Test] names one of four parts in its tag:
//
//   - A "setting" decides what the run does. It reaches replays, shrinking and scenarios without being named there.
//   - The "provenance" says where and when the run was made.
//   - A "derived" field is one that [Run] learns from the system and the schedule, before the cluster starts.
//   - The "outcome" says how the run went; see [outcome].

// Settings returns t without its provenance and its outcome. Another run can be made from the result.
func (t Test) Settings() Test {
	var settings Test
	copyFields(&settings, t, func(f reflect.StructField) bool { return f.Tag.Get("part") == "setting" })
	return settings
}

// WithProvenance returns t with those fields of source that say where, when and by which command the run was made. They
// have no effect on its course.
func (t Test) WithProvenance(source Test) Test {
	copyFields(&t, source, func(f reflect.StructField) bool { return f.Tag.Get("part") == "provenance" })
	return t
}

// copyFields copies the selected fields of the struct src to those fields of *dst that have the same names.
func copyFields(dst, src any, isSelected func(reflect.StructField) bool) {
	for field, value := range reflect.ValueOf(src).Fields() {
		target := reflect.ValueOf(dst).Elem().FieldByName(field.Name)
		if target.IsValid() && isSelected(field) {
			target.Set(value)
		}
	}
}
