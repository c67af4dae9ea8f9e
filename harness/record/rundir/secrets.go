package rundir

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"senkei/internal/base/logline"
	"senkei/internal/base/redact"
)

// This file masks secrets in the lines that are quoted from the logs of a stored run whose test.json lists "secrets". Such
// logs were saved as the nodes wrote them, and the secrets' variables may since have changed. So masks.json says where the
// logs spell a secret, and the text to mask is taken from there.

const (
	// maskedLineBytesMax is how much of a line is searched. No more of it is ever quoted.
	maskedLineBytesMax = 1 << 20
	// maskedFileBytesMax is how much is read of each file that holds earlier quotations.
	maskedFileBytesMax = 16 << 20
)

// logMasks is the entry of masks.json for one log.
type logMasks struct {
	Size  int64  `json:"size"` // the masks hold only while the log has this size
	Masks []mask `json:"masks,omitempty"`
}

// A mask locates the first occurrence of one spelling of a secret.
type mask struct {
	Line  int64  `json:"line"`  // the byte offset of the line in the log
	Start int    `json:"start"` // the byte offsets within the line, after its colour codes are removed
	End   int    `json:"end"`
	Text  string `json:"text"` // the replacement, such as $TOKEN
}

// secretsOfTest holds the fields of test.json that masking needs.
type secretsOfTest struct {
	Secrets []string `json:"secrets"`
}

func (d Dir) readSecrets() secretsOfTest {
	test, _ := ReadJSON[secretsOfTest](d.Test()) // a run with a damaged file is not judged
	return test
}

// Masker returns a function that masks the run's secrets in a line of a node's log, whatever their variables hold now.
// If it cannot tell that the result is free of secrets, it withholds the whole line.
func (d Dir) Masker() func(line string) string {
	test := d.readSecrets()
	if len(test.Secrets) == 0 {
		return func(line string) string { return line }
	}
	if spellings, err := d.readSpellings(); err == nil {
		return replaceLongestFirst(spellings)
	}

	// There is no record if the run was killed, and the record is void if the nodes were left running and have logged more.
	// The current values may be wrong. But a line that the run itself has quoted, with the right ones, gives nothing away.
	current := redact.FromEnvironment(test.Secrets)
	quoted := d.earlierQuotations()
	withheld := "(not quoted, because it may hold $" + strings.Join(test.Secrets, " or $") + ")"
	return func(line string) string {
		masked := current.Text(line)
		if !isQuotedIn(quoted, strings.TrimSpace(masked)) {
			return withheld
		}
		return masked
	}
}

// logSizes returns the size of each node's log, by the name of its file.
func (d Dir) logSizes() (map[string]int64, error) {
	entries, err := os.ReadDir(d.NodeLogs())
	if err != nil {
		return nil, err
	}
	sizes := map[string]int64{}
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) != ".log" {
			continue
		}
		info, err := os.Stat(filepath.Join(d.NodeLogs(), entry.Name()))
		if err != nil {
			return nil, err
		}
		sizes[entry.Name()] = info.Size()
	}
	return sizes, nil
}

var errMasksOutdated = errors.New("a log has changed since its masks were recorded")

// readSpellings returns the replacement for each spelling of a secret in the logs.
func (d Dir) readSpellings() (map[string]string, error) {
	record, err1 := ReadJSON[map[string]logMasks](d.Masks())
	sizes, err2 := d.logSizes()
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}

	spellings := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(sizes)) {
		if record[name].Size != sizes[name] {
			return nil, errMasksOutdated
		}
		for _, m := range record[name].Masks {
			spelling, err := m.readSpelling(filepath.Join(d.NodeLogs(), name))
			if err != nil {
				return nil, err
			}
			spellings[spelling] = m.Text
		}
	}
	return spellings, nil
}

// readSpelling returns the text that m covers in the log at path.
func (m mask) readSpelling(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()

	head := bufio.NewReader(io.NewSectionReader(file, m.Line, maskedLineBytesMax))
	raw, _ := head.ReadString('\n') // a failure leaves the line too short
	line := logline.Plain(strings.TrimRight(raw, "\r\n"))
	if m.Start < 0 || m.Start >= m.End || m.End > len(line) {
		return "", errMasksOutdated
	}
	return line[m.Start:m.End], nil
}

// replaceLongestFirst returns a function that makes the given replacements. One spelling may be the beginning of another,
// as when an ellipsis has cut a secret short, so the longer one must win.
func replaceLongestFirst(replacements map[string]string) func(string) string {
	longestFirst := func(a, b string) int { return cmp.Compare(len(b), len(a)) }
	var pairs []string
	for _, old := range slices.SortedFunc(maps.Keys(replacements), longestFirst) {
		pairs = append(pairs, old, replacements[old])
	}
	return strings.NewReplacer(pairs...).Replace
}

// earlierQuotations returns the text of the files in which the run's logs are already quoted, with their secrets masked.
func (d Dir) earlierQuotations() string {
	var all strings.Builder
	for _, path := range []string{d.Result(), d.BugReport(), d.TimelineLog(), d.MergedLog()} {
		if file, err := os.Open(path); err == nil {
			_, _ = io.Copy(&all, io.LimitReader(file, maskedFileBytesMax)) // fewer lines are quoted after a failure
			_ = file.Close()
		}
	}
	return all.String()
}

// isQuotedIn reports whether text holds line, plain or within a string literal.
func isQuotedIn(text, line string) bool {
	literal := strconv.Quote(line)
	return strings.Contains(text, line) || strings.Contains(text, literal[1:len(literal)-1])
}
