package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
)

var (
	advisedFlag = regexp.MustCompile(`--(?:columns|ignore|map|model) [\w.=+,-]*[\w=]`)
	headline    = regexp.MustCompile(`(?m)^(?:VALID WITH RESERVATIONS|VALID|INVALID|UNKNOWN)`)
)

// adviceFollower is a user who tries every flag that "senkei check" advises.
type adviceFollower struct {
	path    string
	isSound bool
	untrue  []string // flags whose stated condition does not hold for the file
	mapping string   // the value for a --map that has placeholders
}

// follow checks the file with the given flags, and then with each further flag that the output advises. It fails the
// test on a wrong verdict, and reports whether some flags gave the right one.
func (a adviceFollower) follow(t *testing.T, flags ...string) (decided bool) {
	_, stdout, stderr := senkei(append([]string{"check", a.path}, strings.Fields(strings.Join(flags, " "))...)...)
	output := stdout + stderr
	t.Log(flags, output)
	right, wrong := "INVALID", "VALID"
	if a.isSound {
		right, wrong = wrong, right
	}
	require.NotEqual(t, wrong, headline.FindString(output), flags)
	require.Empty(t, outputProblem(strings.ReplaceAll(output, a.path, ""), ""))
	decided = headline.FindString(output) == right
	for _, flag := range advisedFlag.FindAllString(output, -1) {
		if strings.HasPrefix(flag, "--map") && a.mapping != "" {
			flag = "--map " + a.mapping
		}
		if !slices.Contains(flags, flag) && !slices.Contains(a.untrue, flag) {
			decided = a.follow(t, append(slices.Clip(flags), flag)...) || decided
		}
	}
	return decided
}

// recorder describes how a program writes each kind of operation: as the members of a JSON object, in which NEW and
// OLD stand for values. It has no operations of a kind that is "".
type recorder struct {
	put, get, swapped, refused, timedOut string
	hasEvents                            bool
	untrue                               []string
	mapping                              string
}

// history returns sequential operations that leave 13 in a register, and a read that returns "found".
func (r recorder) history(found int) string {
	var text strings.Builder
	for i, op := range []struct {
		members  string
		old, new int
	}{
		{r.put, 0, 11}, {r.get, 0, 11}, {r.put, 0, 12}, {cmp.Or(r.swapped, r.put), 12, 13},
		{r.refused, 11, 14}, {r.timedOut, 0, 15}, {r.get, 0, found},
	} {
		members := strings.NewReplacer("NEW", fmt.Sprint(op.new), "OLD", fmt.Sprint(op.old), "ROW", fmt.Sprint(i)).
			Replace(op.members)
		switch {
		case members == "":
		case r.hasEvents:
			request, response, _ := strings.Cut(members, "|")
			fmt.Fprintf(&text, `{"client":%d,"event":"call","key":"k",%s}`+"\n", i, request)
			fmt.Fprintf(&text, `{"client":%d,"event":"return","key":"k",%s}`+"\n", i, response)
		default:
			fmt.Fprintf(&text, `{"client":%d,"key":"k","invoke_ts":%d,"return_ts":%d,%s}`+"\n", i, 10*i+1, 10*i+5, members)
		}
	}
	return text.String()
}

func recorders() map[string]recorder {
	const put, get, cas = `"op":"put","value":NEW`, `"op":"get","value":NEW`, `"op":"cas","old":OLD,"value":NEW`
	all := map[string]recorder{
		"numbered rows": {put: put + `,"id":ROW`, get: get + `,"id":ROW`},
		"named rows":    {put: put + `,"tag":"rROW"`, get: get + `,"tag":"rROW"`},
		"opcodes from 1": {
			put: `"op":2,"in":NEW`, get: `"op":1,"out":NEW`, mapping: "1=read,2=write",
		},
		"2 is a cas": {
			put: `"op":1,"in":NEW`, get: `"op":0,"out":NEW`, swapped: `"op":2,"old":OLD,"in":NEW`,
			mapping: "0=read,1=write,2=cas",
		},
		"two result columns": {
			put: put, get: `"op":"get","read_value":NEW`, swapped: cas + `,"result":true`, refused: cas + `,"result":false`,
			untrue: []string{"--ignore 9", "--columns error=result", "--columns status=result"},
		},
		"events": {
			hasEvents: true, put: put + `|"status":"ok"`, get: `"op":"get"|"status":"ok",` + get,
			swapped: cas + `|"status":"ok","swapped":true`, refused: cas + `|"status":"ok","swapped":false`,
			timedOut: put + `|"status":"timeout"`,
		},
		"two flags": {
			put: put + `,"unknown":false`, get: get + `,"unknown":false`,
			swapped: cas + `,"unknown":false,"cas_applied":true`, refused: cas + `,"unknown":false,"cas_applied":false`,
			timedOut: `"op":"cas","old":13,"value":NEW,"unknown":true,"cas_applied":false`,
		},
		"a flag beside errors": {
			put: put, get: get, timedOut: put + `,"unknown":true`, refused: put + `,"err":"not found"`,
		},
	}
	for _, name := range []string{"swapped", "cas_ok", "applied", "succeeded", "ok", "won"} {
		yes, no := `"`+name+`":true`, `"`+name+`":false`
		// If only a cas has the flag, nothing but its name tells a refusal from an error.
		var untrue []string
		for _, column := range []string{name, "out." + name} {
			if name != "swapped" && name != "cas_ok" {
				untrue = append(untrue, "--columns status="+column)
			}
			if name == "won" {
				untrue = append(untrue, "--columns error="+column, "--ignore "+column)
			}
		}
		all[name+" in every row"] = recorder{
			put: put + "," + no, get: get + "," + no, swapped: cas + "," + yes, refused: cas + "," + no, untrue: untrue,
		}
		all[name+" for a cas"] = recorder{
			put: put, get: get, swapped: cas + "," + yes, refused: cas + "," + no, untrue: untrue,
		}
		nested := recorder{
			put: put + `,"out":{}`, get: `"op":"get","out":{"value":NEW}`,
			swapped: cas + `,"out":{` + yes + "}", refused: cas + `,"out":{` + no + "}", untrue: untrue,
		}
		all[name+" nested"] = nested
		nested.refused = cas + `,"out":{}`
		all[name+" omitted"] = nested
	}
	for _, name := range []string{"unknown", "is_indeterminate", "pending", "gave_up"} {
		for no, yes := range map[string]string{"false": "true", "0": "1"} {
			flag := `,"` + name + `":`
			all[name+" "+yes] = recorder{
				put: put + flag + no, get: get + flag + no, timedOut: put + flag + yes,
				untrue: []string{"--ignore gave_up", "--columns key=key+gave_up"},
			}
		}
	}
	return all
}

func TestAdviceLeadsToTheRightVerdict(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	for name, r := range recorders() {
		// 12 is stale, 14 was refused, and the update to 15 may have happened.
		for found, isSound := range map[int]bool{12: false, 13: true, 14: false, 15: r.timedOut != ""} {
			t.Run(fmt.Sprint(name, " ", found), func(t *testing.T) {
				user := adviceFollower{writeTempFile(t, r.history(found)), isSound, r.untrue, r.mapping}
				require.True(t, user.follow(t), "no advice leads to a verdict")
			})
		}
	}
}

func TestDoubtsAboutAFileAreStated(t *testing.T) {
	const (
		rows      = "client,op,row,value,start,end\n0,put,7,1,1,2\n0,put,8,2,3,4\n1,get,7,1,5,6\n"
		revisions = "client,op,value,rev,start,end\n0,put,1,50,1,2\n0,put,2,%d,3,4\n1,get,2,%[1]d,5,6\n"
		opcodes   = "client,op,in,out,start,end\n0,1,a,,1,2\n0,2,%s,,3,4\n1,0,,%s,5,6\n"
		statuses  = "client,op,value,start,end,status\n"
		polls     = `{:type :invoke :process 0 :f :send :value [[:send 1 5]]}
			{:type :ok :process 0 :f :send :value [[:send 1 [0 5]]]}
			{:type :invoke :process 0 :f :poll :value [[:poll]]}
			{:type :ok :process 0 :f :poll :value [[:poll {%s}]]}`
		lists = `{:type :ok :process 0 :f :txn :value [[:append 2 2]]}
			{:type :ok :process 1 :f :txn :value [[:append 2 5]]}
			{:type :ok :process 2 :f :txn :value [[:r 2 [2]]]}
			{:type :ok :process 3 :f :txn :value [[:r 2 [%s]]]}`
	)
	for _, c := range []struct{ text, flags, verdict, says string }{
		{rows, "", "UNKNOWN", "--columns key=row"},
		{rows, "--columns key=row", "VALID", ""},
		{rows, "--columns key=", "INVALID", ""},
		{rows, "--consistency-models serializable", "", "--level"},
		{fmt.Sprintf(revisions, 51), "", "VALID", "ignored: the revisions"},
		{fmt.Sprintf(revisions, 40), "", "VALID WITH RESERVATIONS", "--model versioned-register"},
		{fmt.Sprintf(revisions, 40), "--model versioned-register", "INVALID", "!ignored"},
		{fmt.Sprintf(revisions, 40), "--ignore revision", "VALID", ""},
		{fmt.Sprintf(opcodes, "b", "ab"), "--model key-value", "VALID", "2 as append"},
		{fmt.Sprintf(opcodes, "", "a"), "--model key-value", "", "--map 0=NAME,1=NAME,2=NAME"},
		{fmt.Sprintf(opcodes, "", "a"), "--model key-value --map 2=delete", "INVALID", ""},
		{fmt.Sprintf(opcodes, "", "null"), "--model key-value --map 2=delete", "VALID", ""},
		{fmt.Sprintf(polls, ""), "--model log", "UNKNOWN", "ignored: polls that returned nothing"},
		{fmt.Sprintf(polls, ""), "--model eventual-log", "UNKNOWN", "no poll returned any entry"},
		{fmt.Sprintf(polls, "1 [[0 5]]"), "--model log", "VALID", ""},
		{fmt.Sprintf(lists, "5"), "", "INVALID", "found 5 in key 2 | [5]"},
		{fmt.Sprintf(lists, "5 2"), "", "INVALID", "[5 …]"},
		{statuses + "0,put,1,1,2,rejected\n1,get,1,3,4,ok\n", "", "VALID WITH RESERVATIONS", "Write fail"},
		{statuses + "0,put,1,1,2,fail\n1,get,null,3,4,ok\n", "", "VALID", "no update was acknowledged"},
		{statuses + "0,cas,\"[null,1]\",1,2,ok\n1,get,,3,4,info\n", "", "UNKNOWN", "no read succeeded"},
	} {
		_, stdout, stderr := senkei(append([]string{"check", writeTempFile(t, c.text)}, strings.Fields(c.flags)...)...)
		require.Equal(t, c.verdict, headline.FindString(stdout), "%v: %s%s", c, stdout, stderr)
		require.Empty(t, outputProblem(stdout+stderr, c.says), stdout+stderr)
	}
}

// SENKEI_HISTORY_CASES may name a folder of histories from other programs. Each line of its expected.tsv has a file,
// its flags, the exit codes, a pattern that the output must match, and one that it must not match.
func TestAdviceOnOutsideCases(t *testing.T) {
	dir := os.Getenv("SENKEI_HISTORY_CASES")
	if dir == "" {
		t.Skip("only with SENKEI_HISTORY_CASES")
	}
	text, err := os.ReadFile(filepath.Join(dir, "expected.tsv"))
	require.NoError(t, err)
	for line := range strings.Lines(string(text)) {
		c := strings.Split(line, "\t")
		if strings.HasPrefix(line, "#") || len(c) < 5 {
			continue
		}
		t.Run(c[0]+" "+c[1], func(t *testing.T) {
			path, codes := filepath.Join(dir, c[0]), strings.Split(c[2], "|")
			code, stdout, stderr := senkei(append([]string{"check", path}, strings.Fields(c[1])...)...)
			require.Contains(t, codes, strconv.Itoa(code), stdout+stderr)
			require.Regexp(t, "(?m)"+c[3], stdout+stderr)
			if c[4] != "" {
				require.NotRegexp(t, "(?m)"+c[4], stdout+stderr)
			}
			adviceFollower{path: path, isSound: !slices.Contains(codes, "1")}.follow(t, c[1])
		})
	}
}
