package porcupinelog_test

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/formats/porcupinelog"
	"senkei/internal/base/textfmt"
	"senkei/internal/dev/golden"
)

const etcd = "INFO  jepsen.util - 0\t:invoke\t:read\tnil\n" +
	"INFO  jepsen.util - 1\t:invoke\t:write\t3\n" +
	"INFO  jepsen.util - 2   :invoke :cas    [3 4]\n" +
	"INFO  jepsen.util - 0\t:ok\t:read\tnil\n" +
	"INFO  jepsen.util - :nemesis\t:info\t:start\tnil\n" +
	"INFO  jepsen.util - 1\t:info\t:write\t:timed-out\n" +
	"INFO  jepsen.util - 2\t:fail\t:cas\t[3 4]\n" +
	"INFO  jepsen.util - 0\t:invoke\t:cas\t[3 4]\n" +
	"INFO  jepsen.util - 0\t:ok\t:cas\t[3 4]\n" +
	"INFO  jepsen.util - 0\t:invoke\t:read\tnil\n" +
	"INFO  jepsen.util - 0\t:fail\t:read\t:timed-out\n"

func TestAnEtcdLogIsRead(t *testing.T) {
	h, err := porcupinelog.DecodeEtcd(strings.NewReader(etcd), history.Options{})
	require.NoError(t, err)
	swap := history.Input{F: history.CAS, Expect: "3", Value: "4"}
	require.Equal(t, []history.Op{
		{ID: 0, Process: 0, In: history.Input{F: history.Read}, Outcome: history.OK, Invoke: 0, Complete: 3},
		{ID: 1, Process: 1, In: history.Input{F: history.Write, Value: "3"}, Outcome: history.Unknown, Invoke: 1, Complete: history.Never},
		{ID: 2, Process: 2, In: swap, Outcome: history.Failed, Invoke: 2, Complete: 6},
		{ID: 3, Process: 0, In: swap, Out: history.Output{Swapped: true}, Outcome: history.OK, Invoke: 7, Complete: 8},
		{ID: 4, Process: 0, In: history.Input{F: history.Read}, Outcome: history.Failed, Invoke: 9, Complete: 10},
	}, h.Ops)
}

const kv = `{:process 0, :type :invoke, :f :append, :key "k", :value "x 0 y"}
{:process 1, :type :invoke, :f :get, :key "k", :value nil}
{:process 0, :type :ok, :f :append, :key "k", :value "x 0 y"}
{:process 1, :type :ok, :f :get, :key "k", :value "x 0 y"}
{:process 1, :type :invoke, :f :put, :key "k", :value ""}
{:process 1, :type :ok, :f :put, :key "k", :value ""}
{:process 0, :type :invoke, :f :get, :key "k", :value nil}
{:process 0, :type :ok, :f :get, :key "k", :value ""}
{:process 0, :type :invoke, :f :put, :key "k", :value "z"}
`

func TestAKVLogIsRead(t *testing.T) {
	h, err := porcupinelog.DecodeKV(strings.NewReader(kv), history.Options{})
	require.NoError(t, err)
	require.Equal(t, []history.Op{
		{ID: 0, Process: 0, In: history.Input{F: history.Append, Key: "k", Value: `"x 0 y"`}, Outcome: history.OK, Invoke: 0, Complete: 2},
		{ID: 1, Process: 1, In: history.Input{F: history.Read, Key: "k"}, Out: history.Output{Value: `"x 0 y"`}, Outcome: history.OK, Invoke: 1, Complete: 3},
		{ID: 2, Process: 1, In: history.Input{F: history.Delete, Key: "k"}, Outcome: history.OK, Invoke: 4, Complete: 5},
		{ID: 3, Process: 0, In: history.Input{F: history.Read, Key: "k"}, Outcome: history.OK, Invoke: 6, Complete: 7},
		{ID: 4, Process: 0, In: history.Input{F: history.Write, Key: "k", Value: `"z"`}, Invoke: 8, Complete: history.Never},
	}, h.Ops)
}

// expressibleOps returns the operations as such a log can express them, without the failed ones.
func expressibleOps(h history.History) []history.Op {
	var ops []history.Op
	for _, op := range h.Ops {
		if op.Outcome != history.Failed {
			ops = append(ops, history.Op{Process: op.Process, In: op.In, Out: op.Out, Outcome: op.Outcome})
		}
	}
	return ops
}

func TestEncodeRoundTrip(t *testing.T) {
	for name, c := range map[string]struct {
		text   string
		decode func(io.Reader, history.Options) (history.History, error)
		encode func(io.Writer, history.History) error
	}{
		"etcd": {etcd, porcupinelog.DecodeEtcd, porcupinelog.EncodeEtcd},
		"kv":   {kv, porcupinelog.DecodeKV, porcupinelog.EncodeKV},
	} {
		t.Run(name, func(t *testing.T) {
			h, err := c.decode(strings.NewReader(c.text), history.Options{})
			require.NoError(t, err)
			var text strings.Builder
			require.NoError(t, c.encode(&text, h))
			again, err := c.decode(strings.NewReader(text.String()), history.Options{})
			require.NoError(t, err, text.String())
			require.Equal(t, expressibleOps(h), expressibleOps(again))
		})
	}
}

func TestUnwritableOperationsAreReported(t *testing.T) {
	op := func(f history.Func, key string, value history.Value) history.History {
		return history.History{Ops: []history.Op{{In: history.Input{F: f, Key: key, Value: value}, Complete: history.Never}}}
	}
	var said golden.Sentences
	for _, c := range []struct {
		encode func(io.Writer, history.History) error
		h      history.History
	}{
		{porcupinelog.EncodeEtcd, op(history.Write, "k", "1")},
		{porcupinelog.EncodeEtcd, op(history.Write, "", `"a"`)},
		{porcupinelog.EncodeEtcd, op(history.Delete, "", "")},
		{porcupinelog.EncodeKV, op(history.CAS, "k", "1")},
		{porcupinelog.EncodeKV, op(history.Write, "k", "1")},
		{porcupinelog.EncodeKV, op(history.Write, "k", `"\""`)},
		{porcupinelog.EncodeKV, op(history.Write, "k", `""`)},
		{porcupinelog.EncodeKV, op(history.Read, `k"`, "")},
	} {
		var unwritable *history.UnwritableError
		require.ErrorAs(t, c.encode(io.Discard, c.h), &unwritable)
		said.Add(c.h.Ops[0].String(), unwritable)
	}
	said.Equal(t, "unwritable")
}

func TestDecodeErrorsGiveLineAndRemedy(t *testing.T) {
	var said golden.Sentences
	for _, c := range []struct {
		decode func(io.Reader, history.Options) (history.History, error)
		text   string
	}{
		{porcupinelog.DecodeEtcd, "\nINFO  jepsen.util - 0\t:inv"},
		{porcupinelog.DecodeEtcd, "INFO  jepsen.util - x\t:invoke\t:read\tnil"},
		{porcupinelog.DecodeEtcd, "INFO  jepsen.util - 0\t:invoke\t:append\t3"},
		{porcupinelog.DecodeEtcd, "INFO  jepsen.util - 0\t:invoke\t:cas\t[3]"},
		{porcupinelog.DecodeEtcd, "INFO  jepsen.util - 0\t:ok\t:read\tnil"},
		{porcupinelog.DecodeEtcd, "\n" + strings.Repeat("x", 70<<10)},
		{porcupinelog.DecodeKV, "\n[1]"},
		{porcupinelog.DecodeKV, `{:process 0, :type :ok, :f :get, :key "k", :value nil}`},
		{porcupinelog.DecodeKV, `{:process -1, :type :ok, :f :get, :key "k", :value ""}`},
		{porcupinelog.DecodeKV, `{:process 0, :type :ok, :f :cas, :key "k", :value "x"}`},
	} {
		_, err := c.decode(strings.NewReader(c.text), history.Options{})
		var wrong *history.LineError
		require.ErrorAs(t, err, &wrong, c.text)
		said.Add(textfmt.Shorten(fmt.Sprintf("%q", c.text), 120), wrong)
	}
	said.Equal(t, "damaged")
}
