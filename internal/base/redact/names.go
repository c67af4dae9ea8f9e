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
		"applied", "cache", "commit", "continuation", "counter", "data", "end", "fence", "fencing", "first", "hash", "health",
		"idempotency", "index", "last", "leader", "lock", "max", "min", "page", "partition", "primary", "probe", "public", "range",
		"routing", "row", "shard", "sort", "start", "term", "vote",
	}
	// attributeWords name a fact about a credential.
	attributeWords = []string{
		"algorithm", "backend", "dir", "encryption", "endpoint", "env", "expiry", "file", "format", "header", "interval",
		"lifetime", "method", "mode", "name", "path", "prefix", "timeout", "ttl", "type", "uri", "url",
	}
	// contextWords name the entries that stand beside credentials in a mapping, and say whose they are and where they hold.
	contextWords = []string{
		"account", "address", "audience", "comment", "database", "description", "domain", "driver", "email", "environment",
		"expires", "host", "hostname", "id", "issuer", "length", "login", "namespace", "owner", "policy", "port", "profile",
		"provider", "realm", "region", "role", "roles", "scope", "scopes", "source", "user", "username", "version",
	}
	// collectionWords name several credentials.
	collectionWords = []string{"apikeys", "credentials", "keys", "passwords", "secrets", "tokens"}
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

// wordsOf returns the words of a name in lower case.
func wordsOf(name string) []string {
	words := nameWord.FindAllString(name, -1)
	for i, word := range words {
		words[i] = strings.ToLower(word)
	}
	return words
}

// endsIn reports whether the last word of name is one of the given words.
func endsIn(name string, words ...string) bool {
	own := wordsOf(name)
	return len(own) > 0 && slices.Contains(words, own[len(own)-1])
}

func classify(name string) nameClass {
	words := wordsOf(name)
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
	case (last == "key" || last == "token" || last == "tokens") && slices.Contains(dataQualifiers, qualifier):
		return harmlessName
	case isCredentialWord(qualifier + last): // a capital may split a word after an abbreviation, as in DBPassword
		return credentialName
	case (last == "key" || last == "auth") && qualifier != "":
		return credentialName
	case slices.Contains([]string{"auth", "key", "session", "sig"}, last), slices.ContainsFunc(words, isCredentialWord):
		return ambiguousName
	case slices.Contains(words, "tokens"): // often a count, or positions on a ring
		return ambiguousName
	}
	return harmlessName
}

// memberName returns the name by which to judge an entry of the mapping or table named parent. That is its key, unless
// the key gets its meaning from the parent, as in password: {value: …} and tokens: {alice: …}.
func memberName(parent, key string) string {
	switch {
	case classify(parent) == harmlessName, classify(key) != harmlessName:
		return key
	case strings.EqualFold(key, "value"):
		return parent
	case !endsIn(parent, collectionWords...), endsIn(key, attributeWords...), endsIn(key, contextWords...):
		return key
	case endsIn(parent, "passwords"):
		return key + "_password"
	}
	return parent + "_" + key // an ambiguous name, because the entry may also be an option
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
	return class == credentialName || class == ambiguousName && LooksGenerated(value) && !namesVariable(value)
}

// MayBeData reports whether a setting that passes for a credential is also usual among a store's constants, fixtures and
// dependencies, as "key": "account17", STATE_KEY = "hard_state", "token": 41 and "cookie": "0.7.1" are. A caller drops such
// settings from a file that may have no bearing on the run.
func MayBeData(setting Setting) bool {
	name := strings.Join(wordsOf(setting.Name), "")
	switch {
	case name == "key":
		return true
	case strings.Contains(name, "pass"), strings.HasSuffix(name, "pw"), strings.HasSuffix(name, "pwd"):
		return false
	case isCredentialWord(name):
		return !strings.ContainsFunc(setting.Value, unicode.IsLetter)
	}
	return !LooksGenerated(setting.Value) || !strings.ContainsFunc(setting.Value, unicode.IsDigit)
}

// namesVariable reports whether value is the name of a variable that holds a credential, as in key: DB_PASSWORD.
func namesVariable(value string) bool {
	return strings.Trim(value, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_") == "" && classify(value) == credentialName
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
