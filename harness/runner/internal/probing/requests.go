package probing

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"senkei/checker/changes"
	"senkei/history"
)

// request returns the request of the script's next step. It is one of the workload's that had an effect, with new
// values. A request on a single key gets the script's key.
func (s *script) request(b *Baseline) history.Input {
	if s.dequeuesDue > 0 {
		return history.Input{F: history.Dequeue, Key: s.oldKey}
	}

	current := s.steps[s.at]
	if current.repeat != nil {
		in := *current.repeat
		if in.F == history.Batch {
			in.Value = b.newBatch(in)
		}
		return in
	}

	in := b.failedUpdate
	if samples := b.samples[current.form]; len(samples) > 0 {
		in = samples[s.refusals%len(samples)]
	}

	s.key = cmp.Or(s.key, s.oldKey)
	needsEmptyKey := current.form == creatingCAS || current.form == emptyDelete
	if s.key == "" && !in.F.SpansKeys() || needsEmptyKey && s.updatedAt > 0 {
		s.keyState = keyState{}
		s.key, _ = b.keyNumbers.renumber(partsOf(in)[0].Key) // a store may know no others than a workload's fixed keys
	}
	if s.forcesRelease() {
		return history.Input{F: history.Release, Key: s.key}
	}
	if !in.F.SpansKeys() && in.F != history.Txn {
		in.Key = s.key
	}

	switch in.F {
	case history.Txn:
		in.Value = s.transaction(b, in)
	case history.Batch:
		in.Value = b.newBatch(in)
	case history.Range:
		in.Value = s.query(in).Value()
	case history.Release:
		in.Value = s.value
	case history.Poll:
		in.Value = cmp.Or(s.offset, history.Int(current.page))
	case history.Watch:
		in.Value = history.Value(strconv.FormatUint(max(s.revision, 1)-1, 10))
	case history.Follow:
		in.Key, in.Value = s.watch.prefix, s.watch.cursor.Value()
	default:
		in.Value = b.newValue(in.Value)
		if current.form == (form{function: history.CAS}) {
			in.Expect = s.value
		}
	}
	return in
}

// transaction returns sample with new values. In the plain form, it only reads the script's key, and then applies the
// sample's first update to it.
func (s *script) transaction(b *Baseline, sample history.Input) history.Value {
	micros := slices.Collect(sample.Value.Micros())
	for i, m := range micros {
		micros[i].Value = b.newValue(m.Value)
	}
	if s.steps[s.at].variant != "" {
		return history.Transaction(micros...)
	}

	read := history.Micro{F: history.Read, Key: s.key}
	for _, m := range micros {
		if m.F != history.Read {
			return history.Transaction(read, history.Micro{F: m.F, Key: s.key, Value: m.Value})
		}
	}
	return history.Transaction(read)
}

func (s *script) query(sample history.Input) changes.Query {
	switch q := queryOf(sample); {
	case q.Revision == 0:
		return changes.Query{Prefix: cmp.Or(s.steps[s.at].prefix, s.key)}
	case s.avoidsPast || q.Revision > s.revision: // a store that keeps nothing counts its revisions anew
		return changes.Query{Prefix: s.key, Revision: s.revision}
	default:
		return q
	}
}

func (b *Baseline) newBatch(sample history.Input) history.Value {
	updates := changes.ParseBatch(sample.Value)
	for i, u := range updates {
		updates[i].Value = b.newValue(u.Value)
	}
	return changes.Batch(updates...)
}

// groupOf returns the prefix that the keys of a batch share.
func groupOf(batch history.Input) string {
	first := cmp.Or(changes.ParseBatch(batch.Value)...)
	return strings.TrimRight(first.Key, "0123456789")
}

// newValue returns a value like sample that the run has not used. Amounts need not be unique, and stay as they are.
func (b *Baseline) newValue(sample history.Value) history.Value {
	if b.clients.Object == history.OnCounter || b.clients.Object == history.OnBank {
		return sample
	}
	value, _ := b.valueNumbers.renumber(string(sample))
	return history.Value(value)
}

// numbers makes keys or values that a run has not used yet, in the form of those that it has. Every workload numbers
// them, so a new one is an old one with the next number, as a longer run would have it: k7 becomes k12, and " 17...."
// becomes " 313...". The checkers depend on values being unique.
type numbers struct{ highest int64 }

// note records the number in a key or a value.
func (n *numbers) note(text string) {
	from, to := findDigits(text)
	if number, err := strconv.ParseInt(text[from:to], 10, 32); err == nil {
		n.highest = max(n.highest, number)
	}
}

// renumber returns sample with a new number in place of its own. ok is false if sample has no number.
func (n *numbers) renumber(sample string) (text string, ok bool) {
	from, to := findDigits(sample)
	if from == to {
		return sample, false
	}
	n.highest++
	number := strconv.FormatInt(n.highest, 10)

	// The sample may be exactly as long as the store allows, so a longer number takes its room from the padding.
	rest := sample[to:]
	for range len(number) - (to - from) {
		rest = strings.TrimPrefix(rest, ".")
	}
	return sample[:from] + number + rest, true
}

// findDigits returns the bounds of the first run of digits in text. They are equal if there is none.
func findDigits(text string) (from, to int) {
	from = strings.IndexAny(text, "0123456789")
	if from < 0 {
		return 0, 0
	}
	rest := strings.TrimLeft(text[from:], "0123456789")
	return from, len(text) - len(rest)
}
