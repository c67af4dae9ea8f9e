package declared

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/redact"
)

// This file masks secrets in the results of operations, before they are recorded. Checkers compare values, so masking
// must keep two things: a value that a client wrote stays as it is, and different values stay different.

// withMasking returns a client whose values and errors hold no secrets. It returns c if there are none.
func (s *System) withMasking(c cluster.Client, o history.Object) cluster.Client {
	if s.d.Secrets() == nil {
		return c
	}
	return withStarterOf(c, maskedClient{c, s, o})
}

type maskedClient struct {
	cluster.Client
	s      *System
	object history.Object
}

func (c maskedClient) Invoke(ctx context.Context, in history.Input) (history.Output, error) {
	c.s.values.exempt(in.Key + "\n" + string(in.Value) + "\n" + string(in.Expect))
	out, err := c.Client.Invoke(ctx, in)
	out.Value = c.s.values.mask(out.Value, !computesNumbers(c.object) && !in.F.SpansKeys())
	return out, c.s.d.RedactError(err)
}

// computesNumbers reports whether a correct store returns numbers that no client wrote, and whose size matters. Such a
// number may equal a numeric secret by chance.
func computesNumbers(o history.Object) bool {
	return slices.Contains([]history.Object{
		history.OnCounter, history.OnBank, history.OnLog, history.OnFencedLock, history.OnLease,
	}, o)
}

// valueMasker masks secrets in values. All clients of a system share one.
type valueMasker struct {
	mu       sync.Mutex
	secrets  redact.Set        // those that no client has sent as data
	public   []string          // see [redact.New]
	redactor *redact.Redactor  // for secrets
	aliases  map[string]string // the replacement of each text that held a secret
	uses     map[string]int    // how many different texts gave each masked text
}

// newValueMasker returns a masker for the secrets. redactor must be the result of [redact.New] for them.
func newValueMasker(redactor *redact.Redactor, secrets redact.Set, public []string) *valueMasker {
	return &valueMasker{
		secrets: maps.Clone(secrets), public: public, redactor: redactor,
		aliases: map[string]string{}, uses: map[string]int{},
	}
}

// learn adds a secret that has come up during the run.
func (m *valueMasker) learn(secret redact.Setting) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.secrets.Insert(strings.ToUpper(secret.Name), secret.Value)
	m.redactor = redact.New(m.secrets, m.public...)
}

// exempt stops masking the secrets that occur in data that a client is about to send, such as the password 123456 among
// the numbers that a workload writes. The history holds that data anyway.
func (m *valueMasker) exempt(data string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.redactor.Text(data) == data {
		return
	}
	maps.DeleteFunc(m.secrets, func(name, secret string) bool {
		return redact.New(redact.Set{name: secret}, m.public...).Text(data) != data
	})
	m.redactor = redact.New(m.secrets, m.public...)
}

// jsonScalar matches a string or a number.
var jsonScalar = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|-?[0-9][0-9.eE+-]*`)

// mask masks the secrets in the strings of v, and in its numbers if asked to.
func (m *valueMasker) mask(v history.Value, numbers bool) history.Value {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.holdsSecret(v) {
		return v
	}
	masked := jsonScalar.ReplaceAllStringFunc(string(v), func(scalar string) string {
		if scalar[0] != '"' && !numbers {
			return scalar
		}
		return m.alias(history.Value(scalar))
	})
	canonical, err := history.ParseValue([]byte(masked)) // sorts the names of objects again
	if err != nil {
		return history.Value(m.alias(history.Text(string(v))))
	}
	return canonical
}

// holdsSecret reports whether v may hold a secret. JSON is one more level of escaping for a string within v, so the
// text of v settles that only if it has no escapes.
func (m *valueMasker) holdsSecret(v history.Value) bool {
	return strings.Contains(string(v), `\`) || m.redactor.Text(string(v)) != string(v)
}

// alias returns the JSON that replaces a string or number. Different scalars get different replacements.
func (m *valueMasker) alias(scalar history.Value) string {
	text, isText := scalar.Text()
	if !isText {
		text = string(scalar)
	}
	masked := m.redactor.Text(text)
	if masked == text {
		return string(scalar)
	}
	if alias, ok := m.aliases[string(scalar)]; ok {
		return alias
	}
	m.uses[masked]++
	if n := m.uses[masked]; n > 1 {
		masked = fmt.Sprintf("%s (variant %d)", masked, n)
	}
	m.aliases[string(scalar)] = string(history.Text(masked))
	return m.aliases[string(scalar)]
}
