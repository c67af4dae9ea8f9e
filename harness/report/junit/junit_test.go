package junit

import (
	"encoding/xml"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
)

func roundTrip(t *testing.T, name string, cases ...Case) (suite xmlSuite) {
	var out strings.Builder
	require.NoError(t, Write(&out, name, cases))
	require.True(t, strings.HasPrefix(out.String(), xml.Header+Mark))
	require.NoError(t, xml.Unmarshal([]byte(out.String()), &suite))
	return suite
}

func TestOnlyAValidVerdictPasses(t *testing.T) {
	verdict := func(s checker.Status) Case {
		return FromVerdict("etcd", "register", checker.Verdict{Status: s, Summary: "summary", Reason: "reason"}, time.Microsecond)
	}
	suite := roundTrip(t, "run",
		verdict(checker.Valid), verdict(checker.Invalid), verdict(checker.Unknown),
		FromError("etcd", "register", errors.New("no daemon\nstart it"), 1500*time.Millisecond), Case{}, Case{Status: Skipped})
	require.Equal(t, []int{6, 1, 3, 1}, []int{suite.Tests, suite.Failures, suite.Errors, suite.Skipped})
	require.Equal(t, xmlCase{Class: "etcd", Name: "register", Seconds: "0.000", Output: "summary"}, suite.Cases[0])
	require.Equal(t, &xmlProblem{Type: "violation", Message: "summary", Text: "reason"}, suite.Cases[1].Failure)
	require.Equal(t, &xmlProblem{Type: "unknown", Message: "summary", Text: "reason"}, suite.Cases[2].Error)
	require.Equal(t, &xmlProblem{Type: "error", Message: "no daemon", Text: "no daemon\nstart it"}, suite.Cases[3].Error)
	require.NotNil(t, suite.Cases[4].Error)
	require.Equal(t, "1.500", suite.Seconds)
}

func TestALongListStaysWhole(t *testing.T) {
	list := "register on 3 nodes: " + strings.Repeat("kill after rename of *.log, ", 300) + "the last attack"
	text := roundTrip(t, "hunt", Case{Status: Passed, Details: []string{list}}).Cases[0].Output

	require.Equal(t, list, strings.ReplaceAll(text, ",\n", ", "))
	for line := range strings.SplitSeq(text, "\n") {
		require.LessOrEqual(t, len(line), lineRunes)
	}
}

func TestAHugeLineIsCutOff(t *testing.T) {
	text := roundTrip(t, "run", Case{Status: Passed, Details: []string{strings.Repeat("x", 1<<20)}}).Cases[0].Output
	require.Less(t, len(text), 2*paragraphRunes)
	require.True(t, strings.HasSuffix(text, "…"))
}

func FuzzAnyTextGivesValidXML(f *testing.F) {
	for _, text := range []string{`]]></failure><x a="'&`, "\x00\x1b[31m\r\n", "\xff\xfe", "\uffff\ufffe", strings.Repeat("é", 5000)} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		suite := roundTrip(t, text, Case{Class: text, Name: text, Status: Failed, Type: text, Message: text, Details: []string{text}})
		require.Len(t, suite.Cases, 1)
		require.NotContains(t, suite.Cases[0].Failure.Text, "\x1b")
		require.LessOrEqual(t, len([]rune(suite.Cases[0].Failure.Message)), lineRunes)
	})
}
