package defects

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/checkertest"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/verdict"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

var (
	seedRange = flag.String("seeds", "", "the generated stores to run, such as 17 or 1-2000")
	keepIn    = flag.String("keep", "", "a folder in which to keep each generated run, with its report")
)

// unknownPercentMax bounds the share of correct stores whose verdict is unknown. Without it, a harness that never
// decides would pass. About one in a hundred has a [Spare], and is rightly unknown.
const unknownPercentMax = 3

func TestGeneratedStores(t *testing.T) {
	first, last := seedsToRun(t)
	counts := verdictCounts{byConduct: map[Conduct]map[checker.Status]int{}}
	t.Cleanup(func() { // after the parallel subtests
		fmt.Print(&counts)
		correct := counts.byConduct[Correct]
		if all := total(correct); all >= 100 && 100*correct[checker.Unknown] > unknownPercentMax*all {
			t.Errorf("%d of %d correct stores are unknown; -v lists them", correct[checker.Unknown], all)
		}
	})

	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			d := Generate(seed)
			store, got := runGenerated(t, d)
			conduct, reason := store.Conduct()
			counts.add(conduct, got.Status)

			text := fmt.Sprintf("seed %d: %s, and %s: %s\nrecord: %s\nverdict: %s\nrepeat: make test-generated SEEDS=%[1]d KEEP=store",
				seed, conduct, got.Status, d, cmp.Or(reason, "all answers were right"), cmp.Or(got.Reason, got.Summary))
			if !allows(conduct, got.Status) {
				t.Fatal(text)
			}
			t.Log(text)
		})
	}
}

// In this store only the leader grants locks, and it loses its answer to the first request of a cross-check.
func TestALockTakenWithoutAnAnswerDoesNotAccuseTheStore(t *testing.T) {
	store, got := runGenerated(t, Generate(1154))
	conduct, _ := store.Conduct()
	require.Equal(t, Correct, conduct)
	require.NotEqual(t, checker.Invalid, got.Status, got.Reason)
}

// TestRareStores runs stores that only one seed in hundreds generates, and that the sample would therefore miss.
func TestRareStores(t *testing.T) {
	lasting := func(o Operations, keys KeyScope, n history.NodeID, s Symptom) *Flaw {
		return &Flaw{Operations: o, Keys: keys, Node: n, Symptom: s, Trigger: Kill}
	}
	for _, c := range []struct {
		name     string
		workload workloads.Workload
		oddities []Oddity
		flaw     *Flaw
	}{
		{"followers lag for seconds", workloads.Register(), []Oddity{LaggingReads}, nil},
		{"only the holder frees a lock", workloads.Lock(), []Oddity{OwnedLocks, LostAnswers}, nil},
		{"an old lock refuses everything", workloads.Lock(), nil, lasting(AllUpdates, OneKey, "", Refusal)},
		{"old leases cannot be released", workloads.Lease(), nil, lasting(Operations(history.Release), OldKeys, "", Empty)},
		{"one of two gateways hangs", workloads.Lock(), []Oddity{Gateways, SlowAnswers}, lasting(AllUpdates, AllKeys, "n1", Hang)},
		{"one node refuses final transactions", workloads.WriteSkew(), nil, lasting(AllReads, AllKeys, "n1", Refusal)},
		{"old locks cannot be released", workloads.FencedLock(), []Oddity{ExpiringSessions}, lasting("release", OldKeys, "", Empty)},
		{"a lagging log freezes", workloads.Log(), []Oddity{LaggingReads}, lasting(AllReads, AllKeys, "n2", Stale)},
		{"old logs drop appends", workloads.Log(), nil, lasting(AllUpdates, OldKeys, "", Stale)},
		{"a queue never becomes empty", workloads.Queue(), nil, lasting(Operations(history.Dequeue), AllKeys, "", Stale)},
		{"a follower's key freezes", workloads.Bank(), []Oddity{FollowersRead}, lasting(AllReads, OneKey, "n2", Stale)},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(max(1, checkertest.Cases(6))) {
				store, got := runGenerated(t, Design{
					Seed: seed, Workload: c.workload, Nodes: nodes, Oddities: c.oddities, Flaw: c.flaw, Consistency: "linearizable",
					Options: workloads.Options{Clients: 6, Keys: 2, OpsPerKey: 15, Rate: 30, Without: c.workload.Spares},
					Faults:  []Fault{{Kind: Kill, Targets: nodes, At: MainTime - time.Second}},
				})
				conduct, reason := store.Conduct()
				require.Equal(t, c.flaw == nil, got.Status == checker.Valid, "seed %d: %s %s: %s", seed, conduct, reason, got.Reason)
			}
		})
	}
}

// TestNarrowFlawsAndOddDesigns runs each flaw that hits only one form of request, and each design that refuses requests
// for good. The fault comes last, so that only the end of the run can show its effects.
func TestNarrowFlawsAndOddDesigns(t *testing.T) {
	const valid, invalid, unknown = checker.Valid, checker.Invalid, checker.Unknown
	const ranges = Operations(history.Range)
	log, register, watch := workloads.Log(), workloads.Register(), workloads.LastingWatch()

	for name, c := range map[string]struct {
		workload workloads.Workload
		oddity   Oddity
		flaw     Flaw
		want     checker.Status
	}{
		"later pages are garbled":      {log, Pages, Flaw{Operations: LaterPages, Symptom: Garbled}, invalid},
		"later pages fail":             {log, Pages, Flaw{Operations: LaterPages, Symptom: Error}, invalid},
		"later pages fail late":        {log, Pages, Flaw{Operations: LaterPages, Symptom: Error, Delay: delayMax}, invalid},
		"later pages fail on one node": {log, Pages, Flaw{Operations: LaterPages, Symptom: Error, Node: "n2"}, unknown},
		"no key can be created":        {register, "", Flaw{Operations: Creations, Symptom: Error}, invalid},
		"one node hangs at a creation": {register, "", Flaw{Operations: Creations, Symptom: Hang, Node: "n2"}, invalid},
		"no watch resumes":             {watch, "", Flaw{Operations: OldWatches, Symptom: Error}, unknown},
		"no batch deletes":             {watch, "", Flaw{Operations: DeletingBatches, Symptom: Error}, invalid},
		"ranges have no past":          {watch, "", Flaw{Operations: PastRanges, Symptom: Error}, invalid},
		"ranges are empty":             {watch, "", Flaw{Operations: ranges, Symptom: Empty}, invalid},
		"ranges are stale":             {watch, "", Flaw{Operations: ranges, Symptom: Stale}, invalid},
		"ranges repeat a row":          {watch, "", Flaw{Operations: ranges, Symptom: RepeatedRow}, invalid},
		"ranges have a foreign row":    {watch, "", Flaw{Operations: ranges, Symptom: ForeignRow}, invalid},
		"deletes are ignored":          {workloads.Delete(), LaggingReads, Flaw{Operations: "delete", Symptom: Empty}, invalid},

		"batches and ranges":       {watch, "", Flaw{}, valid},
		"pages":                    {log, Pages, Flaw{}, valid},
		"a slow status":            {register, SlowStatus, Flaw{}, valid},
		"stand-ins":                {register, StandIns, Flaw{}, valid},
		"a spare":                  {register, Spare, Flaw{}, unknown},
		"a spare, with the remedy": {register, DescribedSpare, Flaw{}, valid},
		"expiring sessions":        {register, ExpiringSessions, Flaw{}, valid},
		"a credit limit":           {workloads.Bank(), CreditLimit, Flaw{}, valid},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := Design{
				Seed: 1, Workload: c.workload, Nodes: nodes, Oddities: []Oddity{c.oddity}, Consistency: "linearizable",
				Options: workloads.Options{Clients: 6, Keys: 1, OpsPerKey: 30, Rate: 50, With: c.workload.Extras},
				Faults:  []Fault{{Kind: Kill, Targets: nodes[1:2], At: MainTime - time.Second}},
			}
			if c.flaw.Symptom != "" {
				c.flaw.Keys, c.flaw.Trigger = AllKeys, Kill
				d.Flaw = &c.flaw
			}
			_, got := runGenerated(t, d)
			require.Equal(t, c.want, got.Status, got.Reason)
		})
	}
}

func TestSeedsWithRareCoincidences(t *testing.T) {
	for seed, what := range map[uint64]string{
		31052: "a delete fails after its effect, and works on the empty key",
		31288: "an append that begins a new page is acknowledged after the main phase",
		32938: "one of two gateways refuses leases",
		33308: "one of two gateways refuses to release locks",
		34284: "a node failed a request by chance before the faults, and now hangs at each release",
		34326: "a watch fails to resume at an old revision, and by chance at a newer one",
		34788: "no compare-and-set had created a key, but one had been refused",
		35562: "a node refused a release before the faults, and now drops each",
		36733: "the sessions on a key's nodes expire while the other nodes are asked",
		38708: "one of many old keys never shows another write",
		39625: "a refused compare-and-set is stale, as the promise allows",
		41872: "one node repeats the IDs of one old key",
	} {
		store, got := runGenerated(t, Generate(seed))
		conduct, _ := store.Conduct()
		require.True(t, allows(conduct, got.Status), "%s: %s, and %s", what, conduct, got.Status)
	}
}

func allows(c Conduct, verdict checker.Status) bool {
	switch c {
	case Broken, Wrong:
		return verdict != checker.Valid
	case Latent, Correct:
		return verdict != checker.Invalid
	default:
		return true
	}
}

func seedsToRun(t *testing.T) (first, last uint64) {
	switch {
	case *seedRange != "":
	case testing.Short():
		return 1, 40
	default:
		return 1, 400
	}

	from, to, _ := strings.Cut(*seedRange, "-")
	_, err := fmt.Sscan(from+" "+cmp.Or(to, from), &first, &last)
	require.NoError(t, err, "-seeds takes a number, or a range such as 1-2000")
	require.LessOrEqual(t, first, last, "-seeds")
	return first, last
}

// runGenerated runs the design's workload and faults against its store, and returns the verdict.
func runGenerated(t *testing.T, d Design) (*GeneratedStore, checker.Verdict) {
	c, schedule := newGeneratedCluster(d), scheduleOf(t, d)
	test := harness.Test{
		Name: "generated", Runtime: record.GoSim, Seed: d.Seed, Workload: d.Workload.Name, Nemesis: schedule.Kinds(),
		Nodes: d.Nodes, Roles: c.Roles(), Direct: true, AsksLeader: d.Has(ClientsRedirect),
		PromisedModel: d.Consistency, Crash: d.Crash, StaleReads: d.Has(LaggingReads), StoreWideRevisions: d.StoreWideRevisions,
		Clients: d.Options.Clients, Keys: d.Options.Keys, OpsPerKey: d.Options.OpsPerKey, Rate: d.Options.Rate,
		ValueBytes: d.Options.ValueBytes, With: d.Options.With, Without: d.Options.Without,
		Profile: "generated", // the user did not choose the faults' targets
		Time:    harness.Duration(MainTime), OpTimeout: harness.Duration(Timeout), Recover: harness.Duration(RecoveryTime),
	}

	dir := harness.Dir(runFolder(t, d))
	require.NoError(t, harness.Run(t.Context(), test, harness.Parts{Runtime: c, Workload: d.Workload, Schedule: schedule}, dir))
	options := verdict.Options{Properties: harness.RunProperties(), VerdictOnly: *keepIn == ""}
	result, err := verdict.Judge(t.Context(), dir, d.Workload, options)
	require.NoError(t, err)
	return c.store, result.Checks
}

func runFolder(t *testing.T, d Design) string {
	if *keepIn == "" {
		return t.TempDir()
	}
	require.NoError(t, os.MkdirAll(*keepIn, 0o755))
	folder, err := os.MkdirTemp(*keepIn, fmt.Sprintf("generated-%d-", d.Seed))
	require.NoError(t, err)
	t.Log("the run is in", folder)
	return folder
}

func scheduleOf(t *testing.T, d Design) nemesis.Schedule {
	var text strings.Builder
	for _, f := range d.Faults {
		kind := string(f.Kind)
		if f.CutsPower {
			kind = nemesis.Power{}.Kind()
		}
		fmt.Fprintf(&text, "- {at: %v, fault: %s, targets: %s", f.At, kind, strings.ReplaceAll(fmt.Sprint(f.Targets), " ", ", "))
		if f.Kind == Partition {
			text.WriteString(", shape: isolate")
		}
		if f.Kind != Maintenance {
			fmt.Fprintf(&text, ", for: %v", cmp.Or(f.For, MainTime-f.At))
		}
		text.WriteString("}\n")
	}

	kinds := nemesis.Kinds().With(nemesis.Definition{Name: string(Maintenance), Maintenance: true, Momentary: true})
	s, err := nemesis.ReadSchedule(strings.NewReader(text.String()), kinds, func(nemesis.Step) error { return nil })
	require.NoError(t, err)
	return s
}

// verdictCounts counts the runs by the store's conduct and Senkei's verdict.
type verdictCounts struct {
	mu        sync.Mutex
	byConduct map[Conduct]map[checker.Status]int
}

func (v *verdictCounts) add(c Conduct, verdict checker.Status) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.byConduct[c] == nil {
		v.byConduct[c] = map[checker.Status]int{}
	}
	v.byConduct[c][verdict]++
}

func total(n map[checker.Status]int) int {
	return n[checker.Valid] + n[checker.Unknown] + n[checker.Invalid]
}

func (v *verdictCounts) String() string {
	const row = "%-15v %7v %7v %7v %7v\n"
	text := fmt.Sprintf(row, "conduct", "stores", "valid", "unknown", "invalid")
	for _, c := range []Conduct{Broken, Wrong, Doubtful, Latent, Correct} {
		n := v.byConduct[c]
		text += fmt.Sprintf(row, c, total(n), n[checker.Valid], n[checker.Unknown], n[checker.Invalid])
	}
	return text
}
