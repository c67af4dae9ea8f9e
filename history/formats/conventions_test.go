package formats_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/history/formats"
)

// events returns Jepsen events for lines of the form "process type f value".
func events(lines string) string {
	var text strings.Builder
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		parts := strings.SplitN(strings.TrimSpace(line), " ", 4)
		text.WriteString("{:process " + parts[0] + ", :type :" + parts[1] + ", :f :" + parts[2] + ", :value " + parts[3] + "}\n")
	}
	return text.String()
}

// TestOffsetAndVersionConventions checks histories that follow other tools' conventions against
// the verdicts that those tools would expect.
func TestOffsetAndVersionConventions(t *testing.T) {
	for _, c := range []struct {
		name, model string
		text        string
		want        checker.Status
	}{
		{"versions", "versioned-register", events(`
			0 invoke write [nil 3]
			0 ok write [1 3]
			1 invoke read [nil nil]
			1 ok read [1 3]`), checker.Valid},
		{"a key that was never written", "versioned-register", events(`
			0 invoke read [7 [nil nil]]
			0 ok read [7 [nil nil]]
			0 invoke write [7 [nil 3]]
			0 ok write [7 [1 3]]`), checker.Valid},
		{"a stale version", "versioned-register", events(`
			0 invoke write [7 [nil 3]]
			0 ok write [7 [1 3]]
			0 invoke write [7 [nil 3]]
			0 ok write [7 [2 3]]
			1 invoke read [7 [nil nil]]
			1 ok read [7 [1 3]]`), checker.Invalid},
		{"a swap that was refused", "versioned-register", events(`
			0 invoke write [7 [nil 3]]
			0 ok write [7 [1 3]]
			0 invoke cas [7 [nil [4 5]]]
			0 fail cas [7 [nil [4 5]]]
			0 invoke cas [7 [nil [3 5]]]
			0 ok cas [7 [2 [3 5]]]`), checker.Valid},
		{"versions in JSON", "versioned-register", `{"process":0,"type":"invoke","f":"write","value":[7,[null,3]]}
{"process":0,"type":"ok","f":"write","value":[7,[1,3]]}
{"process":1,"type":"invoke","f":"read","value":[7,[null,null]]}
{"process":1,"type":"ok","f":"read","value":[7,[1,4]]}`, checker.Invalid},
		{"several sends and polls at once", "log", events(`
			0 invoke subscribe [1 2]
			0 ok subscribe [1 2]
			0 invoke txn [[:send 1 10] [:send 2 20] [:poll]]
			0 ok txn [[:send 1 [0 10]] [:send 2 [0 20]] [:poll {}]]
			1 invoke poll [[:poll]]
			0 invoke send [[:send 1 11]]
			0 ok send [[:send 1 [3 11]]]
			1 ok poll [[:poll {1 [[0 10] [3 11]], 2 [[0 20]]}]]
			1 invoke crash nil
			1 info crash nil`), checker.Valid},
		{"an acknowledged entry that no poll returned", "log", events(`
			0 invoke send [[:send 1 10]]
			0 ok send [[:send 1 [0 10]]]
			0 invoke send [[:send 1 11]]
			0 ok send [[:send 1 [1 11]]]
			1 invoke poll [[:poll]]
			1 ok poll [[:poll {1 [[1 11]]}]]`), checker.Invalid},
		{"an entry of a send that failed", "log", events(`
			0 invoke send [[:send 1 10]]
			0 fail send [[:send 1 10]]
			1 invoke poll [[:poll]]
			1 ok poll [[:poll {1 [[0 10]]}]]`), checker.Invalid},
		{"an entry of a send of unknown outcome", "log", events(`
			0 invoke send [[:send 1 10]]
			0 info send [[:send 1 10]]
			1 invoke poll [[:poll]]
			1 ok poll [[:poll {1 [[5 10]]}]]`), checker.Valid},
		{"sends whose offsets go back", "log", events(`
			0 invoke send [[:send 1 10]]
			0 ok send [[:send 1 [5 10]]]
			0 invoke send [[:send 1 11]]
			0 ok send [[:send 1 [2 11]]]`), checker.Invalid},
		{"sends and polls in JSON", "log", `{"process":0,"type":"invoke","f":"send","value":[["send",3,"a"]]}
{"process":0,"type":"ok","f":"send","value":[["send",3,[2,"a"]]]}
{"process":1,"type":"invoke","f":"poll","value":[["poll"]]}
{"process":1,"type":"ok","f":"poll","value":[["poll",{"3":[[2,"a"]]}]]}`, checker.Valid},
		{"a log from 1 that polls read from 0", "log", appends("a 1", "b 2") + polls("0", `"a","b"`), checker.Valid},
		{"a log from 1 that lost an entry", "log", appends("a 1", "b 2") + polls("1", `"b"`), checker.Invalid},
		{"a log with a gap that a poll shows", "log", appends("a 0", "b 2", "c 3") + polls("0", `"a","b","c"`) + polls("1", `"b"`), checker.Valid},
		{"a log that may hold an entry twice", "log", appends("a 0", "b 2"), checker.Invalid},
		{"a log that lost what another poll returned", "log", appends("a 0", "b 2", "c 4") + polls("0", `"a","b","c"`) + polls("1", `"c"`), checker.Invalid},
	} {
		h, err := formats.All().Read(strings.NewReader(c.text), formats.Options{})
		require.NoError(t, err, c.name)
		require.Equal(t, c.want, verdictOf(t, c.model, h), "%s: %v", c.name, h.Ops)
	}
}

func TestGapsOption(t *testing.T) {
	o := formats.Options{Options: history.Options{Gaps: true}}
	h, err := formats.All().Read(strings.NewReader(appends("a 0", "b 2")), o)
	require.NoError(t, err)
	require.Equal(t, checker.Valid, verdictOf(t, "log", h))
}

// appends writes sequential appends that returned their offsets.
func appends(entries ...string) (text string) {
	for _, one := range entries {
		entry, offset, _ := strings.Cut(one, " ")
		text += `{"process":0,"type":"invoke","f":"append","value":"` + entry + `"}
{"process":0,"type":"ok","f":"append","value":"` + entry + `","result":` + offset + "}\n"
	}
	return text
}

// polls writes a poll from an offset.
func polls(from, entries string) string {
	return `{"process":1,"type":"invoke","f":"poll","value":` + from + `}
{"process":1,"type":"ok","f":"poll","value":` + from + `,"result":[` + entries + "]}\n"
}
