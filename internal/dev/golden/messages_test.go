package golden

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// section returns the section that Says would compare for the calls in f.
func section(t *testing.T, f func()) string {
	f()
	said := messages[t]
	messages[t] = []message{}
	return formatSection(said)
}

func TestTwoCallsCannotSwapTheirMessages(t *testing.T) {
	say := func(text string) { Says(t, text) }
	for _, texts := range [][2]string{{"a", "b"}, {"b", "a"}} {
		got := section(t, func() {
			say(texts[0])
			say(texts[1])
		})
		require.Equal(t, texts[0]+"\n"+texts[1]+"\n", got)
	}
	Says(t, "first line\nsecond line")
}

func TestALoopMayRangeInAnyOrder(t *testing.T) {
	for _, text := range map[int]string{1: "c", 2: "a", 3: "b", 4: "a"} {
		Says(t, text)
	}
}
