package main

import (
	"strings"

	"senkei/history"
	"senkei/internal/run/usage"
)

// initialHelp is the help text of --initial.
const initialHelp = `initial values: a JSON value for every key, such as 0 or '[1,2]', ` +
	`or KEY=VALUE for one, such as x=0; may be repeated (default: empty; a bank's are inferred from its reads)`

// parseInitial parses the arguments of --initial. An argument that is valid JSON as a whole, such as 0 or
// {"x":1}, is the initial value of every key. Any other argument must be KEY=VALUE. The two forms cannot be
// confused, because JSON has no equals sign outside strings.
func parseInitial(texts []string) (initial history.Initial, err error) {
	initial.Keys = map[string]history.Value{}
	every := false
	for _, text := range texts {
		v, notWhole := history.ParseValue([]byte(text))
		if notWhole == nil {
			if every {
				return initial, usage.Errorf("--initial %s: you already gave another value for every key; "+
					"name the key, as in --initial x=%s", text, text)
			}
			initial.Every, every = v, true
			continue
		}
		key, v, named := splitKeyValue(text)
		if !named {
			return initial, invalidJSONError(text)
		}
		if _, twice := initial.Keys[key]; twice {
			return initial, usage.Errorf("--initial %s: you already gave a value for the key %s",
				text, history.ShowKey(key))
		}
		initial.Keys[key] = v
	}
	return initial, nil
}

// invalidJSONError returns the usage error for a malformed value. The usual cause is an unquoted string.
func invalidJSONError(text string) error {
	key, word, named := strings.Cut(text, "=")
	if !named {
		key, word = "", text
	} else {
		key += "="
	}
	if word == "" {
		return usage.Errorf("--initial %s: the value is missing; write one in JSON, such as --initial %s0", text, key)
	}
	return usage.Errorf("--initial %s: %s is not JSON; text needs quotes, as in --initial '%s%s'",
		text, word, key, string(history.Text(word)))
}

// splitKeyValue parses text of the form KEY=VALUE, where VALUE is JSON. The key may itself contain equals
// signs, so the text is split at the first one that is followed by valid JSON. The last result is false if
// there is no such equals sign.
func splitKeyValue(text string) (key string, v history.Value, named bool) {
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
