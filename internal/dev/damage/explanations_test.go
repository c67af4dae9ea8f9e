package damage

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/checkertest"
	"senkei/checker/consistency"
	checks "senkei/checker/parallel"
	"senkei/checker/pipeline"
	"senkei/checker/violation"
	"senkei/harness"
	"senkei/history"
	"senkei/workloads"
)

var invalidFlag = flag.Int("invalid", 500, "invalid histories whose explanations are checked, among all workloads")

// drawnMax is the number of operations that a reader can take in at a glance.
const drawnMax = 12

func TestExplanationsAreTrueOfTheWholeHistory(t *testing.T) {
	all := workloads.All()
	histories := checkertest.Cases(*invalidFlag)

	for _, w := range all {
		t.Run(w.Name, func(t *testing.T) {
			t.Parallel()
			rng, dir := newRand(t), harness.Dir(t.TempDir())
			promises := promisesFor(t, w)
			names := slices.Sorted(maps.Keys(promises))

			// Each kind of mistake is reported once, with its shortest history.
			counts, examples := map[string]int{}, map[string]string{}
			note := func(r run, setting string, mistakes map[string]string) {
				for kind, text := range mistakes {
					counts[kind]++
					example := fmt.Sprintf("%s\n%s\n%v", text, setting, r)
					if examples[kind] == "" || len(example) < len(examples[kind]) {
						examples[kind] = example
					}
				}
			}

			for left := (histories + len(all) - 1) / len(all); left > 0; {
				name := pick(rng, names)
				r := recordFaulty(rng, w, promises[name])
				result := resultOf(t, dir, r)
				if result.Checks.Status != checker.Invalid {
					continue
				}
				left--

				r.Ops = readOperations(t, dir, r)
				note(r, "The promise is "+name+".", findMistakes(t, r, result))

				file, verdict := checkAsFile(t, rng, r)
				note(file, "It was checked as a file.", findMistakesInFile(file, verdict))
			}
			for _, kind := range slices.Sorted(maps.Keys(counts)) {
				t.Errorf("%d histories: %s\n%s", counts[kind], kind, examples[kind])
			}
		})
	}
}

// checkAsFile checks the history of r as "senkei check" does a file, if the workload has a model. Such a file may repeat its
// values, and its objects may have initial values, which the user may forget to give. It returns the history that it checked.
func checkAsFile(t *testing.T, rng *rand.Rand, r run) (run, checker.Verdict) {
	var req pipeline.Request
	if req.UseWorkload(r.workload.Property, false) != nil || req.Watched || r.workload.Object == history.OnStore {
		return r, checker.Verdict{}
	}
	r.Ops, r.probe, r.isFile = slices.Clone(r.Ops), history.History{}, true

	if r.holdsNumbers() && rng.IntN(2) == 0 {
		r.repeatValues(rng)
	}
	if r.holdsNumbers() && rng.IntN(2) == 0 {
		if updates, initial := r.hideFirstUpdates(); rng.IntN(3) > 0 {
			r.initial, req.Initial = updates, initial
		}
	}

	result, err := pipeline.CheckHistory(t.Context(), r.History, req)
	require.NoError(t, err, "%v", r)
	require.NoError(t, result.Close())
	return r, result.Verdict
}

// findMistakesInFile is like [findMistakes] for the verdict on a file. It also reads the list of operations.
func findMistakesInFile(r run, v checker.Verdict) map[string]string {
	core := checker.CoreOf(v.Evidence)
	if core == nil {
		return nil
	}

	mistakes := r.checkExplanation(violation.Shown(core))
	for _, op := range violation.Listed(core) {
		if quote := violation.Quote(core, op); !isFairQuote(quote, r.Ops[op.ID]) {
			mistakes["a result is misquoted"] = quote
		}
	}
	return mistakes
}

var summaryPattern = regexp.MustCompile(`^(.*) = (\d+) elements?(?:, with ([\d, ]*\d))?(?:, without (.*))?$`)

// isFairQuote reports whether a text gives the whole result of op, or a true summary.
func isFairQuote(quote string, op history.Op) bool {
	m := summaryPattern.FindStringSubmatch(quote)
	if m == nil {
		return quote == op.String()
	}

	has := func(element string) bool { return sees(op, history.Value(element)) }
	return m[1] == op.In.String() && m[2] == strconv.Itoa(len(splitRows(op.Out.Value))) &&
		every(digits.FindAllString(m[3], -1), has) && count(digits.FindAllString(m[4], -1), has) == 0
}

// A store that shows an old state to the final reads has lost writes only if it still does so to the probe.
func TestOnlyWritesThatStayAwayAreLostForGood(t *testing.T) {
	for _, w := range workloads.All() {
		t.Run(w.Name, func(t *testing.T) {
			t.Parallel()
			rng, dir := newRand(t), harness.Dir(t.TempDir())
			for range max(1, checkertest.Cases(*invalidFlag/250)) {
				promise := promises[pick(rng, []string{"linearizable", "stale", "causal"})]

				lazy := recordScript(rng, w, promise, script{scale: 1, keyScale: 1, ending: comesBack})
				v := judge(t, dir, lazy)
				require.NotContains(t, strings.ToLower(v.Summary+v.Reason), "lost for good", "%v", lazy)

				lossy := recordScript(rng, w, promise, script{scale: 1, keyScale: 1, ending: staysLost})
				withProbe := judge(t, dir, lossy)
				lossy.probe = history.History{}
				if v := judge(t, dir, lossy); v.Kind == checker.LostForGood {
					require.Equal(t, v.Reason, withProbe.Reason, "%v", lossy)
				}
			}
		})
	}
}

// readOperations returns the operations of the run in dir as a report lists them: with the names of their clients, and
// with the offsets of a log counted from 0.
func readOperations(t *testing.T, dir harness.Dir, r run) []history.Op {
	h, err := history.ReadFile(dir.History())
	require.NoError(t, err)

	name := history.NameClients(clients, len(r.test.Nodes))
	for i := range h.Ops {
		name(&h.Ops[i])
	}
	return h.Ops
}

// findMistakes returns a sentence for each kind of mistake in the explanations of a result. It reads those of all
// checks, because any of them may be the first in another run.
func findMistakes(t *testing.T, r run, result harness.Result) map[string]string {
	mistakes := map[string]string{}
	recorded := checks.Hold(r.History)
	isRead := map[*checker.Core]bool{}

	var visit func(v checker.Verdict)
	visit = func(v checker.Verdict) {
		if v.Status != checker.Invalid {
			return
		}
		if core := checker.CoreOf(v.Evidence); core != nil && !isRead[core] {
			isRead[core] = true
			recorded.Illustrate(t.Context(), v)
			maps.Copy(mistakes, r.checkExplanation(violation.Shown(core)))
		}
		if !r.bearsOutSummary(v) {
			mistakes["the summary claims a loss"] = v.Summary + ". " + v.Reason
		}
		for _, part := range v.Parts {
			visit(part)
		}
	}
	visit(result.Checks)

	if result.Consistency != nil {
		for _, v := range result.Consistency.Verdicts {
			if v.Status == checker.Invalid && v.Model != consistency.Linearizable && len(v.Ops) > 0 {
				maps.Copy(mistakes, r.checkExplanation(violation.Shown(violation.OfSessions(v.Reason, v.Ops, r.Faults))))
			}
		}
	}
	return mistakes
}

// bearsOutSummary reports whether each key that a summary says has lost writes has an explanation that names one.
// The explanations themselves are checked against the history.
func (r run) bearsOutSummary(v checker.Verdict) bool {
	_, keys, isLoss := strings.Cut(v.Summary, " are lost for good")
	if !isLoss {
		return true
	}

	for key := range strings.SplitSeq(strings.TrimPrefix(keys, ": "), ", ") {
		namesLoss := func(part checker.Verdict) bool {
			return part.Key == key && strings.HasPrefix(part.Reason, "Lost for good: ")
		}
		isKey := len(strings.Fields(key)) == 1 // a long list ends with a count
		if isKey && v.Property == "durability" && !slices.ContainsFunc(v.Parts, namesLoss) {
			return false
		}
	}
	return strings.HasPrefix(v.Reason, "Lost for good: ")
}

// checkExplanation returns a sentence for each kind of mistake in an explanation.
func (r run) checkExplanation(shown *checker.Core) map[string]string {
	mistakes := map[string]string{}
	e := newAccount(r, shown)
	headline := shown.Sentences[0]

	// A cycle proves nothing unless it is whole, however long it is.
	isCycle := len(shown.Cast) > 0 || strings.HasPrefix(headline, "No single order fits")
	if len(e.drawn) > drawnMax && !isCycle {
		mistakes["too many operations are named"] = headline
	}

	// A proof by revisions may need a write of another value.
	isPlainWrite := func(op history.Op) bool { return op.Changed() && op.Out.Revision == 0 }
	isUnwritten := strings.HasSuffix(headline, "which no operation had stored in "+shown.Key+".")
	if isUnwritten && shown.Culprit.In.F == history.Read && slices.ContainsFunc(shown.Named, isPlainWrite) {
		mistakes["an unrelated write is drawn"] = headline
	}
	for _, op := range slices.Concat(shown.Named, shown.Picture.Origins) {
		if recorded := r.Ops[op.ID]; op.Outcome != recorded.Outcome || op.Invoke != recorded.Invoke || op.Complete != recorded.Complete {
			mistakes["an operation is not drawn as it was recorded"] = headline
		}
	}

	readings, mistake := e.read(headline, claim{account: e, onlyDrawn: true})
	if len(readings) == 0 {
		if readings, mistake = e.read(headline, claim{account: e}); len(readings) == 0 {
			mistakes[mistake] = headline
			return mistakes
		}
		mistakes["the headline names an operation that is not drawn"] = headline
	}

	// A later sentence may refer to the operations of the headline, which may fit several.
	for _, sentence := range slices.Concat(shown.Sentences[1:], shown.Picture.Notes) {
		isTrue := slices.ContainsFunc(readings, func(first claim) bool {
			var found []claim
			found, mistake = e.read(sentence, claim{account: e, headline: first.ops, key: first.key, topic: first.topic})
			return len(found) > 0
		})
		if !isTrue {
			mistakes[mistake] = headline + " […] " + sentence
		}
	}
	return mistakes
}

func TestFalseSentencesAreRejected(t *testing.T) {
	r := run{workload: workloads.Workload{Object: history.OnRegister}}
	b := history.NewBuilder()
	for i, op := range []history.Op{
		{In: history.Input{F: history.Write, Value: "1"}, Outcome: history.OK},
		{In: history.Input{F: history.Write, Value: "2"}, Outcome: history.OK},
		{In: history.Input{F: history.Read}, Out: history.Output{Value: "1"}, Outcome: history.OK},
		{In: history.Input{F: history.Write, Value: "3"}, Outcome: history.Failed, Err: refusal},
	} {
		op.In.Key = "k1"
		start := 2 * eventGap * time.Duration(i+1)
		b.Invoke(history.Process(i), "n1", op.In, start)
		b.Complete(history.Process(i), op.Out, op.Outcome, op.Err, start+eventGap)
	}
	r.History = b.History(0)

	const stale = "Process 2's read of k1 on n1 returned 1, which had been overwritten: " +
		"process 1's write of 2 on n1 was acknowledged 5 ms before the read began."
	check := func(named []history.Op, sentences ...string) map[string]string {
		return r.checkExplanation(violation.Shown(&checker.Core{
			Key: "k1", Sentences: sentences, Culprit: r.Ops[2], Ops: r.Ops[:3], Named: named,
		}))
	}
	require.Empty(t, check(r.Ops[1:3], stale, "A linearizable read had to return 2 or something newer."))
	require.Contains(t, check(r.Ops[2:3], stale), "the headline names an operation that is not drawn")

	for truth, lie := range map[string]string{
		"Process 2":        "Process 1",
		"k1":               "k2",
		"of 2 on n1":       "of 2 on n2",
		"returned 1":       "returned 2",
		"5 ms":             "15 ms",
		"1's write of 2":   "3's write of 3",
		"was acknowledged": "was applauded",
	} {
		require.NotEmpty(t, check(r.Ops, strings.Replace(stale, truth, lie, 1)), lie)
	}
	for _, lie := range []string{
		"Process 2's read of k1 on n1 returned 1, which no operation had stored in k1.",
		"Process 2's read cannot even come first: it found 1 but the register held nothing.",
		"These results on k1 contradict each other: process 0's write of 1 on n1; process 2's read = 1 on n1.",
		"Lost for good: process 0's write of 1 to k1 on n1 was acknowledged, and process 2's read on n1, 15 ms later, " +
			"does not show it: it found 1.",
		"The fault 'kill n1' began 5 ms before the read.",
	} {
		require.NotEmpty(t, check(r.Ops, stale, lie), lie)
	}
}
