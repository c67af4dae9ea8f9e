package pipeline

import (
	"context"
	"slices"

	"senkei/checker"
	"senkei/checker/converge"
	"senkei/checker/parallel"
	"senkei/checker/specs"
	"senkei/checker/violation"
	"senkei/history"
)

// A recordingMistake is a common error in the way that users record histories, such as putting numbers in
// quotes. It can make the history of a correct store look invalid.
//
// If a history becomes valid once the mistake is corrected, the user is shown a hint about the mistake. The
// verdict stays Invalid. To add a hint, add an entry to recordingMistakes.
type recordingMistake struct {
	models []string // the models to which it applies; nil for all
	// correct returns a copy of the history with the recording mistake corrected. It returns
	// false if it can tell that the history does not have the mistake, which saves checking the copy.
	correct func(history.History) (history.History, bool)
	hint    string
}

var recordingMistakes = []recordingMistake{
	{
		models: []string{specs.Log.ID}, correct: func(h history.History) (history.History, bool) {
			return h.Counted(), true
		},
		hint: "The history is valid if log offsets may begin at any number and have gaps, as in Kafka and NATS. If your store's do, pass --gaps.",
	},
	{
		models:  []string{specs.VersionedRegister.ID, specs.WatchedRegister.ID},
		correct: func(h history.History) (history.History, bool) { return withoutReadRevisions(h), true },
		hint:    "Only the revisions of reads make this history invalid. If they are revisions of the store (etcd's header.revision) and not of the key (mod_revision), pass --model key-value --ignore revision.",
	},
	{
		correct: extractKeys,
		hint:    `The history is valid if values such as {"key":"a","value":1} or ["a",1] contain the key. If they do, move it into the field "key" of each event, and leave only the value in "value".`,
	},
	{
		correct: unquoteNumbers,
		hint:    `The history is valid if texts such as "1" or "null" stand for the number 1 or for nothing, as some clients return them. If they do, write them without quotes.`,
	},
}

// findHint looks for a recording mistake that would explain why h is invalid. It corrects each of the
// recordingMistakes in turn, and checks the history again. It returns the hint for the first correction that
// makes the history valid. Failing that, it tries the model that lets replicas lag. It returns "" if nothing helps.
func findHint(ctx context.Context, h history.History, model string, p checker.Property, lim checker.Limits) string {
	for _, mistake := range recordingMistakes {
		if ctx.Err() != nil || mistake.models != nil && !slices.Contains(mistake.models, model) {
			continue
		}
		if other, changed := mistake.correct(h); changed && p.Check(ctx, other, lim).Status == checker.Valid {
			return mistake.hint
		}
	}
	for _, m := range converge.Models() {
		if m.Object == model && m.New(converge.Options{}).Check(ctx, h, lim).Status == checker.Valid {
			return "The history is valid if replicas may lag, as in gossip. If your store's may, pass --model " + m.ID + "."
		}
	}
	return ""
}

// withoutReadRevisions corrects a history whose reads recorded the revision of the whole store, instead of the
// revision of their key. It returns a copy of h in which the reads have no revision.
func withoutReadRevisions(h history.History) history.History {
	h.Ops = slices.Clone(h.Ops)
	for i := range h.Ops {
		if h.Ops[i].In.F == history.Read {
			h.Ops[i].Out.Revision = 0
		}
	}
	return h
}

// extractKeys repairs a history whose keys were recorded inside the values, as in {"key":"a","value":1} or
// ["a",1]. It moves each key to the operation's Key field. It returns false if the history does not fit this
// pattern.
//
// A read's key comes from its result. A read that found nothing may have no key, so it is marked as failed,
// and the checker ignores it.
func extractKeys(h history.History) (history.History, bool) {
	h.Ops = slices.Clone(h.Ops)
	asked := false
	for i := range h.Ops {
		op := &h.Ops[i]
		v := &op.Out.Value
		if op.In.F.TakesArgument() {
			v, asked = &op.In.Value, true
		}
		key, rest, ok := v.Named()
		if parts := slices.Collect(v.Elements()); len(parts) == 2 && !v.IsSet() {
			key, rest, ok = history.KeyOf(parts[0]), parts[1], true
		}
		switch {
		case op.In.F == history.Txn:
			return h, false
		case ok && op.In.Key == "":
			op.In.Key, *v = key, rest
		case op.In.F.TakesArgument():
			return h, false
		default:
			op.Outcome, op.Out = history.Failed, history.Output{} // the checker then ignores it
		}
	}
	return h, asked
}

// unquoteNumbers returns a copy of h in which strings such as "1" become numbers. If an operation returned
// the string "null", that value becomes history.Absent. The boolean reports whether anything changed.
func unquoteNumbers(h history.History) (history.History, bool) {
	changed := false
	var number func(v history.Value) history.Value
	number = func(v history.Value) history.Value {
		if text, isText := v.Text(); isText {
			if n, err := history.ParseValue([]byte(text)); err == nil && n != history.Absent && isNumber(n) {
				changed = true
				return n
			}
		}
		if !v.IsList() || v.IsSet() {
			return v
		}
		var items []history.Value
		for item := range v.Elements() {
			items = append(items, number(item))
		}
		return history.List(items...)
	}
	h.Ops = slices.Clone(h.Ops)
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Out.Value == `"null"` {
			op.Out.Value, changed = history.Absent, true
		}
		op.In.Value, op.In.Expect, op.Out.Value = number(op.In.Value), number(op.In.Expect), number(op.Out.Value)
	}
	return h, changed
}

// addSentences adds to the explanation of a violation of linearizability what only the whole history of its key shows: how
// many elements are lost, and whether an initial value may be missing.
func (p plan) addSentences(ctx context.Context, r *Result, property checker.Property, v checker.Verdict) {
	core := checker.CoreOf(v.Evidence)
	keyed, isKeyed := property.(checker.Keyed)
	if core == nil || !isKeyed || v.Kind != checker.NotLinearizable {
		return
	}
	proof, lookup := *core, r.Ops.Lookup() // an abandoned call must not share core
	initial := checker.InitialOf(property).Of(core.Key)

	count, _ := parallel.Await(ctx, func() string {
		ops, _ := lookup(proof.Key) // the check has reported any error
		return violation.FindShortfall(keyed.Model(), initial, ops).CountLost(&proof)
	})
	if count != "" {
		core.Sentences = slices.Insert(slices.Clone(core.Sentences), 1, count)
	}

	if initial != history.Absent {
		return
	}
	r.MayLackInitial, _ = parallel.Await(ctx, func() bool { return violation.MayLackInitialValue(&proof, lookup) })
	if r.MayLackInitial && p.Property == nil {
		core.Sentences = append(slices.Clip(core.Sentences), "Objects begin empty, unless --initial gives them a value.")
	}
}

// noteKnossos returns a note if the violation v in a Jepsen history rests on a read that Jepsen's own checker ignores.
func noteKnossos(r *Result, v checker.Verdict) []string {
	isOfJepsen := slices.Contains([]string{"edn", "jepsen-txt", "porcupine-etcd"}, r.Account.Format)
	isNilRead := func(op history.Op) bool {
		return op.In.F == history.Read && op.Outcome == history.OK && op.Out.Value == history.Absent
	}
	proof := violation.Listed(checker.CoreOf(v.Evidence))
	if !isOfJepsen || r.Model != specs.Register.ID || !slices.ContainsFunc(proof, isNilRead) {
		return nil
	}
	return []string{"Knossos may accept this history, because its register allows a read of nil in any state. " +
		"Senkei takes nil to mean that the register was empty. If the read got no answer, record it as :fail."}
}
