package consistency

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// The consistency models, strongest first. MonotonicReads, MonotonicWrites, ReadYourWrites and
// WritesFollowReads are the four session guarantees, and none of them implies another.
const (
	Linearizable      = "linearizable"
	Sequential        = "sequential"
	Causal            = "causal"
	MonotonicReads    = "monotonic reads"
	MonotonicWrites   = "monotonic writes"
	ReadYourWrites    = "read your writes"
	WritesFollowReads = "writes follow reads"
	Eventual          = "eventual"
)

// Result holds one verdict for each model, strongest first.
//
// A Result is stored in result.json, so its JSON names and those of Verdict must not change (see
// docs/compatibility.md).
type Result struct {
	Verdicts []Verdict `json:"verdicts"`
	// OmitsDeletedKeys is set if the weaker models were checked only on the keys that got no delete.
	OmitsDeletedKeys bool `json:"omits_deleted_keys,omitempty"`
}

// Verdict says whether a history satisfies one consistency model.
type Verdict struct {
	Model  string         `json:"model"`
	Status checker.Status `json:"verdict"`
	// Reason explains the status in one sentence. It may be empty only if Status is Valid.
	Reason string `json:"reason,omitempty"`
	// Ops holds the few operations that violate the model, not necessarily in the order in which Reason mentions
	// them. Ops is empty unless the verdict is Invalid.
	Ops []history.Op `json:"ops,omitempty"`
	// Untested is set if Status is Valid, but the history lacks the operations that test the model. Reason names them.
	Untested bool `json:"untested,omitempty"`
}

// Applies reports whether h is a non-empty history of registers: only reads, writes and
// compare-and-sets of single values.
func Applies(h history.History) bool {
	return len(h.Ops) > 0 && !slices.ContainsFunc(h.Ops, func(op history.Op) bool {
		register := op.In.F == history.Read || op.In.F == history.Write || op.In.F == history.CAS
		return !register || strings.HasPrefix(string(op.Out.Value), "[")
	})
}

// deletesAsWrites returns h with a write of [history.Absent] in place of each delete, and reports whether it had any.
func deletesAsWrites(h history.History) (_ history.History, hadDeletes bool) {
	for i, op := range h.Ops {
		if op.In.F != history.Delete {
			continue
		}
		if !hadDeletes {
			h.Ops, hadDeletes = slices.Clone(h.Ops), true
		}
		h.Ops[i].In = history.Input{F: history.Write, Key: op.In.Key}
	}
	return h, hadDeletes
}

// Check checks h against each consistency model. "initial" holds the registers' initial values. Check does not
// check linearizability itself: the caller passes that verdict in linearizable.
//
// Each process is one session. Failed operations are ignored. A write of unknown outcome counts only if
// somebody read its value. (The check of eventual consistency considers all such writes.) A delete counts as a write.
//
// The checks work best if each value that was read was written only once to its key, counting the initial value
// as a write. Causal consistency and the session guarantees are then decided exactly, in about O(operations ×
// processes) time. Sequential consistency is then decided by package isolation, which ignores lim.MemoryBytes.
//
// If values repeat, sequential consistency is checked by a bounded search, because the problem is NP-hard for
// several keys (Gibbons and Korach, "Testing shared memories", 1997).
//
// A check that runs out of time or memory gives the verdict Unknown. The check of eventual consistency always
// runs to completion.
func Check(
	ctx context.Context, h history.History, initial history.Initial, linearizable checker.Verdict, lim checker.Limits,
) Result {
	lim.MemoryBytes = cmp.Or(lim.MemoryBytes, checker.DefaultMemoryBytes)
	h, _ = deletesAsWrites(h)
	if !Applies(h) {
		return unknownResult(
			"weaker models are for histories of reads, writes and compare-and-sets of registers only")
	}
	verdicts := []Verdict{fromLinearizability(linearizable)}
	r := newRecord(h.Ops, initial)
	o := newCausalOrder(ctx, r, lim.MemoryBytes)
	causal := o.checkCausal(ctx)
	sequential := r.checkSequential(ctx, causal, lim.MemoryBytes-o.estimateBytes())
	verdicts = append(verdicts, sequential, causal)
	verdicts = append(verdicts, o.checkSessionGuarantees(ctx)...)
	for i := 1; i < len(verdicts); i++ {
		// A model holds if a stronger one does. The verdicts are in this order:
		//
		//	0   linearizability
		//	1   sequential consistency, implied by 0
		//	2   causal consistency, implied by 1
		//	3+  the session guarantees, each implied by 2
		if stronger := verdicts[min(i-1, 2)]; stronger.Status == checker.Valid {
			verdicts[i] = Verdict{Model: verdicts[i].Model, Status: checker.Valid}
		}
	}
	return Result{Verdicts: append(verdicts, checkEventual(h))}.TestedBy(h.Ops)
}

// budgetGiven names the limit that caused ctx to end, for use in a message. It returns "the memory given" or
// "the time given".
func budgetGiven(ctx context.Context) string {
	if errors.Is(context.Cause(ctx), checker.ErrMemory) {
		return "the memory given"
	}
	return "the time given"
}

// fromLinearizability converts the linearizability checker's verdict to this package's Verdict type.
func fromLinearizability(v checker.Verdict) Verdict {
	verdict := Verdict{Model: Linearizable, Status: v.Status, Reason: v.Reason}
	if core := checker.CoreOf(v.Evidence); core != nil {
		verdict.Ops = []history.Op{core.Culprit}
	}
	return verdict
}

func unknownResult(reason string) Result {
	var j Result
	for _, m := range definitions {
		j.Verdicts = append(j.Verdicts, Verdict{Model: m.name, Reason: reason})
	}
	return j
}

// Of returns the verdict for a model. It is Unknown if the model was not checked.
func (res Result) Of(model string) Verdict {
	for _, v := range res.Verdicts {
		if v.Model == model {
			return v
		}
	}
	return Verdict{Model: model, Reason: "it was not checked"}
}

// noneHolds is the text that the methods Strongest and Summary return if no model is known to hold.
const noneHolds = "None of the weaker consistency models is known to hold."

// Holds reports whether any model is known to hold.
func (res Result) Holds() bool { return len(res.strongestModels(holds)) > 0 }

// Strongest returns a sentence that names the strongest model that holds. The four session guarantees are not
// ranked among themselves. So if no stronger model holds, the sentence names all the session guarantees that
// hold.
func (res Result) Strongest() string {
	if holding := res.strongestModels(holds); len(holding) > 0 {
		return "Strongest model known to hold" + res.scope() + ": " + strings.Join(holding, ", ") + "."
	}
	return noneHolds
}

// Summary returns a sentence such as:
//
//	Still holds: causal consistency; sequential consistency is broken: ...
//
// The sentence names the strongest models that the history has tested and satisfies, and then those at least as strong
// that it satisfies without a test. It goes on to explain a violated session guarantee, which is the most precise
// diagnosis, or else the nearest violated model above all these. It never explains a violation of linearizability, which
// is reported elsewhere.
func (res Result) Summary() string {
	first := slices.IndexFunc(res.Verdicts, isSatisfied)
	if first < 0 {
		return noneHolds
	}

	var clauses []string
	if holding := res.strongestModels(holds); len(holding) > 0 {
		clauses = append(clauses, "still holds"+res.scope()+": "+nounPhrases(holding))
	}
	untested := slices.DeleteFunc(res.strongestModels(isSatisfied), func(model string) bool { return holds(res.Of(model)) })
	if len(untested) > 0 {
		clauses = append(clauses, "unbroken but untested: "+nounPhrases(untested))
	}
	text := textfmt.Capitalize(strings.Join(clauses, "; "))

	if v, found := res.nearestBroken(first); found {
		return fmt.Sprintf("%s; %s is broken: %s", text, nounPhrase(v.Model), v.Reason)
	}
	return text + "."
}

// nearestBroken returns the verdict on a broken session guarantee, or else on the weakest broken model before the index
// "satisfied". Linearizability does not count.
func (res Result) nearestBroken(satisfied int) (Verdict, bool) {
	for _, v := range res.Verdicts {
		if v.Status == checker.Invalid && isSessionGuarantee(v.Model) {
			return v, true
		}
	}
	for _, v := range slices.Backward(res.Verdicts[:satisfied]) {
		if v.Status == checker.Invalid && v.Model != Linearizable {
			return v, true
		}
	}
	return Verdict{}, false
}

func (res Result) scope() string {
	if res.OmitsDeletedKeys {
		return " on the keys without deletes"
	}
	return ""
}

func isSatisfied(v Verdict) bool { return v.Status == checker.Valid }
func holds(v Verdict) bool       { return isSatisfied(v) && !v.Untested }

// strongestModels names the strongest models whose verdicts qualify.
func (res Result) strongestModels(qualifies func(Verdict) bool) []string {
	var models []string
	for _, v := range res.Verdicts {
		isStrongest := len(models) == 0 || isSessionGuarantee(models[0]) && isSessionGuarantee(v.Model)
		if isStrongest && qualifies(v) {
			models = append(models, v.Model)
		}
	}
	return models
}

// nounPhrases lists models in a sentence.
func nounPhrases(models []string) string {
	var phrases []string
	for _, model := range models {
		phrases = append(phrases, nounPhrase(model))
	}
	return strings.Join(phrases, ", ")
}

// nounPhrase returns a model's name as a noun phrase.
func nounPhrase(model string) string {
	switch model {
	case Linearizable:
		return "linearizability"
	case Sequential, Causal, Eventual:
		return model + " consistency"
	default:
		return model
	}
}

func isSessionGuarantee(model string) bool {
	switch model {
	case MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads:
		return true
	default:
		return false
	}
}

// definitions lists all models, strongest first, each with a one-sentence definition.
var definitions = []struct{ name, meaning string }{
	{Linearizable, "Each operation takes effect at one moment between its start and its end."},
	{Sequential, "One order of all operations explains every result and keeps the order of each process, " +
		"however late a process sees what others did."},
	{Causal, "A process that sees a write also sees every write that came before it; independent writes " +
		"may be seen in any order."},
	{MonotonicReads, "After a process has read a version, it reads none that is older."},
	{MonotonicWrites, "A process that sees another's write also sees everything that the other had written before it."},
	{ReadYourWrites, "After its own write, a process reads nothing that is older."},
	{WritesFollowReads, "A process that sees another's write also sees everything that the other had read before it."},
	{Eventual, "Once writes stop, all processes eventually read the same."},
}

// Meaning returns a one-sentence definition of a model, or "" for an unknown name.
func Meaning(model string) string {
	for _, m := range definitions {
		if m.name == model {
			return m.meaning
		}
	}
	return ""
}
