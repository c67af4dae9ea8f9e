package description

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"senkei/internal/base/redact"
	"senkei/internal/base/textfmt"
)

// This file handles secrets, which must never appear in Senkei's output or in the files that a run saves. A secret is a
// value that a variable takes from the environment, a credential that credentials.go finds, or a value that a step of form
// takes from the store.

// secretPrefix marks a value that is to be read from the environment.
const secretPrefix = redact.ReferencePrefix

// secretReference matches a reference to an environment variable, such as env:PGPASSWORD. A final question mark makes
// the environment variable optional.
var secretReference = regexp.MustCompile(`^` + secretPrefix + `([A-Za-z_][A-Za-z0-9_]*)(\??)$`)

// secrets holds the secrets of a description.
//
// The embedded Redactor masks them. It is applied to all text that leaves the package, including errors, traces and the
// output of client programs.
type secrets struct {
	*redact.Redactor
	values      redact.Set
	public      []string         // see [redact.New]
	logPatterns []*regexp.Regexp // see [redact.Redactor.WithLogPatterns]
	sources     []string         // the environment variables to which variables refer
	variables   []string         // the variables that hold a secret
	missing     []error          // one for each required environment variable that is empty
	areTaken    bool             // the steps of form take further secrets from the store
}

// resolve replaces each value of the form env:NAME in vars with the value of that environment variable, and
// remembers the value as a secret. It also remembers the credentials in the other variables.
func (s *secrets) resolve(vars variables) error {
	if s.values == nil {
		s.values = redact.Set{}
	}
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		if strings.HasPrefix(vars[name], secretPrefix) {
			value, err := s.readEnvironment(name, vars[name])
			if err != nil {
				return err
			}
			vars[name] = value
		}

		// A value may also hold a credential among other things, as a URL does.
		for _, setting := range append(redact.Scan(vars[name]), redact.Setting{Name: name, Value: vars[name]}) {
			s.addFromVariable(name, setting)
		}
	}
	return nil
}

// readEnvironment returns the secret to which the value of the named variable refers.
func (s *secrets) readEnvironment(name, reference string) (string, error) {
	m := secretReference.FindStringSubmatch(reference)
	if m == nil {
		return "", fmt.Errorf("%s: after %s, write the name of an environment variable, without $", name, secretPrefix)
	}

	source, optional := m[1], m[2] != ""
	value := os.Getenv(source)
	s.sources = append(s.sources, source)
	s.values.Insert(strings.TrimPrefix(source, redact.ExportPrefix), value)
	switch {
	case value != "" || optional:
	case strings.HasPrefix(source, redact.ExportPrefix):
		s.missing = append(s.missing, fmt.Errorf("%s is a secret, which no run stores: pass --set %[1]s=VALUE again, or "+
			"set the environment variable %s", name, source))
	default:
		s.missing = append(s.missing, fmt.Errorf("%s comes from the environment variable %s, which is not set", name, source))
	}
	return value, nil
}

// addFromVariable adds a setting that the named variable supplies, if that is a credential.
func (s *secrets) addFromVariable(name string, setting redact.Setting) {
	if redact.IsCredential(setting.Name, setting.Value) {
		s.values.Add(setting)
		s.variables = append(s.variables, name)
	}
}

// update makes the Redactor mask the present values. While a description is read, there is no Redactor yet.
func (s *secrets) update() {
	newRedactor := redact.New
	if s.areTaken {
		newRedactor = redact.NewLearning
	}
	s.Redactor = newRedactor(s.values, s.public...).WithLogPatterns(s.logPatterns)
}

// settleSecrets completes the secrets once d has been decoded, and masks them in the sentences that a run stores.
func (d *Description) settleSecrets() {
	s := &d.secrets
	for _, p := range slices.Concat(d.Logs.Fail, d.Logs.Allow) {
		s.logPatterns = append(s.logPatterns, p.Regexp)
	}

	// A password often equals one of these names, as "postgres" does.
	s.public = append(d.Programs(), d.System.text, d.Clients.User.text, d.Clients.Database.text)
	if d.hasCommands() {
		s.addInheritedCredentials()
	}
	s.areTaken = len(d.FormValues()) > 0
	s.update()

	d.About.text, d.Promise.Note.text = d.Redact(d.About.text), d.Redact(d.Promise.Note.text)
}

// AddSecrets adds the credentials among settings that the store gets from elsewhere, such as a compose file. It must be
// called before d is used.
func (d *Description) AddSecrets(settings []redact.Setting) {
	d.secrets.values.Add(settings...)
	d.secrets.update()
}

// ExportSecrets moves the credentials among the given overrides, each NAME=VALUE, into this process's environment. It
// rewrites those elements to NAME=env:VARIABLE. The overrides then give the same description, also to child processes,
// and may be stored and printed.
func (d *Description) ExportSecrets(overrides []string) error {
	for i, override := range overrides {
		name, value, _ := strings.Cut(override, "=")
		isSecret := slices.Contains(d.secrets.variables, name) || redact.IsCredential(name, value)
		if !isSecret || value == "" || strings.HasPrefix(value, secretPrefix) {
			continue
		}

		reference, err := redact.Export(name, value)
		if err != nil {
			return err
		}
		overrides[i] = name + "=" + reference
	}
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

// CheckSecrets returns an error if the store's YAML file needs an environment variable, such as a password, that
// is not set. The [Read] function skips this check, so that a user can inspect the file without having the
// secrets.
func (d *Description) CheckSecrets() error { return errors.Join(d.secrets.missing...) }

// Secrets returns the Redactor for the description's secrets, or nil if it has none.
func (d *Description) Secrets() *redact.Redactor { return d.secrets.Redactor }

// SecretValues returns the secrets, and the names that stay readable even if a secret equals them; see [redact.New].
func (d *Description) SecretValues() (secrets redact.Set, public []string) {
	return d.secrets.values, d.secrets.public
}

// SecretSources returns the sorted names of the environment variables to which the description's variables refer.
func (d *Description) SecretSources() []string {
	return slices.Compact(slices.Sorted(slices.Values(d.secrets.sources)))
}

// Redact masks the secrets in a message.
func (d *Description) Redact(text string) string { return d.secrets.Text(text) }

// RedactError masks the secrets in the text of err, which may be nil.
func (d *Description) RedactError(err error) error { return d.secrets.Error(err) }

// StoreError prepares an error that may quote the store for a message: it masks secrets, and escapes line ends.
func (d *Description) StoreError(err error) error { return escapedError{d.RedactError(err)} }

// escapedError is an error whose text is one line, so that a store cannot forge lines of Senkei's output.
type escapedError struct{ cause error }

func (e escapedError) Error() string { return textfmt.Escape(e.cause.Error()) }
func (e escapedError) Unwrap() error { return e.cause }
