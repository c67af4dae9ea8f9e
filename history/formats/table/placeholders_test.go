package table_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/formats/table"
	"senkei/internal/dev/golden"
)

// These valid tables would look invalid if a placeholder were taken for data, or a column were overlooked.
func TestPlaceholdersAreNotData(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"an end of 0":          {"client,op,value,start,end\n0,write,1,1,2\n0,write,2,3,0\n", "0 write of 1\n0 write of 2 (outcome unknown)"},
		"a dash for no error":  {"client,op,value,start,end,error\n0,write,1,1,2,-\n0,write,2,3,4,EOF\n", "0 write of 1\n0 write of 2 (outcome unknown)"},
		"an error for a value": {"client,op,value,start,end\n0,write,1,1,2\n0,read,Error: EOF,3,4\n", "0 write of 1\n0 read (outcome unknown)"},
		"a flag for timeouts":  {"client,op,value,start,end,timeout\n0,write,1,1,2,0\n0,write,2,3,4,1\n", "0 write of 1\n0 write of 2 (outcome unknown)"},
	} {
		require.Equal(t, c.want, describeOps(read(t, c.text, table.Options{})), name)
	}
}

func TestRareFieldIsNotIgnored(t *testing.T) {
	const rows = `[{"client":0,"op":"write","value":1,"start":1,"end":2%s},{"client":0,"op":"write","value":2,"start":3,"end":4,%s},{"client":0,"op":"read","value":1,"start":5,"end":6%[1]s}]`
	for _, c := range []struct{ others, field, role string }{
		{"", `"committed":false`, "status=committed"},
		{"", `"exists":false`, "status=exists"},
		{`,"status":"ok"`, `"status":"ok","applied":false`, "error=applied"},
	} {
		text := strings.NewReplacer("%[1]s", c.others, "2%s", "2"+c.others, "%s", c.field).Replace(rows)
		_, err := table.DecodeObjects(strings.NewReader(text), table.Options{})
		golden.Says(t, err)
		role, name, _ := strings.Cut(c.role, "=")
		h, err := table.DecodeObjects(strings.NewReader(text), table.Options{Columns: map[string]string{role: name}})
		require.NoError(t, err)
		require.Equal(t, history.OK, h.Ops[0].Outcome, name)
		require.Equal(t, history.Unknown, h.Ops[1].Outcome, name)
	}
}

func TestBlankStatusColumnDefersToResults(t *testing.T) {
	const text = "client,op,key,value,start,end,result,status\n0,%s,a,%s,1,2,ok,\n0,%[1]s,a,%[2]s,3,4,timeout,\n0,%[1]s,a,%[2]s,5,6,,\n"
	for f, value := range map[string]string{"write": "1", "acquire": ""} {
		h := read(t, fmt.Sprintf(text, f, value), table.Options{})
		require.Equal(t, history.OK, h.Ops[0].Outcome, f)
		require.Equal(t, history.Unknown, h.Ops[1].Outcome, f)
		require.Equal(t, history.Unknown, h.Ops[2].Outcome, f)
	}
}

func TestShortRowBesideANestedResultIsAnError(t *testing.T) {
	const text = "client,start,end,op,Input.Value,Output.Value\n0,1,2,write,1,0\n0,3\n0,5,6,read,0,1\n"
	_, err := table.Decode(strings.NewReader(text), table.Options{})
	require.Error(t, err)
}

func TestARowOfTotalsIsNamedAsSuch(t *testing.T) {
	const text = "client,start,end,op,value\n0,1,2,write,1\n0,5,6,read,1\ntotal,6,2,,\n"
	_, err := table.Decode(strings.NewReader(text), table.Options{})
	require.ErrorContains(t, err, "a row of totals")
}
