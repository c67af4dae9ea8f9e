package redact

import (
	"regexp"
	"strings"
)

// This file finds the defaults of variables, as shells, compose files and Spring's configuration write them.

// expansion matches ${NAME:-default}, ${NAME=default} and their like, and also ${name:default}. The default may be
// another expansion. Neither ${NAME:?message} nor ${NAME:0:4} has one.
var expansion = regexp.MustCompile(`^\$\{(?:(\w+):?[-=](?:\$\{\w+:?[-=])*([^{}]*)|([\w.-]+):(\pL[^{}]*))\}`)

// leadingDefault returns the variable with whose expansion text begins, and its default.
func leadingDefault(text string) (variable Setting, ok bool) {
	m := expansion.FindStringSubmatch(text)
	if m == nil {
		return Setting{}, false
	}
	return Setting{m[1] + m[3], strings.Trim(m[2]+m[4], `"'`)}, true
}

// scanDefaults returns the variables to which text gives a default.
func scanDefaults(text string) (found []Setting) {
	for i := range len(text) {
		if !strings.HasPrefix(text[i:], "${") {
			continue
		}
		if variable, ok := leadingDefault(text[i:]); ok {
			found = append(found, variable)
		}
	}
	return found
}
