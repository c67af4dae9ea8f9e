package redact

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// This file lists the ways in which a secret may be written, and matches them against a text.

// form is one encoding of a secret, together with the mask that replaces it.
type form struct {
	characters [][]string // the possible spellings of each character
	mask       string
	needsLabel bool // it is masked only where [isLabelled] holds
}

// formIndex finds the forms that can be spelled with two given bytes at their start. It rules out nearly every offset of a
// text, and nearly every form at the others, and so makes the search fast enough for logs and data.
type formIndex struct {
	hasPair [256][256 / 8]byte  // a bit for each pair of bytes that is in byPair, in any case
	byPair  map[[2]byte][]*form // by the pair in lower case; each list is in the order of insertion
}

func (x *formIndex) add(f *form) {
	for _, spelling := range f.characters[0] {
		switch {
		case len(spelling) > 1:
			x.insert(spelling[0], spelling[1], f)
		case len(f.characters) > 1:
			for _, next := range f.characters[1] {
				x.insert(spelling[0], next[0], f)
			}
		default:
			for second := range 256 {
				x.insert(spelling[0], byte(second), f)
			}
		}
	}
}

func (x *formIndex) insert(first, second byte, f *form) {
	pair := [2]byte{lower(first), lower(second)}
	if !slices.Contains(x.byPair[pair], f) {
		x.byPair[pair] = append(x.byPair[pair], f)
	}

	for _, a := range [...]byte{lower(first), upper(first)} {
		for _, b := range [...]byte{lower(second), upper(second)} {
			x.hasPair[a][b/8] |= 1 << (b % 8)
		}
	}
}

// skip returns the first offset, from i on, at which a form may begin in text. It never skips the last byte.
func (x *formIndex) skip(text string, i int) int {
	for i+1 < len(text) && x.hasPair[text[i]][text[i+1]/8]&(1<<(text[i+1]%8)) == 0 {
		i++
	}
	return i
}

// candidates returns the forms with which text, which is not empty, may begin. If text is a single byte, it omits the
// forms that are longer.
func (x *formIndex) candidates(text string) []*form {
	pair := [2]byte{lower(text[0])} // a form of one byte is listed under every second byte
	if len(text) > 1 {
		pair[1] = lower(text[1])
	}
	return x.byPair[pair]
}

// minLine is the length from which one line of a longer secret, such as a private key, counts as a secret by itself.
const minLine = 8

// encodings returns the texts that give a secret away: the secret, its trimmed form, its lines, and their encodings in
// base64 and hexadecimal.
func encodings(secret string) []string {
	var all []string
	for _, text := range []string{secret, strings.TrimSpace(secret), strings.Join(strings.Fields(secret), " ")} {
		all = append(all, text, decodeLatin1(text))
		if len(text) >= MinFragment {
			all = append(all, hex.EncodeToString([]byte(text)))
		}
		// The secret may be only part of the encoded text, as in user:password. Base64 encodes three bytes at a time,
		// so the secret has three possible encodings, depending on where it starts. Their first and last characters
		// may also depend on the unknown bytes next to the secret, and are left out.
		for offset := range 3 {
			for _, alphabet := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
				encoded := alphabet.EncodeToString(append(make([]byte, offset), text...))
				first, end := (8*offset+5)/6, 8*(offset+len(text))/6
				if end-first >= MinFragment {
					all = append(all, encoded[first:end])
				}
			}
		}
	}
	for line := range strings.Lines(secret) {
		if line = strings.TrimSpace(line); len(line) >= minLine {
			all = append(all, line)
		}
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(text string) bool { return text == "" })
}

// decodeLatin1 takes each byte of text for a character, as the HTTP servers of Python and Java do with a header.
func decodeLatin1(text string) string {
	var characters []rune
	for _, b := range []byte(text) {
		characters = append(characters, rune(b))
	}
	return string(characters)
}

// namedEscapes holds the escapes that do not follow from a character's code: those of XML, SQL, CSV, shells and forms.
var namedEscapes = map[string][]string{
	"&": {"&amp;"}, "<": {"&lt;"}, ">": {"&gt;"}, " ": {"+"},
	`"`: {"&quot;", `""`}, "'": {"&apos;", "''", `'\''`},
}

// secondEscapes turn an escape into what it becomes if the text is escaped again, as in JSON within JSON.
var secondEscapes = []*strings.Replacer{
	strings.NewReplacer(`\`, `\\`, `"`, `\"`),
	strings.NewReplacer(`\`, `\\`, `"`, `\"`, "/", `\/`),
	strings.NewReplacer(`\`, `\\`, "'", `\'`), // Python prints strings and bytes in single quotes
	strings.NewReplacer("%", "%25", "+", "%2B"),
	strings.NewReplacer("&", "&amp;", `"`, "&quot;"),
	strings.NewReplacer("&", `\u0026`),
}

// escapes returns the spellings of a character in URLs, JSON, XML, HTML and the string literals of common languages,
// escaped up to twice. Each character is treated alone, because encoders disagree about which ones to escape.
func escapes(character string) []string {
	r, _ := utf8.DecodeRuneInString(character)
	var percent, hexadecimal, octal, units string
	for _, b := range []byte(character) {
		percent += fmt.Sprintf("%%%02x", b)
		hexadecimal += fmt.Sprintf(`\x%02x`, b)
		octal += fmt.Sprintf(`\%03o`, b)
	}
	for _, unit := range utf16.AppendRune(nil, r) {
		units += fmt.Sprintf(`\u%04x`, unit)
	}
	quoted := strconv.QuoteToASCII(character)
	once := append([]string{
		character, percent, hexadecimal, octal, units, quoted[1 : len(quoted)-1], fmt.Sprintf(`\u{%x}`, r),
		fmt.Sprintf("&#%d;", r), fmt.Sprintf("&#%03d;", r), fmt.Sprintf("&#x%x;", r),
	}, namedEscapes[character]...)
	if r <= unicode.MaxLatin1 {
		once = append(once, string([]byte{byte(r)}), fmt.Sprintf(`\x%02x`, r))
	}
	if !unicode.IsLetter(r) && !unicode.IsDigit(r) {
		once = append(once, `\`+character)
	}
	all := slices.Clone(once)
	for _, again := range secondEscapes {
		for _, spelling := range once {
			all = append(all, again.Replace(spelling))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// match returns the length of the longest spelling of the characters with which text starts, or 0 if there is none. A
// spelling that an ellipsis cuts short counts too. unfinished reports whether text ends within a spelling.
func match(text string, characters [][]string) (length int, unfinished bool) {
	ends := append(make([]int, 0, 4), 0) // where the spellings of the characters so far can end
	next := make([]int, 0, 4)
	for i := 0; i < len(characters) && len(ends) > 0; i++ {
		for _, start := range ends {
			for _, spelling := range characters[i] {
				end := start + commonPrefix(text[start:], spelling)
				switch rest := text[end:]; {
				case end-start == len(spelling):
					next = append(next, end)
				case rest == "":
					unfinished = true
				case i >= MinFragment && (strings.HasPrefix(rest, "...") || strings.HasPrefix(rest, "…")):
					length = max(length, end)
				}
			}
		}
		slices.Sort(next)
		ends, next = slices.Compact(next), ends[:0]
	}
	if len(ends) > 0 {
		length = max(length, ends[len(ends)-1])
	}
	return length, unfinished
}

// commonPrefix returns the length of the common prefix of a and b, ignoring the case of ASCII letters.
func commonPrefix(a, b string) int {
	n := 0
	for n < len(a) && n < len(b) && lower(a[n]) == lower(b[n]) {
		n++
	}
	return n
}

func lower(b byte) byte {
	if 'A' <= b && b <= 'Z' {
		return b + 'a' - 'A'
	}
	return b
}

func upper(b byte) byte {
	if 'a' <= b && b <= 'z' {
		return b - 'a' + 'A'
	}
	return b
}
