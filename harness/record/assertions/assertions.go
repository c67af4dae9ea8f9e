// Package assertions collects and checks the assertions that nodes make with the Antithesis SDK.
//
// When a node runs outside the Antithesis platform, the SDK writes its assertions to a local file, one JSON
// object per line. The SDK empties that file whenever the node's process starts. A [Collector] therefore
// copies new assertions to the run directory, both periodically and before each restart. The [Check] function
// reads only those copies.
//
// A [Tally] takes the same assertions from client programs and workload programs.
package assertions

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strconv"

	"senkei/checker"
	"senkei/harness/record/rundir"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// OutputVariable is the environment variable that tells the Antithesis SDK which file to write to, when the SDK
// runs outside Antithesis.
const OutputVariable = "ANTITHESIS_SDK_LOCAL_OUTPUT"

// assertion is one report that the SDK wrote. The SDK defines the JSON names and the values of Type. If the Hit field
// is false, the report only announces that the assertion exists.
type assertion struct {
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

	unreadable bool // the line could not be decoded, so all other fields are zero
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

// parse returns the assertion in a line. It returns false for the SDK's other messages, and for an incomplete line.
// A complete line that mentions an assertion but cannot be decoded gives an unreadable assertion.
func parse(line []byte) (assertion, bool) {
	if !bytes.Contains(line, []byte("antithesis_assert")) {
		return assertion{}, false
	}
	var message struct {
		Assertion *assertion `json:"antithesis_assert"`
	}
	if !json.Valid(line) {
		line = quoteNonFinite(line)
	}
	if err := json.Unmarshal(line, &message); err != nil {
		return assertion{unreadable: true}, bytes.HasSuffix(line, []byte("\n"))
	}
	if message.Assertion == nil || message.Assertion.ID == cgoWarning {
		return assertion{}, false
	}
	return *message.Assertion, true
}

// failed reports whether the assertion was violated. There are two ways to violate one:
//
//   - The condition of an "always" assertion was false.
//   - An "unreachable" assertion was reached. The SDK writes such an assertion with the Type "reachability", and with
//     MustHit set to false.
func (a assertion) failed() bool {
	return a.Hit && (a.Type == "always" && !bool(a.Condition) || a.Type == "reachability" && !a.MustHit)
}

// satisfied reports whether the node reached the assertion, and the assertion passed.
func (a assertion) satisfied() bool {
	return a.Hit && !a.failed() && (bool(a.Condition) || a.Type == "reachability")
}

// messageRunes bounds the length of a quoted message.
const messageRunes = 120

// String returns the message, followed by the place in the source if that is known.
func (a assertion) String() string {
	text := textfmt.Quote(textfmt.Truncate(a.Message, messageRunes))
	if a.Location.File == "" {
		return text
	}
	return fmt.Sprintf("%s (%s)", text, a.place())
}

// place returns the assertion's file and line, or "" if they are unknown.
func (a assertion) place() string {
	if a.Location.File == "" {
		return ""
	}
	return fmt.Sprintf("%s:%d", a.Location.File, a.Location.Line)
}

// Failed is the kind of the verdict on a failed assertion.
const Failed checker.Kind = "failed-assertion"

// Check returns the verdict on the assertions that were collected from the nodes. The verdict is Invalid if
// an assertion failed, and Unknown if one is unreadable or no node ever wrote an assertion file.
//
// A "sometimes" assertion that never held is not a failure, because a short run may never reach it. The
// verdict's Reason says how many assertions never held.
func Check(dir rundir.Dir, nodes []history.NodeID) checker.Verdict {
	satisfied := map[string]bool{} // whether each reached or required assertion ever held, by ID
	hadFile := false
	var unreadableOn history.NodeID
	for _, n := range nodes {
		text, err := os.ReadFile(dir.NodeAssertions(n))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return checker.Verdict{Summary: checker.SummaryUnknown, Reason: err.Error()}
		}
		hadFile = true
		for line := range bytes.Lines(text) {
			a, ok := parse(line)
			if ok && a.failed() {
				return checker.Verdict{
					Status: checker.Invalid, Kind: Failed, Summary: "an assertion of the store failed",
					Reason: fmt.Sprintf("On %s, the assertion %s failed. Its details are in "+
						"nodes/%[1]s.assertions.jsonl.", n, a),
				}
			}
			if ok && a.unreadable {
				unreadableOn = n
			}
			if ok && (a.Hit || a.MustHit) {
				satisfied[a.ID] = satisfied[a.ID] || a.satisfied()
			}
		}
	}
	if unreadableOn != "" {
		return checker.Verdict{
			Summary: checker.SummaryUnknown,
			Reason: fmt.Sprintf("%s wrote an assertion that cannot be read, and it may have failed: see "+
				"nodes/%[1]s.assertions.jsonl", unreadableOn),
		}
	}
	if !hadFile {
		return checker.Verdict{
			Summary: checker.SummaryUnknown,
			Reason: "no node wrote the file of assertions: is the store built with the Antithesis SDK, and does " +
				"ANTITHESIS_SDK_LOCAL_OUTPUT name that file?",
		}
	}
	held := 0
	for _, ok := range satisfied {
		if ok {
			held++
		}
	}
	v := checker.Verdict{
		Status: checker.Valid,
		Reason: fmt.Sprintf("The store's own assertions: none failed, %d held, %d never came true.",
			held, len(satisfied)-held),
	}
	if held > 0 && held == len(satisfied) {
		v.Kind = checker.Measurement // there is nothing to warn of
	}
	return v
}

// EachFailed calls do with the message of each assertion that failed on a node, until do returns false. The
// collector has masked its secrets.
func EachFailed(dir rundir.Dir, n history.NodeID, do func(message string) bool) {
	text, _ := os.ReadFile(dir.NodeAssertions(n)) // Check reports an unreadable file
	for line := range bytes.Lines(text) {
		if a, ok := parse(line); ok && a.failed() && !do(a.Message) {
			return
		}
	}
}
