package record

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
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
		v.SetMapIndex(reflect.Zero(v.Type().Key()), reflect.Zero(v.Type().Elem()))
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

// namesOf returns the JSON names that v has a value for, and that its zero value has none or another for.
func namesOf[T any](t *testing.T, v T) (names []string) {
	decode := func(v T) (fields map[string]any) {
		text, err := json.Marshal(v)
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(text, &fields))
		return fields
	}

	var zero T
	unset := decode(zero)
	for name, value := range decode(v) {
		if !reflect.DeepEqual(value, unset[name]) {
			names = append(names, name)
		}
	}
	return names
}

// fullRecord returns a record in which every field is set.
func fullRecord() (r Record) {
	fillWithNonZero(reflect.ValueOf(&r).Elem())
	r.Started, r.Began, r.Ended = time.Unix(1, 0), time.Unix(2, 0), time.Unix(3, 0)
	return r
}

func TestAReplayGetsEverySettingAndNothingElse(t *testing.T) {
	ended := fullRecord()
	others := slices.Concat(
		namesOf(t, ended.Provenance), []string{"started"}, namesOf(t, ended.Derived), namesOf(t, ended.Outcome),
	)

	replayed := namesOf(t, Record{Test: ended.Settings()})
	require.Subset(t, replayed, []string{"seed", "disk", "chosen", "expect"})
	require.Subset(t, others, []string{"replay", "logs", "problems", "ended"})
	require.ElementsMatch(t, namesOf(t, ended), slices.Concat(replayed, others))
}

func TestSettingsKeepWhatDecidesARun(t *testing.T) {
	settings := Test{Name: "kv", Seed: 7, Skew: 2, ValueBytes: 700, Disk: JournalDisk, Chosen: []string{"--reads=0.9"}}
	source := Test{Started: time.Unix(1, 0), Provenance: Provenance{Replay: "senkei run", Commit: "abc"}}
	ended := Record{Test: settings.WithProvenance(source), Outcome: Outcome{Problems: []string{"n1 exited"}}}

	require.Equal(t, source, Test{}.WithProvenance(ended.Test))
	require.Equal(t, settings, ended.Settings())
}

// Two parts with a field of one name would hide it from Go, or from JSON, without an error.
func TestEveryFieldOfARecordIsStored(t *testing.T) {
	count := 0
	for _, part := range []any{Test{}, Provenance{}, Derived{}, Outcome{}} {
		for field := range reflect.TypeOf(part).Fields() {
			if !field.Anonymous {
				count++
				_, isPromoted := reflect.TypeFor[Record]().FieldByName(field.Name)
				require.True(t, isPromoted, field.Name)
			}
		}
	}
	require.Len(t, namesOf(t, fullRecord()), count)
}
