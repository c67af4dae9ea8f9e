package redact

import (
	"encoding/base64"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Set holds secrets under the names that replace them.
type Set map[string]string

var (
	schemePrefix = regexp.MustCompile(`^` + authScheme)
	nonWord      = regexp.MustCompile(`\W+`)
)

// Add adds the values of those settings that are credentials.
func (s Set) Add(settings ...Setting) {
	for _, setting := range settings {
		if !IsCredential(setting.Name, setting.Value) {
			continue
		}
		for _, value := range secretsWithin(setting) {
			s.Insert(variableName(setting.Name), value)
		}
	}
}

// variableName spells the name of a setting as that of an environment variable.
func variableName(name string) string {
	return strings.ToUpper(strings.Trim(nonWord.ReplaceAllString(name, "_"), "_"))
}

// Insert adds a secret, with a number after its name if that is taken. A value that s already has keeps its name.
func (s Set) Insert(name, value string) {
	if value == "" || slices.Contains(slices.Collect(maps.Values(s)), value) {
		return
	}
	unique := name
	for n := 2; s[unique] != ""; n++ {
		unique = fmt.Sprintf("%s_%d", name, n)
	}
	s[unique] = value
}

// secretsWithin returns a credential as it was given, and the parts of it that a server sees once it has decoded or split it.
func secretsWithin(credential Setting) []string {
	scheme := schemePrefix.FindString(credential.Value)
	value := credential.Value[len(scheme):]
	secrets := []string{value}

	if unescaped, err := url.PathUnescape(value); err == nil {
		secrets = append(secrets, unescaped)
	}
	if login, err := base64.StdEncoding.DecodeString(value); err == nil && strings.EqualFold(scheme, "basic ") {
		_, password, _ := strings.Cut(string(login), ":")
		secrets = append(secrets, password)
	}
	if endsIn(credential.Name, collectionWords...) {
		for item := range strings.SplitSeq(value, ",") {
			if item = strings.TrimSpace(item); IsCredential(credential.Name, item) {
				secrets = append(secrets, item)
			}
		}
	}
	if strings.EqualFold(credential.Name, "cookie") {
		for cookie := range strings.SplitSeq(value, ";") {
			_, content, _ := strings.Cut(cookie, "=")
			secrets = append(secrets, content)
		}
	}
	return secrets
}
