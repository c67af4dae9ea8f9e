package harness

import (
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// fillWithNonZero gives v some value other than its zero value.
func fillWithNonZero(v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		v.SetString("x")
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() {
				fillWithNonZero(value)
			}
		}
	default:
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
	}
}

// Test declares its outcome last, from the field Ended on.
func TestSettingsHoldNothingOfARunsOutcome(t *testing.T) {
	var ended Test
	fillWithNonZero(reflect.ValueOf(&ended).Elem())

	isOutcome := false
	for field, value := range reflect.ValueOf(ended.Settings()).Fields() {
		isOutcome = isOutcome || field.Name == "Ended"
		if isOutcome {
			assert.True(t, value.IsZero(), "Settings must clear %s, or else it belongs before Ended", field.Name)
		}
	}
	assert.True(t, isOutcome)
}

func TestSettingsKeepWhatDecidesARun(t *testing.T) {
	settings := Test{Name: "kv", Seed: 7, Skew: 2, ValueBytes: 700, Disk: JournalDisk, Chosen: []string{"--reads=0.9"}}
	ended := settings.WithProvenance(Test{Replay: "senkei run", Commit: "abc"})
	ended.Problems = []string{"n1 exited"}

	assert.Equal(t, settings, ended.Settings())
}

func TestEveryFieldOfATestNamesItsPart(t *testing.T) {
	for field := range reflect.TypeFor[Test]().Fields() {
		assert.Contains(t, []string{"setting", "provenance", "derived", "outcome"}, field.Tag.Get("part"), field.Name)
	}
}

func TestEveryFieldOfAnOutcomeIsStored(t *testing.T) {
	var o outcome
	fillWithNonZero(reflect.ValueOf(&o).Elem())
	o.Began, o.Ended = time.Unix(1, 0), time.Unix(2, 0)

	stored := Test{}.withOutcome(o)
	assert.Equal(t, o, newOutcome(stored))
	assert.Equal(t, Test{Time: o.Time, Nemesis: o.Nemesis, Expect: o.Expect}, stored.Settings())
}
