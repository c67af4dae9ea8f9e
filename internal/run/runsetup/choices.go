package runsetup

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"senkei/harness"
	"senkei/internal/run/systems"
)

// This file lets a seed vary the settings of a run: the store's own, as its description allows, and the shape of
// the workload. A run records which settings its seed has moved, so that shrinking can move them back.

// Choice is a setting that a seed has moved away from its default.
type Choice struct {
	Flag  string // of "senkei run", without its dashes
	Value string
}

// The flags of the choices. The value of setFlag is NAME=VALUE, for a variable of the store's description.
const (
	opsPerKeyFlag  = "ops-per-key"
	readsFlag      = "reads"
	valueBytesFlag = "value-bytes"
	setFlag        = "set"
)

// String returns the form in which harness.Test.Chosen stores c, such as "--reads=0.9".
func (c Choice) String() string { return "--" + c.Flag + "=" + c.Value }

// ChoicesOf returns the choices of a run. It is the only reader of their stored form.
func ChoicesOf(t harness.Test) []Choice {
	var all []Choice
	for _, stored := range t.Chosen {
		flag, value, _ := strings.Cut(strings.TrimPrefix(stored, "--"), "=")
		all = append(all, Choice{flag, value})
	}
	return all
}

func recordChoice(t *harness.Test, c Choice) { t.Chosen = append(slices.Clip(t.Chosen), c.String()) }

// ValueBytesMax is the length of the longest values that a seed draws.
const ValueBytesMax = 4096

// The values that a seed draws from. The first of each list is the default.
var (
	// Most keys live briefly, because a lost write shows only if it was the last of its key.
	opsPerKey  = []int{DefaultOpsPerKey, 6, 12, 12, 50, 50}
	readShares = []float64{0, 0, 0, 0.1, 0.1, 0.9}
	valueBytes = []int{0, 0, 0, 0, 0, 100, 700, ValueBytesMax}
)

// DrawWorkload chooses how long a register lives, the share of reads, and the size of values.
func DrawWorkload(rng *rand.Rand, t *harness.Test) {
	choose(rng, t, opsPerKeyFlag, &t.OpsPerKey, opsPerKey)
	choose(rng, t, readsFlag, &t.Reads, readShares)
	choose(rng, t, valueBytesFlag, &t.ValueBytes, valueBytes)
}

// WithoutLongValues takes back the size of values that [DrawWorkload] has chosen.
func WithoutLongValues(t harness.Test) harness.Test {
	return WithoutChoices(t, Choice{valueBytesFlag, fmt.Sprint(t.ValueBytes)})
}

// choose draws a value for a setting that has its default.
func choose[T comparable](rng *rand.Rand, t *harness.Test, flag string, setting *T, values []T) {
	// Draw in any case, so that a given setting does not change the seed's other choices.
	value := values[rng.IntN(len(values))]
	if *setting != values[0] || value == values[0] {
		return
	}

	*setting = value
	recordChoice(t, Choice{flag, fmt.Sprint(value)})
}

// DrawSettings chooses values for those variables of sys that have choices, and that t does not set. The default is as
// likely as each choice. It also takes the place of a choice that the store's version lacks.
func DrawSettings(rng *rand.Rand, t *harness.Test, sys systems.System) {
	d := sys.Description
	if d == nil {
		return
	}
	for _, c := range d.Choices {
		// Draw in any case, so that a seed makes the same other choices on every version.
		i := rng.IntN(len(c.Value) + 1)
		if i == len(c.Value) {
			continue
		}

		name, value := c.Name.String(), c.Value[i].String()
		isSet := slices.ContainsFunc(t.Set, func(pair string) bool { return strings.HasPrefix(pair, name+"=") })
		if !isSet && !d.Lacks(name, value, sys.Executables.Versions) {
			RepeatSettings(t, Choice{setFlag, name + "=" + value})
		}
	}
}

// RepeatSettings gives t choices that [DrawSettings] has made for another run.
func RepeatSettings(t *harness.Test, chosen ...Choice) {
	for _, c := range chosen {
		if c.Flag != setFlag {
			panic(fmt.Sprintf("choices: %v is no setting of the store", c))
		}
		t.Set = append(slices.Clip(t.Set), c.Value)
		recordChoice(t, c)
	}
}

// WithoutChoices returns t with the given choices moved back to their defaults.
func WithoutChoices(t harness.Test, chosen ...Choice) harness.Test {
	for _, c := range chosen {
		t.Chosen = remove(t.Chosen, c.String())

		switch c.Flag {
		case opsPerKeyFlag:
			t.OpsPerKey = opsPerKey[0]
		case readsFlag:
			t.Reads = readShares[0]
		case valueBytesFlag:
			t.ValueBytes = valueBytes[0]
		case setFlag:
			t.Set = remove(t.Set, c.Value)
		}
	}
	return t
}

func remove(all []string, one string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return s == one })
}
