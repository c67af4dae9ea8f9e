// Package assertions reads the assertions that nodes make with the Antithesis SDK.
//
// When a node runs outside the Antithesis platform, the SDK writes its assertions to a local file, one JSON
// object per line. The SDK empties that file whenever the node's process starts. The runner therefore
// copies new assertions to the run directory, both periodically and before each restart. The verdict
// reads only those copies.
//
// A [Tally] takes the same assertions from client programs and workload programs.
package assertions

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"

	"senkei/checker"
	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// OutputVariable is the environment variable that tells the Antithesis SDK which file to write to, when the SDK
// runs outside Antithesis.
const OutputVariable = "ANTITHESIS_SDK_LOCAL_OUTPUT"

// FileBytesMax bounds how much of a file of assertions is read.
const FileBytesMax = 64 << 20

// Assertion is one report that the SDK wrote. The SDK defines the JSON names and the values of Type. If the Hit field
// is false, the report only announces that the assertion exists.
type Assertion struct {
	ID        string `json:"id"`
	Message   string `json:"message"`
	Type      string `json:"assert_type"` // always, sometimes or reachability
	Hit       bool   `json:"hit"`
	MustHit   bool   `json:"must_hit"`
	Condition truth  `json:"condition"`
	Location  struct {
		File string `json:"file"`
		Line int    `json:"begin_line"`
	} `json:"location"`

	// Unreadable is set if the line could not be decoded, so that all other fields are zero.
	Unreadable bool `json:"-"`
}

// truth is a condition. The Python SDK writes it as the caller gave it, so any value can stand for true or false.
type truth bool

// UnmarshalJSON follows Python: null, zero and everything empty are false.
func (t *truth) UnmarshalJSON(text []byte) error {
	var value any
	if err := json.Unmarshal(text, &value); err != nil {
		return err
	}
	switch value := value.(type) {
	case []any:
		*t = len(value) > 0
	case map[string]any:
		*t = len(value) > 0
	case string:
		// Python would call "false" true, but a shell script that has quoted its condition means the opposite.
		if isTrue, err := strconv.ParseBool(value); err == nil && !isTrue {
			return fmt.Errorf("the condition %q is ambiguous", value)
		}
		*t = value != ""
	default:
		*t = value != nil && value != false && value != 0.0
	}
	return nil
}

// stringOrNonFinite matches a JSON string, or one of the bare words that Python writes for a number that is not finite.
var stringOrNonFinite = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|-?Infinity|NaN`)

// quoteNonFinite turns Python's words for numbers that are not finite into JSON strings.
func quoteNonFinite(line []byte) []byte {
	return stringOrNonFinite.ReplaceAllFunc(line, func(match []byte) []byte {
		if match[0] == '"' {
			return match
		}
		return fmt.Appendf(nil, "%q", match)
	})
}

// cgoWarning is the ID of an assertion that the Go SDK, from 0.8 on, reports as failed in every program without cgo.
const cgoWarning = "Go application under test compiled with CGO enabled"

// Parse returns the assertion in a line. It returns false for the SDK's other messages, and for an incomplete line.
// A complete line that mentions an assertion but cannot be decoded gives an unreadable assertion.
func Parse(line []byte) (Assertion, bool) {
	if !bytes.Contains(line, []byte("antithesis_assert")) {
		return Assertion{}, false
	}
	var message struct {
		Assertion *Assertion `json:"antithesis_assert"`
	}
	if !json.Valid(line) {
		line = quoteNonFinite(line)
	}
	if err := json.Unmarshal(line, &message); err != nil {
		return Assertion{Unreadable: true}, bytes.HasSuffix(line, []byte("\n"))
	}
	if message.Assertion == nil || message.Assertion.ID == cgoWarning {
		return Assertion{}, false
	}
	return *message.Assertion, true
}

// HasFailed reports whether the assertion was violated. There are two ways to violate one:
//
//   - The condition of an "always" assertion was false.
//   - An "unreachable" assertion was reached. The SDK writes such an assertion with the Type "reachability", and with
//     MustHit set to false.
func (a Assertion) HasFailed() bool {
	return a.Hit && (a.Type == "always" && !bool(a.Condition) || a.Type == "reachability" && !a.MustHit)
}

// IsSatisfied reports whether the node reached the assertion, and the assertion passed.
func (a Assertion) IsSatisfied() bool {
	return a.Hit && !a.HasFailed() && (bool(a.Condition) || a.Type == "reachability")
}

// messageRunes bounds the length of a quoted message.
const messageRunes = 120

// String returns the message, followed by the place in the source if that is known.
func (a Assertion) String() string {
	text := textfmt.Quote(textfmt.Truncate(a.Message, messageRunes))
	if a.Location.File == "" {
		return text
	}
	return fmt.Sprintf("%s (%s)", text, a.place())
}

// place returns the assertion's file and line, or "" if they are unknown.
func (a Assertion) place() string {
	if a.Location.File == "" {
		return ""
	}
	return fmt.Sprintf("%s:%d", a.Location.File, a.Location.Line)
}

// Failed is the kind of the verdict on a failed assertion.
const Failed checker.Kind = "failed-assertion"

// EachFailed calls do with the message of each assertion that failed on a node, until do returns false. The
// collector has masked its secrets.
func EachFailed(dir rundir.Dir, n history.NodeID, do func(message string) bool) {
	text, _ := os.ReadFile(dir.NodeAssertions(n)) // the verdict reports an unreadable file
	for line := range bytes.Lines(text) {
		if a, ok := Parse(line); ok && a.HasFailed() && !do(a.Message) {
			return
		}
	}
}

// WithoutSecrets masks the secrets in the strings of an assertion's line. It spares the SDK's own words, which decide
// the verdict.
func WithoutSecrets(line []byte, mask func(string) string) []byte {
	return stringOrNonFinite.ReplaceAllFunc(line, func(quoted []byte) []byte {
		var text string
		if json.Unmarshal(quoted, &text) != nil {
			return []byte(mask(string(quoted)))
		}
		if slices.Contains(sdkWords, text) || mask(text) == text {
			return quoted
		}
		masked, _ := json.Marshal(mask(text)) // a string always has an encoding
		return masked
	})
}

// sdkWords lists the names and values by which Parse and HasFailed understand an assertion.
var sdkWords = []string{
	"antithesis_assert", "assert_type", "hit", "must_hit", "condition", "always", "sometimes", "reachability",
}
