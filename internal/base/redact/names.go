package redact

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// This file tells credentials from other settings. Mostly the last word of a name decides, because it says what the value
// is: DB_PASSWORD holds a password, whereas password_file and token_ttl hold a path and a duration.

var (
	// credentialEndings end a word for a credential, which may be run together with another, as in PGPASSWORD.
	credentialEndings = []string{
		"accesskey", "apikey", "apikeys", "authorization", "bearer", "cookie", "credential", "credentials", "jwt", "masterauth",
		"pass", "passphrase", "passwd", "password", "passwords", "privatekey", "pw", "pwd", "secret", "secretkey", "secrets",
		"token",
	}
	// lookalikes end in the same way, but are no such words.
	lookalikes = []string{"bypass", "compass", "oldpwd"}
	// dataQualifiers make a key or a token a part of the data, or public.
	dataQualifiers = []string{
		"cache", "continuation", "counter", "data", "end", "fence", "fencing", "first", "hash", "health", "idempotency", "last",
		"leader", "lock", "max", "min", "page", "partition", "primary", "probe", "public", "range", "routing", "row", "shard",
		"sort", "start",
	}
	// attributeWords name a fact about a credential.
	attributeWords = []string{
		"algorithm", "backend", "dir", "encryption", "endpoint", "env", "expiry", "file", "format", "header", "interval",
		"lifetime", "method", "mode", "name", "path", "prefix", "timeout", "ttl", "type", "uri", "url",
	}
	// formWords say only in which form a value is given, as in ACCESS_KEY_ID.
	formWords = []string{"b", "base", "hash", "hex", "id", "value"}
	// modes choose a feature, as in use_token=false and client_auth=optional.
	modes = []string{
		"argon2", "basic", "bcrypt", "certificate", "disabled", "enabled", "false", "md5", "mtls", "nil", "no", "none", "null",
		"off", "on", "optional", "require", "required", "scram-sha-256", "sha256", "true", "trust", "yes",
	}
)

// nameWord matches one word of a name such as DB_PASSWORD, x-api-key or authToken.
var nameWord = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)

// nameClass is what a name says about its value.
type nameClass int

const (
	harmlessName  nameClass = iota
	ambiguousName           // such as key or password_admin, which may also name a row or a user
	credentialName
)

func classify(name string) nameClass {
	words := nameWord.FindAllString(name, -1)
	for i, word := range words {
		words[i] = strings.ToLower(word)
	}
	for len(words) > 1 && slices.Contains(formWords, words[len(words)-1]) {
		words = words[:len(words)-1]
	}
	if len(words) == 0 || name == "PWD" { // the shell's working directory
		return harmlessName
	}

	last, qualifier := words[len(words)-1], ""
	if len(words) > 1 {
		qualifier = words[len(words)-2]
	}

	switch {
	case slices.Contains(attributeWords, last), slices.Contains(lookalikes, last):
		return harmlessName
	case (last == "key" || last == "token") && slices.Contains(dataQualifiers, qualifier):
		return harmlessName
	case isCredentialWord(qualifier + last): // a capital may split a word after an abbreviation, as in DBPassword
		return credentialName
	case (last == "key" || last == "auth") && qualifier != "":
		return credentialName
	case slices.Contains([]string{"auth", "key", "session", "sig"}, last), slices.ContainsFunc(words, isCredentialWord):
		return ambiguousName
	}
	return harmlessName
}

func isCredentialWord(word string) bool {
	return slices.ContainsFunc(credentialEndings, func(ending string) bool { return strings.HasSuffix(word, ending) })
}

// MentionsCredential reports whether a word for a credential occurs anywhere in text. It is much broader than
// [IsCredential], and suits a caller that loses little by leaving text out.
func MentionsCredential(text string) bool {
	text = strings.ToLower(text)
	occurs := func(word string) bool {
		return word != "pw" && strings.Contains(text, word) // too many names have these two letters, as httpWorkers does
	}
	return occurs("auth") || occurs("api-key") || slices.ContainsFunc(credentialEndings, occurs)
}

// IsCredential reports whether a field, header, variable, flag or query parameter holds a credential. If the name has
// another common meaning, as "key" has, the value must also look generated.
func IsCredential(name, value string) bool {
	value = strings.TrimSpace(value)
	isKeyFile := slices.Contains([]string{".key", ".pem", ".crt", ".jks", ".p12"}, filepath.Ext(value))
	if value == "" || isKeyFile || slices.Contains(modes, strings.ToLower(value)) {
		return false
	}

	class := classify(name)
	return class == credentialName || class == ambiguousName && LooksGenerated(value)
}

// LooksGenerated reports whether value is unlike a word, a number or a path: it mixes letters and digits, or is long.
func LooksGenerated(value string) bool {
	const mixedMin, lettersMin = 6, 10

	if strings.HasPrefix(value, "/") || !strings.ContainsFunc(value, unicode.IsLetter) {
		return false
	}
	return len(value) >= lettersMin || len(value) >= mixedMin && strings.ContainsFunc(value, unicode.IsDigit)
}

// IsCredentialFile reports whether the name of a file, or of the setting that holds its path, says that all its content
// is a credential. Examples are token.txt and --password-file.
func IsCredentialFile(name string) bool {
	name = strings.ToLower(filepath.Base(name))
	for _, suffix := range []string{".txt", "file", "path"} {
		name = strings.TrimSuffix(name, suffix)
	}
	return classify(name) == credentialName
}
