package isolation

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/txn"
)

// story checks the sentences of an explanation against the generated transactions, not the checker's form of them.
type story struct {
	oracle
	cast map[string]tx
}

func (t tx) wrote(key, value string) bool {
	return slices.ContainsFunc(t.ops, func(op history.Micro) bool {
		return op.F != history.Read && op.Key == key && string(op.Value) == value
	})
}

// read reports whether t read elements from key that pass a test. A register has at most one.
func (t tx) read(key string, test func(elements []string) bool) bool {
	return slices.ContainsFunc(t.ops, func(op history.Micro) bool {
		elements := strings.Fields(strings.ReplaceAll(formatResult(op.Value), ",", " "))
		return op.F == history.Read && op.Key == key && test(elements)
	})
}

func (t tx) saw(key, value string) bool {
	return t.read(key, func(elements []string) bool { return slices.Contains(elements, value) })
}

func (t tx) missed(key, value string) bool {
	return t.read(key, func(elements []string) bool { return !slices.Contains(elements, value) })
}

// found reports whether t read a result that is printed as shown, where … stands for any elements.
func (t tx) found(key, shown string) bool {
	pattern := ""
	for _, element := range strings.Fields(strings.Trim(strings.TrimPrefix(shown, "nothing"), "[]")) {
		pattern += strings.Replace(" "+element, " …", ".*", 1)
	}
	return t.read(key, func(elements []string) bool {
		return regexp.MustCompile("^" + pattern + "$").MatchString(strings.Join(slices.Insert(elements, 0, ""), " "))
	})
}

// precedes reports whether a committed before b began.
func precedes(a, b tx) bool { return a.outcome == txn.Committed && a.end < b.begin }

// claim is a phrase, and the fact that it states. The phrase's placeholders are the arguments of holds:
// T is a transaction, K a key, V a value and R the result of a read.
type claim struct {
	phrase string
	holds  func(s story, t []tx, k, v []string) bool
}

var claims = []claim{
	{`T read R from K`, func(_ story, t []tx, k, v []string) bool { return t[0].found(k[0], v[0]) }},
	{`T came before T in the same session`, func(_ story, t []tx, _, _ []string) bool {
		return t[0].client == t[1].client && t[0].begin < t[1].begin
	}},
	{`T had committed before T began`, func(_ story, t []tx, _, _ []string) bool { return precedes(t[0], t[1]) }},
	{`T read K before T WROTE V to it`, func(_ story, t []tx, k, v []string) bool {
		return t[0].missed(k[0], v[0]) && t[1].wrote(k[0], v[0])
	}},
	{`T WROTE V to K before T read it`, func(_ story, t []tx, k, v []string) bool {
		return t[0].wrote(k[0], v[0]) && t[1].saw(k[0], v[0])
	}},
	{`T WROTE V to K before T WROTE V to it`, func(_ story, t []tx, k, v []string) bool {
		return t[0].wrote(k[0], v[0]) && t[1].wrote(k[0], v[1])
	}},
	{`T appended V to K before T appended V to it \(T read R`, func(_ story, t []tx, k, v []string) bool {
		return t[2].found(k[0], v[2]) && t[2].read(k[0], func(elements []string) bool {
			first, second := slices.Index(elements, v[0]), slices.Index(elements, v[1])
			return first >= 0 && (second < 0 || first < second)
		})
	}},
	{`T saw only a part of what T did at once: it read K (?:=|with) V, but (?:not )?K (?:=|without) V`,
		func(_ story, t []tx, k, v []string) bool {
			return t[1].wrote(k[0], v[0]) && t[1].wrote(k[1], v[1]) && t[0].saw(k[0], v[0]) && t[0].missed(k[1], v[1])
		}},
	{`T read R from K, which lacks V, although T had appended that and committed before`,
		func(_ story, t []tx, k, v []string) bool {
			return t[0].missed(k[0], v[1]) && t[1].wrote(k[0], v[1]) && precedes(t[1], t[0])
		}},
	{`T read K without V, which T had appended before`, func(_ story, t []tx, k, v []string) bool {
		return t[0].missed(k[0], v[0]) && t[1].wrote(k[0], v[0]) && precedes(t[1], t[0])
	}},
	{`T read R from K, although T had written V there before`, func(_ story, t []tx, k, v []string) bool {
		return v[0] != v[1] && t[1].wrote(k[0], v[1]) && precedes(t[1], t[0])
	}},
	{`from K, but no transaction had written V there`, func(s story, _ []tx, k, v []string) bool {
		return !slices.ContainsFunc(s.txs, func(t tx) bool { return t.wrote(k[0], v[0]) })
	}},
	{`from K, but T, which had appended V, was rolled back`, func(_ story, t []tx, k, v []string) bool {
		return t[0].wrote(k[0], v[0]) && t[0].outcome == txn.Aborted
	}},
	{`read V from K, which T had written before it was rolled back`, func(_ story, t []tx, k, v []string) bool {
		return t[0].wrote(k[0], v[0]) && t[0].outcome == txn.Aborted
	}},
	{`read V from K, which T changed again`, func(_ story, t []tx, k, v []string) bool { return t[0].overwrote(k[0], v[0]) }},
	{`from K, but T had appended more after V`, func(_ story, t []tx, k, v []string) bool { return t[0].overwrote(k[0], v[0]) }},
	{`T read R from K before it appended V there itself`, func(_ story, t []tx, k, v []string) bool {
		return t[0].saw(k[0], v[1]) && t[0].wrote(k[0], v[1])
	}},
	{`T read V from K before it wrote that there itself`, func(_ story, t []tx, k, v []string) bool {
		return t[0].wrote(k[0], v[0])
	}},
	{`T read R from K and then R`, func(_ story, t []tx, k, v []string) bool { return t[0].found(k[0], v[1]) }},
	{`from K, where V does not follow V, although T had appended`, func(_ story, t []tx, k, v []string) bool {
		return t[0].wrote(k[0], v[0]) && t[0].overwrote(k[0], v[1])
	}},
	{`T found V in K where T found V`, func(_ story, t []tx, k, v []string) bool {
		return t[0].saw(k[0], v[0]) && t[1].saw(k[0], v[1])
	}},
	{`T found V twice in K`, func(_ story, t []tx, k, v []string) bool {
		return t[0].read(k[0], func(elements []string) bool {
			return slices.Contains(elements[slices.Index(elements, v[0])+1:], v[0])
		})
	}},
}

// overwrote reports whether t wrote a value to key, and later another one.
func (t tx) overwrote(key, value string) bool {
	var written []string
	for _, op := range t.ops {
		if op.F != history.Read && op.Key == key {
			written = append(written, string(op.Value))
		}
	}
	return len(written) > 0 && slices.Contains(written[:len(written)-1], value)
}

var placeholders = strings.NewReplacer("WROTE", "(?:wrote|appended)",
	"T", `(?P<T>T\d+)`, "K", `(?P<K>[xyz])\b`, "V", `(?P<V>\d+)`, "R", `(?P<V>\d+|nothing|\[[^\]]*\])`)

// check checks every occurrence of a claim in a sentence, and returns their number.
func (s story) check(t *testing.T, c claim, pattern *regexp.Regexp, sentence string) int {
	matches := pattern.FindAllStringSubmatch(sentence, -1)
	for _, match := range matches {
		words := map[string][]string{}
		for i, name := range pattern.SubexpNames() {
			words[name] = append(words[name], match[i])
		}
		var named []tx
		for _, name := range words["T"] {
			require.Contains(t, s.cast, name, sentence)
			named = append(named, s.cast[name])
		}
		require.True(t, c.holds(s, named, words["K"], words["V"]), "%q in %q\n%+v", match[0], sentence, s.cast)
	}
	return len(matches)
}

// byLine returns the transaction of each line that oracle.history writes.
func (o oracle) byLine() []tx {
	type event struct{ at, txn int }
	var events []event
	for i, t := range o.txs {
		events = append(events, event{2 * t.begin, i}, event{2*t.end + 1, i})
	}
	slices.SortStableFunc(events, func(a, b event) int { return a.at - b.at })
	lines := []tx{{}}
	for _, e := range events {
		lines = append(lines, o.txs[e.txn])
	}
	return lines
}

func TestEachSentenceFollowsFromTheTransactionsThatItNames(t *testing.T) {
	var patterns []*regexp.Regexp
	for _, c := range claims {
		patterns = append(patterns, regexp.MustCompile(placeholders.Replace(c.phrase)))
	}
	used := map[string]bool{}
	for seed := *firstSeed; seed < *firstSeed+*histories; seed++ {
		o := randomHistory(rand.New(rand.NewPCG(seed, 11)), seed%2 == 0)
		h := o.history()
		for _, why := range Examine(h).Report(t.Context(), "").Why {
			s := story{o, map[string]tx{}}
			for _, p := range why.Cast {
				s.cast[p.Name] = o.byLine()[h.Txns[p.Txn].Line]
			}
			for _, sentence := range why.Sentences {
				require.NotContains(t, sentence, "another transaction", "seed %d", seed)
				isChecked := strings.HasSuffix(sentence, "can come first.")
				for i, c := range claims {
					if s.check(t, c, patterns[i], sentence) > 0 {
						isChecked, used[c.phrase] = true, true
					}
				}
				require.True(t, isChecked, "seed %d: no claim covers %q", seed, sentence)
			}
		}
	}
	require.Greater(t, len(used), len(claims)*3/4)
}
