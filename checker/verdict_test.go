package checker_test

import (
	"encoding/json"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestTheWorstPartDecides(t *testing.T) {
	valid := checker.Verdict{Property: "a", Status: checker.Valid}
	unknown := checker.Verdict{Property: "b", Reason: "too long"}
	invalid := checker.Verdict{Property: "c", Status: checker.Invalid, Reason: "stale", Evidence: &checker.Core{}}
	require.Equal(t, checker.Valid, checker.Merge("all", valid, valid).Status)
	require.Equal(t, checker.Verdict{Property: "all", Reason: "too long", Parts: []checker.Verdict{unknown, valid}},
		checker.Merge("all", valid, unknown))
	merged := checker.Merge("all", valid, unknown, invalid)
	require.Equal(t, checker.Invalid, merged.Status)
	require.Equal(t, "stale", merged.Reason)
	require.Same(t, checker.CoreOf(invalid.Evidence), checker.CoreOf(merged.Evidence))
	require.Equal(t, checker.Unknown, checker.Merge("none").Status)
}

func TestValidSummaryJoinsDistinctParts(t *testing.T) {
	says := func(s checker.Status, summary string) checker.Verdict {
		return checker.Verdict{Property: "any", Status: s, Summary: summary, Reason: "because"}
	}
	right, silent, met := says(checker.Valid, "it is right"), says(checker.Valid, ""), says(checker.Valid, "it was met")
	require.Equal(t, "it is right, and it was met", checker.Merge("all", right, silent, right, met).Summary)
	require.Equal(t, "it is wrong", checker.Merge("all", right, says(checker.Invalid, "it is wrong"), met).Summary)
	require.Equal(t, checker.SummaryUnknown, checker.Merge("all", right,
		says(checker.Unknown, checker.SummaryUnknown)).Summary)
}

func TestSentencesAreShortAndEscaped(t *testing.T) {
	// The texts include terminal controls: escapes, line breaks and direction overrides.
	text := rapid.Custom(func(t *rapid.T) string {
		runes := rapid.OneOf(rapid.Rune(), rapid.SampledFrom([]rune{0x1b, '\n', '\r', 0x07, 0x9b, 0x202e, 0x2066}))
		return rapid.StringOfN(runes, 0, 1000, -1).Draw(t, "text")
	})
	rapid.Check(t, func(t *rapid.T) {
		v := checker.Verdict{Status: checker.Invalid, Reason: text.Draw(t, "reason")}
		if rapid.Bool().Draw(t, "told by evidence") {
			v.Evidence = &checker.Core{Sentences: rapid.SliceOfN(text, 1, 4).Draw(t, "sentences")}
		}
		for _, said := range v.Because() {
			require.LessOrEqual(t, utf8.RuneCountInString(said), 300)
			for _, r := range said {
				require.False(t, unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r), "%q", said)
			}
		}
	})
}

func TestAStatusIsWrittenAsText(t *testing.T) {
	for _, s := range []checker.Status{checker.Unknown, checker.Valid, checker.Invalid} {
		text, err := json.Marshal(s)
		require.NoError(t, err)
		require.Equal(t, `"`+s.String()+`"`, string(text))
		var again checker.Status
		require.NoError(t, json.Unmarshal(text, &again))
		require.Equal(t, s, again)
	}
	var s checker.Status
	golden.Says(t, s.UnmarshalText([]byte("ok")))
}

func TestVerdictJSONRoundTrip(t *testing.T) {
	core := &checker.Core{
		Key: "k", Culprit: history.Op{In: history.Input{F: history.Read}, Complete: history.Never},
		Sentences: []string{"It is wrong."}, Order: []int{3}, Refused: []checker.Refusal{}, Faults: []history.FaultInterval{},
		Ops: []history.Op{},
	}
	v := checker.Merge("run",
		checker.Verdict{Property: "a", Key: "k", Status: checker.Invalid, Summary: "it is wrong",
			Reason: "It is wrong.", Evidence: core},
		checker.Verdict{Property: "a", Key: "l", Status: checker.Valid, Evidence: &checker.Order{IDs: []int{2, 1}}},
		checker.Verdict{Property: "b", Reason: "too long"})
	text, err := json.Marshal(v)
	require.NoError(t, err)
	var again checker.Verdict
	require.NoError(t, json.Unmarshal(text, &again))
	require.Equal(t, v, again)
	golden.Says(t, json.Unmarshal([]byte(`{"property":"a","verdict":"valid","evidence":{"dream":{}}}`), &again))
}

func TestEachFrontEndWordsTheRemedy(t *testing.T) {
	late := checker.Verdict{Reason: "the time\nran out", Remedy: checker.MoreTime}
	own := map[checker.Remedy]string{checker.MoreTime: "Wait."}
	v := checker.Merge("run", checker.Verdict{Status: checker.Valid}, late)
	require.Equal(t, []string{"the time ran out", checker.MoreTime.Advice()}, v.Because())
	require.Equal(t, []string{"the time ran out", "Wait."}, v.Explain(own))
}
