package damage

import (
	"slices"
	"strings"

	"senkei/history"
)

// This file lists the clauses about registers, collections, sums and locks. reader_test.go explains their form.

// contradicts is the condition of a clause that says that the operations so far cannot all be right.
func contradicts(c claim) bool { return c.contradict(slices.Concat(c.headline, c.ops)...) }

// isProved is the condition of a clause that says that the whole history of the key is illegal.
func isProved(c claim) bool { return c.contradict(c.onKey()...) }

var commonClauses = []clause{
	// These only join other clauses.
	{"<, but |, and |, although | although |, so |, |; |: |. >", nil},
	{"{op}", nil},

	{" <had |><returned|found> {result}", nil},
	{" <returned|showed> {topic}", func(c claim) bool { return sees(c.last(), c.topic) }},
	{" showed {topic} in {k}", func(c claim) bool { return c.seesIn(c.last(), c.key, c.topic) }},
	{" <was|had been> acknowledged", func(c claim) bool { return c.last().Changed() }},
	{" {d} before the {noun} began", func(c claim) bool {
		return c.noun == c.subject().In.F.Noun() && isGap(c.d[0], c.last(), c.subject())
	}},
	{"{ops} had been acknowledged before the {noun} began", func(c claim) bool {
		return every(c.listed(), func(op history.Op) bool { return op.Changed() && inRealTime(op, c.subject()) })
	}},
	{"{ops} and {n} more had been acknowledged before the {noun} began", func(c claim) bool {
		isEarlier := func(op history.Op) bool { return op.Changed() && inRealTime(op, c.subject()) }
		return every(c.listed(), isEarlier) && count(c.onKey(), isEarlier) >= c.n[0]+int64(len(c.listed()))
	}},

	// Values that nobody can have stored.
	{", which nobody <had |><added|appended|enqueued|written|wrote>< to {k}| there>", func(c claim) bool {
		return len(begunBy(c.subject(), c.requests(c.topic))) == 0
	}},
	{", which nobody <had |><added|appended|enqueued|written|wrote>", func(c claim) bool {
		return len(begunBy(c.subject(), c.requestsAnywhere(c.topic))) == 0
	}},
	{"the {noun} found a value that another key got, by {op}", func(c claim) bool {
		write, reader := c.last(), c.culprit()
		isFound := c.noun == reader.In.F.Noun() && sees(reader, write.In.Value)
		isOnlySource := every(begunBy(reader, filter(c.requestsAnywhere(write.In.Value), mayHaveUpdated)), func(op history.Op) bool {
			return op.In.Key == write.In.Key
		})
		isSource := mayHaveUpdated(write) && !inRealTime(reader, write)
		return isFound && isSource && isOnlySource && write.In.Key != c.key && c.drawn[write.ID]
	}},
	{"objects begin empty, unless --initial gives them a value", func(c claim) bool {
		return c.isFile && !slices.ContainsFunc(c.initial, func(op history.Op) bool { return op.In.Key == c.key })
	}},
	{"the key {k} began with {v}", func(c claim) bool {
		return c.isInitial(c.v[0]) || c.v[0].IsList() && every(splitRows(c.v[0]), c.isInitial)
	}},
	{"the object began with {v}, and nothing can have removed it", func(c claim) bool {
		return c.isInitial(c.v[0]) && contradicts(c)
	}},
	{", which was there from the beginning", func(c claim) bool { return c.isInitial(c.topic) }},
	{"{op} took effect although it was reported as failed", func(c claim) bool {
		if c.workload.Object == history.OnText && sees(c.subject(), c.last().In.Value) {
			c.topic = c.last().In.Value // it is a part of the result
		}
		return c.last().Outcome == history.Failed && !inRealTime(c.subject(), c.last()) && c.isDenied()
	}},
	{", although {op} <failed|was refused>", claim.isDenied},
	{"{who}'s {noun} of it{on} failed", func(c claim) bool {
		return c.last().Outcome == history.Failed && slices.Contains(c.requests(c.topic), c.last())
	}},
	{" before {who} began to <add|append|write> it", func(c claim) bool {
		isEarly := count(begunBy(c.subject(), c.storers(c.topic)), mayHaveUpdated) < max(1, timesSeen(c.topic, c.subject()))
		isWriter := slices.ContainsFunc(c.storers(c.topic), func(op history.Op) bool { return op.ID == c.last().ID })
		return isWriter && inRealTime(c.subject(), c.last()) && isEarly
	}},
	{"{op} had failed with \"" + refusal + "\"", func(c claim) bool { return c.last().Err == refusal }},
	{"{op} had failed with \"no luck\"", func(c claim) bool { return c.last().Err == "no luck" }},

	// The sentences for a violation that the model does not recognize.
	{"these results on {k} contradict each other: {answers}", func(c claim) bool { return c.contradict(c.ops...) }},
	{"no order of the operations on {k} explains why {claim}", contradicts},
	{"{claim}, but no order of the operations on {k} explains that together with the other results", isProved},
	{"{claim}, but no choice of the updates that survived the outage explains that together with the other results", isProved},
	{"this is the <proof: {claims}|last operation of the proof: {claim}>", isProved},
}

var registerClauses = []clause{
	{" replaced {topic}", func(c claim) bool { return c.last().Out.Swapped && c.last().In.Expect == c.topic }},
	{" by {v}", func(c claim) bool { return stores(c.last(), c.v[0]) }},
	{" from {topic} to {v}", func(c claim) bool { return c.last().In.Expect == c.topic && c.last().In.Value == c.v[0] }},
	{" <was|had been> refused because it found {v}", func(c claim) bool { return isRefusedWith(c.last(), c.v[0]) }},
	{" was refused because it found {result}", func(c claim) bool { return isRefusedWith(c.last(), c.topic) }},
	{" had returned {v} already", func(c claim) bool { return sees(c.last(), c.v[0]) }},
	{" was refused although it found {result}, <which is what|as> it expected", func(c claim) bool {
		return isRefusedWith(c.last(), c.last().In.Expect)
	}},

	{", which no operation had stored in {k}", func(c claim) bool {
		introduces := func(op history.Op) bool { return !isLookup(op) && op.In.Expect != op.In.Value }
		return c.key == c.subject().In.Key && count(begunBy(c.subject(), c.requests(c.topic)), introduces) == 0
	}},
	{"{op} needed it to be there already", func(c claim) bool { return c.last().In.Expect == c.topic }},
	{"each request to store {v}, namely {ops}< and {n} more|>, failed or was refused", func(c claim) bool {
		return c.listsAsDenied(c.requests(c.v[0]))
	}},
	{"each other request to store {v}, namely {ops}< and {n} more|>, failed or was refused", func(c claim) bool {
		return c.listsAsDenied(filter(c.requests(c.v[0]), func(op history.Op) bool { return op != c.subject() }))
	}},
	{"nobody else had stored {v}", func(c claim) bool { return len(begunBy(c.subject(), c.storers(c.v[0]))) == 0 }},
	{", a value that only this compare-and-set was to store", func(c claim) bool {
		return slices.Equal(begunBy(c.last(), c.requests(c.topic)), c.ops)
	}},
	{" before anyone had asked to store it in {k}: {op} began {d} after the {noun} had ended", func(c claim) bool {
		isRequest := slices.Contains(c.requests(c.topic), c.last())
		return isRequest && len(begunBy(c.subject(), c.requests(c.topic))) == 0 && isGap(c.d[0], c.subject(), c.last())
	}},

	// Stale reads.
	{", which had been overwritten: {op}", func(c claim) bool { return c.isOverwritten(c.topic, c.last()) }},
	{" although a value had been stored: {op}", func(c claim) bool {
		return c.topic == history.Absent && holdsAfter(c.last()) != history.Absent && inRealTime(c.last(), c.subject())
	}},
	{"a linearizable {noun} had to <return|find> {v} or something newer", func(c claim) bool {
		return c.v[0] != history.Absent && len(c.headline) == 2 && holdsAfter(c.headline[1]) == c.v[0]
	}},
	{"a linearizable {noun} had to find the key empty, or <return|find> something newer", func(c claim) bool {
		return len(c.headline) == 2 && holdsAfter(c.headline[1]) == history.Absent
	}},
	{"{topic}, stored only once by then, had been there before: {op} had <been acknowledged|returned it|been refused because it found {v}>; so ", func(c claim) bool {
		return c.isStoredOnce(c.topic) && holdsAfter(c.last()) == c.topic && inRealTime(c.last(), c.headline[0])
	}},
	{"{d} before; neither was stored in between", func(c claim) bool {
		early, late := c.last(), c.subject()
		isBetween := func(op history.Op) bool { return inRealTime(early, op) && inRealTime(op, late) }
		updates := slices.Concat(c.storers(holdsAfter(early)), c.storers(late.Out.Value))
		return isGap(c.d[0], early, late) && !slices.ContainsFunc(updates, isBetween)
	}},
	{"both had to find the same value, so one of them was out of date; the history does not show which", contradicts},
	{"{op} cannot have succeeded after that", func(c claim) bool {
		return c.last().In.F == history.CAS && c.last().In.Expect != c.back(2).In.Value
	}},
	{"either {v} was stored when the register <did not hold {v}|was not empty>, or {who} got an outdated result", func(c claim) bool {
		return c.last() == c.headline[0] && sees(c.last(), c.v[0]) && isProved(c)
	}},
	{"no order of {op} and {op} explains both results", func(c claim) bool { return c.contradict(c.ops[:2]...) }},
	{"{topic} was there, then {v}, and then {v} again, as {ops} show one after the other", func(c claim) bool {
		values := []history.Value{c.topic, c.v[0], c.v[1]}
		for i, op := range c.ops {
			if i > 2 || holdsAfter(op) != values[i] || i > 0 && !inRealTime(c.ops[i-1], op) {
				return false
			}
		}
		return len(c.ops) == 3
	}},
	{"only {op} had stored it, so it cannot have come back", func(c claim) bool {
		return c.topic != history.Absent && c.isStoredOnce(c.topic) && c.last().In.Value == c.topic
	}},
	{"no operation had deleted the key, so it cannot be empty again", func(c claim) bool {
		return len(begunBy(c.culprit(), c.storers(history.Absent))) == 0
	}},

	// Lost updates.
	{" had replaced the same {v}", func(c claim) bool { return c.hasSwapped(c.last(), c.v[0]) }},
	{"{op} replaced {v} by {v}", func(c claim) bool { return c.hasSwapped(c.last(), c.v[0]) && c.last().In.Value == c.v[1] }},
	{" took effect, but so did {op}", func(c claim) bool {
		return c.hasSwapped(c.subject(), c.topic) && c.hasSwapped(c.last(), c.topic)
	}},
	{"{v} had been stored only once by then, so at most one compare-and-set can have replaced it", func(c claim) bool {
		return c.v[0] != history.Absent && c.isStoredOnce(c.v[0])
	}},
	{"no operation had deleted the key, so at most one compare-and-set can have found it empty", func(c claim) bool {
		return len(begunBy(c.culprit(), c.storers(history.Absent))) == 0
	}},

	// Texts.
	{"nobody had stored or appended in {k} what {v} begins with", func(c claim) bool {
		rest, _ := c.v[0].Text()
		return !slices.ContainsFunc(begunBy(c.subject(), c.onKey()), func(op history.Op) bool {
			piece, _ := op.In.Value.Text()
			return piece != "" && strings.HasPrefix(rest+" ", piece+" ")
		})
	}},
	{"no order of the writes and appends gives that text", contradicts},
	{" after {op} had <returned {result}|been acknowledged>", func(c claim) bool { return inRealTime(c.last(), c.subject()) }},
	{"nothing in between can have made the one of the other", contradicts},
}

// isDenied reports whether the last operation was to store the topic, and neither it nor any other can have done so.
func (c claim) isDenied() bool {
	isRequest := slices.ContainsFunc(c.requests(c.topic), func(op history.Op) bool { return op.ID == c.last().ID })
	return isRequest && !mayHaveUpdated(c.last()) && count(begunBy(c.subject(), c.storers(c.topic)), canIntroduce) == 0
}

// canIntroduce reports whether a request can store its value where it is not yet. A compare-and-set from v to v cannot.
func canIntroduce(op history.Op) bool { return op.In.F != history.CAS || op.In.Expect != op.In.Value }

// listsAsDenied reports whether the clause names or counts each of the requests that the subject could have seen, and
// whether none of those can have taken effect.
func (c claim) listsAsDenied(requests []history.Op) bool {
	requests = filter(begunBy(c.subject(), requests), canIntroduce)
	isRequest := func(op history.Op) bool { return slices.Contains(requests, op) }
	isCounted := int64(len(requests)-len(c.listed())) == append(c.n, 0)[0]
	return isCounted && every(c.listed(), isRequest) && !slices.ContainsFunc(requests, mayHaveUpdated)
}

func isRefusedWith(op history.Op, found history.Value) bool {
	return op.In.F == history.CAS && isLookup(op) && op.Out.Value == found
}

// isStoredOnce reports whether only one request can have stored v by the time of the violation.
func (c claim) isStoredOnce(v history.Value) bool {
	return len(begunBy(c.culprit(), c.storers(v))) == 1
}

// hasSwapped reports whether a compare-and-set replaced v. If it got no answer, somebody must have seen its value.
func (c claim) hasSwapped(op history.Op, v history.Value) bool {
	isSeen := slices.ContainsFunc(c.onKey(), func(other history.Op) bool { return sees(other, op.In.Value) })
	return op.In.F == history.CAS && op.In.Expect == v && (op.Out.Swapped || op.Outcome == history.Unknown && isSeen)
}

// isOverwritten reports whether the witness shows that v had been stored and was gone before the subject began.
func (c claim) isOverwritten(v history.Value, witness history.Op) bool {
	stale := c.subject()
	isOlder := 0 < stale.Out.Revision && stale.Out.Revision < witness.Out.Revision
	wasStored := v == history.Absent || len(begunBy(witness, c.storers(v))) > 0
	return inRealTime(witness, stale) && wasStored && (isOlder || holdsAfter(witness) != v && isProved(c))
}

var collectionClauses = []clause{
	{" <lacks|without> {topic}", func(c claim) bool { return succeeded(c.last()) && !sees(c.last(), c.topic) }},
	{", which {who} had <added|appended|enqueued>{on}", func(c claim) bool {
		return slices.Contains(c.storers(c.topic), c.last()) && succeeded(c.last())
	}},
	{", which {op} had returned", func(c claim) bool { return sees(c.last(), c.topic) }},
	{"{who} had enqueued {topic}{on}", func(c claim) bool { return stores(c.last(), c.topic) }},
	{"nobody can have taken it", contradicts},
	{"not all of it can have been taken", func(c claim) bool {
		others := begunBy(c.subject(), c.onKey())
		mayHaveTaken := func(op history.Op) bool { return op.In.F == history.Dequeue && op.Outcome == history.Unknown }
		return int64(len(c.missingFrom(c.subject(), others...))) > count(others, mayHaveTaken)
	}},
	{" missed an element", contradictsWithListed},
	{"whichever read came first, the other one misses an element", contradicts},
	{"elements are appended at the end: one of these lists has to begin with the other", contradicts},
	{" {n}, but it had been <added|appended|enqueued> {n} by then", func(c claim) bool {
		return timesSeen(c.topic, c.last()) == c.n[0] && int64(len(begunBy(c.last(), c.storers(c.topic)))) == c.n[1]
	}},
	{" more than once", func(c claim) bool { return timesSeen(c.topic, c.last()) > 1 }},
	{" more often than it was written", func(c claim) bool {
		reads := filter(c.steps, func(op history.Op) bool { return op.ID == c.last().ID })
		return timesSeen(c.topic, reads...) > int64(len(c.storers(c.topic)))
	}},
	{"{topic} was returned <{n}, to {whos}|to {whos} {n}>, but it had been enqueued {n} by then", func(c claim) bool {
		return timesSeen(c.topic, c.ops...) == c.n[0] && int64(len(begunBy(c.last(), c.storers(c.topic)))) == c.n[1]
	}},
	{" returned {v} before {v}, but {who} had appended {v}{on} {d} before {who} appended {v}{on}", func(c claim) bool {
		rows := seenBy(c.subject())
		isBefore := slices.Contains(rows[slices.Index(rows, c.v[0])+1:], c.v[1]) && sees(c.subject(), c.v[0])
		areSame := c.v[2] == c.v[1] && c.v[3] == c.v[0]
		return isBefore && areSame && stores(c.back(2), c.v[2]) && stores(c.last(), c.v[3]) && isGap(c.d[0], c.back(2), c.last())
	}},
	{"name {v} was given twice: to {who}{on} and to {who}{on}", func(c claim) bool {
		return c.last() != c.subject() && every(c.ops, func(op history.Op) bool {
			return succeeded(op) && op.Out.Value == c.v[0]
		})
	}},
	{"{who} was given no name", func(c claim) bool { return succeeded(c.last()) && c.last().Out.Value == history.Absent }},

	// Logs.
	{" got offset {n}< of {k}|>", func(c claim) bool {
		return c.last().In.F == history.Append && entriesOf(c.last())[c.n[0]] != ""
	}},
	{" after {op} had got offset {n}", func(c claim) bool {
		return inRealTime(c.last(), c.subject()) && entriesOf(c.last())[c.n[0]] == c.last().In.Value
	}},
	{"offset {n} was given twice: to {op} and to {op}", func(c claim) bool {
		return c.subject() != c.last() && every(c.ops, func(op history.Op) bool { return entriesOf(op)[c.n[0]] == op.In.Value })
	}},
	{" got offset {v}, but offsets are whole numbers from 0 on", func(c claim) bool { return c.last().Out.Value == c.v[0] }},
	{" at offset {n}", func(c claim) bool { return entriesOf(c.last())[c.n[0]] == c.topic }},
	{" from offset {n}", func(c claim) bool { return c.last().In.F == history.Poll && integer(c.last().In.Value) == c.n[0] }},
	{"at most {n} <entry|entries> can have been there before", func(c claim) bool {
		return count(begunBy(c.last(), c.onKey()), mayHaveUpdated)-1 == c.n[0]
	}},
	{"the log was longer", contradictsWithListed},
	{" skipped {v} and returned {v} instead", func(c claim) bool { return skips(c.last(), c.subject(), c.v[0], c.v[1]) }},
	{"the append of {some}{v} was acknowledged, but {op} skipped it and returned {v} instead", func(c claim) bool {
		return skips(c.last(), c.subject(), c.v[0], c.v[1])
	}},
	{"offset {n} holds two entries: {who}{on} <put {v} there, and {who}{on} found|found {v} there, and {who}{on} put> {v}", func(c claim) bool {
		return c.subject().In.F != c.last().In.F && showTwoEntries(c)
	}},
	{"offset {n} holds two entries: {who}{on} found {v} there, and {who}{on} found {v}", func(c claim) bool {
		return every(c.ops, isLookup) && showTwoEntries(c)
	}},
	{"{who}{on} put {topic}", func(c claim) bool { return succeeded(c.last()) && stores(c.last(), c.topic) }},
	{"{who}{on} found {topic}", func(c claim) bool { return c.last().In.F == history.Poll && sees(c.last(), c.topic) }},
	{"it had been appended only once by then", func(c claim) bool { return c.isStoredOnce(c.topic) }},
	{"that makes {n} offsets, more than there were appends of it", func(c claim) bool {
		return c.n[0] > int64(len(c.storers(c.topic)))
	}},
	{"its later append of {some}{v} got offset {n}", func(c claim) bool {
		return inSession(c.subject(), c.last()) && entriesOf(c.last())[c.n[0]] == c.v[0]
	}},

	// The reasons of the models' fast checks. They name no client.
	{"a dequeue {some}returned nothing, but the queue was never empty while it ran", func(c claim) bool {
		return c.last().In.F == history.Dequeue && isLookup(c.last()) && isProved(c)
	}},
	{"a drain {some}did not return all the elements that were still in the queue", func(c claim) bool {
		return c.last().In.F == history.Drain && isProved(c)
	}},
	{"a drain {some}did not return {v}, which was in the queue as long as it ran", func(c claim) bool {
		isTaken := slices.ContainsFunc(begunBy(c.last(), c.onKey()), func(op history.Op) bool { return sees(op, c.v[0]) })
		return c.last().In.F == history.Drain && len(c.storers(c.v[0])) > 0 && !isTaken
	}},
	{"a read {some}returned {v} but lacks {v}, which had been <added|appended> before {v} was", func(c claim) bool {
		return sees(c.last(), c.v[0]) && !sees(c.last(), c.v[1]) && c.isStoredBefore(c.v[1], c.v[0])
	}},
	{"{v} was appended after {v} had been, but is before it in the log", func(c claim) bool {
		return c.isStoredBefore(c.v[1], c.v[0])
	}},
	{"two reads {some}{some}begin alike, but then one returned {v} and the other one {v}", func(c claim) bool {
		a, b := splitRows(c.subject().Out.Value), splitRows(c.last().Out.Value)
		at := slices.Index(a, c.v[0])
		return at >= 0 && at < len(b) && b[at] == c.v[1]
	}},
	{"of two reads, {some}{some}one returned {v} but lacks {v}, and the other one the other way round", func(c claim) bool {
		a, b := c.subject(), c.last()
		return sees(a, c.v[0]) && !sees(a, c.v[1]) && sees(b, c.v[1]) && !sees(b, c.v[0])
	}},
	{"a poll {some}from offset {n} returned nothing, but another one had returned what was there", func(c claim) bool {
		isEmpty := c.last().In.F == history.Poll && integer(c.last().In.Value) == c.n[0] && len(entriesOf(c.last())) == 0
		return isEmpty && isProved(c)
	}},
	{"a poll {some}from offset {n} returned nothing, but {some}{v} had been appended there or beyond", func(c claim) bool {
		return integer(c.subject().In.Value) == c.n[0] && stores(c.last(), c.v[0]) && isProved(c)
	}},
	{"a poll returned entries up to the offset of {v}, or beyond, before the append of that began", func(c claim) bool {
		return len(c.storers(c.v[0])) > 0 && isProved(c)
	}},
	{"a poll {some}skipped {v}, whose append {some}was acknowledged, and returned {v} instead", func(c claim) bool {
		return skips(c.subject(), c.last(), c.v[0], c.v[1])
	}},
	{"offset {n} was seen with two entries, {some}{v} and {some}{v}", showTwoEntries},
	{"a <read|poll> {some}returned {topic}", func(c claim) bool { return sees(c.last(), c.topic) }},
	{" twice", func(c claim) bool { return timesSeen(c.topic, c.last()) > 1 }},
	{" before the first <add|append> of it began", func(c claim) bool {
		return len(begunBy(c.last(), c.storers(c.topic))) == 0
	}},
	{" before {v}, which was there from the beginning", func(c claim) bool { return c.isInitial(c.v[0]) && isProved(c) }},
	{"the results about {v} contradict each other, whatever happened to other elements", isProved},
	{" before {v}, which had been appended before {v} was", func(c claim) bool {
		return c.isStoredBefore(c.v[0], c.topic) && isProved(c)
	}},
	{"a read {some}lacks {v}, which <had been added|had been appended|another one had returned> before it began", func(c claim) bool {
		isEarlier := func(op history.Op) bool { return inRealTime(op, c.last()) && (stores(op, c.v[0]) || sees(op, c.v[0])) }
		return isLookup(c.last()) && !sees(c.last(), c.v[0]) && slices.ContainsFunc(c.onKey(), isEarlier)
	}},
	{"{v} left the queue, but not all the elements that had entered before it can have left by then", func(c claim) bool {
		return timesSeen(c.v[0], c.onKey()...) > 0 && isProved(c)
	}},
	{"{v} was <dequeued|drained|returned> twice", func(c claim) bool { return timesSeen(c.v[0], c.onKey()...) > 1 }},
	{"a drain {some}returned {result}, but something else was always in the queue while it ran", isProved},
	{"what was stored and appended cannot have led to what was found", isProved},
	{"a value was found after it had been overwritten or deleted", isProved},
	{"{v} is said to be at offset {n}{some}", func(c claim) bool { return entriesOf(c.last())[c.n[0]] == c.v[0] }},
	{" and at offset {n}{some}", func(c claim) bool { return entriesOf(c.last())[c.n[0]] != "" }},
	{"only {n} <entry|entries> can have been appended", func(c claim) bool {
		return count(begunBy(c.culprit(), c.onKey()), mayHaveUpdated) <= c.n[0]
	}},
}

// showTwoEntries is the condition of a clause that gives an offset, and the entries that two operations show there.
func showTwoEntries(c claim) bool {
	return entriesOf(c.subject())[c.n[0]] == c.v[0] && entriesOf(c.last())[c.n[0]] == c.v[1]
}

// contradictsWithListed is the condition of a clause whose evidence follows it.
func contradictsWithListed(c claim) bool {
	return c.contradict(append(filter(c.onKey(), history.Op.Changed), c.subject())...)
}

// seesIn reports whether op found v under key.
func (c claim) seesIn(op history.Op, key string, v history.Value) bool {
	return slices.ContainsFunc(c.steps, func(s history.Op) bool { return s.ID == op.ID && s.In.Key == key && sees(s, v) }) ||
		slices.ContainsFunc(changesOf(op), func(row history.Change) bool { return row.Key == key && row.Value == v })
}

// isStoredBefore reports whether some answer showed a before the request to store b began.
func (c claim) isStoredBefore(a, b history.Value) bool {
	return slices.ContainsFunc(c.onKey(), func(op history.Op) bool {
		return (stores(op, a) || sees(op, a)) && len(begunBy(op, c.storers(b))) == 0
	})
}

// skips reports whether poll lacks the entry that an append has stored, and has another at its offset.
func skips(poll, appended history.Op, entry, instead history.Value) bool {
	return stores(appended, entry) && !sees(poll, entry) && entriesOf(poll)[integer(appended.Out.Value)] == instead
}

// beginning is an imaginary read before the history.
var beginning = history.Op{ID: -1, Invoke: -1, Complete: -1}

var sumClauses = []clause{
	{"it stood at {n} or more", func(c claim) bool { return c.added(beginning, c.subject(), true) >= c.n[0] }},
	{"at most {n} had been added by then", func(c claim) bool {
		return c.added(beginning, c.subject(), false) <= c.n[0]
	}},
	{"it stood at {n} or less", func(c claim) bool { return c.added(beginning, c.subject(), false) <= c.n[0] }},
	{"at least 0 had been added by then", nil},
	{"nothing was subtracted in between", nil}, // the workload only adds
	{"nothing was added in between", func(c claim) bool { return c.added(c.last(), c.subject(), false) == 0 }},
	{"it had grown by {n} at least in between", func(c claim) bool { return c.added(c.last(), c.subject(), true) >= c.n[0] }},
	{"it had grown by {n} at most in between", func(c claim) bool { return c.added(c.last(), c.subject(), false) <= c.n[0] }},
	{"<, with| together with> {ops}< and {n} more|>", func(c claim) bool { return every(c.listed(), history.Op.Changed) }},
	{"no combination of the <other additions makes that sum|additions made by then has that sum>", contradictsWithListed},
	{"no combination of the additions in between makes that difference", contradictsWithUpdates},
	{"no combination of <the transfers begun by then leads there|transfers leads from one to the other>", contradictsWithUpdates},
	{" after {op} had found {result}, but {ops}< and {n} more|> had been acknowledged in between, and no other transfers make up for that",
		func(c claim) bool {
			isBetween := func(op history.Op) bool {
				return op.Changed() && inRealTime(c.ops[1], op) && inRealTime(op, c.ops[0])
			}
			return every(c.ops[2:], isBetween) && contradictsWithUpdates(c)
		}},
	{", which makes {n}, but the accounts began with 0: {n} <went missing|came from nowhere>", func(c claim) bool {
		var total int64
		for _, balance := range c.last().Out.Value.Entries() {
			total += integer(balance)
		}
		return total == c.n[0] && max(total, -total) == c.n[1]
	}},
	{"the acknowledged adds sum to {n}", func(c claim) bool { return c.added(beginning, c.subject(), true) == c.n[0] }},
	{"those of unknown outcome allow only {text}", contradictsWithListed},
	{"the adds that may have taken effect by then give only {text}", contradicts},
}

// contradictsWithUpdates is the condition of a clause that says that no choice of updates reconciles some reads.
func contradictsWithUpdates(c claim) bool {
	return c.contradict(append(filter(c.onKey(), history.Op.Changed), c.ops...)...)
}

// added returns the sum of the adds that may have taken effect between two reads, or only of those that certainly have.
func (c claim) added(a, b history.Op, certainly bool) (sum int64) {
	for _, op := range mayLieBetween(a, b, filter(c.onKey(), mayHaveUpdated)) {
		if !certainly || inRealTime(a, op) && inRealTime(op, b) {
			sum += integer(op.In.Value)
		}
	}
	return sum
}

var lockClauses = []clause{
	{"<lock|lease> {k} was held twice: {who} still held it when <{who} acquired it|it {next}acquired it again>", func(c claim) bool {
		return every(c.ops, hasAcquired) && inRealTime(c.subject(), c.last()) && contradicts(c)
	}},
	{"{op} had ended {d} before {op} began", func(c claim) bool { return isGap(c.d[0], c.back(2), c.last()) }},
	{"nobody can have <released|acquired> it in between", contradicts},
	{"lock {k} was held twice: {whos} acquired it", func(c claim) bool { return len(c.ops) > 1 && every(c.ops, hasAcquired) }},
	{" at the same time", func(c claim) bool { return !anyPair(c.ops, inRealTime) }},
	{"<lock|lease> {k} was released <twice|too often>: {whos} released it", func(c claim) bool {
		return len(c.ops) > 1 && every(c.ops, hasReleased)
	}},
	{"fewer than {n} <releases|acquires> can have taken effect in between", func(c claim) bool {
		return int64(len(c.ops)) == c.n[0]+1 && contradicts(c)
	}},
	{"{who} released <lock|lease> {k}", func(c claim) bool { return hasReleased(c.last()) && c.last().In.Key == c.key }},
	{" with token {n}", func(c claim) bool { return tokenOf(c.last()) == c.n[0] }},
	{", which nobody held", contradicts},
	{", which nobody can have <got|held then>: {who} <had |>got token {n}", func(c claim) bool {
		return hasAcquired(c.last()) && tokenOf(c.last()) == c.n[0] && contradicts(c)
	}},
	{", which was out of date: {who} had <got|released it with> token {n} before", func(c claim) bool {
		return inRealTime(c.last(), c.subject()) && tokenOf(c.last()) == c.n[0] && c.n[0] > tokenOf(c.subject())
	}},
	{", which was out of date: {who} had <acquired|released> it after {who} got that token", func(c claim) bool {
		between, acquire := c.back(2), c.last()
		gotToken := hasAcquired(acquire) && tokenOf(acquire) == tokenOf(c.subject())
		return gotToken && succeeded(between) && inRealTime(acquire, between) && inRealTime(between, c.subject())
	}},
	{"<lock|lease> {k} gave {who} token {n}", func(c claim) bool {
		return hasAcquired(c.last()) && tokenOf(c.last()) == c.n[0]
	}},
	{" after {who} had <got|released it with> token {n}: each token has to be greater than all before", func(c claim) bool {
		return inRealTime(c.last(), c.subject()) && tokenOf(c.last()) == c.n[0] && c.n[0] >= tokenOf(c.subject())
	}},
	{", which is too small: {whos} had acquired or released it with tokens of their own before", func(c claim) bool {
		return every(c.listed(), func(op history.Op) bool { return inRealTime(op, c.subject()) }) && tokenOf(c.subject()) <= int64(len(c.listed()))
	}},
	{"<lock|lease> {k} <gave token {n} twice: to|was released twice with token {n}: by> {whos}", func(c claim) bool {
		hasToken := func(op history.Op) bool { return succeeded(op) && op.In.F == c.last().In.F && tokenOf(op) == c.n[0] }
		return len(c.ops) == 2 && every(c.ops, hasToken)
	}},
	{"<token {n} was given|the lease was released with token {n}>{some} although {n} had been given before", func(c claim) bool {
		isGreater := func(op history.Op) bool { return inRealTime(op, c.last()) && succeeded(op) && tokenOf(op) == c.n[1] }
		return tokenOf(c.last()) == c.n[0] && slices.ContainsFunc(c.onKey(), isGreater)
	}},
	{"token {n} was <given|released> twice", func(c claim) bool {
		return count(c.onKey(), func(op history.Op) bool { return succeeded(op) && tokenOf(op) == c.n[0] }) > 1
	}},
	{"token {n} was released{some}<, but it cannot have been given to anybody| before it was given>", func(c claim) bool {
		return hasReleased(c.last()) && tokenOf(c.last()) == c.n[0] && isProved(c)
	}},
}

func hasAcquired(op history.Op) bool { return succeeded(op) && op.In.F == history.Acquire }
func hasReleased(op history.Op) bool { return succeeded(op) && op.In.F == history.Release }

func tokenOf(op history.Op) int64 {
	if op.In.F == history.Release {
		return integer(op.In.Value)
	}
	return integer(op.Out.Value)
}
