// Package choices lets a seed vary the settings of a run: the store's own, as its description allows, and the shape of
// the workload. Each choice is recorded in harness.Test.Chosen, as the flag of "senkei run" that makes it.
package choices

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"senkei/harness"
	"senkei/harness/systems/declared"
	"senkei/internal/run/runsetup"
)

// ValueBytesMax is the length of the longest values that a seed draws.
const ValueBytesMax = 4096

// The values that a seed draws from. The first of each list is the default.
var (
	// Most keys live briefly, because a lost write shows only if it was the last of its key.
	opsPerKey  = []int{runsetup.DefaultOpsPerKey, 6, 6, 12, 12, 50}
	readShares = []float64{0, 0, 0, 0.1, 0.1, 0.9}
	valueBytes = []int{0, 0, 0, 0, 0, 100, 700, ValueBytesMax}
)

// DrawWorkload chooses how long a register lives, the share of reads, and the size of values.
func DrawWorkload(rng *rand.Rand, t *harness.Test) {
	choose(rng, t, "--ops-per-key", &t.OpsPerKey, opsPerKey)
	choose(rng, t, "--reads", &t.Reads, readShares)
	choose(rng, t, "--value-bytes", &t.ValueBytes, valueBytes)
}

// WithoutLongValues takes back the size of values that [DrawWorkload] has chosen.
func WithoutLongValues(t harness.Test) harness.Test {
	return Without(t, formatChoice("--value-bytes", t.ValueBytes))
}

// choose draws a value for a setting that has its default.
func choose[T comparable](rng *rand.Rand, t *harness.Test, flag string, setting *T, values []T) {
	value := values[rng.IntN(len(values))]
	if *setting != values[0] || value == values[0] {
		return
	}
	*setting = value
	t.Chosen = append(slices.Clip(t.Chosen), formatChoice(flag, value))
}

func formatChoice(flag string, value any) string { return fmt.Sprint(flag, "=", value) }

// DrawSettings chooses values for those variables of d that have choices, and that t does not set. The default is as
// likely as each choice. d may be nil.
func DrawSettings(rng *rand.Rand, t *harness.Test, d *declared.Description) {
	if d == nil {
		return
	}
	for _, c := range d.Choices {
		prefix := c.Name.String() + "="
		isSet := slices.ContainsFunc(t.Set, func(pair string) bool { return strings.HasPrefix(pair, prefix) })
		if i := rng.IntN(len(c.Value) + 1); i < len(c.Value) && !isSet {
			pair := prefix + c.Value[i].String()
			t.Set = append(slices.Clip(t.Set), pair)
			t.Chosen = append(slices.Clip(t.Chosen), "--set="+pair)
		}
	}
}

// Without returns t with the given elements of t.Chosen moved back to their defaults.
func Without(t harness.Test, chosen ...string) harness.Test {
	for _, choice := range chosen {
		t.Chosen = remove(t.Chosen, choice)
		switch flag, value, _ := strings.Cut(choice, "="); flag {
		case "--ops-per-key":
			t.OpsPerKey = opsPerKey[0]
		case "--reads":
			t.Reads = readShares[0]
		case "--value-bytes":
			t.ValueBytes = valueBytes[0]
		case "--set":
			t.Set = remove(t.Set, value)
		}
	}
	return t
}

func remove(all []string, one string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return s == one })
}
