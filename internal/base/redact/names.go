package redact

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// This file tells credentials from other settings. The last word of a name decides, because it says what the value is:
// DB_PASSWORD holds a password, whereas password_file and token_ttl hold a path and a duration.

var (
	// credentialEndings end the last word of a credential's name. They need not be words of their own, as in PGPASSWORD.
	credentialEndings = []string{
		"password", "passwd", "passphrase", "secret", "token", "credential", "credentials", "authorization", "cookie",
		"requirepass", "masterauth", "apikey", "accesskey", "secretkey", "privatekey",
	}
	// credentialWords count only as whole words, because "bypass" and "OLDPWD" end in them.
	credentialWords = []string{"pass", "pw", "pwd", "jwt", "bearer"}
	// keyQualifiers make a key a credential. In a store, most other keys name data.
	keyQualifiers = []string{
		"access", "account", "admin", "api", "auth", "client", "encrypt", "encryption", "hmac", "license", "master", "private",
		"root", "secret", "session", "shared", "signing",
	}
	// dataQualifiers make a key a part of the data, or public.
	dataQualifiers = []string{"cache", "end", "hash", "partition", "primary", "public", "range", "routing", "shard", "sort", "start"}
	// formWords say only in which form a value is given, as in ACCESS_KEY_ID.
	formWords = []string{"b", "base", "hash", "hex", "id", "value"}
	// switches turn a feature on or off, as in use_token=false.
	switches = []string{"true", "false", "on", "off", "yes", "no", "none", "null", "nil", "enabled", "disabled", "required"}
)

// nameWord matches one word of a name such as DB_PASSWORD, x-api-key or authToken.
var nameWord = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)

// nameClass is what a name says about its value.
type nameClass int

const (
	harmlessName  nameClass = iota
	ambiguousName           // such as key or auth, which may also name a row or a method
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

	// A capital may begin the last word after an abbreviation, as in DBPassword.
	endsIn := func(ending string) bool { return strings.HasSuffix(qualifier+last, ending) }
	switch {
	case slices.Contains(credentialWords, last), slices.ContainsFunc(credentialEndings, endsIn):
		return credentialName
	case last == "key" && slices.Contains(keyQualifiers, qualifier):
		return credentialName
	case last == "key" && !slices.Contains(dataQualifiers, qualifier), last == "auth", last == "signature":
		return ambiguousName
	}
	return harmlessName
}

// IsCredential reports whether a field, header, variable, flag or query parameter holds a credential. If the name has
// another common meaning, as "key" has, the value must also look generated.
func IsCredential(name, value string) bool {
	value = strings.TrimSpace(value)
	isKeyFile := slices.Contains([]string{".key", ".pem", ".crt", ".jks", ".p12"}, filepath.Ext(value))
	if value == "" || isKeyFile || slices.Contains(switches, strings.ToLower(value)) {
		return false
	}

	class := classify(name)
	return class == credentialName || class == ambiguousName && LooksGenerated(value)
}

// LooksGenerated reports whether value is unlike a word, a number or a path: it mixes letters and digits, or is very long.
func LooksGenerated(value string) bool {
	const mixedMin, lettersMin = 6, 20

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
