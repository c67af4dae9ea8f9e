package formats_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/formats"
)

func TestInfoEventsWithoutAnInvocationAreSkippedAndCounted(t *testing.T) {
	const log = "INFO [2024-01-01 10:00:00,000] jepsen worker 0 - jepsen.util 0\t"
	for name, text := range map[string]string{
		"edn": `{:process 0 :type :info :f :trace :file "a"}
			{:process 0 :type :invoke :f :write :value 1} {:process 0 :type :info :f :write :value 1}
			{:process 0 :type :info :f :trace :file "b"}`,
		"pairs": `{:process 0 :type :info :f :trace} {:process 0 :type :info :f :trace :value :done}
			{:process 0 :type :invoke :f :read :value [3 nil]} {:process 0 :type :ok :f :read :value [3 nil]}`,
		"transactions": `{:process 0 :type :invoke :f :txn :value [[:w 1 1]]}
			{:process 0 :type :ok :f :txn :value [[:w 1 1]]}
			{:process 0 :type :info :f :trace}
			{:process 0 :type :info :f :trace}`,
		"history.txt": "0\t:info\t:trace\tnil\n0\t:info\t:trace\t:done\n0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n",
		"jepsen.log": log + ":info\t:trace\tnil\n" + log + ":invoke\t:write\t1\n" + log + ":ok\t:write\t1\n" +
			log + ":info\t:trace\tnil\n",
		"jsonl": pair(0, "write", "1", "1", "") + `{"process":0,"type":"info","f":"trace"}` + "\n" +
			`{"process":1,"type":"info","f":"trace"}` + "\n",
	} {
		f, err := load(t, text, formats.Options{})
		require.NoError(t, err, name)
		h, err := f.Operations()
		require.NoError(t, err, name)

		require.Len(t, h.Ops, 1, name)
		require.Empty(t, f.Account.Decisive(), name)
		require.Equal(t, []string{"Events of type info without an invocation are left out: 2 (trace)."}, f.Account.Notes, name)
	}
}

func TestAHistoryThatLacksAnInvocationIsRefused(t *testing.T) {
	mapped := formats.Options{Options: history.Options{Functions: map[string]history.Func{"put": history.Write}}}
	for _, text := range []string{
		"{:process 1 :type :info :f :write :value 3}",
		"{:process 1 :type :info :f :put :value 3}",
		"{:process 1 :type :info :f :lock}",
		"{:process 1 :type :ok :f :read :value 3}",
		"{:process 1 :type :ok :f :trace}",
		"{:process 1 :type :invoke :f :write :value 3} {:process 1 :type :info :f :trace}",
	} {
		_, err := load(t, "{:process 0 :type :invoke :f :write :value 1}\n"+text, mapped)
		require.ErrorAs(t, err, new(*history.LineError), text)
	}
}

func TestTheAdvisedMapLeavesOutSkippedEvents(t *testing.T) {
	_, err := load(t, "{:process 0 :type :info :f :trace} {:process 0 :type :invoke :f :put :value 1}", formats.Options{})
	require.ErrorContains(t, err, "--map put=write if")
}
