package history

import (
	"fmt"
	"slices"
	"strings"

	"senkei/history/internal/fields"
	"senkei/internal/base/textfmt"
)

// This file interprets the "f" and "type" fields of the events in a history file. A variant spelling of a
// known function, such as ":READ", is accepted silently. A different word, such as "put", is an error unless
// the user maps it to a known function with --map (Options.Functions). The error message suggests such a
// mapping.

// unknownFuncs lists the function names in a file that are neither supported nor mapped by Options.Functions,
// in order of first appearance. They are collected so that one error message can name them all.
type unknownFuncs []string

// observe records the function name of a client's event, if we do not recognize that name. functions holds the
// names that the user has defined, such as "put" for Write, and those count as recognized.
func (f *unknownFuncs) observe(e *Event, functions map[string]Func) {
	_, mapped := functions[e.F]
	if e.F == "" || mapped || e.isFromHarness() {
		return
	}
	if e.F == "lock" || e.F == "unlock" || normalizeFuncName(e.F) != e.F { // an alias of a known function
		return
	}
	if _, known := signatures[Func(e.F)]; !known && !slices.Contains(*f, e.F) {
		*f = append(*f, e.F)
	}
}

// normalizeFuncName normalizes a variant spelling of a known function, such as "Append" or ":READ". It
// returns any other name unchanged.
func normalizeFuncName(name string) string {
	plain := string(fields.AppendFolded(nil, strings.Trim(name, ": \t.")))
	if _, known := signatures[Func(plain)]; known || plain == "lock" || plain == "unlock" {
		return plain
	}
	return name
}

// resolveFunc returns the Func for a name in a file. It looks the name up in the user's mapping, functions.
// If the name is not there, it only normalizes the spelling.
func resolveFunc(name string, functions map[string]Func) Func {
	if f, mapped := functions[name]; mapped {
		return f
	}
	return Func(normalizeFuncName(name))
}

// EventType normalizes a variant spelling of an event type, such as "INVOKE" or " :ok". It returns
// any other name unchanged.
func EventType(name string) string {
	if isEventType(name) {
		return name
	}
	if plain := strings.ToLower(strings.Trim(name, ": \t.")); isEventType(plain) {
		return plain
	}
	return name
}

// remedy returns advice for an error message. It proposes a --map flag that maps the unknown function names
// to supported ones.
func (f unknownFuncs) remedy() string {
	// The only function that comes near is add, and a mapping would keep the sign of the amount.
	if i := slices.IndexFunc(f, isDecrement); i >= 0 {
		return fmt.Sprintf("no function subtracts, so record %s as add with a negative value", textfmt.Escape(f[i]))
	}

	// A mapping would name one operation with its arguments.
	if slices.ContainsFunc(f, isCollection) {
		return "write the function's name alone; in rows of JSON, name the field that holds it, " +
			"as in --columns function=command.type"
	}

	const limit = 20
	var pairs []string
	guessed := true
	for _, name := range f[:min(len(f), limit)] {
		guess := guessFunc(name)
		guessed = guessed && guess != ""
		if guess == "" {
			guess = "FUNCTION"
		}
		pairs = append(pairs, textfmt.Escape(name)+"="+string(guess))
	}
	flag := "--map " + textfmt.ShellQuote(strings.Join(pairs, ","))
	if guessed {
		return "pass " + flag + " if this is what they mean"
	}
	return fmt.Sprintf("pass %s, with one of %s", flag, listFuncs())
}

// isCollection reports whether the name of a function is the text of an object or a list.
func isCollection(name string) bool {
	return strings.HasPrefix(name, "{") || strings.HasPrefix(name, "[")
}

func isDecrement(name string) bool {
	synonyms := []string{"decrement", "dec", "decr", "decrby", "subtract"}
	return slices.Contains(synonyms, baseName(name))
}

// baseName returns a function's name without its qualifiers and its case, such as "put" for "kv.Put" or "Op::Put".
func baseName(name string) string {
	unqualified := name[strings.LastIndexAny(name, ".:/")+1:]
	return string(fields.AppendFolded(nil, unqualified))
}

// guessFunc returns the function that name probably means, such as Write for "kv.Put", or "" if it has no
// guess.
//
// A guess is used to suggest a --map flag, and to interpret result fields and success flags. It never
// replaces the function of an event: only the user can confirm what a name means.
func guessFunc(name string) Func {
	name = baseName(name)
	if _, known := signatures[Func(name)]; known {
		return Func(name)
	}
	return Func(fields.FunctionForSynonym(name))
}
