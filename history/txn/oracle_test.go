package txn_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/txn"
	"senkei/history/txn/txntest"
)

// oracle computes the expected output of txntest.Describe naively, with maps of strings and lists of
// elements.
func oracle(events []txn.Event, lists bool) []string {
	type done struct {
		client  string
		session int
		began   int
		outcome txn.Outcome
		ops     []history.Micro
	}
	// Determine the order of completion and the sessions.
	var txns []done
	open, openOrder, session, sessions := map[string]done{}, []string{}, map[string]int{}, 0
	end := func(d done, outcome txn.Outcome, ops []history.Micro) {
		number, goesOn := session[d.client]
		if !goesOn {
			number = sessions
			sessions++
		}
		session[d.client] = number
		if outcome == txn.Unknown {
			delete(session, d.client)
		}
		d.session, d.outcome, d.ops = number, outcome, ops
		txns = append(txns, d)
	}
	for _, e := range events {
		switch d, isOpen := open[e.Client]; {
		case e.Begins:
			open[e.Client] = done{client: e.Client, began: len(txns), ops: e.Ops}
			openOrder = append(openOrder, e.Client)
		case isOpen && e.Outcome != txn.Committed:
			end(d, e.Outcome, d.ops)
		default:
			d.client = e.Client
			end(d, e.Outcome, e.Ops)
		}
		if !e.Begins {
			delete(open, e.Client)
			openOrder = slices.DeleteFunc(openOrder, func(c string) bool { return c == e.Client })
		}
	}
	for _, client := range openOrder {
		end(open[client], txn.Unknown, open[client].ops)
	}

	// Determine the writer of each version.
	committing, aborted := map[string][]int{}, map[string][]int{}
	for i, d := range txns {
		for _, m := range d.ops {
			id := m.Key + " " + string(m.Value)
			switch {
			case m.F == history.Read:
			case d.outcome == txn.Aborted:
				aborted[id] = append(aborted[id], i)
			case lists || !slices.Contains(committing[id], i):
				committing[id] = append(committing[id], i)
			}
		}
	}
	version := func(key string, v history.Value) string {
		id := key + " " + string(v)
		switch {
		case len(committing[id]) == 1:
			return fmt.Sprintf("%s by T%d", v, committing[id][0])
		case len(committing[id]) > 1:
			return fmt.Sprintf("%s by several", v)
		case len(aborted[id]) > 0:
			return fmt.Sprintf("%s by T%d", v, aborted[id][0])
		default:
			return fmt.Sprintf("%s by nobody", v)
		}
	}

	// Resolve the reads.
	var lines, flaws, keys []string
	shown, shownBy := map[string][]history.Value{}, map[string]int{}
	place := 0
	flaw := func(at int, kind string, other int, element, instead string) {
		flaws = append(flaws, fmt.Sprintf("flaw: %s at operation %d, other %d, element %s, instead %s", kind, at, other, element, instead))
	}
	for _, e := range events {
		for _, m := range e.Ops {
			if !slices.Contains(keys, m.Key) {
				keys = append(keys, m.Key)
			}
		}
	}
	for i, d := range txns {
		var ops []string
		type own struct {
			key   string
			value history.Value
			place int
		}
		var before []own
		for _, m := range d.ops {
			switch {
			case m.F != history.Read:
				before = append(before, own{m.Key, m.Value, place})
				ops = append(ops, fmt.Sprintf("write %s %s", m.Key, version(m.Key, m.Value)))
			case d.outcome != txn.Committed:
				continue
			case !lists && m.Value == history.Absent:
				ops = append(ops, fmt.Sprintf("read %s nothing", m.Key))
			case !lists:
				ops = append(ops, fmt.Sprintf("read %s %s", m.Key, version(m.Key, m.Value)))
			default:
				elements := slices.Collect(m.Value.Elements())
				rest, internal := elements, -1
				for _, o := range slices.Backward(before) {
					if o.key != m.Key {
						continue
					}
					if len(rest) == 0 || rest[len(rest)-1] != o.value {
						internal = o.place
						found := "nothing"
						if len(rest) > 0 {
							found = version(m.Key, rest[len(rest)-1])
						}
						flaw(place, "internal", o.place, found, version(o.key, o.value))
						break
					}
					rest = rest[:len(rest)-1]
				}
				if internal >= 0 {
					for rest = elements; len(rest) > 0; {
						last := rest[len(rest)-1]
						if !slices.ContainsFunc(before, func(o own) bool { return o.key == m.Key && o.value == last }) {
							break
						}
						rest = rest[:len(rest)-1]
						if v := version(m.Key, last); slices.Contains(rest, last) && !strings.Contains(v, "several") {
							flaw(place, "duplicate", -1, v, "nothing")
						}
					}
				} else {
					for _, o := range slices.Backward(before) {
						if o.key == m.Key && slices.Contains(rest, o.value) && !strings.Contains(version(o.key, o.value), "several") {
							flaw(place, "duplicate", -1, version(o.key, o.value), "nothing")
						}
					}
				}
				known, same := shown[m.Key], 0
				for same < min(len(rest), len(known)) && rest[same] == known[same] {
					same++
				}
				switch {
				case same == len(rest):
				case same == len(known):
					shown[m.Key], shownBy[m.Key], same = rest, place, len(rest)
				default:
					flaw(place, "incompatible", shownBy[m.Key], version(m.Key, rest[same]), version(m.Key, known[same]))
				}
				ops = append(ops, fmt.Sprintf("read %d of %s", same, m.Key))
			}
			place++
		}
		outcome := []string{"unknown", "committed", "aborted"}[d.outcome]
		lines = append(lines, fmt.Sprintf("T%d session %d of %s began at %d, %s: %s", i, d.session, d.client, d.began, outcome, strings.Join(ops, ", ")))
	}
	if lists {
		for _, key := range keys {
			line := "order of " + key
			for i, v := range shown[key] {
				line += ", " + version(key, v)
				if slices.Contains(shown[key][:i], v) && !strings.Contains(version(key, v), "several") {
					flaw(shownBy[key], "duplicate", -1, version(key, v), "nothing")
				}
			}
			lines = append(lines, line)
		}
	}
	slices.Sort(flaws)
	return append(lines, flaws...)
}

// randomEvents returns a random history, which need not be consistent.
func randomEvents(r *rand.Rand, lists, timed bool) []txn.Event {
	type asking struct{ ops []history.Micro }
	var events []txn.Event
	open := map[string]*asking{}
	state := map[string][]history.Value{}
	value := func() history.Value {
		return []history.Value{"1", "2", "3", "4", "12", `"a"`, `"a,1"`, "0.5", "-1"}[r.IntN(9)]
	}
	for range 4 + r.IntN(20) {
		client := string(rune('a' + r.IntN(3)))
		doing := open[client]
		if doing == nil {
			doing = &asking{}
			for range r.IntN(5) {
				m := history.Micro{F: history.Read, Key: string(rune('x' + r.IntN(2)))}
				if r.IntN(2) == 0 {
					m.Value = value()
					if m.F = history.Write; lists {
						m.F = history.Append
					}
				}
				doing.ops = append(doing.ops, m)
			}
			if timed {
				open[client] = doing
				events = append(events, txn.Event{Client: client, Begins: true, Ops: doing.ops})
				continue
			}
		}
		delete(open, client)
		e := txn.Event{Client: client, Outcome: txn.Outcome(r.IntN(3)), Ops: slices.Clone(doing.ops)}
		if r.IntN(2) == 0 {
			e.Outcome = txn.Committed
		}
		for i := range e.Ops {
			m := &e.Ops[i]
			if m.F != history.Read {
				state[m.Key] = append(state[m.Key], m.Value)
				continue
			}
			found := slices.Clone(state[m.Key])
			switch {
			case r.IntN(8) == 0:
				found = append(found, value())
			case r.IntN(8) == 0 && len(found) > 0:
				found = found[r.IntN(len(found)):]
			}
			if lists {
				m.Value = history.List(found...)
			} else if len(found) > 0 {
				m.Value = found[len(found)-1]
			}
		}
		events = append(events, e)
	}
	return events
}

func TestBuilderMatchesOracle(t *testing.T) {
	flaws := 0
	for seed := range uint64(5_000) {
		r := rand.New(rand.NewPCG(seed, 1))
		lists, timed := r.IntN(2) == 0, r.IntN(4) > 0
		events := randomEvents(r, lists, timed)
		got, err := tryBuild(events...)
		require.NoError(t, err, seed)
		told := txntest.Describe(got)
		slices.Sort(told[len(told)-len(got.Flaws):])
		flaws += len(got.Flaws)
		if got.Lists != lists { // no writes, and all reads were empty
			continue
		}
		require.Equal(t, oracle(events, lists), told, seed)
	}
	require.Greater(t, flaws, 2_500)
}
