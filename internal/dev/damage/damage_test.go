package damage

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/isolation"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/systems/declared/description"
	"senkei/harness/verdict"
	"senkei/history"
	"senkei/workloads"
)

var (
	historiesFlag = flag.Int("histories", 20, "damaged histories for each pair of workload and promise")
	seedFlag      = flag.Uint64("seed", 1, "seed of the histories")
)

// damagesPerRun is the number of damaged histories that come from one correct run.
const damagesPerRun = 5

// promises holds a test for each word of a description's promise.
var promises = map[string]harness.Test{
	"linearizable":       {PromisedModel: "linearizable"},
	"none":               {PromisedModel: "none"},
	"stale":              {StaleReads: true},
	"sequential":         {PromisedModel: "sequential"},
	"causal":             {PromisedModel: "causal"},
	"eventual":           {PromisedModel: "eventual"},
	"keeps-acknowledged": {Crash: record.KeepsAcknowledged},
	"keeps-nothing":      {Crash: record.KeepsNothing},
	"crash-stop":         {Crash: record.CrashStop},
	"store-wide":         {StoreWideRevisions: true},
	"atomic":             {AtomicWatches: true},
	"shared":             {Terms: record.SharedTerms},
	"on-request":         {CompactsOnRequest: true},
}

// promisesFor returns the promises by name, with the isolation levels if w has transactions. If it has lasting watches,
// each promise also comes with store-wide revisions.
func promisesFor(t *testing.T, w workloads.Workload) map[string]harness.Test {
	all := map[string]harness.Test{}
	for field := range reflect.TypeFor[description.Promise]().Fields() {
		for i, word := range strings.Fields(field.Tag.Get("words")) {
			test, ok := promises[word]
			require.True(t, ok || i == 0, "the promise %s is no default, and has no test", word)
			if ok {
				all[word] = test
			}
		}
	}
	if w.Object == history.OnStore {
		for _, l := range isolation.Levels {
			all["level-"+string(l)] = harness.Test{Level: l}
		}
	}
	if (run{workload: w}).hasWatches() {
		for word, test := range maps.Clone(all) {
			if !test.StoreWideRevisions {
				test.StoreWideRevisions = true
				all[word+",store-wide"] = test
			}
		}
	}
	return all
}

// tally counts the verdicts on damaged histories.
type tally struct {
	sync.Mutex
	total    int
	verdicts map[checker.Status]int
}

func (c *tally) add(s checker.Status) {
	c.Lock()
	defer c.Unlock()
	c.total++
	c.verdicts[s]++
}

func TestVerdictsOnDamagedAnswersFollowTheSpecification(t *testing.T) {
	histories := *historiesFlag
	if testing.Short() {
		histories = damagesPerRun
	}

	judged, unjudged := &tally{verdicts: map[checker.Status]int{}}, &tally{verdicts: map[checker.Status]int{}}
	t.Cleanup(func() { // after the parallel subtests
		t.Logf("%d histories with a model for their promise: %v", judged.total, judged.verdicts)
		t.Logf("%d histories without one: %v", unjudged.total, unjudged.verdicts)
		require.LessOrEqual(t, judged.verdicts[checker.Unknown], max(10, judged.total/100))
	})

	for i, w := range workloads.All() {
		promises := promisesFor(t, w)
		for j, name := range slices.Sorted(maps.Keys(promises)) {
			// Each workload gets another quarter of the promises.
			if testing.Short() && (i+j)%4 != 0 {
				continue
			}

			promise := promises[name]
			t.Run(w.Name+"/"+name, func(t *testing.T) {
				t.Parallel()
				counts := unjudged
				if (run{workload: w, test: record.Record{Test: promise}}).isJudged() {
					counts = judged
				}
				damageRuns(t, w, promise, histories, counts)
			})
		}
	}
}

func damageRuns(t *testing.T, w workloads.Workload, promise harness.Test, histories int, counts *tally) {
	rng, dir := newRand(t), harness.Dir(t.TempDir())

	for range histories / damagesPerRun {
		correct := recordRun(rng, w, promise, 1)
		for !correct.isSmall() || !correct.isThorough() {
			correct = recordRun(rng, w, promise, 1)
		}
		require.False(t, correct.allows(checker.Invalid), "the specification refuses a correct run:\n%v", correct)
		requireAgreement(t, dir, correct, "no damage")

		for range damagesPerRun {
			r, original, d := correct.damaged(rng)
			counts.add(requireAgreement(t, dir, r, fmt.Sprintf("operation %d is %s, and was %v", original.ID, d, original.Out)))
		}
	}
}

// The specification is too slow for these, but they have many more updates that no watch has passed.
func TestLongCorrectRunsWithWatchesAreValid(t *testing.T) {
	w := workloads.LastingWatch()
	for name, promise := range promisesFor(t, w) {
		t.Run(w.Name+"/"+name, func(t *testing.T) {
			t.Parallel()
			rng, dir := newRand(t), harness.Dir(t.TempDir())
			for range *historiesFlag / damagesPerRun {
				r := recordRun(rng, w, promise, 8)
				v := judge(t, dir, r)
				require.NotEqual(t, checker.Invalid, v.Status, "%s\n%v", v.Reason, r)
				if r.isThorough() && r.isJudged() {
					require.Equal(t, checker.Valid, v.Status, "%s\n%v", v.Reason, r)
				}
			}
		})
	}
}

func TestAStaleRegisterHidesNoLostBatch(t *testing.T) {
	rng, dir := newRand(t), harness.Dir(t.TempDir())
	for _, name := range []string{"stale", "eventual"} {
		r := recordRun(rng, workloads.LastingWatch(), promises[name], 8)
		for !r.isThorough() {
			r = recordRun(rng, workloads.LastingWatch(), promises[name], 8)
		}

		for i, op := range r.Ops {
			if op.In.F == history.Read && r.isMain(op) {
				r.Ops[i].Out = history.Output{}
			}
		}
		v := judge(t, dir, r)
		require.Equal(t, checker.Valid, v.Status, "%s: %s", name, v.Reason)

		for i, op := range r.Ops {
			if op.In.F == history.Range && r.isFinal(op) {
				r.Ops[i].Out = history.Output{Value: history.List()}
			}
		}
		require.NotEqual(t, checker.Valid, judge(t, dir, r).Status, name)
	}
}

// newRand returns a generator that depends on the seed and on the name of the test.
func newRand(t *testing.T) *rand.Rand {
	name := fnv.New64()
	name.Write([]byte(t.Name()))
	return rand.New(rand.NewPCG(*seedFlag, name.Sum64()))
}

// judge stores r in dir, and returns the verdict of the whole run.
func judge(t *testing.T, dir harness.Dir, r run) checker.Verdict {
	return resultOf(t, dir, r).Checks
}

func resultOf(t *testing.T, dir harness.Dir, r run) harness.Result {
	test, err := json.Marshal(r.test)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(string(dir), "test.json"), test, 0o600)) // without WriteTest's fsync

	var file bytes.Buffer
	require.NoError(t, history.Encode(&file, r.History))
	require.NoError(t, os.WriteFile(dir.History(), file.Bytes(), 0o600))

	probePath := filepath.Join(string(dir), "probe.jsonl")
	require.NoError(t, os.RemoveAll(probePath))
	if len(r.probe.Ops) > 0 {
		file.Reset()
		require.NoError(t, history.Encode(&file, r.probe))
		require.NoError(t, os.WriteFile(probePath, file.Bytes(), 0o600))
	}

	options := verdict.Options{Properties: harness.RunProperties(), VerdictOnly: true}
	result, err := verdict.Judge(t.Context(), dir, r.workload, options)
	require.NoError(t, err, "%v", r)
	return result
}

// requireAgreement judges the run, and fails the test if the verdict contradicts the specification.
func requireAgreement(t *testing.T, dir harness.Dir, r run, change string) checker.Status {
	v := judge(t, dir, r)
	var isWrong bool
	switch v.Status {
	case checker.Valid, checker.Invalid:
		isWrong = !r.allows(v.Status)
	default:
		isWrong = r.isWeak() && r.inventsValue()
		if r.isJudged() {
			t.Log("unknown:", v.Reason)
		}
	}
	if isWrong {
		t.Fatalf("wrongly %s: %s: %s\n%s:\n%v", v.Status, v.Summary, v.Reason, change, r)
	}
	return v.Status
}

// String lists the run's operations and faults, each with the positions of its events.
func (r run) String() string {
	var b strings.Builder
	for _, op := range slices.Concat(r.initial, r.Ops, r.probe.Ops) {
		end := fmt.Sprint(op.Complete)
		if op.Outcome == history.Unknown {
			end = ""
		}
		fmt.Fprintf(&b, "%d: %d-%s p%d %s %v: %v %v\n", op.ID, op.Invoke, end, op.Process, op.Node, op.In, op.Outcome, op.Out)
	}
	for _, f := range r.Faults {
		fmt.Fprintf(&b, "%d-%d %s\n", f.From, f.To, f.Text)
	}
	return b.String()
}
