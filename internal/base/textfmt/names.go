package textfmt

import (
	"cmp"
	"strings"
)

// Names returns the name of each element.
func Names[T any](all []T, name func(T) string) []string {
	names := make([]string, 0, len(all))
	for _, v := range all {
		names = append(names, name(v))
	}
	return names
}

// JoinNames joins the names of all elements with commas. It returns "none" if there are no elements.
func JoinNames[T any](all []T, name func(T) string) string {
	return cmp.Or(strings.Join(Names(all, name), ", "), "none")
}

// Strings converts items of a string type, such as the names of nodes, to plain strings.
func Strings[S ~string](items []S) []string {
	return Names(items, func(s S) string { return string(s) })
}

// JoinCommas joins all items with commas, as in "n1, n2, n3".
func JoinCommas[S ~string](items []S) string { return strings.Join(Strings(items), ", ") }
