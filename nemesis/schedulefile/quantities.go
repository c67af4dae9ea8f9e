package schedulefile

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"senkei/harness/cluster"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
	"senkei/nemesis/internal/stepyaml"
)

// This file reads the values of a handwritten step: times, percentages, sizes and words from a list.

var quantityPattern = regexp.MustCompile(`^([+-]?(?:\d{1,9}\.?\d*|\.\d+)) *([A-Za-z%/]*)$`)

// splitUnit splits a text such as "1.5 sec" into its number and its unit.
func splitUnit(text string) (number float64, unit string, ok bool) {
	parts := quantityPattern.FindStringSubmatch(text)
	if parts == nil {
		return 0, "", false
	}
	number, err := strconv.ParseFloat(parts[1], 64)
	return number, parts[2], err == nil
}

var timeUnits = synonyms{
	{"ms", "ms msec millis millisecond milliseconds"}, {"s", "s sec secs second seconds"},
	{"m", "min mins minute minutes"}, {"h", "h hr hour hours"},
}

// readLooseTime reads a time such as "3s" or "2 minutes". A plain number has the unit plainUnit, and is refused if that is
// empty.
func readLooseTime(text, plainUnit string) (time.Duration, error) {
	d, err := nemesis.ParseTime(text)
	number, unit, ok := splitUnit(text)
	if err == nil || !ok {
		return d, err
	}
	if unit == "" && plainUnit == "" {
		return 0, fmt.Errorf("%s has no unit: write %[1]sms or %[1]ss", text)
	}
	unit = timeUnits.find(cmp.Or(strings.ToLower(unit), plainUnit))
	if unit == "" {
		return 0, err
	}
	return nemesis.ParseTime(strconv.FormatFloat(number, 'f', -1, 64) + unit)
}

var rangePattern = regexp.MustCompile(`^(?:(?:random|rand|uniform) *\(?)?(\d.*?) *(?:-|–|~|,|\.{2,3}|to) *(\d.*?)\)?$`)

// splitTimeRange reads a range such as "200ms-900ms", "1..3s", [1s, 3s] or {min: 1s, max: 3s}. For plainUnit, see
// readLooseTime.
func splitTimeRange(value any, plainUnit string) (low, high time.Duration, ok bool) {
	if fields, isMap := value.(yaml.MapSlice); isMap && len(fields) == 2 && fields[0].Key == "min" && fields[1].Key == "max" {
		value = []any{fields[0].Value, fields[1].Value}
	}
	ends := rangePattern.FindStringSubmatch(onlyWord(value))
	if ends == nil {
		return 0, 0, false
	}
	_, unit, _ := splitUnit(ends[2])
	low, err1 := readLooseTime(ends[1], cmp.Or(unit, plainUnit))
	high, err2 := readLooseTime(ends[2], plainUnit)
	return low, high, err1 == nil && err2 == nil
}

// hasTimeUnit reports whether the text is a time with its unit.
func hasTimeUnit(text string) bool {
	_, err := readLooseTime(text, "")
	return err == nil
}

// readPercent reads a share. The field's name, as written, decides whether a number such as 0.2 is a fraction.
func readPercent(text, field string) (int, error) {
	number, unit, ok := splitUnit(text)
	isFraction := slices.Contains([]string{"probability", "prob", "chance", "ratio", "fraction", "rate"}, field)
	switch {
	case unit != "" || number <= 0 || number > 1:
	case number == 1 && field == "rate":
		return 0, fmt.Errorf("%s has two meanings: write 1%% or 100%%", text)
	case isFraction:
		number *= 100
	case number < 1:
		return 0, fmt.Errorf("%s may be a fraction or a percentage: write %.0f%%, or 1%% for the smallest share",
			text, math.Ceil(number*100-1e-9))
	}
	hasOtherUnit := unit != "" && unit != "%"
	if !ok || hasOtherUnit || !isWhole(number) || number < 0 || number > 100 {
		return 0, fmt.Errorf("%.40q is not a whole percentage up to 100: write one such as 10%%", text)
	}
	return int(math.Round(number)), nil
}

func isWhole(number float64) bool { return math.Abs(number-math.Round(number)) < 1e-6 }

// readClockRate reads the speed of a clock, and returns it in percent.
func readClockRate(text, field string) (int, error) {
	number, unit, ok := splitUnit(text)
	isFactor := field == "factor" || strings.Contains(text, ".")
	switch {
	case unit == "x", unit == "" && isFactor:
		number *= 100
	case ok && unit == "" && number > 0 && number <= nemesis.ClockRateMax/100:
		return 0, fmt.Errorf("%s has two meanings: write %[1]sx or %[1]s%%", text)
	case unit != "" && unit != "%":
		ok = false
	}
	if !ok || !isWhole(number) {
		return 0, fmt.Errorf("%.40q is not a speed in whole percent: write one such as 80%% or 1.5x", text)
	}
	return int(math.Round(number)), nil
}

// The units of bandwidth, in kbit/s, and of memory, in MiB.
var (
	bandwidthUnits = map[string]float64{
		"kbit": 1, "Kbit": 1, "Kbps": 1, "kbps": 1, "mbit": 1e3, "Mbit": 1e3, "Mbps": 1e3,
		"gbit": 1e6, "Gbit": 1e6, "Gbps": 1e6, "kB": 8, "KB": 8, "MB": 8e3,
	}
	memoryUnits = map[string]float64{"m": 1, "mb": 1, "mi": 1, "mib": 1, "g": 1024, "gb": 1024, "gi": 1024, "gib": 1024}
)

// readBandwidth returns a bandwidth in kbit/s.
func readBandwidth(text, field string) (int, error) {
	number, unit, ok := splitUnit(text)
	if unit == "mbps" {
		return 0, ambiguousBandwidthError(number, unit)
	}
	factor := bandwidthUnits[cmp.Or(strings.TrimSuffix(unit, "/s"), field)]
	if !ok || factor == 0 || factor == 1 && !isWhole(number) {
		return 0, fmt.Errorf("%.40q is not a whole bandwidth with its unit: write one such as 256kbit or 1MB/s", text)
	}
	return int(math.Round(number * factor)), nil
}

// ambiguousBandwidthError returns the error for a unit such as "mbps".
func ambiguousBandwidthError(number float64, unit string) error {
	bytes := map[string]string{"kbps": "kB/s", "mbps": "MB/s"}[unit]
	return fmt.Errorf("%s counts bytes in tc and Chaos Mesh, and bits elsewhere: write %v%cbit or %[2]v%[4]s",
		unit, number, unit[0], bytes)
}

// readMemory returns an amount of memory in MiB.
func readMemory(text, field string) (int, error) {
	number, unit, ok := splitUnit(text)
	factor := memoryUnits[cmp.Or(strings.ToLower(unit), field)]
	if !ok || factor == 0 || factor == 1 && !isWhole(number) {
		return 0, fmt.Errorf("%.40q is not a whole size with its unit: write one such as 64MiB", text)
	}
	return int(math.Round(number * factor)), nil
}

// readCount reads a positive whole number.
func readCount(text string) (int, error) {
	n, err := strconv.Atoi(cmp.Or(valueWords["count"].find(text), text))
	if err != nil || n < 1 {
		return 0, fmt.Errorf("%.40q is not a count: write a number such as 3", text)
	}
	return n, nil
}

// fieldChoices lists the values of the fields that take a word.
var fieldChoices = map[string][]string{
	"targets":      textfmt.Strings(nemesis.AnySpec),
	"shape":        textfmt.Strings(nemesis.Shapes),
	"direction":    append(textfmt.Strings(nemesis.Directions), "both"),
	"order":        textfmt.Strings(nemesis.RestartOrders),
	"version":      textfmt.Strings(nemesis.RestartVersions),
	"trouble":      textfmt.Strings(nemesis.DiskFaultKinds),
	"part":         textfmt.Strings(nemesis.Parts),
	"distribution": textfmt.Strings(cluster.Distributions),
	"load":         textfmt.Strings(nemesis.Loads),
	"call":         textfmt.Strings(nemesis.DiskCalls),
	"when":         nemesis.CrashSides,
	"addresses":    textfmt.Strings(nemesis.AddressModes),
}

// choiceOf returns the value of a field that a word stands for, or "" if there is none.
func choiceOf(field, word string) string {
	word = normalize(word)
	if slices.Contains(fieldChoices[field], word) {
		return word
	}
	return valueWords[field].find(word)
}

func readChoice(field, word string) (string, error) {
	if choice := choiceOf(field, word); choice != "" {
		return choice, nil
	}
	if field == "direction" {
		return "", fmt.Errorf("%.40q is unclear: write out (packets that the targets send), in or both", word)
	}
	return "", fmt.Errorf("%.40q is unknown; choose one of %s", word, textfmt.JoinCommas(fieldChoices[field]))
}

// checkWholeNumbers refuses a step that has a fraction, which the YAML decoder would silently truncate. A clock's rate
// with a decimal point counts as one, because 2.0 is meant as a factor.
func checkWholeNumbers(n ast.Node) error {
	var fields yaml.MapSlice
	if err := yaml.NodeToValue(n, &fields); err != nil {
		return err
	}
	for _, f := range fields {
		text := stepyaml.Text(f.Value)
		number, err := strconv.ParseFloat(text, 64)
		switch {
		case err != nil, f.Key == "files", f.Key == "point":
		case f.Key == "rate" && strings.Contains(text, "."):
			return fmt.Errorf("rate: it counts whole percent: write %.0f for %s times the true speed", 100*number, text)
		case !isWhole(number):
			return fmt.Errorf("%s: %s is not a whole number: write %.0f", f.Key, text, math.Ceil(number))
		}
	}
	return nil
}
