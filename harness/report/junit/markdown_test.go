package junit

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// summarize takes the cases through a file.
func summarize(t *testing.T, cases ...Case) string {
	var file bytes.Buffer
	require.NoError(t, Write(&file, "hunt", cases))
	suite, err := Read(&file)
	require.NoError(t, err)
	return suite.Markdown()
}

func TestSummaryPutsWarningsBelowTheVerdict(t *testing.T) {
	c := Case{
		Status: Passed, Details: []string{"VALID: fine", "Played:", "  pause", "Warning: no power cut"},
		Warnings: []string{"Warning: no power cut"},
	}
	require.Equal(t, "### senkei hunt passed\n\n**VALID: fine**\n\nWarning: no power cut\n\n```text\nPlayed:\n  pause\n```\n\n",
		summarize(t, c))
}

func TestSummaryIsHeadedByItsGravestCase(t *testing.T) {
	passed, known := Case{Status: Passed}, Case{Status: Skipped, Message: "known failure"}
	failed, errored := Case{Status: Failed, Message: "lost"}, FromError("senkei", "hunt", errors.New("no disk"), 0)
	require.Regexp(t, `(?s)^### senkei hunt passed\n.*<details>.*known failure`, summarize(t, passed, known))
	require.Regexp(t, `(?s)^### senkei hunt came to no verdict\n.*no disk.*<details>`, summarize(t, passed, known, errored))
	require.Regexp(t, `(?s)^### senkei hunt failed\n.*no disk.*lost`, summarize(t, errored, failed))
}

func TestSummaryKeepsUsersTextLiteral(t *testing.T) {
	const text = "<img src=x> @all [a](b)"
	c := Case{Class: text, Status: Failed, Message: text, Warnings: []string{text}, Details: []string{"```", "# " + text}}
	summary := summarize(t, c, Case{Status: Passed})
	require.Contains(t, summary, "\n` Test case "+text+", : `\n\n**` "+text+" `**\n\n` "+text+" `\n")
	require.Contains(t, summary, "\n````text\n```\n# "+text+"\n````\n")
}

func TestAnIncompleteFileIsRefused(t *testing.T) {
	for _, file := range []string{"", Mark + `hunt"></testsuite>`, Mark + `hunt"><testcase name="hunt"></testcase>`} {
		_, err := Read(strings.NewReader(file))
		require.Error(t, err, file)
	}
}
