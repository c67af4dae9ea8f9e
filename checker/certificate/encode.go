package certificate

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// Format versions. Encode always writes the current version, and Decode also accepts older ones down to
// oldestVersion. Version 2 did not record initial values; see upgradeVersion2.
const (
	version       = 3
	oldestVersion = 2
)

// Mark is the text with which every certificate file begins.
const Mark = `{"senkei_certificate":`

// head is the JSON object on the first line of a certificate.
//
// Do not rename this type, because its name appears in error messages. It is embedded in transactionsHead,
// and the JSON decoder names the embedded type when it reports a bad field.
//
// The JSON names must not change either, because certificates of earlier releases must stay readable.
type head struct {
	Version int    `json:"senkei_certificate"`
	Model   string `json:"model"`
	History string `json:"history_sha256"`
	Keys    int    `json:"keys"`
}

// Encode writes c in the format that Decode reads. The format is JSON Lines: a header, a line for each key, and
// a SHA-256 checksum of the preceding bytes.
//
// The checksum detects accidental damage to the file, even in text that is no part of a proof. It is not a
// signature, and anyone can recompute it. To trust a certificate, check its proofs with package verify.
func Encode(w io.Writer, c Certificate) error {
	return encode(w, head{Version: version, Model: c.Model, History: c.History, Keys: len(c.Keys)}, c.Keys)
}

// encode writes the layout that both kinds of certificate share: a header line, the given lines, and the checksum.
func encode[L any](w io.Writer, head any, lines []L) error {
	sum := sha256.New()
	out := bufio.NewWriter(io.MultiWriter(w, sum))
	if err := writeLine(out, head); err != nil {
		return fmt.Errorf("write certificate: %w", err)
	}
	for _, l := range lines {
		if err := writeLine(out, l); err != nil {
			return fmt.Errorf("write certificate: %w", err)
		}
	}
	if err := out.Flush(); err != nil {
		return fmt.Errorf("write certificate: %w", err)
	}
	if _, err := w.Write(checksumLine(sum.Sum(nil))); err != nil {
		return fmt.Errorf("write certificate: %w", err)
	}
	return nil
}

func writeLine(w io.Writer, v any) error {
	enc := json.NewEncoder(w) // Encode appends the newline
	enc.SetEscapeHTML(false)
	return enc.Encode(v)
}

// checksumLine returns the last line of a certificate. The decoder compares this line byte for byte, so its
// formatting must not change.
func checksumLine(sum []byte) []byte { return fmt.Appendf(nil, "{\"sha256\":\"%x\"}\n", sum) }

// unmarshalStrict decodes line into v. It rejects unknown fields and trailing data.
func unmarshalStrict(line []byte, v any) error {
	dec := json.NewDecoder(bytes.NewReader(line))
	dec.DisallowUnknownFields()
	err := dec.Decode(v)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok { // reword it: its text names Go types
		if wrong.Field == "" {
			return fmt.Errorf("it has the wrong type (%s)", wrong.Value)
		}
		return fmt.Errorf("the field %q has the wrong type (%s)", wrong.Field, wrong.Value)
	}
	if err != nil {
		return err
	}
	if _, err := dec.Token(); err != io.EOF {
		return fmt.Errorf("something follows the object")
	}
	return nil
}
