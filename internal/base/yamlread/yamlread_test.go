package yamlread

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"
)

// lines returns so many lines. In format, %[1]d is the line's index, and %[2]d that of the line before.
func lines(count int, format string) string {
	var text strings.Builder
	for i := range count {
		fmt.Fprintf(&text, format+"%.0[3]s\n", i, i-1, "")
	}
	return text.String()
}

func TestACostlyTextIsRefused(t *testing.T) {
	for name, c := range map[string]struct {
		text   string
		limits Limits
		want   Excess
	}{
		"a long text":           {"a: 12345", Limits{Bytes: 7}, TooLong},
		"brackets":              {"a: " + strings.Repeat("[", 1000), Limits{}, TooDeep},
		"brackets after ends":   {strings.Repeat("]", 1000) + strings.Repeat("[", 1000), Limits{}, TooDeep},
		"dashes":                {strings.Repeat("- ", 1000) + "a", Limits{}, TooDeep},
		"explicit keys":         {strings.Repeat("? ", 1000) + "a", Limits{}, TooDeep},
		"keys on one line":      {strings.Repeat("a: ", 1000), Limits{}, TooDeep},
		"keys in brackets":      {"[" + strings.Repeat("a: ", 1000) + "]", Limits{}, TooDeep},
		"tags":                  {strings.Repeat("!a\n", 1000), Limits{}, TooDeep},
		"fields":                {lines(3000, "a%[1]d: 1"), Limits{}, TooManyFields},
		"fields with lists":     {lines(3000, "a%[1]d:\n- 1"), Limits{}, TooManyFields},
		"fields in braces":      {"{" + lines(2001, "a%[1]d: [1],") + "}", Limits{}, TooManyFields},
		"keys after marks":      {lines(3000, "? a%[1]d"), Limits{}, TooManyFields},
		"marks, then fields":    {"? a\n" + lines(3000, "a%[1]d: 1"), Limits{}, TooManyFields},
		"keys in braces":        {"{a, b, # c\n d}", Limits{Fields: 2}, TooManyFields},
		"an anchor":             {"a: &b 1", Limits{Plain: true}, NotPlain},
		"aliases of aliases":    {"a-1: &a-1 x\n" + lines(30, "a%[1]d: &a%[1]d [*a%[2]d, *a%[2]d]"), Limits{}, TooComplex},
		"one anchor many times": {"- &a x\n" + lines(30, "- &b [*a, *a]\n- &a [*b, *b]"), Limits{}, TooComplex},
		"merges of merges":      {"a-1: &a-1 {}\n" + lines(30, "a%[1]d: &a%[1]d {<<: [*a%[2]d, *a%[2]d]}"), Limits{}, TooComplex},
		"aliases of long text":  {"- &a " + strings.Repeat("x", 10_000) + "\n" + lines(1000, "- *a"), Limits{}, TooComplex},
		"a long key":            {strings.Repeat("k", 50_000) + ": [" + strings.Repeat("1,", 5000) + "]", Limits{}, TooComplex},
		"documents":             {lines(2000, "---\na"), Limits{}, TooComplex},
		"keys without colons":   {lines(40, "- {"+strings.Repeat("a,", 1000)+"}"), Limits{}, TooComplex},
		"omitted values":        {lines(40_000, "-"), Limits{}, TooComplex},
	} {
		exceeded, ok := errors.AsType[*LimitError](Check(c.text, c.limits))
		require.True(t, ok, name)
		require.Equal(t, c.want, exceeded.Excess, name)
	}
}

func TestAnAliasNeedsAnEarlierAnchor(t *testing.T) {
	for _, text := range []string{"&a [*a]", "[*a, &a 1]"} {
		_, err := Parse(text, Limits{})
		require.ErrorContains(t, err, "anchor &a", text)
	}
}

func TestAnAliasMeansTheLatestDefinitionBeforeIt(t *testing.T) {
	file, err := Parse("{a: &x [1], b: *x, c: &x [2], d: &x-1 [3], e: *x, f: *x-1}", Limits{})
	require.NoError(t, err)

	// The library decodes a struct in the order of its fields, and not in that of the text.
	var got struct {
		F, E, D, C, B, A []int
	}
	require.NoError(t, yaml.NodeToValue(file.Docs[0].Body, &got))
	require.Equal(t, [][]int{{1}, {2}, {3}}, [][]int{got.B, got.E, got.F})
}

func TestAnOrdinaryTextIsRead(t *testing.T) {
	for _, text := range []string{
		"", "# nothing", "a:\nb:\n",
		"base: &base {a: 1}\nmore:\n  <<: *base\n  b: !!str 2\n",
		strings.Repeat("k", 500) + ": 1",
		lines(10_000, "- a: 1\n  b:\n  - {c: [1, 2]}"),
		"{" + lines(2000, "a%[1]d: {b: 1, c: 2}, # d") + "}",
		lines(2000, "? a%[1]d\n: 1"),
		"[" + lines(5000, "{a: 1, b: 2}, c: 3,") + "]",
		"a: |\n" + lines(1000, "  - - [[[ *a"),
	} {
		var value any
		require.NoError(t, Unmarshal([]byte(text), &value))
	}
}
