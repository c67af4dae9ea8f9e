package redact

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const password = `op3n/"sesame" & <co>`

func TestEverySpellingIsMasked(t *testing.T) {
	r := New(map[string]string{"PASSWORD": password, "PART": "sesame", "UNSET": ""})
	for text, want := range map[string]string{
		"login " + password + "!":               "login $PASSWORD!",
		"/?p=" + url.QueryEscape(password):      "/?p=$PASSWORD",
		"/" + url.PathEscape(password):          "/$PASSWORD",
		fmt.Sprintf("%q", password):             `"$PASSWORD"`,
		`op3n/\"sesame\" \u0026 \u003cco\u003e`: "$PASSWORD",
		"it said " + password[:9] + "...":       "it said $PASSWORD...",
		"sesame seeds":                          "$PART seeds",
		"op3n door, é":                          "op3n door, é",
	} {
		require.Equal(t, want, r.Text(text))
	}
	for _, user := range []string{"", "a:", "ab:", "abc:"} {
		masked := r.Text(base64.StdEncoding.EncodeToString([]byte(user + password)))
		require.Regexp(t, `^.{0,6}\$PASSWORD.{0,3}$`, masked)
	}
}

func TestSecretsAreMaskedThroughAnyTwoEncoders(t *testing.T) {
	inJSON := func(s string) string {
		quoted, _ := json.Marshal(s)
		return string(quoted[1 : len(quoted)-1])
	}
	inGo := func(s string) string {
		quoted := strconv.QuoteToASCII(s)
		return quoted[1 : len(quoted)-1]
	}
	inPHP := func(s string) string { return strings.ReplaceAll(inGo(s), "/", `\/`) }
	inXML := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;", "'", "&apos;").Replace
	inBase64 := func(s string) string { return base64.RawStdEncoding.EncodeToString([]byte(s)) }
	pairs := [][2]func(string) string{
		{strings.TrimSpace, inJSON}, {inJSON, inJSON}, {inPHP, inGo}, {inPHP, inPHP}, {inXML, inJSON}, {inXML, inXML},
		{html.EscapeString, inGo}, {url.QueryEscape, url.QueryEscape}, {url.PathEscape, strings.ToLower},
		{url.PathEscape, inXML}, {inBase64, url.QueryEscape}, {inBase64, inPHP}, {strings.TrimSpace, inBase64},
		{strings.NewReplacer("'", "''").Replace, inGo}, {func(s string) string { return fmt.Sprintf("%X", s) }, inGo},
	}
	for _, secret := range []string{password + " ", "s3cr3t/key+&zz9", `it's\\100%25 \ "é😀"`, "two\nlines\t???>>>"} {
		r := New(map[string]string{"KEY": secret})
		for i, pair := range pairs {
			text := pair[1](pair[0](secret))
			require.Regexp(t, `^\[\$KEY.?\]$`, r.Text("["+text+"]"), "pair %d: %s", i, text)
		}
	}
}

func TestPartsOfASecretAreMasked(t *testing.T) {
	r := New(map[string]string{"KEY": "abcde/fghij", "PEM": "first-line\nsecond-line\n"})
	for text, want := range map[string]string{
		"abcde%2...":             "$KEY...",
		"abcde… 90 more …/fghij": "$KEY… 90 more …$KEY",
		"log: second-line":       "log: $PEM",
		"abc... …hij fghij":      "abc... …hij fghij",
	} {
		require.Equal(t, want, r.Text(text))
	}
}

func TestMaskedErrorKeepsItsIdentity(t *testing.T) {
	cause := &url.Error{Op: "Get", URL: "/?key=sesame", Err: io.EOF}
	err := New(map[string]string{"KEY": "sesame"}).Error(cause)
	require.EqualError(t, err, `Get "/?key=$KEY": EOF`)
	require.ErrorIs(t, err, io.EOF)
	require.ErrorAs(t, err, new(*url.Error))
	require.NoError(t, errors.Unwrap(err))
	require.Same(t, cause, New(nil).Error(cause))
}

func TestStreamMasksASecretAcrossPieces(t *testing.T) {
	r := New(map[string]string{"KEY": "sesames"})
	const text = "a session with sesames\n"
	for cut := range len(text) {
		first, rest := r.Stream(text[:cut])
		second, rest := r.Stream(rest + text[cut:])
		require.Equal(t, "a session with $KEY\n", first+second, cut)
		require.Empty(t, rest)
	}
}

func TestASecretIsMaskedAfterALatin1Reading(t *testing.T) {
	r := New(map[string]string{"PASSWORD": "grün-42"})
	for _, text := range []string{"grÃ¼n-42", `gr\u00c3\u00bcn-42`, `gr\xfcn-42`, "gr\xfcn-42"} {
		require.Equal(t, "$PASSWORD", r.Text(text), text)
	}
}

func TestAnOrdinarySecretIsMaskedOnlyWhereItIsLabelled(t *testing.T) {
	for _, secret := range []string{"1", "4001", "ab", "postgres", "panic", "toy-store"} {
		r := New(Set{"P": secret}, "toy-store")
		for _, format := range []string{
			"password=%s", `{"token": "%s"}`, `{\"password\":\"%s\"}`, "['--password', '%s']", "- --password\n  - %s",
			"redis://me:%s@db", "Bearer %s", "AUTH %s", "DB_PASSWORD => %s;",
		} {
			require.Equal(t, fmt.Sprintf(format, "$P"), r.Text(fmt.Sprintf(format, secret)))
		}
		for _, format := range []string{
			"%s: started", "n%s leads", "key=%s", "password=%s0", "bad password, %s try left", "password:\n%s", "token_ttl=%s",
		} {
			text := fmt.Sprintf(format, secret)
			require.Equal(t, text, r.Text(text))
		}
	}
}

func TestASecretIsMaskedInJSONThatPythonPrintsAsBytes(t *testing.T) {
	r := New(Set{"PASSWORD": `op3n"b\c&é <'`})
	require.Equal(t, `b'{"p": "$PASSWORD"}'`, r.Text(`b'{"p": "op3n\\"b\\\\c\\u0026\xc3\xa9 \\u003c\'"}'`))
}

func TestALearnedSecretIsMaskedByAllCopies(t *testing.T) {
	r := NewLearning(Set{})
	copied := r.WithLogPatterns(nil)
	require.Equal(t, "issued s.4fK2x9", copied.Text("issued s.4fK2x9"))

	r.Learn(Setting{Name: "root_token", Value: "s.4fK2x9"})
	require.Equal(t, "issued $ROOT_TOKEN", copied.Text("issued s.4fK2x9"))
	require.Len(t, copied.Learned(), 1)
}
