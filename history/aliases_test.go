package history_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/dev/golden"
)

// twoObjectHistory returns a history of two objects that the given fields identify.
func twoObjectHistory(one, other string) string {
	return fmt.Sprintf(`{"process":0,"type":"invoke","f":"write","value":1,%[1]s}
		{"process":0,"type":"ok","f":"write","value":1,%[1]s}
		{"process":1,"type":"invoke","f":"write","value":2,%[2]s}
		{"process":1,"type":"ok","f":"write","value":2,%[2]s}
		{"process":1,"type":"invoke","f":"read",%[1]s}
		{"process":1,"type":"ok","f":"read","value":1,%[1]s}`, one, other)
}

func TestKeyAliases(t *testing.T) {
	for _, c := range []struct{ one, other, key string }{
		{`"key":7`, `"key":8`, "7"},
		{`"Key":"a"`, `"Key":"b"`, "a"},
		{`"register":"a"`, `"register":"b"`, "a"},
		{`"object_id":7`, `"object_id":8`, "7"},
		{`"topic":"t","partition":0`, `"topic":"t","partition":1`, `[0,"t"]`},
		{`"key":7,"register":"x"`, `"key":8,"register":"x"`, "7"},
		{`"key":null,"register":"a"`, `"key":null,"register":"b"`, "a"},
		{`"register":[1]`, `"register":[2]`, "[1]"},
		{`"lock":{"b":1,"a":2}`, `"lock":{"b":2,"a":2}`, `{"a":2,"b":1}`},
		{`"queue":true`, `"queue":false`, "true"},
		{`"topic":["t"],"partition":0`, `"topic":["t"],"partition":1`, `[0,["t"]]`},
	} {
		h, err := history.Decode(strings.NewReader(twoObjectHistory(c.one, c.other)))
		require.NoError(t, err)
		require.Empty(t, h.Notes)
		require.Equal(t, c.key, h.Ops[0].In.Key)
		require.Equal(t, c.key, h.Ops[2].In.Key)
		require.NotEqual(t, c.key, h.Ops[1].In.Key)
	}
}

func TestNetworkPartitionIsNotAKey(t *testing.T) {
	for _, c := range [][2]string{
		{`"partition":"none"`, `"partition":"minority"`},
		{`"partition":false`, `"partition":true`},
		{`"partition":[]`, `"partition":[["n1"],["n2","n3"]]`},
	} {
		h, err := history.Decode(strings.NewReader(twoObjectHistory(c[0], c[1])))
		require.NoError(t, err)
		require.Empty(t, h.Ops[0].In.Key)
		require.Len(t, h.Ignored, 1)
		golden.Says(t, h.Ignored[0].String())
	}
	h, err := history.Decode(strings.NewReader(twoObjectHistory(`"partition":"p0"`, `"partition":"p1"`)))
	require.NoError(t, err)
	require.Equal(t, "p0", h.Ops[0].In.Key)
}

func TestUnknownFieldIsReported(t *testing.T) {
	for fields, said := range map[[2]string]bool{
		{`"shard":1`, `"shard":2`}:                     true,
		{`"key":7,"table":"a"`, `"key":7,"table":"b"`}: true,
		{`"key":7,"queue":[1]`, `"key":7,"queue":[2]`}: true,
		{`"key":7,"shard":1`, `"key":8,"shard":2`}:     true,
		{`"attempt":1`, `"attempt":2`}:                 false,
		{`"ratio":[1]`, `"ratio":[2]`}:                 true,
		{`"region":"eu"`, `"region":"eu"`}:             false,
	} {
		h, err := history.Decode(strings.NewReader(twoObjectHistory(fields[0], fields[1])))
		require.NoError(t, err)
		if said {
			require.Len(t, h.Ignored, 1, fields)
			require.True(t, h.Ignored[0].Decisive, fields)
			golden.Says(t, fmt.Sprint(fields[0], ": ", h.Ignored[0].What))
		} else {
			require.False(t, len(h.Ignored) > 0 && h.Ignored[0].Decisive, fields)
		}
	}
}

func TestUnknownFunctionsSuggestTheFlagForAllOfThem(t *testing.T) {
	event := func(f string) string {
		return fmt.Sprintf(`{"process":0,"type":"invoke","f":"%s","value":1}`, f) + "\n"
	}
	for _, c := range []struct{ text, says string }{
		{event("Put") + event("Append") + event("Get"), `f "Put" is unknown; pass --map Put=write,Get=read if this is what they mean`},
		{event("kv.Set") + event("kv.Get"), `pass --map kv.Set=write,kv.Get=read`},
		{event(`a\nb`), `pass --map 'a\nb=FUNCTION'`},
		{event("increment") + event("decrement"), `record decrement as add with a negative value`},
		{event("compare-and-set"), `pass --map compare-and-set=cas`},
		{event("read it"), `pass --map 'read it=FUNCTION', with one of acquire, `},
	} {
		_, err := history.Decode(strings.NewReader(c.text))
		require.ErrorContains(t, err, c.says)
	}
}

func TestClientGetsNewProcessAfterUnknownOutcome(t *testing.T) {
	h, err := history.Decode(strings.NewReader(`{"process":0,"type":"invoke","f":"write","value":1}
		{"process":0,"type":"info","f":"write"}
		{"process":0,"type":"invoke","f":"read"}
		{"process":1,"type":"invoke","f":"read"}
		{"process":0,"type":"ok","f":"read","value":null}
		{"process":0,"type":"invoke","f":"write","value":2}
		{"process":0,"type":"info","f":"write"}
		{"process":0,"type":"invoke","f":"read"}`))
	require.NoError(t, err)
	var processes []history.Process
	for _, op := range h.Ops {
		processes = append(processes, op.Process)
	}
	require.Equal(t, []history.Process{0, 2, 1, 2, 3}, processes)
	golden.Says(t, h.Ops[4].Subject())
	golden.Says(t, h.Notes[0])
	var text strings.Builder
	require.NoError(t, history.Encode(&text, h))
	again, err := history.Decode(strings.NewReader(text.String()))
	require.NoError(t, err)
	for i := range h.Ops {
		h.Ops[i].Client = "" // a successor process is written under its own number
	}
	require.Equal(t, h.Ops, again.Ops)
}

func TestNaNIsAllowedInInformationalFields(t *testing.T) {
	const text = `{"process":0,"type":"invoke","f":"write","value":1,"latency":NaN,"a":[-Infinity,{"b":Infinity}],"time":NaN}`
	h, err := history.Decode(strings.NewReader(text))
	require.NoError(t, err)
	require.Len(t, h.Ops, 1)
	for _, value := range []string{"NaN", "[1,-Infinity]"} {
		_, err = history.Decode(strings.NewReader(strings.Replace(text, `"value":1`, `"value":`+value, 1)))
		golden.Says(t, err)
	}
}

func TestPairedValues(t *testing.T) {
	const text = `{"process":0,"type":"invoke","f":"write","value":[7,1]}
		{"process":0,"type":"ok","f":"write","value":[7,1]}
		{"process":"nemesis","type":"info","f":"start","value":[1,2]}
		{"process":1,"type":"invoke","f":"cas","value":["a",[1,2]]}
		{"process":1,"type":"info","f":"cas","value":"timeout"}
		{"process":0,"type":"invoke","f":"read","value":[7,null]}
		{"process":0,"type":"ok","f":"read","value":1}`
	for _, o := range []history.Options{{}, {Paired: true}} {
		h, err := o.Decode(strings.NewReader(text))
		require.NoError(t, err)
		require.Equal(t, history.Input{F: history.Write, Key: "7", Value: "1"}, h.Ops[0].In)
		require.Equal(t, history.Input{F: history.CAS, Key: "a", Expect: "1", Value: "2"}, h.Ops[1].In)
		require.Equal(t, history.Value("1"), h.Ops[2].Out.Value)
	}
	_, err := history.Options{Paired: true}.Decode(strings.NewReader(`{"process":0,"type":"invoke","f":"write","value":5}`))
	golden.Says(t, err)
	_, err = history.Options{Paired: true}.Decode(strings.NewReader(`{"process":0,"type":"invoke","f":"write","key":"x","value":[5,1]}`))
	golden.Says(t, err)
}
