package verdict

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record/rundir"
	"senkei/history"
)

// assertionLine returns a line as the Go SDK writes it.
func assertionLine(kind string, hit, mustHit, condition bool) string {
	return fmt.Sprintf(`{"antithesis_assert":{"location":{"class":"main","function":"f","file":"a.go","begin_line":7,`+
		`"begin_column":0},"details":{"x":1},"assert_type":%q,"display_type":"X","message":"m","id":"m","hit":%t,`+
		`"must_hit":%t,"condition":%t}}`+"\n", kind, hit, mustHit, condition)
}

var failedAssertion = assertionLine("always", true, true, false)

// checkAssertionFile returns the verdict on a run whose only node has made these assertions.
func checkAssertionFile(t *testing.T, text string) checker.Verdict {
	dir := rundir.Dir(t.TempDir())
	require.NoError(t, os.Mkdir(dir.NodeLogs(), 0o755))
	require.NoError(t, os.WriteFile(dir.NodeAssertions("n1"), []byte(text), 0o644))
	return checkAssertions(dir, []history.NodeID{"n1"})
}

func TestOnlyBrokenInvariantsFail(t *testing.T) {
	for file, want := range map[string]checker.Status{
		failedAssertion: checker.Invalid,
		assertionLine("always", true, false, false):        checker.Invalid,
		assertionLine("reachability", true, false, false):  checker.Invalid,
		assertionLine("always", true, true, true):          checker.Valid,
		assertionLine("always", false, true, false):        checker.Valid,
		assertionLine("reachability", false, false, false): checker.Valid,
		assertionLine("reachability", true, true, true):    checker.Valid,
		assertionLine("sometimes", true, true, false):      checker.Valid,
		`{"antithesis_sdk":{}}` + "\nnoise\n":              checker.Valid,
	} {
		v := checkAssertionFile(t, file)
		require.Equal(t, want, v.Status, file)
	}
}

func TestTheSDKsWarningAboutCgoIsNoFailure(t *testing.T) {
	warning := strings.ReplaceAll(failedAssertion, `"m"`, `"Go application under test compiled with CGO enabled"`)
	v := checkAssertionFile(t, warning)
	require.Equal(t, checker.Valid, v.Status)
}

func TestLinesThatAreNotStrictJSONCount(t *testing.T) {
	success := assertionLine("always", true, true, true)
	withCondition := func(text string) string { return strings.Replace(success, "true}}", text+"}}", 1) }
	withDetail := func(line, text string) string { return strings.Replace(line, `"x":1`, `"x":`+text, 1) }
	for want, files := range map[checker.Status][]string{
		checker.Invalid: {
			withDetail(failedAssertion, "Infinity"), withDetail(failedAssertion, `["\"NaN", NaN, -Infinity]`),
			withCondition("0"), withCondition("0.0"), withCondition("null"), withCondition(`""`),
			withCondition("[]"), withCondition("{}"), withDetail(success, "?") + failedAssertion,
		},
		checker.Valid: {
			withDetail(success, "NaN"), withCondition("3"), withCondition(`"no"`), withCondition("[0]"),
			withCondition("NaN"), success + failedAssertion[:40],
		},
		checker.Unknown: {withDetail(failedAssertion, "inf"), success + failedAssertion[:40] + success},
	} {
		for _, file := range files {
			v := checkAssertionFile(t, file)
			require.Equal(t, want, v.Status, file)
		}
	}
}

func TestAFailedAssertionIsNamedWithItsPlace(t *testing.T) {
	require.Contains(t, checkAssertionFile(t, failedAssertion).Reason, `On n1, the assertion "m" (a.go:7) failed`)
}

func TestARunWithoutAFileOfAssertionsIsUnknown(t *testing.T) {
	require.Equal(t, checker.Unknown, checkAssertions(rundir.Dir(t.TempDir()), []history.NodeID{"n1"}).Status)
}
