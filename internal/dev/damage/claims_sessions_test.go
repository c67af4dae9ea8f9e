package damage

import (
	"regexp"
	"slices"
	"strings"

	"senkei/history"
)

// This file lists the clauses about sessions and transactions. reader_test.go explains their form.

var sessionClauses = []clause{
	{"<{who}| and then{next}| before it{next}> <read {topic} from|found {topic} in> {k}", func(c claim) bool {
		return c.last().In.Key == c.key && sees(c.last(), c.topic)
	}},
	{"<{who}| and then{next}| before it{next}| after it had learned that {who}> wrote {v} to {k}", func(c claim) bool {
		// An update of unknown outcome counts once somebody has seen it.
		return mayHaveUpdated(c.last()) && asksToStore(c.last(), c.key, c.v[0])
	}},
	{"<{who}| and then{next}| before it{next}> replaced {topic} by {v} in {k}", func(c claim) bool {
		return c.last().In.Key == c.key && c.hasSwapped(c.last(), c.topic) && c.last().In.Value == c.v[0]
	}},
	{", which is <older|newer>", func(c claim) bool {
		// Some other operation of the sentence shows a value of the key that causally follows the topic.
		return slices.ContainsFunc(c.ops, func(op history.Op) bool {
			newer := op.In.Value
			if isLookup(op) {
				newer = op.Out.Value
			}
			return op.In.Key == c.key && newer != c.topic && c.causallyPrecedes(c.topic, newer)
		})
	}},
	{", which nobody else wrote", func(c claim) bool {
		return !slices.ContainsFunc(c.requests(c.topic), func(op history.Op) bool { return op != c.last() })
	}},
	{"{who}'s compare-and-set of {k} was refused although it found {result}, as it expected", func(c claim) bool {
		return isRefusedWith(c.last(), c.last().In.Expect)
	}},
	{"after all writes of {k} had ended, {who}'s last read found {result} and {who}'s last read found {result}", func(c claim) bool {
		isLast := func(read history.Op) bool {
			return isLookup(read) && every(c.onKey(), func(op history.Op) bool {
				return !op.Changed() && !inSession(read, op) || !succeeded(op) || inRealTime(op, read)
			})
		}
		return every(c.ops, isLast)
	}},
	{"<, which no single order has|, so each of these writes would have to precede itself|no single order fits these {n} sequences>", nil},
}

// causallyPrecedes reports whether the write of the newer value follows that of the older one, by way of the order of
// each client and of the values that clients read.
func (c claim) causallyPrecedes(older, newer history.Value) bool {
	if older == history.Absent {
		return true
	}
	reached := c.storers(older)
	for i := 0; i < len(reached); i++ {
		a := reached[i]
		for _, b := range c.Ops {
			isRead := mayHaveUpdated(a) && a.In.Key == b.In.Key && (sees(b, a.In.Value) || c.hasSwapped(b, a.In.Value))
			isLater := a.Process == b.Process && a.Invoke < b.Invoke
			if (isRead || isLater) && !slices.Contains(reached, b) {
				reached = append(reached, b)
			}
		}
	}
	return slices.ContainsFunc(c.storers(newer), func(op history.Op) bool { return slices.Contains(reached, op) })
}

var transactionClauses = []clause{
	{"{T} is {who}'s transaction: {text}", func(c claim) bool {
		return c.subject() == c.last() && describes(c.text, c.last())
	}},
	{"if {T} came before {T}", nil},
	{"there is no order of these transactions in which each could read what it did", nil},
	{"<neither|none of them> can come first", nil},
	{"{n} more such steps lead back to {T}, so none of these {n} transactions can come first", func(c claim) bool {
		// The explanation lists none of the further steps, so only their count can be checked.
		stepsTold := int64(len(c.headline) / 2) // each names two transactions
		return c.last() == c.headline[0] && stepsTold+c.n[0] == c.n[1] && c.n[1] <= int64(len(c.Ops))
	}},
	{"{T} came before {T} in the same session", func(c claim) bool {
		return c.back(2).ClientName() == c.last().ClientName() && c.back(2).Invoke < c.last().Invoke
	}},
	{"{T} had committed before {T} began", func(c claim) bool { return inRealTime(c.back(2), c.last()) }},

	// Here "before" is the order of a key's versions, and not that of the clock.
	{"{T} read {k} before {T} <wrote|appended> {v} to it", func(c claim) bool {
		return c.misses(c.back(2), c.v[0]) && c.writes(c.last(), c.v[0])
	}},
	{"{T} <wrote|appended> {v} to {k} before {T} read it", func(c claim) bool {
		return c.writes(c.back(2), c.v[0]) && c.seesIn(c.last(), c.key, c.v[0])
	}},
	{"{T} <wrote|appended> {v} to {k} before {T} <wrote|appended> {v} to it", func(c claim) bool {
		return c.back(2) != c.last() && c.writes(c.back(2), c.v[0]) && c.writes(c.last(), c.v[1])
	}},
	{" ({T} read {v}<, without {v}|>)", func(c claim) bool { return c.readsList(c.last(), c.v[0]) }},

	{"{T} read {topic} from {k}", func(c claim) bool { return c.readsList(c.last(), c.topic) }},
	{"{T} read {k} without {v}, which {T} had appended before", func(c claim) bool {
		return c.misses(c.back(2), c.v[0]) && c.writes(c.last(), c.v[0]) && c.last().Invoke < c.back(2).Invoke
	}},
	{"{T} had written {v} there before", func(c claim) bool {
		return c.writes(c.last(), c.v[0]) && c.last().Invoke < c.back(2).Invoke
	}},
	{", which lacks {v}, although {T} had appended that and committed before", func(c claim) bool {
		return c.misses(c.back(2), c.v[0]) && c.writes(c.last(), c.v[0]) && inRealTime(c.last(), c.back(2))
	}},
	{"no transaction had written {v} there", func(c claim) bool { return len(begunBy(c.subject(), c.requests(c.v[0]))) == 0 }},
	{", which {T} had written before it was rolled back", func(c claim) bool {
		return c.writes(c.last(), c.topic) && c.last().Outcome == history.Failed
	}},
	{"{T}, which had appended {v}, was rolled back", func(c claim) bool {
		return c.writes(c.last(), c.v[0]) && c.last().Outcome == history.Failed && c.seesIn(c.subject(), c.key, c.v[0])
	}},
	{", which {T} changed again before it committed", func(c claim) bool { return c.writesMoreAfter(c.last(), c.topic) }},
	{"{T} had appended more after {v} before it committed", func(c claim) bool { return c.writesMoreAfter(c.last(), c.v[0]) }},
	{" before it <wrote that|appended {topic}> there itself", func(c claim) bool { return c.writes(c.last(), c.topic) }},
	{", not what it had written there itself", func(c claim) bool {
		return slices.ContainsFunc(c.stepsOf(c.last()), mayHaveUpdated)
	}},
	{", which should end with {v}, because {T} had appended that itself", func(c claim) bool {
		own := strings.Fields(strings.Trim(string(c.v[0]), "[]"))
		return c.last() == c.back(2) && every(own, func(v string) bool { return c.writes(c.last(), history.Value(v)) })
	}},
	{" and then {v}, although it had <not changed that|appended only {v}> itself in between", func(c claim) bool {
		return c.v[0] != c.topic && c.readsList(c.last(), c.v[0])
	}},
	{", where {v} does not follow {v}, although {T} had appended {v} first", func(c claim) bool {
		return c.writes(c.last(), c.v[0]) && c.writesMoreAfter(c.last(), c.v[1])
	}},
	{"{T} found {v} twice in {k}, although it was appended at most once", func(c claim) bool {
		return timesSeen(c.v[0], c.stepsOf(c.last())...) > 1 && len(c.requests(c.v[0])) <= 1
	}},
	{"{T} found {v} in {k} where {T} found {v}", func(c claim) bool {
		return anyPair(append(c.stepsOf(c.back(2)), renumber(c.stepsOf(c.last()))...), func(a, b history.Op) bool {
			x, y := splitRows(a.Out.Value), splitRows(b.Out.Value)
			for i := range min(len(x), len(y)) {
				if a.ID >= 0 && x[i] == c.v[0] && y[i] == c.v[1] {
					return true
				}
			}
			return false
		})
	}},
	{"{T} saw only a part of what {T} did at once: it read {k} <=|with> {v}, but <not {k} =|{k} without> {v}", func(c claim) bool {
		reader, writer, first := c.back(2), c.last(), c
		first.key = c.k[0]
		return first.writes(writer, c.v[0]) && c.seesIn(reader, c.k[0], c.v[0]) && c.writes(writer, c.v[1]) && c.misses(reader, c.v[1])
	}},
}

// renumber returns copies of ops with an ID that no operation has.
func renumber(ops []history.Op) []history.Op {
	for i := range ops {
		ops[i].ID = -1
	}
	return ops
}

// stepsOf returns the steps of a transaction on the key of the sentence.
func (c claim) stepsOf(txn history.Op) []history.Op {
	return filter(c.onKey(), func(op history.Op) bool { return op.ID == txn.ID })
}

func (c claim) writes(txn history.Op, v history.Value) bool {
	return slices.ContainsFunc(c.stepsOf(txn), func(op history.Op) bool { return asksToStore(op, c.key, v) })
}

func (c claim) writesMoreAfter(txn history.Op, v history.Value) bool {
	writes := filter(c.stepsOf(txn), func(op history.Op) bool { return !isLookup(op) })
	return c.writes(txn, v) && writes[len(writes)-1].In.Value != v
}

// misses reports whether a transaction has a read of the key that does not show v.
func (c claim) misses(txn history.Op, v history.Value) bool {
	return slices.ContainsFunc(c.stepsOf(txn), func(op history.Op) bool {
		return isLookup(op) && succeeded(op) && !sees(op, v)
	})
}

// readsList reports whether a transaction has a read of the key with the given result.
func (c claim) readsList(txn history.Op, result history.Value) bool {
	return slices.ContainsFunc(c.stepsOf(txn), func(op history.Op) bool {
		return isLookup(op) && spells(result.String(), op.Out.Value)
	})
}

// spells reports whether a text such as "[1 … 5]" stands for v.
func spells(text string, v history.Value) bool {
	whole := strings.ReplaceAll(string(v), ",", " ")
	if v == history.Absent || v == history.List() {
		return text == "nothing" || text == "[]" || text == "[…]"
	}
	pattern := strings.NewReplacer(" … ", " (.* )?", "… ", "(.* )?", " …", "( .*)?", "…", ".*").Replace(regexp.QuoteMeta(text))
	return regexp.MustCompile("^" + pattern + "$").MatchString(whole)
}

// describes reports whether a text such as "read k1 = 2, wrote k2 = 3" lists the steps of a transaction.
func describes(text string, txn history.Op) bool {
	text, isUnknown := strings.CutSuffix(text, ", unknown outcome")
	told, steps := strings.Split(text, ", "), singleKeyed([]history.Op{txn})
	if !succeeded(txn) { // its reads have no results
		steps = filter(steps, func(op history.Op) bool { return !isLookup(op) })
	}
	if isUnknown != (txn.Outcome == history.Unknown) {
		return false
	}

	// A long transaction is abridged.
	for _, op := range steps {
		if len(told) > 0 && told[0] == "…" {
			told = told[1:]
		}
		if len(told) > 0 && describesStep(told[0], op) {
			told = told[1:]
		} else if !strings.Contains(text, "…") {
			return false
		}
	}
	return len(told) == 0
}

func describesStep(text string, op history.Op) bool {
	key, value := op.In.Key, op.In.Value.String()
	result, isRead := strings.CutPrefix(text, "read "+key+" = ")
	if isRead {
		return op.In.F == history.Read && spells(result, op.Out.Value)
	}
	return text == "wrote "+key+" = "+value || text == "appended "+value+" to "+key
}
