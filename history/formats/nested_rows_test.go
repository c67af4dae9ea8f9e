package formats_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/formats"
)

// loadRows reads a table of JSON whose rows have the given fields, and follow each other in time.
func loadRows(t *testing.T, columns string, rows ...string) (*formats.File, error) {
	var text strings.Builder
	for i, row := range rows {
		fmt.Fprintf(&text, `{"client":0,%s,"start":%d,"end":%d}`+"\n", row, 100+20*i, 110+20*i)
	}

	o := formats.Options{Columns: map[string]string{}}
	for entry := range strings.FieldsSeq(columns) {
		role, column, _ := strings.Cut(entry, "=")
		o.Columns[role] = column
	}
	return load(t, text.String(), o)
}

func TestNestedFieldsAreColumns(t *testing.T) {
	for name, c := range map[string]struct {
		columns     string
		write, read string
	}{
		"in the place of the function": {
			"", `"action":{"type":"put","key":"x","value":7}`, `"action":{"type":"get","key":"x"},"reply":{"value":7}`,
		},
		"at any depth": {
			"function=m.h.verb key=m.h.on value=m.b.n result=a.b.n",
			`"m":{"h":{"verb":"put","on":"x"},"b":{"n":7}},"a":{}`, `"m":{"h":{"verb":"get","on":"x"}},"a":{"b":{"n":7}}`,
		},
		"under a name in another case": {
			"function=what.tag", `"What":{"Tag":"Write","key":"x","value":7}`, `"What":{"Tag":"Read","key":"x"},"result":7`,
		},
	} {
		f, err := loadRows(t, c.columns, c.write, c.read)
		require.NoError(t, err, name)
		require.Empty(t, f.Account.Ignored, name)
		require.Equal(t, history.Input{F: history.Write, Key: "x", Value: "7"}, f.History.Ops[0].In, name)
		require.Equal(t, history.Value("7"), f.History.Ops[1].Out.Value, name)
	}
}

func TestAFieldThatIsOpenedInOneRowIsOpenedInAll(t *testing.T) {
	rows := []string{
		`"op":"put","value":1,"reply":{"variant":"Ok"}`,
		`"op":"put","value":2,"reply":{"variant":"Timeout"}`,
		`"op":"get","reply":{"variant":"Ok","value":1}`,
	}
	f, err := loadRows(t, "status=reply.variant", rows...)
	require.NoError(t, err)
	require.Equal(t, history.OK, f.History.Ops[0].Outcome)
	require.Equal(t, history.Unknown, f.History.Ops[1].Outcome)

	// Without the flag, a failure must not pass for a success, whatever it is called.
	for _, failure := range []string{"Timeout", "NotLeader"} {
		rows[1] = fmt.Sprintf(`"op":"put","value":2,"reply":{"variant":%q}`, failure)
		_, err = loadRows(t, "", rows...)
		require.ErrorContains(t, err, "reply.variant may tell how an operation ended")
	}
}

func TestAFieldOkWithTheOnlyDataOfReadsIsRefusedUntilItIsNamed(t *testing.T) {
	for _, read := range []history.Value{"1", "0", "2", `"a"`, `{"size":3}`} {
		rows := []string{`"op":"put","value":` + string(read) + `,"result":{"Ok":null}`, `"op":"get","result":{"Ok":` + string(read) + `}`}
		_, err := loadRows(t, "", rows...)
		require.ErrorContains(t, err, "--columns result=result.Ok if", read)

		f, err := loadRows(t, "result=result.Ok", rows...)
		require.NoError(t, err, read)
		require.Equal(t, history.OK, f.History.Ops[0].Outcome, read)
		require.Equal(t, read, f.History.Ops[1].Out.Value)
	}
}

func TestAFieldOkBesideTheResultIsAFlag(t *testing.T) {
	f, err := loadRows(t, "", `"op":"put","value":1,"result":{"ok":0}`, `"op":"get","result":{"ok":1,"value":1}`)
	require.NoError(t, err)
	require.Equal(t, history.Unknown, f.History.Ops[0].Outcome)
	require.Equal(t, history.Value("1"), f.History.Ops[1].Out.Value)

	for columns, flag := range map[string]string{"": "true", "status=result.ok": "1"} {
		f, err = loadRows(t, columns, `"op":"put","value":1,"result":{"ok":`+flag+`}`, `"op":"get","result":{"ok":`+flag+`}`)
		require.NoError(t, err, flag)
		require.Equal(t, history.Absent, f.History.Ops[1].Out.Value, flag)
	}
}

func TestAResponseWithoutTheNamedFieldOkIsNoSuccess(t *testing.T) {
	for _, failure := range []string{`{"Err":"timeout"}`, `{"Err":{"NotLeader":2}}`, `{"Err":null}`, `{"Err":0}`, `null`} {
		for columns, hit := range map[string]string{"result=result.Ok": "1", "result=result.Ok.Value": `{"Value":1}`} {
			f, err := loadRows(t, columns, `"op":"put","value":1,"result":{"Ok":null}`, `"op":"get","result":{"Ok":`+hit+`}`,
				`"op":"put","value":2,"result":`+failure, `"op":"get","result":`+failure, `"op":"get","result":{"Ok":null}`)
			require.NoError(t, err, failure)
			require.Equal(t, history.OK, f.History.Ops[0].Outcome, failure)
			require.Equal(t, history.Value("1"), f.History.Ops[1].Out.Value, failure)
			require.Equal(t, history.Unknown, f.History.Ops[2].Outcome, failure)
			require.Equal(t, history.Unknown, f.History.Ops[3].Outcome, failure)
		}
	}
}

func TestANullResponseIsASuccessWhereNoneIsSpelledOtherwise(t *testing.T) {
	f, err := loadRows(t, "result=result.ok", `"op":"put","value":1,"result":null`, `"op":"get","result":{"ok":1}`)
	require.NoError(t, err)
	require.Equal(t, history.OK, f.History.Ops[0].Outcome)

	f, err = loadRows(t, "result=result.ok",
		`"op":"put","value":1,"result":{"ok":null}`, `"op":"get","result":{"ok":1}`, `"op":"get","result":null`)
	require.NoError(t, err)
	require.Equal(t, history.OK, f.History.Ops[2].Outcome, "this miss shows a lost write")
}

func TestAnEmptyResponseIsASuccessOfAFunctionThatNeverAnswersOk(t *testing.T) {
	for _, success := range []string{`null`, `{"Err":null}`, `{"Err":0}`, `{"Err":false}`} {
		f, err := loadRows(t, "result=result.Ok", `"op":"get","result":{"Ok":null}`, `"op":"put","value":1,"result":`+success,
			`"op":"get","result":{"Ok":1}`)
		require.NoError(t, err, success)
		require.Equal(t, history.OK, f.History.Ops[1].Outcome, success)
	}
}

func TestAnEmptyErrIsASuccessIfItAlsoStandsBesideOk(t *testing.T) {
	f, err := loadRows(t, "result=result.Ok", `"op":"get","result":{"Err":null}`, `"op":"put","value":1,"result":{"Err":null}`,
		`"op":"get","result":{"Ok":1,"Err":null}`)
	require.NoError(t, err)
	require.Equal(t, history.OK, f.History.Ops[0].Outcome)
	require.Equal(t, history.OK, f.History.Ops[1].Outcome)
}

func TestAFieldOkBesideAnEmptyResultIsAFlag(t *testing.T) {
	f, err := loadRows(t, "", `"op":"put","value":1,"result":{"ok":1}`, `"op":"get","result":{"ok":1,"value":null}`)
	require.NoError(t, err)
	require.Equal(t, history.Absent, f.History.Ops[1].Out.Value)
}

func TestAnObjectThatIsAValueStaysWhole(t *testing.T) {
	f, err := loadRows(t, "",
		`"op":"transfer","value":{"from":"a","to":"b","amount":1},"result":{"ok":true}`, `"op":"read","result":{"a":4,"b":6}`)
	require.NoError(t, err)
	require.Equal(t, history.Value(`{"a":4,"b":6}`), f.History.Ops[1].Out.Value)

	f, err = loadRows(t, "key=doc.id value=doc", `"op":"put","doc":{"id":"x","n":1}`)
	require.NoError(t, err)
	require.Empty(t, f.Account.Ignored)
	require.Equal(t, history.Input{F: history.Write, Key: "x", Value: `{"id":"x","n":1}`}, f.History.Ops[0].In)

	f, err = loadRows(t, "", `"label":{"value":2},"op":"put","value":1`)
	require.NoError(t, err)
	require.Equal(t, history.Value("1"), f.History.Ops[0].In.Value)
}

func TestNoObjectIsProposedAsTheNameOfAFunction(t *testing.T) {
	for _, rows := range [][]string{
		{`"op":"Read","result":1`, `"op":{"Put":1}`},
		{`"op":["put","x",1]`},
		{`"command":{"Put":1}`},
	} {
		_, err := loadRows(t, "", rows...)
		require.ErrorContains(t, err, "--columns", rows)
		require.NotContains(t, err.Error(), "--map", rows)
	}
}

func TestAMissDoesNotOpenTheValuesOfOtherRows(t *testing.T) {
	for _, columns := range []string{"", "result=result", "result=result found=result.found"} {
		f, err := loadRows(t, columns,
			`"op":"put","value":{"size":3}`, `"op":"get","result":{"size":3}`, `"op":"get","result":{"size":9}`,
			`"op":"get","result":{"found":false,"value":null}`)
		require.NoError(t, err, columns)
		require.Equal(t, history.Value(`{"size":3}`), f.History.Ops[1].Out.Value, columns)
		require.Equal(t, history.Value(`{"size":9}`), f.History.Ops[2].Out.Value, columns)
		require.Equal(t, history.Absent, f.History.Ops[3].Out.Value, columns)
	}
}

func TestAResultThatMayBeAValueIsRefusedUntilItIsNamed(t *testing.T) {
	for _, c := range []struct{ written, read string }{
		{`{"name":"a"}`, `{"name":"a"}`},
		{`{"id":1,"value":5}`, `{"id":1,"value":5}`},
		{`{"size":3,"status":"open"}`, `{"size":3,"status":"open"}`},
		{`{"isNew":true}`, `{"isNew":true}`},
		{`{"size":3}`, `{"name":"a"}`},
		{`{"size":3}`, `{"n":true}`},
		{`{"size":3}`, `{"isNew":true,"size":3}`},
	} {
		rows := []string{`"op":"put","value":` + c.written + `,"reply":{"ok":true}`, `"op":"get","reply":` + c.read}
		_, err := loadRows(t, "", rows...)
		require.ErrorContains(t, err, "--columns result=reply if", c)

		f, err := loadRows(t, "result=reply", rows...)
		require.NoError(t, err, c)
		require.Empty(t, f.Account.Decisive(), c)
		require.Equal(t, history.OK, f.History.Ops[0].Outcome, c)
		require.Equal(t, history.Value(c.read), f.History.Ops[1].Out.Value, c)
	}
}

func TestAResultMayBeAPartOfAnObjectThatWasWritten(t *testing.T) {
	f, err := loadRows(t, "result=reply.value",
		`"op":"put","value":{"value":1}`, `"op":"get","reply":{"value":{"value":1}}`)
	require.NoError(t, err)
	require.Equal(t, history.Value(`{"value":1}`), f.History.Ops[1].Out.Value)
}

func TestAReadIsNotEmptiedByTheFieldThatWasNamed(t *testing.T) {
	for columns, hit := range map[string]string{"result=reply.value": `{"n":1}`, "": `{"found":true,"doc":"a"}`} {
		_, err := loadRows(t, columns, `"op":"get","reply":{"found":false,"value":null}`, `"op":"get","reply":`+hit)
		require.ErrorContains(t, err, "has data only in reads without a result", hit)
	}
}

func TestTheDetailsOfAMissAreNoResult(t *testing.T) {
	for _, miss := range []string{`"found":false`, `"value":null`} {
		f, err := loadRows(t, "key=",
			`"op":"get","reply":{"shard":7,`+miss+`}`, `"op":"put","value":1,"reply":{"shard":7}`,
			`"op":"get","reply":{"shard":7,"value":1}`)
		require.NoError(t, err, miss)
		require.Equal(t, history.Absent, f.History.Ops[0].Out.Value, miss)
	}
}
