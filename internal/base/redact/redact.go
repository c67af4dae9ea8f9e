// Package redact keeps credentials out of a run's files. [Scan] and [IsCredential] find them among the run's settings, a
// [Set] collects them, and a [Redactor] masks them in the text that the run records: its inputs, and the store's answers,
// errors and logs.
//
// Text is masked where it enters a run, before it is recorded, shortened or formatted. Masking finished output instead
// would also damage Senkei's own text. With the password "postgres", the recorded name of the system and the command
// that repeats the run would be lost.
package redact

import (
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// MinFragment is the number of characters below which a partial match of a secret is not masked, because so short a
// match would also occur in unrelated text. For example, with the secret "hunter2", the truncated "hunt..." is
// masked, but "hu..." is not. Likewise, a secret's base64 form is searched for only if it is this long.
const MinFragment = 4

// Redactor replaces secrets with their names. A nil Redactor changes nothing.
//
// It finds a secret in any case, with any of its characters escaped (see escapes), and encoded in base64 or
// hexadecimal. It even finds the parts that an ellipsis has left of a secret, such as "hunt..." for "hunter2". But it
// masks an ordinary secret, such as "1", only where that is labelled as a credential; see isOrdinary.
type Redactor struct {
	known       *knownSecrets // shared with its copies
	logPatterns []logPattern  // see WithLogPatterns
}

// knownSecrets holds the forms of a Redactor's secrets.
type knownSecrets struct {
	public   []string
	canLearn bool
	current  atomic.Pointer[formTable] // never changed, but replaced

	mu      sync.Mutex // held while current is replaced
	learned []Setting
}

// formTable holds forms, and their index.
type formTable struct {
	forms []*form
	index formIndex
}

// New returns a Redactor for the given secrets. The map holds each secret's value under its name. For
// example, the value of secrets["TOKEN"] is replaced by $TOKEN. New returns nil if all secrets are empty.
//
// public lists the names that the run shows in any case, such as that of the store. A secret within one is ordinary.
func New(secrets Set, public ...string) *Redactor {
	r := NewLearning(secrets, public...)
	if len(r.known.current.Load().forms) == 0 {
		return nil
	}
	r.known.canLearn = false
	return r
}

// NewLearning is like [New], but for a run in which further secrets come up; see [Redactor.Learn]. It never returns nil.
func NewLearning(secrets Set, public ...string) *Redactor {
	table := &formTable{index: formIndex{byPair: map[[2]byte][]*form{}}}
	spellings := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(secrets)) {
		table.add(name, secrets[name], public, spellings)
	}

	known := &knownSecrets{public: public, canLearn: true}
	known.current.Store(table)
	return &Redactor{known: known}
}

// add adds the forms of a secret. spellings caches the escapes of characters.
func (t *formTable) add(name, value string, public []string, spellings map[string][]string) {
	secret := strings.TrimSpace(value)
	if secret == "" {
		return
	}

	texts, needsLabel := []string{secret}, isOrdinary(secret, public)
	if !needsLabel {
		texts = encodings(value)
	}
	for _, text := range texts {
		f := &form{mask: "$" + name, needsLabel: needsLabel}
		for _, character := range strings.Split(text, "") {
			if spellings[character] == nil {
				spellings[character] = escapes(character)
			}
			f.characters = append(f.characters, spellings[character])
		}
		t.index.add(f)
		t.forms = append(t.forms, f)
	}
}

// CanLearn reports whether r comes from [NewLearning].
func (r *Redactor) CanLearn() bool { return r != nil && r.known.canLearn }

// Learn adds secrets to a Redactor from [NewLearning], and to all its copies. It may be called while they are in use.
func (r *Redactor) Learn(secrets ...Setting) {
	if len(secrets) == 0 {
		return
	}
	k := r.known
	k.mu.Lock()
	defer k.mu.Unlock()

	// Appending to the old table's slices is safe: its readers never look beyond their lengths.
	table := *k.current.Load()
	table.index.byPair = maps.Clone(table.index.byPair)
	spellings := map[string][]string{}
	for _, secret := range secrets {
		if !slices.ContainsFunc(k.learned, func(s Setting) bool { return s.Value == secret.Value }) {
			k.learned = append(k.learned, secret)
			table.add(variableName(secret.Name), secret.Value, k.public, spellings)
		}
	}
	k.current.Store(&table)
}

// Learned returns the secrets that [Redactor.Learn] has added.
func (r *Redactor) Learned() []Setting {
	if r == nil {
		return nil
	}
	r.known.mu.Lock()
	defer r.known.mu.Unlock()
	return slices.Clone(r.known.learned)
}

// Source is implemented by a cluster.System that has secrets.
type Source interface {
	// Secrets returns the Redactor for all of them. It is nil if there are none.
	Secrets() *Redactor
	// SecretSources returns the names of the environment variables from which the system takes secrets.
	SecretSources() []string
}

// FromEnvironment returns a Redactor for the current values of the named environment variables.
func FromEnvironment(names []string) *Redactor {
	values := map[string]string{}
	for _, name := range names {
		values[name] = os.Getenv(name)
	}
	return New(values)
}

// Text returns text with every secret masked.
func (r *Redactor) Text(text string) string {
	masked, _ := r.mask(text, false)
	return masked
}

// OccursIn reports whether data holds a secret.
func (r *Redactor) OccursIn(data []byte) bool {
	text := string(data)
	return r.Text(text) != text
}

// An occurrence is a secret in a text.
type occurrence struct {
	start, end int    // byte offsets
	mask       string // its replacement, such as $TOKEN
}

// mask masks the secrets in text. If more text may follow, it stops where a secret may begin that the end of the text
// cuts off, and returns the rest.
func (r *Redactor) mask(text string, moreFollows bool) (masked, rest string) {
	if r == nil {
		return text, ""
	}
	matches, end := r.find(text, moreFollows)
	if len(matches) == 0 {
		return text[:end], text[end:]
	}

	var out strings.Builder
	copied := 0
	for _, m := range matches {
		out.WriteString(text[copied:m.start] + m.mask)
		copied = m.end
	}
	return out.String() + text[copied:end], text[end:]
}

// find returns the occurrences of secrets in text, and the offset at which it stopped; see mask.
func (r *Redactor) find(text string, moreFollows bool) (matches []occurrence, end int) {
	table := r.known.current.Load()
	hasEllipsis := strings.Contains(text, "…")
	for i := 0; i < len(text); {
		if !hasEllipsis {
			i = table.index.skip(text, i)
		}

		// The index knows only the first two bytes of a form. An ellipsis may have replaced those, and the second may be
		// yet to come.
		forms := table.index.candidates(text[i:])
		afterEllipsis := hasEllipsis && (strings.HasSuffix(text[:i], "…") || strings.HasSuffix(text[:i], "… "))
		if afterEllipsis || moreFollows && i == len(text)-1 {
			forms = table.forms
		}

		length, mask, unfinished := secretAtStart(forms, text[:i], text[i:], afterEllipsis)
		if unfinished && moreFollows {
			return matches, i
		}
		if length > 0 {
			matches = append(matches, occurrence{i, i + length, mask})
		}
		i += max(length, 1)
	}
	return matches, len(text)
}

// secretAtStart returns the length and the mask of the longest of the forms with which text starts, or 0 if there is
// none. before is the text in front of it. If headless is set, the beginning of the secret may be missing. unfinished
// reports whether text ends within what may be a secret.
func secretAtStart(forms []*form, before, text string, headless bool) (length int, mask string, unfinished bool) {
	for _, f := range forms {
		lastStart := 0
		switch {
		case headless && !f.needsLabel:
			lastStart = max(0, len(f.characters)-MinFragment)
		case f.needsLabel && !mayFollowLabel(before):
			continue
		}

		for start := range lastStart + 1 {
			n, cut := match(text, f.characters[start:])
			unfinished = unfinished || cut
			if n > length && (!f.needsLabel || isLabelled(f.mask, before, text[n:])) {
				length, mask = n, f.mask
			}
		}
	}
	return length, mask, unfinished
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
func (r *Redactor) Stream(text string) (masked, rest string) { return r.mask(text, true) }

// Flush ends a stream. Pass it the text that the last call to [Redactor.Stream] held back, and it returns
// that text masked. If the stream ended in the middle of a secret, Flush masks that partial secret too.
func (r *Redactor) Flush(rest string) string { return strings.TrimSuffix(r.Text(rest+"..."), "...") }
