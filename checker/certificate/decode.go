package certificate

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"

	"senkei/history"
)

// Bounds of a file that comes from outside.
const (
	headBytesMax   = 64 << 10
	reasonBytesMax = 256     // of a key that is unknown
	opBytesMax     = 2 << 10 // per operation, not counting its key: an ID, or a line with a reason, escaped
	escapedMax     = 6       // bytes that JSON may need for one
)

// sizeMax returns how many bytes the certificate of a history can have.
func sizeMax(h history.History) int64 {
	size := int64(headBytesMax)
	for _, op := range h.Ops {
		size += opBytesMax + escapedMax*int64(len(op.In.Key))
	}
	return size
}

// Decode reads what Encode wrote of a certificate of h, and nothing that is longer than any
// of these. The error names the line that is wrong. It does not say whether the certificate
// holds, for h or at all.
func Decode(r io.Reader, h history.History) (Certificate, error) {
	d := newDecoder(r, sizeMax(h))
	c, err := d.certificate(h)
	return c, d.named(err)
}

type decoder struct {
	in     *bufio.Reader
	number int // of the line in hand
}

func newDecoder(r io.Reader, sizeMax int64) decoder {
	return decoder{in: bufio.NewReader(io.LimitReader(r, sizeMax))}
}

// named says of an error on which line it is.
func (d *decoder) named(err error) error {
	if err != nil && d.number > 0 {
		return fmt.Errorf("line %d: %w", d.number, err)
	}
	return err
}

func (d *decoder) line() ([]byte, error) {
	d.number++
	line, err := d.in.ReadBytes('\n')
	switch {
	case err == io.EOF:
		return nil, errors.New("the file ends here, or is too long to be a certificate of this history; write it again with `senkei check --certificate`")
	case err != nil:
		return nil, err
	default:
		return line, nil
	}
}

// object reads a line that must hold nothing but v, and adds it to a sum. What is said of one that does not
// begins with wrong.
func (d *decoder) object(sum io.Writer, v any, wrong string) error {
	line, err := d.line()
	if err != nil {
		return err
	}
	sum.Write(line)
	if err := strictly(line, v); err != nil {
		return fmt.Errorf("%s: %w", wrong, err)
	}
	return nil
}

// ErrVersion is that a certificate may be right and cannot be read.
var ErrVersion = errors.New("the certificate was written by an older or newer version of Senkei: `senkei check --certificate FILE` writes a new one")

func (d *decoder) certificate(h history.History) (Certificate, error) {
	sum := sha256.New()
	var first head
	if err := d.object(sum, &first, "it does not begin a certificate"); err != nil {
		return Certificate{}, err
	}
	if first.Version < oldest || first.Version > version {
		return Certificate{}, fmt.Errorf("%w: it has version %d, and this one reads %d to %d", ErrVersion, first.Version, oldest, version)
	}
	if first.Keys < 0 || first.Keys > len(h.Ops) {
		return Certificate{}, fmt.Errorf("a certificate of %d keys cannot be one of the history, which has %d operations", first.Keys, len(h.Ops))
	}
	c := Certificate{Model: first.Model, History: first.History, Keys: make([]Key, first.Keys)}
	for i := range c.Keys {
		if err := d.object(sum, &c.Keys[i], "this is not what was found of a key"); err != nil {
			return Certificate{}, err
		}
		if err := c.Keys[i].validate(); err != nil {
			return Certificate{}, fmt.Errorf("key %q: %w", c.Keys[i].Key, err)
		}
	}
	if first.Version == 2 {
		c.migrate()
	}
	return c, d.end(sum.Sum(nil))
}

// end reads the last line.
func (d *decoder) end(sum []byte) error {
	line, err := d.line()
	if err != nil {
		return err
	}
	if !bytes.Equal(line, lastLine(sum)) {
		return errors.New("the SHA-256 does not match the lines before it; the file is damaged")
	}
	if _, err := d.in.ReadByte(); err != io.EOF {
		return errors.New("something follows the certificate")
	}
	return nil
}

// migrate says what version 2 did not: that every bank began without money, and what a drain was.
func (c *Certificate) migrate() {
	c.AtOnce = true
	for i := range c.Keys {
		if c.Model == "bank" {
			c.Keys[i].Initial = "{}"
		}
	}
}
