package formats_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/formats"
	"senkei/history/formats/txnfiles"
	"senkei/history/txn"
	"senkei/history/txn/txntest"
)

func load(t *testing.T, text string, o formats.Options) (*formats.File, error) {
	path := filepath.Join(t.TempDir(), "history")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return formats.All().Load(path, o)
}

// pair returns the invocation and the ok of an operation. more holds further fields of both.
func pair(process int, f, asked, answer, more string) string {
	const event = `{"process":%d,"type":"%s","f":"%s","value":%s%s}` + "\n"
	return fmt.Sprintf(event, process, "invoke", f, asked, more) + fmt.Sprintf(event, process, "ok", f, answer, more)
}

func TestRowsAreNotMistakenForDbcop(t *testing.T) {
	f, err := load(t, `{"data":[{"client":1,"op":"put","key":"a","value":4,"start":1,"end":2}]}`, formats.Options{})
	require.NoError(t, err)
	require.Equal(t, "json-rows", f.Account.Format)
	require.Len(t, f.History.Ops, 1)
}

func TestUnusedEvidenceIsReported(t *testing.T) {
	const log = "INFO [2024-01-01 10:00:00,000] jepsen worker 0 - jepsen.util 0\t"
	for want, text := range map[string]string{
		`the field "zone"`:                pair(0, "write", "1", "1", `,"zone":1`) + pair(0, "write", "2", "2", `,"zone":2`),
		"the result in the":               strings.Replace(pair(0, "write", "1", "1", ""), `"ok"`, `"ok","result":7`, 1),
		"the result in rows":              "client,op,value,start,end,result\n1,add,1,1,2,1\n",
		"the value in the invoke of read": "process,type,f,value,time\n0,invoke,read,-1,1\n0,ok,read,1,2\n",
		"the column zone":                 "client,op,key,value,start,end,zone\n1,put,a,1,1,2,3\n1,put,a,2,3,4,4\n",
		"times that":                      pair(0, "txn", `[["w","x",1]]`, `[["w","x",1]]`, `,"time":9`) + pair(1, "txn", `[["w","x",2]]`, `[["w","x",2]]`, `,"time":5`),
		"may be cut off":                  log + ":invoke\t:write\t45\n" + log + ":ok\t:write\t45\n" + log + ":invoke\t:read\tnil\n" + log + ":ok\t:read\t4",
	} {
		f, err := load(t, text, formats.Options{})
		require.NoError(t, err, want)
		require.Len(t, f.Account.Decisive(), 1, want)
		require.Contains(t, f.Account.Decisive()[0].What, want)
	}
}

func TestAFieldIsDroppedOnlyIfItsValuesAgreeWithItsName(t *testing.T) {
	for _, c := range []struct {
		name     string
		values   [3]string // of three writes, the first two by one client
		isSilent bool
	}{
		{"row", [3]string{"1", "2", "3"}, true},
		{"idx", [3]string{"7", "900", "5"}, true},
		{"row", [3]string{"17", "18", "17"}, false},
		{"line", [3]string{`"a"`, `"b"`, `"c"`}, false},
		{"seq", [3]string{"0", "1", "0"}, true},
		{"sequence", [3]string{"4", "4", "5"}, false},
		{"run", [3]string{"1", "1", "1"}, true},
		{"run", [3]string{"1", "1", "2"}, false},
		{"node", [3]string{`"n1"`, `"n2"`, `"n1"`}, true},
		{"host", [3]string{`"10.0.0.1:80"`, `"east"`, "3"}, true},
		{"node", [3]string{`"/app/a"`, `"/app/b"`, `"/app/a"`}, false},
		{"endpoint", [3]string{"17", "18", "17"}, false},
	} {
		events, maps, rows := "", "", "client,op,value,start,end,"+c.name+"\n"
		for i, v := range c.values {
			events += pair(i/2, "write", "1", "1", fmt.Sprintf(`,%q:%s`, c.name, v))
			rows += fmt.Sprintf("%d,write,1,%d,%d,%s\n", i/2, 2*i+1, 2*i+2, v)
			for _, kind := range []string{"invoke", "ok"} {
				maps += fmt.Sprintf("{:process %d :type :%s :f :write :value 1 :%s %s}\n", i/2, kind, c.name, v)
			}
		}
		for _, text := range []string{events, maps, rows} {
			f, err := load(t, text, formats.Options{})
			switch {
			case c.isSilent:
				require.NoError(t, err, text)
				require.Empty(t, f.Account.Ignored, text)
			case err != nil:
				require.ErrorContains(t, err, "--columns key="+c.name, text)
			default:
				require.Len(t, f.Account.Decisive(), 1, text)
				require.Contains(t, f.Account.Decisive()[0].What, c.name, text)
			}
		}
	}
}

func TestANumberThatOnlySomeEventsHaveIsReported(t *testing.T) {
	for _, text := range []string{
		strings.Replace(pair(0, "acquire", "null", "null", ""), `"ok"`, `"ok","sequence":33`, 1),
		"client,op,value,start,end,seq\n0,acquire,,1,2,4\n0,release,,3,4,\n",
	} {
		f, err := load(t, text, formats.Options{})
		require.NoError(t, err)
		require.Len(t, f.Account.Decisive(), 1, text)
	}
}

func TestAFieldOfRefusedCASIsOfferedAsObserved(t *testing.T) {
	for _, name := range []string{"current", "result"} {
		f, err := load(t, strings.Replace(pair(0, "cas", "[1,2]", "[1,2]", ""), `"ok"`, `"fail","`+name+`":3`, 1), formats.Options{})
		require.NoError(t, err)
		require.Contains(t, f.Account.Decisive()[0].Remedy, `call it "observed"`)
	}
}

func TestATransferOfLeadershipIsNoOperation(t *testing.T) {
	f, err := load(t, pair(0, "write", "1", "1", "")+`{"process":"nemesis","type":"info","f":"transfer"}`+"\n", formats.Options{})
	require.NoError(t, err)
	require.Empty(t, f.Account.Decisive())
}

func TestARowThatMayHaveLostItsEndIsDecisive(t *testing.T) {
	for row, want := range map[string]string{"0,get,7,3,": "may be cut off", "0,get,7,3\n": "fewer cells"} {
		f, err := load(t, "client,op,value,start,end\n0,put,1,1,2\n"+row, formats.Options{})
		require.NoError(t, err)
		require.Len(t, f.Account.Decisive(), 1, row)
		require.Contains(t, f.Account.Decisive()[0].What, want)
	}
	f, err := load(t, "client,op,value,start,end\n0,put,1,1,2\n0,get,7,3,\n", formats.Options{})
	require.NoError(t, err)
	require.Empty(t, f.Account.Ignored)
}

func TestARollbackOfASingleOperationIsAFailure(t *testing.T) {
	for status, want := range map[string]history.Outcome{"ROLLED BACK": history.Failed, "aborted": history.Unknown} {
		f, err := load(t, "client,op,value,start,end,status\n0,put,1,1,2,"+status+"\n1,get,1,3,4,ok\n", formats.Options{})
		require.NoError(t, err)
		require.Equal(t, want, f.History.Ops[0].Outcome, status)
	}
}

func TestAnEndThatMayHaveLostDigitsGetsANote(t *testing.T) {
	for end, want := range map[string]bool{"10.5": true, "10.5\n": false, "10.575": false} {
		f, err := load(t, "client,op,value,start,end\n1,get,1,9.125,9.250\n0,put,1,10.125,"+end, formats.Options{})
		require.NoError(t, err)
		require.Equal(t, want, strings.Contains(strings.Join(f.Account.Notes, " "), "may be cut off"), end)
	}
}

func TestAQuotedBlankIsNoValueOfACommitOrADelete(t *testing.T) {
	f, err := load(t, `"client","txn","op","key","value","start","end"
"a","1","read","x","","1","2"
"a","1","delete","x","","3","4"
"a","1","commit","","","5","6"
`, formats.Options{})
	require.NoError(t, err)
	require.Len(t, f.Transactions.Txns, 1)
	require.Empty(t, f.Account.Ignored)
}

func TestAStrayBracketDoesNotSplitASessionOfDbcop(t *testing.T) {
	const transaction = `{"events":[["w",1,1]],"committed":true}`
	_, err := load(t, "[["+transaction+"],"+transaction+"]]", formats.Options{})
	require.ErrorContains(t, err, "outside every session")
}

func TestTransactionsAreReadInEveryShape(t *testing.T) {
	const header = "client,op,value,start,end,status\n"
	o := formats.Options{Options: history.Options{Functions: map[string]history.Func{"put": history.Write}}}
	for text, want := range map[string]txn.Outcome{
		header + `ann,txn,"[[""w"",""x"",1]]",1,2,aborted` + "\n":                                             txn.Aborted,
		header + `ann,txn,"[[""put"",""x"",1]]",1,2,COMMIT` + "\n":                                            txn.Committed,
		header + `ann,txn,"[[""delete"",""x""]]",1,2,ok` + "\n":                                               txn.Committed,
		"txn_id,client,op,key,value,start,end\n7,ann,get,x,,1,2\n7,ann,put,x,1,3,4\n":                         txn.Committed,
		"client,op,key,value,start,end\nann,begin,,,1,2\nann,put,x,1,3,4\nann,rollback,,,5,6\n":               txn.Aborted,
		strings.ReplaceAll(pair(0, "txn", `[["w","x",1]]`, `[["w","x",1]]`, `,"ok":false`), ":0,", `:"ann",`): txn.Unknown,
	} {
		f, err := load(t, text, o)
		require.NoError(t, err, text)
		require.Len(t, f.Transactions.Txns, 1, text)
		require.Equal(t, want, f.Transactions.Txns[0].Outcome, text)
		require.Equal(t, []string{"ann"}, f.Transactions.Sessions, text)
		require.EqualValues(t, strings.Count(text, "\n"), f.Transactions.Txns[0].Line, text)
	}
}

func TestIndependentStoresShareNeitherKeysNorSessions(t *testing.T) {
	const write = `[["w","x",1]]`
	f, err := load(t, pair(0, "txn", write, write, `,"key":1`)+pair(0, "txn", write, write, `,"key":2`), formats.Options{})
	require.NoError(t, err)
	require.Equal(t, []string{`[1,"x"]`, `[2,"x"]`}, f.Transactions.Keys)
	require.Equal(t, []string{"0", "0"}, f.Transactions.Sessions)
}

func TestKeysOfATableAreNames(t *testing.T) {
	f, err := load(t, "client,op,key,value,start,end\n0,put,2.1,1,1,2\n0,put,2.10,1,3,4\n", formats.Options{})
	require.NoError(t, err)
	require.NotEqual(t, f.History.Ops[0].In.Key, f.History.Ops[1].In.Key)
}

func TestStrayQuotesDoNotSwallowRows(t *testing.T) {
	_, err := load(t, "client\top\tvalue\tstart\tend\n0\tput\t\"a\t1\t2\n0\tput\tb\"\t3\t4\n", formats.Options{})
	require.ErrorContains(t, err, "quote")
}

func TestALogWhoseOffsetsMayBeRenumberedIsNotStreamed(t *testing.T) {
	o := formats.Options{Options: history.Options{Each: func(*history.Op) error { return nil }}}
	for offset, want := range map[string]error{"0": nil, "1": history.ErrNotStreamed} {
		_, err := load(t, strings.Replace(pair(0, "append", "5", "5", ""), `"ok"`, `"ok","result":`+offset, 1), o)
		require.ErrorIs(t, err, want)
	}
}

func TestBothReadersOfTransactionsAgree(t *testing.T) {
	for seed := range uint64(8) {
		appendEvent := [](func([]byte, int, *txn.Event) []byte){txnfiles.AppendJSON, txnfiles.AppendEDN}[seed/2%2]
		var text []byte
		for i, e := range txntest.Serializable(seed, txntest.Options{Lists: seed%2 == 0, Txns: 100, UnknownShare: 0.1}) {
			text = appendEvent(text, i, &e)
		}
		text = text[:len(text)-int(seed/4)*20] // half of the files are cut
		fast, err := load(t, string(text), formats.Options{})
		require.NoError(t, err)
		require.Empty(t, fast.History.Ops, "the fast reader was not used")
		whole, err := fast.Operations()
		require.NoError(t, err)
		general, err := txn.Of(whole)
		require.NoError(t, err)
		require.Equal(t, txntest.Describe(general), txntest.Describe(fast.Transactions))
		require.Equal(t, general.Txns, fast.Transactions.Txns)
		require.Equal(t, whole.Notes, fast.Account.Notes)
		require.Equal(t, whole.Ignored, fast.Account.Ignored)
	}
}
