// The race detector would distort the memory measurements.

//go:build !race

package formats_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history/formats"
	"senkei/internal/dev/testlevel"
)

func TestReadingTakesFewTimesTheMemoryOfTheFile(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	const elements = 1_000_000
	many := func(one string) string { return strings.Repeat(one, elements) }
	var different strings.Builder
	for i := range elements {
		fmt.Fprintf(&different, "%d ", i)
	}
	for name, value := range map[string]string{
		"numbers": "[" + many("1 ") + "]", "texts": "[" + many(`""`) + "]", "keywords": "[" + many(":a ") + "]",
		"with escapes": `["\n" ` + many(`1 `) + "]", "lists": "[" + many("[]") + "]", "lists of lists": "[" + strings.Repeat("["+strings.Repeat("1 ", 1000)+"]", 1000) + "]",
		"a set": "#{" + different.String() + "}", "a map": "{" + different.String() + "}",
	} {
		text := "{:process 0, :type :invoke, :f :read, :value nil}\n{:process 0, :type :ok, :f :read, :value " + value + "}\n"
		before := allocated()
		h, err := formats.All().Read(strings.NewReader(text), formats.Options{Format: "edn"})
		require.NoError(t, err, name)
		require.Len(t, h.Ops, 1)
		require.LessOrEqual(t, (allocated()-before)>>20, uint64(16*len(text)+64<<20)>>20, name)
	}
}
