package pipeline

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
)

func operation(f, asked, got string) string {
	return event(0, "invoke", f, "", asked) + event(0, "ok", f, "", got)
}

func TestALaggingSetIsOfferedTheEventualModel(t *testing.T) {
	stale := operation("add", "1", "1") + operation("read", "null", "[]")
	r := checkText(t, stale+operation("read", "null", "[1]"), Request{Model: "set"})
	require.Equal(t, checker.Invalid, r.Verdict.Status)
	require.Contains(t, strings.Join(r.Notes, " "), "--model eventual-set")
	require.NotContains(t, strings.Join(checkText(t, stale, Request{Model: "set"}).Notes, " "), "eventual")

	path := filepath.Join(t.TempDir(), "history")
	require.NoError(t, os.WriteFile(path, []byte(stale), 0o600))
	_, err := Check(t.Context(), path, Request{})
	require.ErrorContains(t, err, "--model eventual-set")
}

func TestAValueSeenBeforeAnyWriteSuggestsInitial(t *testing.T) {
	r := checkText(t, operation("read", "null", "0")+operation("write", "0", "0"), Request{})
	require.Contains(t, explanation(r), "--initial")
	r = checkText(t, operation("write", "1", "1")+operation("read", "null", "0")+operation("write", "0", "0"), Request{})
	require.Equal(t, checker.Invalid, r.Verdict.Status)
	require.NotContains(t, explanation(r), "--initial")
}

func TestALostKafkaEntryIsNamed(t *testing.T) {
	send := func(entry, placed string) string {
		return operation("send", `[["send",7,`+entry+`]]`, `[["send",7,`+placed+`]]`)
	}
	poll := func(entries string) string { return operation("poll", `[["poll"]]`, `[["poll",{"7":`+entries+`}]]`) }
	sent := send("81", "[0,81]") + send("82", "[1,82]")
	for _, text := range []string{
		sent + send("83", "[2,83]") + poll("[[0,81]]") + poll("[[2,83]]"),
		sent + send("83", "[2,83]") + poll("[[0,81],[2,83]]"),
		sent + send("83", "83") + poll("[[0,81]]") + poll("[[2,83]]"),
	} {
		for _, model := range []string{"log", "eventual-log"} {
			r := checkText(t, text, Request{Model: model})
			require.Equal(t, checker.Invalid, r.Verdict.Status, text)
			require.Regexp(t, "skipped 82|82 was acknowledged, but .* skipped it", explanation(r), text)
		}
	}
}

func TestABankMayBeReadAsAList(t *testing.T) {
	move := `{"from":0,"to":1,"amount":15}`
	begin := operation("read", "null", "[10,10]") + operation("transfer", move, move)
	for last, want := range map[string]checker.Status{"[-5,25]": checker.Valid, "[25,-5]": checker.Invalid} {
		for _, read := range []ReadOptions{{}, {StreamAbove: 1}} {
			r := checkText(t, begin+operation("read", "null", last), Request{Model: "bank", Read: read})
			require.Equal(t, want, r.Verdict.Status, last)
		}
	}
}

func TestAHistoryLastsFromItsFirstOperation(t *testing.T) {
	const text = "client,op,value,start_s,end_s\n0,put,1,5000,5001\n1,get,1,5002,5003\n"
	for _, read := range []ReadOptions{{}, {StreamAbove: 1}} {
		require.Equal(t, 3*time.Second, checkText(t, text, Request{Read: read}).Duration)
	}
}

func TestWeakerModelsShowNoEmptyKey(t *testing.T) {
	r := checkText(t, operation("write", "1", "1")+operation("write", "2", "2")+operation("read", "null", "1"), Request{})
	require.Contains(t, r.Consistency.Summary(), "from the register")
}

func TestAReadOfNilInAJepsenHistoryGetsANoteOnKnossos(t *testing.T) {
	const start = `{:process 0, :type :invoke, :f :write, :value 3}
		{:process 0, :type :ok, :f :write, :value 3}
		{:process 0, :type :invoke, :f :read, :value nil}
		{:process 0, :type :ok, :f :read, :value `
	for text, want := range map[string]bool{
		start + "nil}": true, start + "4}": false, operation("write", "3", "3") + operation("read", "null", "null"): false,
	} {
		r := checkText(t, text, Request{})
		require.Equal(t, checker.Invalid, r.Verdict.Status)
		require.Equal(t, want, strings.Contains(strings.Join(r.Notes, " "), "Knossos"), text)
	}
}

func TestRegistersAdmitDeletes(t *testing.T) {
	deleted := operation("write", "1", "1") + operation("delete", "null", "null")
	for _, req := range []Request{{}, {Model: "register"}, {Model: "cas-register"}} {
		require.Equal(t, checker.Valid, checkText(t, deleted+operation("read", "null", "null"), req).Verdict.Status)
		require.Equal(t, checker.Invalid, checkText(t, deleted+operation("read", "null", "1"), req).Verdict.Status)
	}
}

func TestWeakerModelsMayLeaveOutDeletedKeys(t *testing.T) {
	stale := operation("write", "1", "1") + operation("write", "2", "2") + operation("read", "null", "1")
	onKey := func(key, text string) string { return strings.ReplaceAll(text, `"f":`, `"key":"`+key+`","f":`) }

	for deleted, isJudged := range map[string]bool{"stale": false, "other": true} {
		text := onKey("stale", stale) + onKey(deleted, operation("delete", "null", "null")) + onKey("sound", operation("write", "3", "3"))
		weaker := checkText(t, text, Request{}).Consistency
		require.Equal(t, isJudged, weaker != nil && weaker.OmitsDeletedKeys, deleted)
	}
}
