package formats_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/isolation"
	"senkei/history/formats"
)

// The rule of these tests: if a mutation leaves the evidence of a violation in the file, or visibly damages
// it, the file is refused, or is not valid, or is valid with a note that the original did not get.
//
// Some edits turn a file into the faultless record of another history, and no reader can notice them:
// deleting the wrong read, changing a key, or swapping lines that have no times. The mutations avoid those.

// mutation is one edit. The numbers choose a line, a field and a variant, each modulo their count.
type mutation struct{ kind, line, field, variant int }

var mutators = []func(*specimen, mutation){
	(*specimen).addField, (*specimen).rename, (*specimen).swapFields, (*specimen).cutField,
	(*specimen).addLine, (*specimen).swapLines, (*specimen).cutLine, (*specimen).truncate,
}

// targets returns the lines that a mutation of fields applies to: all of them for odd variants, else one.
func (s *specimen) targets(m mutation) (targets []*line) {
	for i := range s.lines {
		if len(s.lines[i].fields) > 0 && (m.variant%2 == 1 || i == m.line%len(s.lines)) {
			targets = append(targets, &s.lines[i])
		}
	}
	return targets
}

func (s *specimen) isHeader(l *line) bool { return s.header != "" && l == &s.lines[0] }

// addedNames mean nothing in an event or a row, though other formats use some of them.
var addedNames = []string{"zz", "shard", "data", "params", "info", "comment"}

func (s *specimen) addField(m mutation) {
	if s.isPositional() && s.hasCutField {
		return
	}
	s.hasAddedField = true
	name := addedNames[m.variant/2%len(addedNames)]
	for i, l := range s.targets(m) {
		field := fmt.Sprint(300 + i*(m.line%2)) // constant or varying
		if s.named {
			field = fmt.Sprintf(s.field, name, field)
		} else if s.isHeader(l) {
			field = name
		}
		l.fields = slices.Insert(l.fields, m.field%(len(l.fields)+1), field)
	}
}

// word matches names of fields, functions and types, but not the key x.
var word = regexp.MustCompile(`\b(?:[A-Za-z]{2,}|[frw])\b`)

func (s *specimen) rename(m mutation) {
	words := word.FindAllString(strings.Join(s.lines[m.line%len(s.lines)].fields, " "), -1)
	if len(words) == 0 {
		return
	}
	replace := func(found string) string {
		if found == words[m.field%len(words)] {
			return addedNames[m.variant/2%2]
		}
		return found
	}
	for _, l := range s.targets(m) {
		for i := range l.fields {
			l.fields[i] = word.ReplaceAllStringFunc(l.fields[i], replace)
		}
	}
}

func (s *specimen) swapFields(m mutation) {
	if s.header != "" {
		m.variant |= 1 // a whole column
	}
	for _, l := range s.targets(m) {
		i, j := m.field%len(l.fields), m.variant/2%len(l.fields)
		isNamed := s.named || s.header != ""
		if isNamed || strings.HasPrefix(l.fields[i], ":") { // two bare numbers would exchange their meanings
			l.fields[i], l.fields[j] = l.fields[j], l.fields[i]
		}
	}
}

func (s *specimen) cutField(m mutation) {
	if s.isPositional() && s.hasAddedField {
		return
	}
	s.hasCutField = true
	for _, l := range s.targets(m) {
		i := m.field % len(l.fields)
		// A row without an end has an unknown outcome, so its end is evidence too.
		isEnd := strings.HasPrefix(l.fields[i], `"end"`) || s.header != "" && !s.isHeader(l)
		if l.evidence && (s.stale || isEnd || strings.Contains(l.fields[i], garbage)) {
			continue
		}
		l.fields = slices.Delete(l.fields, i, i+1)
	}
}

// addedLines has no bare #_, which in EDN would comment out the next line, and so could delete the evidence.
var addedLines = []string{
	" ", "# a comment", "; a comment", "Connection reset by peer", "{}", "[]", "]", "]]", `"`, "{", "#_{}", ",,,,",
	`{"data":[]}`, `{"info":"restarted"}`, "{:valid? true}", "\x00", "\x1a",
}

func (s *specimen) addLine(m mutation) {
	i := m.line % len(s.lines)
	added := line{raw: addedLines[m.field%len(addedLines)]}
	if m.variant%4 == 0 {
		added = line{raw: s.lines[i].raw, fields: slices.Clone(s.lines[i].fields)}
	}
	s.lines = slices.Insert(s.lines, i+1, added)
}

func (s *specimen) swapLines(m mutation) {
	i, j := m.line%len(s.lines), m.field%len(s.lines)
	movesHeader := s.header != "" && min(i, j) == 0
	if !movesHeader && (s.timed() || !s.stale) {
		s.lines[i], s.lines[j] = s.lines[j], s.lines[i]
	}
}

func (s *specimen) cutLine(m mutation) {
	if i := m.line % len(s.lines); !s.lines[i].evidence {
		s.lines = slices.Delete(s.lines, i, i+1)
	}
}

// truncate ends the file within its last line.
func (s *specimen) truncate(m mutation) { s.cutBytes = 1 + m.field + m.variant }

// mutated returns a specimen after the mutations of a script, which has four bytes for each.
func mutated(t *template, stale bool, script []byte) *specimen {
	const mutationsMax = 6
	s := newSpecimen(t, stale)
	for b := range slices.Chunk(script[:min(len(script)/4, mutationsMax)*4], 4) {
		m := mutation{int(b[0]), int(b[1]), int(b[2]), int(b[3])}
		mutators[m.kind%len(mutators)](s, m)
	}
	return s
}

// loadAndJudge writes a specimen to path, loads it and judges it. A refusal is unknown.
func loadAndJudge(t *testing.T, path string, s *specimen, format string) (checker.Status, formats.Account) {
	require.NoError(t, os.WriteFile(path, []byte(s.String()), 0o600))
	f, err := formats.All().Load(path, formats.Options{Format: format})
	switch {
	case err != nil:
		return checker.Unknown, formats.Account{Notes: []string{err.Error()}}
	case f.Transactions == nil:
		return checkVerdict(t, f.History), f.Account
	case f.Transactions.Timed:
		return isolation.CheckLevels(t.Context(), f.Transactions, isolation.StrictSerializable)[0].Status, f.Account
	}
	level, err := isolation.ParseLevel("strong-session-serializable")
	require.NoError(t, err)
	return isolation.CheckLevels(t.Context(), f.Transactions, level)[0].Status, f.Account
}

// requireNotSilentlyValid applies the rule, with the format detected and with the format given.
func requireNotSilentlyValid(t *testing.T, path string, s *specimen) {
	for _, format := range []string{"", s.format} {
		status, account := loadAndJudge(t, path, s, format)
		if status == checker.Valid && len(account.Decisive())+len(account.Notes) == 0 {
			t.Errorf("valid without a note, read as %s:\n%s", account.Format, s)
			return
		}
	}
}

func TestSpecimensAreInvalidWithoutNotesInEveryFormat(t *testing.T) {
	path, covered := filepath.Join(t.TempDir(), "history"), map[string]bool{}
	for _, template := range templates() {
		covered[template.format] = true
		for _, stale := range []bool{false, true} {
			s := newSpecimen(&template, stale)
			status, account := loadAndJudge(t, path, s, s.format)
			require.Equal(t, formats.Account{Format: s.format}, account, s)
			require.Equal(t, checker.Invalid, status, s)
		}
	}
	require.Len(t, covered, len(formats.All())+len(formats.ForTransactions()))
}

func TestMutatedViolationsAreNeverSilentlyValid(t *testing.T) {
	cases := 300
	if testing.Short() {
		cases = 16
	}
	for i, template := range templates() {
		t.Run(template.name, func(t *testing.T) {
			path, random := filepath.Join(t.TempDir(), "history"), rand.NewChaCha8([32]byte{byte(i)})
			for n := 0; n < cases && !t.Failed(); n++ {
				script := make([]byte, 4*(1+n/16%3))
				_, _ = random.Read(script) // it never fails
				script[0] = byte(n / 2)    // every kind, on both violations
				requireNotSilentlyValid(t, path, mutated(&template, n%2 == 0, script))
			}
		})
	}
}

func TestStrayTextIsDecisive(t *testing.T) {
	const (
		write    = "0 :invoke :write 1\n0 :ok :write 1\n"
		sessions = `[[{"events":[["w",5,1]],"committed":true}]]`
	)
	for text, want := range map[string]string{
		write + "0 300 :invoke :write 1\n":          "the first of two numbers before the type (line 3)",
		"1 0 :invoke :write 1\n2 0 :ok :write 1\n":  "",
		write + "3 :nemesis :info :start nil\n":     "",
		write + ":zz\t:read\t99\n":                  "lines that resemble operations (line 3)",
		sessions + "\n{\"e":                         "the text after the list of sessions (line 2)",
		sessions + "\n":                             "",
		`{"data":` + sessions + `,"info":"a run"}`:  "",
		`{"data":` + sessions + `,"info":"a run"}[`: "the text after the list of sessions (line 1)",
	} {
		path := filepath.Join(t.TempDir(), "history")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		f, err := formats.All().Load(path, formats.Options{})
		require.NoError(t, err, text)
		got := ""
		for _, part := range f.Account.Decisive() {
			got += part.Brief()
		}
		require.Equal(t, want, got, text)
	}
}

func TestForeignFaultFieldIsReported(t *testing.T) {
	const (
		json    = `{"process":0,"type":"invoke","f":"write","value":1}` + "\n" + `{"process":0,"type":"ok","f":"write",`
		edn     = "{:process 0 :type :invoke :f :write :value 1}\n{:process 0 :type :ok :f :write "
		ignored = `the field "fault" (line 2)`
	)
	for text, want := range map[string]string{
		json + `"value":1,"fault":"timeout"}`: ignored,
		json + `"value":1,"fault":null}`:      "",
		json + `"value":1}` + "\n" + `{"process":"nemesis","type":"info","f":"kill","fault":"crash"}`: "",
		edn + ":value 1 :fault :timeout}":                                         ignored,
		edn + ":value 1 :fault nil}":                                              "",
		edn + ":value 1}\n{:process :nemesis :type :info :f :kill :fault :crash}": "",
	} {
		path := filepath.Join(t.TempDir(), "history")
		require.NoError(t, os.WriteFile(path, []byte(text+"\n"), 0o600))
		f, err := formats.All().Load(path, formats.Options{})
		require.NoError(t, err, text)
		got := ""
		for _, part := range f.Account.Decisive() {
			got += part.Brief()
		}
		require.Equal(t, want, got, text)
	}
}

func FuzzMutatedJSON(f *testing.F)      { fuzzMutations(f, "jsonl") }
func FuzzMutatedJepsen(f *testing.F)    { fuzzMutations(f, "edn", "jepsen-txt") }
func FuzzMutatedTables(f *testing.F)    { fuzzMutations(f, "csv", "tsv", "json-rows") }
func FuzzMutatedPorcupine(f *testing.F) { fuzzMutations(f, "porcupine-etcd", "porcupine-kv") }
func FuzzMutatedPlume(f *testing.F)     { fuzzMutations(f, "plume") }
func FuzzMutatedDbcop(f *testing.F)     { fuzzMutations(f, "dbcop") }

// fuzzMutations searches the named formats for mutations that break the rule. It starts from each kind in
// each template.
func fuzzMutations(f *testing.F, names ...string) {
	all := slices.DeleteFunc(templates(), func(t template) bool { return !slices.Contains(names, t.format) })
	for i := range all {
		for kind := range mutators {
			f.Add(uint8(i), (i+kind)%2 == 0, []byte{byte(kind), 4, 3, 1})
		}
	}
	path := filepath.Join(f.TempDir(), "history")
	f.Fuzz(func(t *testing.T, template uint8, stale bool, script []byte) {
		requireNotSilentlyValid(t, path, mutated(&all[int(template)%len(all)], stale, script))
	})
}
