package formats

import (
	"bufio"
	"bytes"
	"io"

	"senkei/internal/base/textfile"
)

// newTextReader returns the content of r in the form that the readers expect: UTF-8, with a newline after each line.
func newTextReader(r io.Reader) *bufio.Reader {
	in := bufio.NewReaderSize(textfile.NewReader(r), headBytes)

	// Spreadsheets can still save CSV for classic Mac OS, whose lines end in a carriage return alone.
	head, _ := in.Peek(headBytes)
	if bytes.IndexByte(head, '\n') >= 0 || bytes.IndexByte(head, '\r') < 0 {
		return in
	}
	return bufio.NewReaderSize(crToNewlineReader{in}, headBytes)
}

// crToNewlineReader is a reader that converts carriage returns to newlines.
type crToNewlineReader struct{ io.Reader }

func (r crToNewlineReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	for i, c := range b[:n] {
		if c == '\r' {
			b[i] = '\n'
		}
	}
	return n, err
}
