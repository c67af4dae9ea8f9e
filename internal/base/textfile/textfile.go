// Package textfile turns the bytes of a user's file, or of a program's output, into UTF-8 text.
//
// A byte-order mark selects UTF-8 or UTF-16, and is removed. Input without one passes unchanged.
package textfile

import (
	"bufio"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// readBytes is the size of a read from the source. A transform.Reader alone would ask for 4 KiB at a time.
const readBytes = 64 << 10

// NewReader returns a reader of the text in r.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(bufio.NewReaderSize(r, readBytes), newDecoder())
}

// Decode returns the text in content.
func Decode(content []byte) []byte {
	text, _, _ := transform.Bytes(newDecoder(), content) // cannot fail: invalid UTF-16 becomes U+FFFD
	return text
}

func newDecoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }
