package junit

import (
	"encoding/xml"
	"errors"
	"io"
	"os"
	"strings"

	"senkei/internal/base/output"
)

// Suite is the content of a JUnit file.
type Suite struct {
	Name  string // the command, such as "senkei hunt"
	Cases []Case // at least one
}

// IsFile reports whether path names a regular file that [Write] wrote. It leaves a pipe unread.
func IsFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular() && output.File{Path: path, Mark: xml.Header + Mark}.HasMark()
}

// Read reads the output of [Write], without the times. A case that passed has no message, because the file has none.
func Read(r io.Reader) (Suite, error) {
	var file xmlSuite
	if err := xml.NewDecoder(r).Decode(&file); err != nil {
		return Suite{}, err
	}
	if len(file.Cases) == 0 {
		return Suite{}, errors.New("it has no test case")
	}

	suite := Suite{Name: file.Name}
	for _, test := range file.Cases {
		status, outcome := test.outcome()
		suite.Cases = append(suite.Cases, Case{
			Class: test.Class, Name: test.Name, Status: status, Type: outcome.Type, Message: outcome.Message,
			Details: splitLines(outcome.Text), Warnings: splitLines(test.Warnings),
		})
	}
	return suite, nil
}

// outcome returns the status of c, and the element that explains it.
func (c xmlCase) outcome() (Status, *xmlProblem) {
	switch {
	case c.Failure != nil:
		return Failed, c.Failure
	case c.Error != nil:
		return Errored, c.Error
	case c.Skipped != nil:
		return Skipped, c.Skipped
	}
	return Passed, &xmlProblem{Text: c.Output}
}

func splitLines(text string) []string {
	if text == "" {
		return nil
	}
	return strings.Split(text, "\n")
}
