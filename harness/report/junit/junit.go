// Package junit writes verdicts as JUnit XML, the format in which CI servers read test results. It also
// summarizes such a file as Markdown.
//
// Only a valid verdict is a pass. A violation is a failure. An unknown verdict, like an error of Senkei
// itself, is an error: it proves nothing, and a CI server must not show it in green.
package junit

import (
	"cmp"
	"encoding/xml"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"senkei/checker"
	"senkei/internal/base/textfmt"
)

// Mark is a string that appears near the beginning of the output of [Write]. Senkei looks for it to recognize
// its own JUnit files, which are safe to overwrite.
const Mark = `<testsuite name="senkei `

// Status is the outcome of a test case. The zero value is Errored, which never passes.
type Status int

const (
	Errored Status = iota
	Failed
	Skipped
	Passed
)

// Case is one test case. Its strings may hold any bytes.
type Case struct {
	// Class and Name identify the case. CI servers use these two fields to track a case across builds, so they should
	// not contain a random seed or a time.
	Class, Name string
	Status      Status
	Type        string   // kind of failure or error, such as "violation" or "unknown"
	Message     string   // one line
	Details     []string // further lines
	Warnings    []string // those of the lines that qualify the verdict, which a summary shows first
	Time        time.Duration
}

// FromVerdict returns the test case for a verdict. Its details are the explanation of the verdict.
func FromVerdict(class, name string, v checker.Verdict, took time.Duration) Case {
	c := Case{Class: class, Name: name, Message: cmp.Or(v.Summary, v.Reason), Time: took}
	switch v.Status {
	case checker.Valid:
		c.Status, c.Details = Passed, []string{c.Message}
	case checker.Invalid:
		c.Status, c.Type, c.Details = Failed, "violation", v.Because()
	default:
		c.Status, c.Type, c.Details = Errored, "unknown", v.Because()
	}
	return c
}

// FromError returns the test case for a command that reached no verdict.
func FromError(class, name string, err error, took time.Duration) Case {
	lines := strings.Split(err.Error(), "\n")
	return Case{Class: class, Name: name, Status: Errored, Type: "error", Message: lines[0], Details: lines, Time: took}
}

// Write writes the cases as one test suite, called "senkei " followed by name.
func Write(w io.Writer, name string, cases []Case) error {
	suite := xmlSuite{Name: "senkei " + clean(name), Tests: len(cases)}
	var total time.Duration
	for _, c := range cases {
		total += c.Time
		test := xmlCase{Class: clean(c.Class), Name: clean(c.Name), Seconds: seconds(c.Time), Warnings: joinLines(c.Warnings)}
		problem := &xmlProblem{Type: clean(c.Type), Message: clean(c.Message), Text: joinLines(c.Details)}
		switch c.Status {
		case Passed:
			test.Output = problem.Text
		case Failed:
			test.Failure = problem
			suite.Failures++
		case Skipped:
			test.Skipped = problem
			suite.Skipped++
		default:
			test.Error = problem
			suite.Errors++
		}
		suite.Cases = append(suite.Cases, test)
	}
	suite.Seconds = seconds(total)
	text, err := xml.MarshalIndent(suite, "", "  ")
	if err != nil {
		return err
	}
	_, err = io.WriteString(w, xml.Header+string(text)+"\n")
	return err
}

// Text is limited because CI servers refuse large files. Both limits count characters.
const (
	lineRunes = 2000
	// paragraphRunes bounds a line of details or warnings before it is folded. It leaves room for a list of all attacks.
	paragraphRunes = 32 * lineRunes
)

// clean escapes control characters, because XML 1.0 cannot represent most of them. It also shortens the line to
// lineRunes.
func clean(line string) string { return textfmt.Abridge(textfmt.Escape(line), lineRunes) }

// joinLines escapes lines as clean does, but folds the long ones. Abridging would reduce a long list to its label.
func joinLines(lines []string) string {
	var folded []string
	for _, line := range lines {
		folded = append(folded, fold(textfmt.Truncate(textfmt.Escape(line), paragraphRunes))...)
	}
	return strings.Join(folded, "\n")
}

// fold splits text into lines of at most lineRunes. It breaks between the items of a list if it can, or else between words.
func fold(text string) (lines []string) {
	for utf8.RuneCountInString(text) > lineRunes {
		line := string([]rune(text)[:lineRunes])
		for _, separator := range []string{", ", " "} {
			if i := strings.LastIndex(line, separator); i > len(line)/2 {
				line = line[:i+len(separator)]
				break
			}
		}

		lines = append(lines, strings.TrimSuffix(line, " "))
		text = text[len(line):]
	}
	return append(lines, text)
}

// seconds formats a duration as a decimal number of seconds. It never uses an exponent, because JUnit's schema does not
// allow one.
func seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', 3, 64) }

type xmlSuite struct {
	XMLName  xml.Name  `xml:"testsuite"`
	Name     string    `xml:"name,attr"`
	Tests    int       `xml:"tests,attr"`
	Failures int       `xml:"failures,attr"`
	Errors   int       `xml:"errors,attr"`
	Skipped  int       `xml:"skipped,attr"`
	Seconds  string    `xml:"time,attr"`
	Cases    []xmlCase `xml:"testcase"`
}

type xmlCase struct {
	Class    string      `xml:"classname,attr"`
	Name     string      `xml:"name,attr"`
	Seconds  string      `xml:"time,attr"`
	Failure  *xmlProblem `xml:"failure"`
	Error    *xmlProblem `xml:"error"`
	Skipped  *xmlProblem `xml:"skipped"`
	Output   string      `xml:"system-out,omitempty"`
	Warnings string      `xml:"system-err,omitempty"`
}

type xmlProblem struct {
	Type    string `xml:"type,attr,omitempty"`
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}
