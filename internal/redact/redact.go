// Package redact masks secrets in messages.
package redact

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// minFragment is the length in bytes below which a partial match of a secret is not masked, because so short a
// match would also occur in unrelated text. For example, with the secret "hunter2", the truncated "hunt..." is
// masked, but "hu..." is not. Likewise, a secret's base64 form is searched for only if it is this long.
//
// A complete secret, plain or escaped, is masked however short it is.
const minFragment = 4

// Redactor replaces secrets with their names. A nil Redactor changes nothing.
//
// It also finds a secret that is quoted, escaped for a URL or encoded in base64. It even finds a truncated
// secret, such as "hunt..." for "hunter2".
type Redactor struct {
	forms []form // longest first, so that a secret that starts with another secret is masked in full
}

// form is one way in which a secret may be written, such as URL-escaped, together with the mask that replaces
// it.
type form struct{ text, mask string }

// New returns a Redactor for the given secrets. The map holds each secret's value under its name. For
// example, the value of secrets["TOKEN"] is replaced by $TOKEN. New returns nil if all secrets are empty.
func New(secrets map[string]string) *Redactor {
	var forms []form
	for _, name := range slices.Sorted(maps.Keys(secrets)) {
		for _, text := range spellings(secrets[name]) {
			forms = append(forms, form{text, "$" + name})
		}
	}
	if len(forms) == 0 {
		return nil
	}
	slices.SortStableFunc(forms, func(a, b form) int { return cmp.Compare(len(b.text), len(a.text)) })
	return &Redactor{forms}
}

// spellings returns the forms in which a secret may appear in a text: plain, escaped for a URL, quoted for Go, JSON or
// a shell, and encoded in base64.
func spellings(secret string) []string {
	if secret == "" {
		return nil
	}
	inJSON, _ := json.Marshal(secret) // a string always has an encoding
	inGo := strconv.Quote(secret)
	all := []string{
		secret, url.QueryEscape(secret), url.PathEscape(secret), (&url.URL{Path: secret}).EscapedPath(),
		inGo[1 : len(inGo)-1], string(inJSON[1 : len(inJSON)-1]), strings.ReplaceAll(secret, "'", `'\''`),
	}
	// Add the base64 forms. The secret may be only part of the encoded text, as in user:password. Base64
	// encodes three bytes at a time, so the secret has three possible encodings, depending on where it
	// starts.
	//
	// The first and last characters of an encoding may also depend on the bytes next to the secret. Those
	// bytes are unknown, so leave such characters out.
	for offset := range 3 {
		encoded := base64.RawStdEncoding.EncodeToString(append(make([]byte, offset), secret...))
		first, end := (8*offset+5)/6, 8*(offset+len(secret))/6
		if end-first >= minFragment {
			all = append(all, encoded[first:end])
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Text returns text with every secret masked.
func (r *Redactor) Text(text string) string {
	if r == nil {
		return text
	}
	var masked strings.Builder
	for text != "" {
		n, mask := r.secretAtStart(text)
		if n == 0 {
			n, mask = 1, text[:1]
		}
		masked.WriteString(mask)
		text = text[n:]
	}
	return masked.String()
}

// secretAtStart checks whether the text starts with a secret. If so, it returns the secret's length in the text and the
// mask that replaces it. Otherwise the length is 0.
func (r *Redactor) secretAtStart(text string) (int, string) {
	for _, f := range r.forms {
		n := commonPrefix(text, f.text)
		if n == len(f.text) || n >= minFragment && strings.HasPrefix(text[n:], "...") {
			return n, f.mask
		}
	}
	return 0, ""
}

func commonPrefix(a, b string) int {
	n := 0
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

// Error returns err with every secret masked in its text. errors.Is and errors.As see through the result.
func (r *Redactor) Error(err error) error {
	if r == nil || err == nil {
		return err
	}
	text := r.Text(err.Error())
	if text == err.Error() {
		return err
	}
	return &maskedError{text, err}
}

// maskedError is an error whose text has its secrets masked. It has no Unwrap method, so that code that prints a chain
// of errors cannot reach the original text.
type maskedError struct {
	text  string
	cause error
}

func (e *maskedError) Error() string        { return e.text }
func (e *maskedError) Is(target error) bool { return errors.Is(e.cause, target) }
func (e *maskedError) As(target any) bool   { return errors.As(e.cause, target) }

// Stream masks the next piece of a text that arrives in pieces. The caller can output the first result at
// once.
//
// A secret may span two pieces. So if the end of the piece could be the start of a secret, Stream holds that
// end back and returns it as the second result. The caller must prepend it to the next piece.
func (r *Redactor) Stream(text string) (masked, rest string) {
	if r == nil {
		return text, ""
	}
	for i := 0; i < len(text); {
		isUnfinished := func(f form) bool { return len(text)-i < len(f.text) && strings.HasPrefix(f.text, text[i:]) }
		if slices.ContainsFunc(r.forms, isUnfinished) {
			return r.Text(text[:i]), text[i:]
		}
		n, _ := r.secretAtStart(text[i:])
		i += max(n, 1)
	}
	return r.Text(text), ""
}

// Flush ends a stream. Pass it the text that the last call to [Redactor.Stream] held back, and it returns
// that text masked. If the stream ended in the middle of a secret, Flush masks that partial secret too.
func (r *Redactor) Flush(rest string) string { return strings.TrimSuffix(r.Text(rest+"..."), "...") }
