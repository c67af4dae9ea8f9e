// The race detector cannot observe code in a browser, so race builds skip the browser driver.

//go:build !race

package modelreport

import (
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"

	"senkei/checker/blackbox"
	"senkei/internal/base/output"
	"senkei/internal/dev/browsertest"
)

// register has a partition for every 100 operations. The input of a put is its value, and that of a get is nil.
var register = blackbox.Model{Model: porcupine.Model{
	Partition: func(ops []porcupine.Operation) [][]porcupine.Operation { return slices.Collect(slices.Chunk(ops, 100)) },
	Init:      func() any { return 0 },
	Step: func(state, input, output any) (bool, any) {
		if input == nil {
			return output == state, state
		}
		return true, input
	},
	DescribeOperation: func(input, output any) string {
		if input == nil {
			return fmt.Sprintf("get </script><i>%v</i>", output)
		}
		return fmt.Sprintf("put %v", input)
	},
	DescribeState: func(state any) string { return fmt.Sprintf(`<b>x</b> = %v<img src="http://127.0.0.1/">`, state) },
}}

// epoch is too large for a number in JavaScript.
const epoch = 1_800_000_000_000_000_000

func open(t *testing.T, browser context.Context, r Report) *browsertest.Tab {
	path := filepath.Join(t.ArtifactDir(), "report.html")
	require.NoError(t, output.WriteFile(path, r.WriteHTML))
	return browsertest.Open(t, browser, path, "#rows tr")
}

// cells returns the texts of the first row that the selector matches.
func cells(tab *browsertest.Tab, selector string) []string {
	return browsertest.Eval[[]string](tab, fmt.Sprintf("[...document.querySelector(%q).cells].map(c => c.textContent)", selector))
}

func TestThePageShowsEachPartitionWithTimesStatesAndAnnotations(t *testing.T) {
	browser := browsertest.Start(t)
	var ops []porcupine.Operation
	for i := range 200 {
		ops = append(ops, porcupine.Operation{Input: i + 1, Call: epoch + int64(10*i), Return: epoch + int64(10*i+1)})
	}
	ops[180].Input, ops[180].Output = nil, 3
	ops[199].Return = math.MaxInt64
	notes := []porcupine.Annotation{{Tag: "n1", Start: epoch + 1, End: epoch + 1795, Description: "cut off", Details: "from n2"}}
	result := blackbox.MustCheck(register, ops, 0, blackbox.Options{Explain: true})
	tab := open(t, browser, Report{Model: &register, Result: result, Annotations: notes})

	require.Equal(t, []string{"✕", "client 0", "get </script><i>3</i>", "1800000000000001800", "1800000000000001801", "", "refused"},
		cells(tab, ".culprit"))
	require.Equal(t, []string{"", "n1", "cut off", "1800000000000000001", "1800000000000001795", "", "from n2"},
		cells(tab, ".annotation"))
	require.Equal(t, "∞", cells(tab, "#rows tr:last-child")[4])
	require.Equal(t, "x = 173", cells(tab, ".ordered")[6])
	require.Zero(t, browsertest.Eval[int](tab, "document.querySelectorAll('main b, main i, main img').length"))

	browsertest.Eval[bool](tab, "(byId('partition').selectedIndex = 0, byId('partition').dispatchEvent(new Event('change')))")
	require.Equal(t, "put 1", cells(tab, ".ordered")[2])
	browsertest.Eval[bool](tab, "byId('later').dispatchEvent(new Event('click'))")
	require.Equal(t, "put 31", cells(tab, ".ordered")[2])
	browsertest.Eval[bool](tab,
		"(byId('find').value = '0770', byId('find').dispatchEvent(new KeyboardEvent('keydown', {key: 'Enter'})))")
	require.Equal(t, "put 78", cells(tab, ".found")[2])

	tab = open(t, browser, Report{Model: &blackbox.Model{}, Annotations: notes})
	require.Equal(t, "cut off", cells(tab, ".annotation")[2])
}
