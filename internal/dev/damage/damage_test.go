package damage

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/isolation"
	"senkei/harness"
	"senkei/harness/systems/declared"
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
	"linearizable":       {Promised: "linearizable"},
	"none":               {Promised: "none"},
	"stale":              {StaleReads: true},
	"sequential":         {Promised: "sequential"},
	"causal":             {Promised: "causal"},
	"eventual":           {Promised: "eventual"},
	"keeps-acknowledged": {Crash: harness.KeepsAcknowledged},
	"keeps-nothing":      {Crash: harness.KeepsNothing},
	"crash-stop":         {Crash: harness.CrashStop},
	"store-wide":         {StoreWideRevisions: true},
	"atomic":             {AtomicWatches: true},
	"on-request":         {CompactsOnRequest: true},
}

// promisesFor returns the promises by name, with the isolation levels if w has transactions.
func promisesFor(t *testing.T, w workloads.Workload) map[string]harness.Test {
	all := map[string]harness.Test{}
	for field := range reflect.TypeFor[declared.Promise]().Fields() {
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

	for _, w := range workloads.All() {
		if w.Name == "lasting-watch" {
			continue
		}
		for name, promise := range promisesFor(t, w) {
			t.Run(w.Name+"/"+name, func(t *testing.T) {
				t.Parallel()
				counts := unjudged
				if (run{workload: w, test: promise}).isJudged() {
					counts = judged
				}
				damageRuns(t, w, promise, histories, counts)
			})
		}
	}
}

func damageRuns(t *testing.T, w workloads.Workload, promise harness.Test, histories int, counts *tally) {
	name := fnv.New64()
	name.Write([]byte(t.Name()))
	rng := rand.New(rand.NewPCG(*seedFlag, name.Sum64()))
	dir := harness.Dir(t.TempDir())

	for range histories / damagesPerRun {
		correct := record(rng, w, promise)
		for !correct.isSmall() || !correct.isThorough() {
			correct = record(rng, w, promise)
		}
		require.True(t, correct.isLegal(), "the specification refuses a correct run:\n%v", correct)
		test, err := json.Marshal(correct.test)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(string(dir), "test.json"), test, 0o600)) // without WriteTest's fsync
		requireAgreement(t, dir, correct, "no damage")

		for range damagesPerRun {
			r, original, d := correct.damaged(rng)
			counts.add(requireAgreement(t, dir, r, fmt.Sprintf("operation %d is %s, and was %v", original.ID, d, original.Out)))
		}
	}
}

// requireAgreement judges the run, and fails the test if the verdict contradicts the specification.
func requireAgreement(t *testing.T, dir harness.Dir, r run, change string) checker.Status {
	var file bytes.Buffer
	require.NoError(t, history.Encode(&file, r.History))
	require.NoError(t, os.WriteFile(dir.History(), file.Bytes(), 0o600))
	options := harness.JudgeOptions{Properties: harness.RunProperties(), VerdictOnly: true}
	result, err := harness.JudgeWith(t.Context(), dir, r.workload, options)
	require.NoError(t, err, "%s:\n%v", change, r)

	v := result.Checks
	var isWrong bool
	switch v.Status {
	case checker.Valid:
		isWrong = !r.isLegal()
	case checker.Invalid:
		isWrong = r.isLegal()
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
	for _, op := range r.Ops {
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
