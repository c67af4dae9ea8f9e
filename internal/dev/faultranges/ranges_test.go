package faultranges

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/nemesis"
)

// parameterRange is the range of one numeric parameter of a fault.
type parameterRange struct {
	kind, parameter        string
	below, min, max, above string // below and above lie just outside
	otherFields            string // that the step needs
}

var ranges = []parameterRange{
	{"clock", "jump", "-24h1ms", "-24h", "24h", "24h1ms", ""},
	{"clock", "strobe", "999us", "1ms", "1m0s", "1m1ms", "jump: 100ms"},
	{"clock", "rate", "0", "1", "1000", "1001", ""},
	{"disk", "delay", "-1ms", "1ms", "1m0s", "1m1ms", "trouble: slow"},
	{"disk", "percent", "-1", "1", "100", "101", "trouble: failing"},
	{"disk", "percent", "-1", "1", "100", "101", "trouble: unsyncable"},
	{"traffic", "delay", "-1ms", "0s", "1m0s", "1m1ms", "kbps: 1000"},
	{"traffic", "jitter", "-1ms", "0s", "1m0s", "1m1ms", "delay: 20ms"},
	{"traffic", "loss", "-1", "0", "100", "101", "delay: 20ms"},
	{"traffic", "duplicate", "-1", "0", "100", "101", "delay: 400ms"},
	{"traffic", "reorder", "-1", "0", "100", "101", "delay: 20ms"},
	{"traffic", "corrupt", "-1", "0", "100", "101", "delay: 20ms"},
	{"traffic", "kbps", "7", "8", "10000000", "10000001", "delay: 20ms"},
	{"delay", "delay", "999us", "1ms", "1m0s", "1m1ms", ""},
	{"delay", "jitter", "-1ms", "0s", "1m0s", "1m1ms", "delay: 1ms"},
	{"delay", "jitter", "-1ms", "0s", "1m0s", "1m1ms", "delay: 1m0s"},
	{"loss", "percent", "0", "1", "100", "101", ""},
	{"duplicate", "percent", "0", "1", "100", "101", ""},
	{"reorder", "percent", "0", "1", "100", "101", ""},
	{"corrupt", "percent", "0", "1", "100", "101", ""},
	{"bandwidth", "kbps", "7", "8", "10000000", "10000001", ""},
	{"cpu", "percent", "0", "1", "90", "91", ""},
	{"memory", "mib", "5", "6", "1000000", "1000001", ""},
	{"flap", "period", "19ms", "20ms", "2s", "2001ms", ""},
	{"crash", "count", "-1", "1", "1000000", "1000001", "down: 1ms"},
	{"crash", "down", "-1ms", "1ms", "8s", "8001ms", ""},
	{"stall", "one-in", "1", "2", "10000", "10001", ""},
}

// kindsWithoutRanges are tried with their examples.
var kindsWithoutRanges = []string{
	"kill", "pause", "partition", "member", "transfer", "power", "replace", "terminate", "restart", "reset", "clients",
}

// step returns a step of a schedule in which the parameter has the given value.
func (r parameterRange) step(value string) string {
	duration := "2s"
	if r.parameter == "jump" {
		duration = "0s"
	}

	fields := strings.TrimSuffix(fmt.Sprintf("%s: %s, %s", r.parameter, value, r.otherFields), ", ")
	return fmt.Sprintf("{at: 3s, for: %s, fault: %s, targets: leader, %s}", duration, r.kind, fields)
}

// withExample returns k with the step as its only example.
func withExample(k nemesis.Kind, step string) nemesis.Kind {
	k.Example, k.More = step, nil
	return k
}

// extremes returns a kind for each fault to try. Its only example is that fault.
func extremes() (all nemesis.Table) {
	for _, k := range nemesis.Kinds() {
		if slices.Contains(kindsWithoutRanges, k.Name()) {
			all = append(all, withExample(k, k.Example))
		}
		for _, r := range ranges {
			if r.kind == k.Name() {
				all = append(all, withExample(k, r.step(r.min)), withExample(k, r.step(r.max)))
			}
		}
	}
	return all
}

// documentedRange matches "1 to 100" and "up to 8s".
var documentedRange = regexp.MustCompile(`(up|-?\d\w*) to (\d\w*)`)

func TestTheTableHasEveryDocumentedRange(t *testing.T) {
	for _, k := range nemesis.Kinds() {
		require.Contains(t, extremes().Names(), k.Name(), "add the kind to ranges or to kindsWithoutRanges")

		for _, p := range k.Parameters {
			ends := documentedRange.FindStringSubmatch(p.Range)
			if ends == nil {
				continue
			}

			isListed := slices.ContainsFunc(ranges, func(r parameterRange) bool {
				hasEnds := (ends[1] == "up" || ends[1] == r.min) && ends[2] == r.max
				return r.kind == k.Name() && r.parameter == p.Name && hasEnds
			})
			require.True(t, isListed, "ranges lacks the %s of %s: %s", p.Name, k.Name(), p.Range)
		}
	}
}

func TestOnlyValuesWithinARangeAreAccepted(t *testing.T) {
	for _, r := range ranges {
		k, err := nemesis.Kinds().Named(r.kind)
		require.NoError(t, err)

		for value, isWithin := range map[string]bool{r.below: false, r.min: true, r.max: true, r.above: false} {
			_, err := withExample(k, r.step(value)).Steps()
			require.Equal(t, isWithin, err == nil, "%s: %v", r.step(value), err)
		}
	}
}
