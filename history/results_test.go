package history_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/dev/golden"
)

// okEvents returns operations of one client, each given as its function, its argument, and the other fields of
// its ok.
func okEvents(operations ...[3]string) (text string) {
	for _, one := range operations {
		text += `{"process":1,"type":"invoke","f":"` + one[0] + `","value":` + one[1] + `}
{"process":1,"type":"ok","f":"` + one[0] + `",` + one[2] + "}\n"
	}
	return text
}

func TestResultInSeparateField(t *testing.T) {
	for _, c := range []struct {
		f, asked, told string
		want           history.Value
	}{
		{"read", "null", `"value":null,"result":1`, "1"},
		{"read", "null", `"result":1`, "1"},
		{"Read", "null", `"value":null,"output":[1,2]`, "[1,2]"},
		{"read", "null", `"value":null,"ReturnValue":"a"`, `"a"`},
		{"read", "null", `"value":null,"result":null`, ""},
		{"read", "null", `"value":null,"output":NaN`, ""},
		{"read", "null", `"value":5,"result":"ok"`, "5"},
		{"dequeue", "null", `"value":null,"output":3`, "3"},
		{"acquire", `"client 1"`, `"value":"client 1","result":7`, "7"},
		{"acquire", "null", `"value":null,"result":"ok"`, ""},
		{"txn", `[["r","x",null]]`, `"value":[["r","x",null]],"result":[["r","x",1]]`, `[["r","x",1]]`},
		{"txn", `[["w","x",1]]`, `"value":[["w","x",1]],"result":"ok"`, `[["w","x",1]]`},
		{"poll", "0", `"value":0,"output":["a"]`, `["a"]`},
		{"append", "5", `"value":5,"output":0`, ""},
		{"append", "5", `"value":5,"output":"ok"`, ""},
	} {
		h, err := history.Decode(strings.NewReader(okEvents([3]string{c.f, c.asked, c.told})))
		require.NoError(t, err, c.told)
		require.Equal(t, c.want, h.Ops[0].Out.Value, c.told)
	}
}

func TestStatusWordIsNotAResult(t *testing.T) {
	found, none := [3]string{"read", "null", `"value":1,"result":"ok"`}, [3]string{"read", "null", `"value":null,"result":"ok"`}
	h, err := history.Decode(strings.NewReader(okEvents(none, found)))
	require.NoError(t, err)
	require.Equal(t, history.Absent, h.Ops[0].Out.Value)
	_, err = history.Decode(strings.NewReader(okEvents(none)))
	golden.Says(t, err)
}

func TestMixedResultLocationsAreRejected(t *testing.T) {
	many := strings.Repeat(okEvents([3]string{"read", "null", `"value":null,"result":1`}), 30_000) // longer than the preview
	_, err := history.Decode(strings.NewReader(many + okEvents([3]string{"read", "null", `"value":2`})))
	golden.Says(t, err)
}

func TestAReadMayRepeatItsKey(t *testing.T) {
	read := func(answer string) string {
		return `{"process":1,"type":"invoke","f":"read","key":"a","value":"a"}` + "\n" + `{"process":1,"type":"ok","f":"read","value":"a"` + answer + "}\n"
	}
	for text, want := range map[string]history.Value{
		read(`,"result":null`) + read(`,"result":5`): history.Absent,
		read(`,"result":5`):                          "5",
		read(`,"result":"ok"`):                       `"a"`,
		read(`,"result":null`):                       `"a"`,
		read(``):                                     `"a"`,
	} {
		h, err := history.Decode(strings.NewReader(text))
		require.NoError(t, err, text)
		require.Equal(t, want, h.Ops[0].Out.Value, text)
	}
}

func TestFalseResultFailsCASAndAcquire(t *testing.T) {
	for _, told := range []string{`"result":false`, `"swapped":false,"node":"n1"`, `"returned":false`, `"applied":false`, `"committed":false`, `"ok":false`, `"rows_affected":0`} {
		h, err := history.Decode(strings.NewReader(okEvents([3]string{"cas", "[1,2]", told}, [3]string{"acquire", "null", told})))
		require.NoError(t, err, told)
		require.Equal(t, history.Failed, h.Ops[0].Outcome, told)
		require.Equal(t, history.Failed, h.Ops[1].Outcome, told)
	}
}

func TestContradictedOKIsNotASuccess(t *testing.T) {
	for _, c := range [][3]string{{"write", "5", `"value":5,"applied":false`}, {"enqueue", "5", `"result":false`}, {"append", "5", `"applied":false`}, {"cas", "[1,2]", `"value":[1,2],"error":"not equal"`}} {
		h, err := history.Decode(strings.NewReader(okEvents(c)))
		require.NoError(t, err, c)
		require.Equal(t, history.Unknown, h.Ops[0].Outcome, c)
		require.Equal(t, c[0] != "cas", len(h.Notes) == 1, c)
	}
}

func TestPollResultInValueField(t *testing.T) {
	h, err := history.Decode(strings.NewReader(okEvents([3]string{"poll", "0", `"value":["a"]`}, [3]string{"poll", "1", `"value":[]`})))
	require.NoError(t, err)
	require.Equal(t, history.Input{F: history.Poll, Value: "0"}, h.Ops[0].In)
	require.Equal(t, history.Value(`["a"]`), h.Ops[0].Out.Value)
	require.Equal(t, history.Value("[]"), h.Ops[1].Out.Value)
}

func TestAFlagSaysThatAReadFoundNothing(t *testing.T) {
	for _, c := range []struct {
		f, told string
		outcome history.Outcome
		want    history.Value
		ignored bool
	}{
		{"read", `"value":0,"found":false`, history.OK, history.Absent, false},
		{"read", `"value":"","exists":false`, history.OK, history.Absent, false},
		{"read", `"value":null,"result":0,"not_found":true`, history.OK, history.Absent, false},
		{"dequeue", `"value":0,"found":false`, history.OK, history.Absent, false},
		{"read", `"value":0,"found":true`, history.OK, "0", false},
		{"read", `"value":0,"not_found":false`, history.OK, "0", false},
		// In doubt, the read proves nothing, and the field is reported.
		{"read", `"value":-1,"found":false`, history.Failed, history.Absent, true},
		{"read", `"value":0,"ok":false`, history.Failed, history.Absent, true},
		{"read", `"value":null,"found":true`, history.Failed, history.Absent, true},
	} {
		h, err := history.Decode(strings.NewReader(okEvents([3]string{c.f, "null", c.told})))
		require.NoError(t, err, c.told)
		require.Equal(t, c.outcome, h.Ops[0].Outcome, c.told)
		require.Equal(t, c.want, h.Ops[0].Out.Value, c.told)
		require.Equal(t, c.ignored, len(h.Ignored) == 1 && h.Ignored[0].Decisive, "%s: %v", c.told, h.Ignored)
	}
}
