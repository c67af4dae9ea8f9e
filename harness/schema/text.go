package schema

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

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

// Text converts the content of a YAML file to plain UTF-8. It accepts UTF-8 with or without a byte-order mark. It also
// accepts UTF-16 with a byte-order mark, which some Windows editors write. It returns an error for any other encoding,
// and for a file without content.
func Text(file []byte) ([]byte, error) {
	text := bytes.TrimPrefix(file, []byte("\ufeff"))
	for mark, order := range map[string]binary.ByteOrder{"\xff\xfe": binary.LittleEndian,
		"\xfe\xff": binary.BigEndian} {
		if wide, ok := bytes.CutPrefix(file, []byte(mark)); ok {
			text = decodeUTF16(wide, order)
		}
	}
	text = normalize(text)
	switch {
	case !utf8.Valid(text):
		return nil, errors.New("it is not text in UTF-8: save it as UTF-8")
	case !hasContent(text):
		return nil, errors.New("it is empty")
	}
	return text, nil
}

// structuralSpace matches a no-break space in a place where YAML's syntax needs a normal space, such as in
// indentation or after a colon. Text that was copied from a web page often has no-break spaces in such
// places. Elsewhere, a no-break space is part of a value, and does not match.
var structuralSpace = regexp.MustCompile(`(?m)(^[ -]*|[:,{\[] *)[\x{a0}\x{2007}\x{202f}][ \x{a0}\x{2007}\x{202f}-]*|[ \x{a0}\x{2007}\x{202f}]+([#}\]]|$)`)

var (
	plainSpaces   = strings.NewReplacer("\u00a0", " ", "\u2007", " ", "\u202f", " ")
	plainNewlines = strings.NewReplacer("\r\n", "\n", "\r", "\n")
)

// normalize replaces Windows and old Mac line endings with "\n". It also replaces no-break spaces with normal
// spaces in the places where YAML's syntax needs a normal space (see structuralSpace).
func normalize(text []byte) []byte {
	return []byte(structuralSpace.ReplaceAllStringFunc(plainNewlines.Replace(string(text)), plainSpaces.Replace))
}

func decodeUTF16(wide []byte, order binary.ByteOrder) []byte {
	units := make([]uint16, len(wide)/2)
	for i := range units {
		units[i] = order.Uint16(wide[2*i:])
	}
	return []byte(string(utf16.Decode(units)))
}

// hasContent reports whether text holds anything but blank lines, comments and document markers.
func hasContent(text []byte) bool {
	for line := range bytes.Lines(text) {
		if line = bytes.TrimSpace(line); len(line) > 0 && line[0] != '#' && !bytes.Equal(line, []byte("---")) {
			return true
		}
	}
	return false
}
