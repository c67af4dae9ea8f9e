package declared

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"senkei/internal/base/redact"
	"senkei/internal/base/textfmt"
)

// This file handles secrets, such as passwords. A store's YAML file can take a variable's value from the
// environment, and every such value is treated as a secret. A secret must never appear in Senkei's output or in
// the files that a run saves.

// secretPrefix marks a value that is to be read from the environment. For example, "env:PGPASSWORD" stands for
// the value of $PGPASSWORD.
const secretPrefix = "env:"

// secretReference matches a reference to an environment variable, such as env:PGPASSWORD. A final question mark makes
// the environment variable optional.
var secretReference = regexp.MustCompile(`^` + secretPrefix + `([A-Za-z_][A-Za-z0-9_]*)(\??)$`)

// fieldsForSecrets lists the top-level fields of a description that may use a secret. A run saves the values
// of the other fields without masking them, so a secret there would leak.
var fieldsForSecrets = []string{
	"clients", "form", "leader", "maintenance", "objects", "processes", "program", "ready", "replicas", "roles", "workload",
}

// secrets holds the values, such as passwords, that a store's YAML file takes from environment variables.
//
// The embedded Redactor masks these values. It is applied to all text that leaves the package, including errors,
// traces and the output of client programs.
type secrets struct {
	*redact.Redactor
	values  map[string]string // secret values, keyed by the name of the environment variable
	missing []error           // one for each required environment variable that is empty
}

// resolve replaces each value of the form env:NAME in vars with the value of that environment variable, and
// remembers the value as a secret.
//
// It also checks that the parsed YAML files in trees do not leak these secrets, by using one in a field that
// is saved without masking. Nil trees are ignored.
func (s *secrets) resolve(vars variables, trees ...ast.Node) error {
	if s.values == nil {
		s.values = map[string]string{}
	}
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		if !strings.HasPrefix(vars[name], secretPrefix) {
			continue
		}
		m := secretReference.FindStringSubmatch(vars[name])
		if m == nil {
			return fmt.Errorf("%s: after %s, write the name of an environment variable, without $", name, secretPrefix)
		}
		for _, tree := range trees {
			if err := checkSecretUses(name, tree); err != nil {
				return err
			}
		}
		source, optional := m[1], m[2] != ""
		s.values[source] = os.Getenv(source)
		vars[name] = s.values[source]
		if vars[name] == "" && !optional {
			s.missing = append(s.missing,
				fmt.Errorf("%s comes from the environment variable %s, which is not set", name, source))
		}
	}
	s.Redactor = redact.New(s.values)
	return nil
}

// makeSecretsOptional marks each reference to an environment variable as optional, by turning "env:NAME" into
// "env:NAME?".
func (vars variables) makeSecretsOptional() {
	for name, value := range vars {
		if secretReference.MatchString(value) {
			vars[name] = strings.TrimSuffix(value, "?") + "?"
		}
	}
}

// checkSecretUses returns an error if the named variable is used in a top-level field that is not listed in
// fieldsForSecrets.
func checkSecretUses(name string, body ast.Node) error {
	use := regexp.MustCompile(`\.Vars\.` + name + `\b`)
	for _, row := range rowsOf(body) {
		field, _ := scalar(row.Key)
		if !slices.Contains(fieldsForSecrets, field) && use.MatchString(row.Value.String()) {
			return positionOf(row.Key).errorf("%s is stored with each run, so it cannot use %s, which is a secret "+
				"from the environment", field, name)
		}
	}
	return nil
}

// CheckSecrets returns an error if the store's YAML file needs an environment variable, such as a password, that
// is not set. The [Read] function skips this check, so that a user can inspect the file without having the
// secrets.
func (d *Description) CheckSecrets() error { return errors.Join(d.secrets.missing...) }

// Redact masks the description's secrets in a text, such as the output of a fault's command.
func (s *System) Redact(text string) string { return s.d.redact(text) }

// SecretSources returns the names of the environment variables that hold the description's secrets.
func (s *System) SecretSources() []string { return slices.Sorted(maps.Keys(s.d.secrets.values)) }

// redact masks the secrets in a message.
func (d *Description) redact(text string) string { return d.secrets.Text(text) }

// redactError masks the secrets in the text of err, which may be nil.
func (d *Description) redactError(err error) error { return d.secrets.Error(err) }

// storeError prepares an error that may quote the store for a message: it masks secrets, and escapes line ends.
func (d *Description) storeError(err error) error { return escapedError{d.redactError(err)} }

// escapedError is an error whose text is one line, so that a store cannot forge lines of Senkei's output.
type escapedError struct{ cause error }

func (e escapedError) Error() string { return textfmt.Escape(e.cause.Error()) }
func (e escapedError) Unwrap() error { return e.cause }
