package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"senkei/checker/specs"
	"senkei/history"
)

// initialHelp says how --initial is written.
const initialHelp = `what objects begin with: a value in JSON for every key, such as 0 or '[1,2]', or KEY=VALUE for one, such as x=0; may be repeated (default: empty, and a bank as its reads tell)`

// initialOf reads the values of --initial. What is JSON as a whole is for every key, an object too; so
// a key and its value are told apart by the equals sign that no JSON has there.
func initialOf(texts []string) (initial history.Initial, err error) {
	initial.Keys = map[string]history.Value{}
	every := false
	for _, text := range texts {
		v, notWhole := history.ParseValue([]byte(text))
		if notWhole == nil {
			if every {
				return initial, usagef("--initial %s: you already gave another value for every key; name the key, as in --initial x=%s", text, text)
			}
			initial.Every, every = v, true
			continue
		}
		key, v, named := keyAndValue(text)
		if !named {
			return initial, notJSON(text)
		}
		if _, twice := initial.Keys[key]; twice {
			return initial, usagef("--initial %s: you already gave a value for the key %s", text, history.ShowKey(key))
		}
		initial.Keys[key] = v
	}
	return initial, nil
}

// notJSON says how to write what is no value, which most often is a text without its quotes.
func notJSON(text string) error {
	key, word, named := strings.Cut(text, "=")
	if !named {
		key, word = "", text
	} else {
		key += "="
	}
	if word == "" {
		return usagef("--initial %s: the value is missing; write one in JSON, such as --initial %s0", text, key)
	}
	return usagef("--initial %s: %s is not JSON; text needs quotes, as in --initial '%s%s'", text, word, key, string(history.Text(word)))
}

// keyAndValue divides KEY=VALUE at the first equals sign after which there is a value.
func keyAndValue(text string) (key string, v history.Value, named bool) {
	for at, c := range text {
		if c != '=' {
			continue
		}
		if v, err := history.ParseValue([]byte(text[at+1:])); err == nil {
			key = text[:at]
			if name, err := history.ParseValue([]byte(key)); err == nil {
				key = history.KeyOf(name)
			}
			return key, v, true
		}
	}
	return "", history.Absent, false
}

// partsNamed has the models of one object whose parts have names of their own, and what these are.
var partsNamed = map[string]string{"store": "key", "bank": "account"}

// begun returns the specification of objects that begin as initial says.
func begun(m specs.Spec, initial history.Initial) (specs.Spec, error) {
	m, err := m.Beginning(initial)
	if err != nil {
		return m, usagef("--initial %w", err)
	}
	return m, nil
}

// resolved matches the keys that initial names to the history's keys. If operations have no key, the names are
// the keys of a store or the accounts of a bank.
func resolved(m specs.Spec, initial history.Initial, keys []string) (history.Initial, error) {
	if part, hasParts := partsNamed[m.ID]; hasParts && slices.Equal(keys, []string{""}) {
		return together(initial, part)
	}
	matched := history.Initial{Every: initial.Every, Keys: map[string]history.Value{}}
	for _, key := range slices.Sorted(maps.Keys(initial.Keys)) {
		v := initial.Keys[key]
		if text := history.KeyOf(history.Text(key)); !slices.Contains(keys, key) && slices.Contains(keys, text) {
			key = text // 7 on a command line may be the text "7"
		}
		if !slices.Contains(keys, key) {
			return initial, usagef("--initial %s=%s: the history has no key %s; %s", key, v, history.ShowKey(key), known(keys))
		}
		matched.Keys[key] = v
	}
	return matched, nil
}

// together makes one object of what the parts of an object begin with.
func together(initial history.Initial, part string) (history.Initial, error) {
	if initial.Every != history.Absent {
		return initial, usagef("--initial: give each %[1]s its own value, as in --initial a=1 --initial b=2, or one value for all", part)
	}
	var all []history.Entry
	for key, v := range initial.Keys {
		all = append(all, history.Entry{Key: history.KeyValue(key), Value: v})
	}
	object, err := history.Map(all...)
	return history.Initial{Every: object}, err
}

// known names some keys of a history.
func known(keys []string) string {
	const most = 5
	switch {
	case slices.Equal(keys, []string{""}):
		return "its operations have no key, so omit it"
	case len(keys) > most:
		return fmt.Sprintf("it has %s and %d more", list(keys[:most], history.ShowKey), len(keys)-most)
	default:
		return "it has " + list(keys, history.ShowKey)
	}
}
