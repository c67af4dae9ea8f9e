package redact

import (
	"encoding/json"
	"regexp"
	"strings"
)

// stringOrBareMask matches a JSON string, or a word outside the strings that has a mask in it.
var stringOrBareMask = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|[-+.\w]*\$[-+.\w$]*`)

// JSON masks the secrets in a JSON value, which stays valid. A number with a secret becomes a string. If a secret covers
// some of the syntax, the whole value does.
func (r *Redactor) JSON(value []byte) []byte {
	if r == nil {
		return value
	}
	masked := r.Text(string(value))
	if masked == string(value) {
		return value
	}

	repaired := []byte(stringOrBareMask.ReplaceAllStringFunc(masked, func(word string) string {
		if strings.HasPrefix(word, `"`) {
			return word
		}
		return `"` + word + `"`
	}))
	if json.Valid(repaired) {
		return repaired
	}
	whole, _ := json.Marshal(masked) // any string can be encoded
	return whole
}
