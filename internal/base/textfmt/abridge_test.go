package textfmt

import (
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

func TestAbridgeDropsWholeSentences(t *testing.T) {
	for prose, want := range map[string]string{
		"It fits.": "It fits.",
		"n1 exited at 1.5 s. Then n2 exited as well.":    "n1 exited at 1.5 s.",
		"n1 exited; then n2 exited, and n3 too.":         "n1 exited.",
		`It ended. It logged "a. b; c" and then exited.`: "It ended.",
		"It ended. n1 (see a. b) exited on its own.":     "It ended.",
		"n1 exited: its disk was full of old logs":       "n1 exited",
		"It ended. It had 'n1's log; a' in force.":       "It ended.",
		"Fault 'kill n1: a' struck: no disk was left":    "Fault 'kill n1: a' struck",
		"The fault 'kill n1: n1 crashed' began":          "The fault 'kill n1: n1 …",
		"a text without any place at which to stop":      "a text without any place at …",
	} {
		require.Equal(t, want, Abridge(prose, 30))
	}
}

func TestQuoteEscapesNoPrintableCharacter(t *testing.T) {
	require.Equal(t, `"disk\tfull"`, Quote("disk\tfull"))
	require.Equal(t, `'corrupt: ""'`, Quote(`corrupt: ""`))
}

func TestAbridgeKeepsABoundedPrefix(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	letters := []rune(`aé  .;:?"()\`)
	for range 2000 {
		text := make([]rune, rng.IntN(80))
		for i := range text {
			text[i] = letters[rng.IntN(len(letters))]
		}
		limit := 1 + rng.IntN(60)
		short := Abridge(string(text), limit)
		require.True(t, utf8.ValidString(short))
		require.LessOrEqual(t, utf8.RuneCountInString(short), limit)
		require.True(t, strings.HasPrefix(string(text), strings.TrimRight(short, ".…")), "%q", string(text))
	}
}

func TestTruncateCountsRunesOfEveryWidth(t *testing.T) {
	for _, letter := range []string{"a", "é", "線", "𝄞"} {
		require.Equal(t, strings.Repeat(letter, 5), Truncate(strings.Repeat(letter, 5), 5))
		for _, length := range []int{6, 7, 1000} {
			require.Equal(t, strings.Repeat(letter, 4)+"…", Truncate(strings.Repeat(letter, length), 5))
		}
	}
}
