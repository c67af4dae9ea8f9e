package schema

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"senkei/internal/base/textfile"
	"senkei/internal/base/yamlread"
)

// Read reads a value from at most bytesMax bytes of YAML. An error either names the offending line or says how to fix
// the problem.
func Read[T any](r io.Reader, bytesMax int64) (value T, err error) {
	text, err := io.ReadAll(io.LimitReader(r, bytesMax+1))
	if err != nil {
		return value, err
	}
	if int64(len(text)) > bytesMax {
		return value, fmt.Errorf("it is longer than %d bytes: split it", bytesMax)
	}
	text, err = Text(text)
	if err != nil {
		return value, err
	}
	if err := decode(text, &value); err != nil {
		var none T
		return none, errors.New(yaml.FormatError(err, false, true))
	}
	return value, nil
}

// decode decodes the first document of a YAML text.
func decode(text []byte, into any) error {
	file, err := yamlread.Parse(string(text), yamlread.Limits{})
	if err != nil {
		return err
	}
	for _, document := range file.Docs {
		if body := document.Body; body != nil && body.Type() != ast.DirectiveType {
			return yaml.NodeToValue(body, into, yaml.DisallowUnknownField())
		}
	}
	return nil
}

// Text returns the content of a YAML file as UTF-8, with a newline after each line. It returns an error for a file that
// is not text or has no content.
func Text(file []byte) ([]byte, error) {
	text := []byte(plainNewlines.Replace(string(textfile.Decode(file))))
	if !utf8.Valid(text) || bytes.IndexByte(text, 0) >= 0 {
		return nil, errors.New("it is not text in UTF-8: save it as UTF-8")
	}
	if !hasContent(text) {
		return nil, errors.New("it is empty")
	}
	if at := misplacedNoBreakSpace.FindIndex(text); at != nil {
		line := 1 + bytes.Count(text[:at[0]], []byte("\n"))
		return nil, fmt.Errorf("line %d has a no-break space where YAML needs a plain one", line)
	}
	return text, nil
}

var plainNewlines = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// misplacedNoBreakSpace matches a no-break space where YAML's syntax needs a plain one: in the indentation, or before or
// after a value. Text from a web page often has them. The parser would fail without saying why, or silently take the space
// for a part of the value.
var misplacedNoBreakSpace = regexp.MustCompile(
	`(?m)(^[ -]*|[:,{\[] *)[\x{a0}\x{2007}\x{202f}]|[\x{a0}\x{2007}\x{202f}] *([#}\]]|$)`)

// hasContent reports whether text holds anything but blank lines, comments and document markers.
func hasContent(text []byte) bool {
	for line := range bytes.Lines(text) {
		if line = bytes.TrimSpace(line); len(line) > 0 && line[0] != '#' && !bytes.Equal(line, []byte("---")) {
			return true
		}
	}
	return false
}
