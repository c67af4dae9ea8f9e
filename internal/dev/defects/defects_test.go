package defects

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/changes"
	"senkei/checker/isolation"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/systems/declared/description"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// The tables in this file say which promises each defect breaks. They follow from the definitions of the promises, and
// not from what Senkei reports. An x breaks the promise, and must never be Valid. A dot keeps it, and must never be
// Invalid.

// promise is a column of the tables: the value of one field of a description's promise.
type promise struct {
	name string
	test harness.Test
}

var promises = []promise{
	{"linearizable", harness.Test{PromisedModel: "linearizable", Crash: "keeps-all"}},
	{"none", harness.Test{PromisedModel: "none"}}, // judged as linearizable, to show what the store loses
	{"stale", harness.Test{PromisedModel: "linearizable", StaleReads: true}},
	{"sequential", harness.Test{PromisedModel: "sequential"}},
	{"causal", harness.Test{PromisedModel: "causal"}},
	{"eventual", harness.Test{PromisedModel: "eventual"}},
	{"keeps-acknowledged", harness.Test{PromisedModel: "linearizable", Crash: record.KeepsAcknowledged}},
	{"keeps-nothing", harness.Test{PromisedModel: "linearizable", Crash: record.KeepsNothing}},
	{"crash-stop", harness.Test{PromisedModel: "linearizable", Crash: record.CrashStop}},
	{"store-wide", harness.Test{PromisedModel: "linearizable", StoreWideRevisions: true}},
	{"atomic", harness.Test{PromisedModel: "linearizable", AtomicWatches: true, With: extras}},
	{"on-request", harness.Test{PromisedModel: "linearizable", CompactsOnRequest: true, With: extras}},
}

var extras = workloads.LastingWatch().Extras

// levels holds the further columns of the workloads with transactions.
var levels = []isolation.Level{
	isolation.PL2, isolation.ReadCommitted, isolation.ReadAtomic, isolation.Causal,
	isolation.SnapshotIsolation, isolation.SessionSnapshotIsolation, isolation.StrongSnapshotIsolation,
	isolation.Serializable, isolation.SessionSerializable, isolation.StrictSerializable,
}

// Groups of workloads. Each table's first row that names a workload applies to it.
const (
	versioned    = "versioned-register watch lasting-watch "
	registers    = "register session delete " + versioned
	collections  = "set counter list-append append bank log "
	neverReading = "queue lock fenced-lock lease unique-ids "
	txnLists     = "txn-append long-fork "
	txnRegisters = "txn-register write-skew "
	every        = registers + collections + neverReading + txnLists + txnRegisters
)

type row struct {
	defect    Defect
	workloads string
	promises  string // a mark for each of promises
	levels    string // a mark for each of levels, if the row has transactions
}

// The marks stand in groups, as the columns do:
//
//	linearizable, none, stale | sequential, causal, eventual | keeps-acknowledged, keeps-nothing, crash-stop |
//	store-wide, atomic, on-request
//	pl-2, read committed, read atomic, causal | plain, session and strong snapshot isolation | the same of serializability
//
// Each run kills one node, which excuses nothing. Under crash-stop, it stays down.
var table = []row{
	{None, every, "... ... ... ...", ".... ... ..."},

	// No promise lets a store lose acknowledged writes, invent values or stop for good.
	{KeepsNothing, every, "xxx xxx xxx xxx", "xxxx xxx xxx"},
	{Wiped, every, "xxx xxx xxx xxx", "xxxx xxx xxx"},
	{LosesOne, every, "xxx xxx xxx xxx", "xxxx xxx xxx"},
	{StopsServing, every, "xxx xxx xxx xxx", "xxxx xxx xxx"},
	{Garbles, "lock unique-ids", "... ... ... ...", ""}, // a lock returns no value, and any ID will do
	{Garbles, every, "xxx xxx xxx xxx", "xxxx xxx xxx"},
	{MixesKeys, neverReading, "... ... ... ...", ""},
	{MixesKeys, every, "xxx xxx xxx xxx", "xxxx xxx xxx"},

	// A client misses its own writes.
	{ReadsStale, neverReading, "... ... ... ...", ""},
	{ReadsStale, every, "xx. xx. xxx xxx", "..xx .xx .xx"},

	// A client misses only the writes of others, unless it changes nodes.
	{Lags, neverReading, "... ... ... ...", ""},
	{Lags, "session", "xx. xx. xxx xxx", ""},
	{Lags, every, "xx. ... xxx xxx", ".... ..x ..x"},

	// Some changes are idempotent. A second revision is not, but the replicas agree on it.
	{AppliesTwice, "register session delete set lock fenced-lock lease unique-ids " + txnRegisters, "... ... ... ...", ".... ... ..."},
	{AppliesTwice, versioned, "xxx xx. xxx xxx", ""},
	{AppliesTwice, every, "xxx xxx xxx xxx", "xxxx xxx xxx"},

	// A delete is a write like any other.
	{Resurrects, "delete lasting-watch", "xxx xxx xxx xxx", ""},
	{Resurrects, every, "... ... ... ...", ".... ... ..."},

	// A lasting watch needs one sequence of revisions, whatever the store promises.
	{CountsPerKey, "lasting-watch", "xxx xxx xxx xxx", ""},
	{CountsPerKey, registers, "... ... ... x..", ""},
	{CountsPerKey, every, "... ... ... ...", ".... ... ..."},
	{HidesDeletes, "lasting-watch", "xxx xxx xxx xxx", ""},
	{HidesDeletes, every, "... ... ... ...", ".... ... ..."},
	{Rewinds, "lasting-watch", "xxx xxx xxx xxx", ""},
	{Rewinds, every, "... ... ... ...", ".... ... ..."},

	// A store that has progress notifications, batches or range reads owes their meaning, whatever else it promises.
	{AnnouncesEarly, "lasting-watch", "xxx xxx xxx xxx", ""},
	{AnnouncesEarly, every, "... ... ... ...", ".... ... ..."},
	{TearsBatches, "lasting-watch", "xxx xxx xxx xxx", ""},
	{TearsBatches, every, "... ... ... ...", ".... ... ..."},
	{ReadsNewest, "lasting-watch", "xxx xxx xxx xxx", ""},
	{ReadsNewest, every, "... ... ... ...", ".... ... ..."},
	{ServesFuture, "lasting-watch", "xxx xxx xxx xxx", ""},
	{ServesFuture, every, "... ... ... ...", ".... ... ..."},

	// These two are harmless unless the store has promised otherwise.
	{SplitsRevisions, "lasting-watch", "... ... ... .x.", ""},
	{SplitsRevisions, every, "... ... ... ...", ".... ... ..."},
	{CompactsItself, "lasting-watch", "... ... ... ..x", ""},
	{CompactsItself, every, "... ... ... ...", ".... ... ..."},

	// Causal consistency needs no communication. Plain writes can be put in order afterwards, so a session's reads are
	// merely stale. Every isolation level needs one order of the appends to a list.
	{SplitsForGood, "session", "xx. xxx xxx xxx", ""},
	{SplitsForGood, txnRegisters, "xxx x.x xxx xxx", ".... xxx xxx"},
	{SplitsForGood, every, "xxx x.x xxx xxx", "xxxx xxx xxx"},
	{SplitsMerges, "session", "xx. xx. xxx xxx", ""},
	{SplitsMerges, "log", "xxx x.x xxx xxx", ""}, // an offset is given twice
	{SplitsMerges, txnRegisters, "xxx x.. xxx xxx", ".... xxx xxx"},
	{SplitsMerges, every, "xxx x.. xxx xxx", "xxxx xxx xxx"},
}

// narrowDefects change nothing in most workloads. Those runs would only repeat the row of None.
var narrowDefects = append([]Defect{Resurrects, CountsPerKey, HidesDeletes, Rewinds}, extraDefects...)

// extraDefects show only in batches and range reads, or together with them.
var extraDefects = []Defect{AnnouncesEarly, TearsBatches, ReadsNewest, ServesFuture, SplitsRevisions, CompactsItself}

// cell is one entry of the table.
type cell struct {
	promise
	breaks bool
}

// cellsOf returns the table's cells for a defect and a workload.
func cellsOf(t *testing.T, d Defect, w workloads.Workload) (cells []cell) {
	i := slices.IndexFunc(table, func(r row) bool {
		return r.defect == d && slices.Contains(strings.Fields(r.workloads), w.Name)
	})
	require.GreaterOrEqual(t, i, 0, "the table has no row for %s in the workload %s", d, w.Name)
	columns, marks := slices.Clone(promises), table[i].promises
	if w.Object == history.OnStore {
		marks += table[i].levels
		for _, l := range levels {
			columns = append(columns, promise{"level " + string(l), harness.Test{PromisedModel: "linearizable", Level: l}})
		}
	}
	marks = strings.ReplaceAll(marks, " ", "")
	require.Len(t, marks, len(columns), "the row for %s in the workload %s", d, w.Name)
	for i, p := range columns {
		cells = append(cells, cell{p, marks[i] == 'x'})
	}
	return cells
}

// sample returns all columns of the nth row of a table. Under -short, only every third row gets one column, and each
// such row gets the next.
func sample[T any](columns []T, n int) []T {
	switch {
	case !testing.Short():
		return columns
	case n%3 != 0:
		return nil
	default:
		return []T{columns[n/3%len(columns)]}
	}
}

func TestEveryPromiseHasAColumn(t *testing.T) {
	require.Equal(t, isolation.Levels, levels)
	names := []string{"fresh", "keeps-all", "per-key", "ordered", "any-time"} // the defaults
	names = append(names, "majority", "exclusive", "shared")                  // no promise about data
	for _, p := range promises {
		names = append(names, p.name)
	}
	for field := range reflect.TypeFor[description.Promise]().Fields() {
		require.Subset(t, names, strings.Fields(field.Tag.Get("words")))
	}
}

// picturesMin is the number of violations whose reports the whole table must check.
const picturesMin = 500

func TestDefects(t *testing.T) {
	var planned, played int
	t.Cleanup(func() { // after the parallel subtests
		t.Log(&pictures)
		if !testing.Short() && played == planned {
			require.GreaterOrEqual(t, pictures.Total(), picturesMin)
		}
	})

	var defects []Defect
	for _, r := range table {
		defects = append(defects, r.defect)
	}
	for i, d := range slices.Compact(defects) {
		for j, w := range workloads.All() {
			cells := cellsOf(t, d, w)
			if slices.Contains(narrowDefects, d) && !slices.ContainsFunc(cells, func(c cell) bool { return c.breaks }) {
				continue
			}
			for _, c := range sample(cells, i+j) {
				if d == SplitsForGood || d == SplitsMerges {
					c.test.Rate, c.test.OpsPerKey = 50, 15 // a split shows best on a new key
				}
				if d == Resurrects && slices.Contains(w.Functions, history.Delete) {
					c.test.Rate, c.test.OpsPerKey = 100, 15 // many keys end with a delete
					if c.name == "eventual" {
						c.test.Rate = 400 // it proves a loss only if the same client made the key's last write
					}
				}
				if d == Lags && c.test.Crash == record.CrashStop {
					c.test.Rate = 100 // two survivors catch up more often than three nodes
				}
				if slices.Contains(extraDefects, d) {
					c.test.With, c.test.Rate = extras, 100
				}
				if d == ServesFuture {
					c.test.Rate = 400 // without store-wide revisions, a key in the range must change in time
				}
				planned++
				t.Run(string(d)+"/"+w.Name+"/"+c.name, func(t *testing.T) {
					played++ // unless -run leaves it out
					t.Parallel()
					got := newCluster(NewStore(d)).run(t, c.test, w, kill(time.Second, "n2")).Checks
					isUndefined := c.test.Level == isolation.ReadAtomic || c.test.Level == isolation.Causal
					if isUndefined && strings.Contains(txnLists, w.Name) && got.Status == checker.Unknown {
						return // these levels are defined only for registers
					}
					requireFits(t, d, c.breaks, got)
				})
			}
		}
	}
}

// requireFits checks the verdict of a cell. The correct store must be Valid, or else the table could pass on Unknown
// alone.
func requireFits(t *testing.T, d Defect, breaks bool, got checker.Verdict) {
	t.Log("verdict:", got.Status)
	wrong := checker.Invalid
	if breaks {
		wrong = checker.Valid
	}
	if got.Status == wrong || d == None && got.Status != checker.Valid {
		t.Errorf("%s: %s: %s", got.Status, got.Summary, got.Reason)
	}
}

// The table has crash-stop only with linearizability. Weaker promises compare the replicas, which must spare the lost one.
func TestWeakPromisesDemandNothingOfACrashedNode(t *testing.T) {
	for _, w := range []workloads.Workload{workloads.Register(), workloads.Set(), workloads.Counter(), workloads.Log()} {
		for _, promised := range []string{"sequential", "eventual"} {
			for _, d := range []Defect{None, LosesOne} {
				test := harness.Test{PromisedModel: promised, Crash: record.CrashStop}
				requireFits(t, d, d != None, newCluster(NewStore(d)).run(t, test, w, kill(time.Second, "n2")).Checks)
			}
		}
	}
}

func TestBatchesAndRangeReadsKeepEveryPromise(t *testing.T) {
	for _, p := range promises {
		p.test.With, p.test.Rate = extras, 100
		got := newCluster(NewStore(None)).run(t, p.test, workloads.LastingWatch(), kill(time.Second, "n2")).Checks
		requireFits(t, None, false, got)
	}
}

// Maintain refuses the request, as a store may that carries it out all the same.
func (c *virtualCluster) Maintain(context.Context, ...cluster.MaintenanceRequest) error {
	return errors.New("the proposal timed out")
}

func TestAFailedRequestMayHaveCompacted(t *testing.T) {
	compact := nemesis.Kinds().With(nemesis.Definition{Name: "compact", Momentary: true, Maintenance: true})
	schedule, err := nemesis.ReadSchedule(strings.NewReader("- {at: 1s, fault: compact, targets: [n1]}"), compact)
	require.NoError(t, err)

	// Until the request, the store serves all revisions. After it, either those from then on, or only the newest.
	for _, keepsCompacting := range []bool{false, true} {
		store, oldest := NewStore(None), uint64(0)
		c := newCluster(store)
		c.serve = func(r Request) (history.Output, error) {
			if r.At > time.Second && (oldest == 0 || keepsCompacting) {
				oldest = store.newestKnown(r)
			}
			if q, _ := changes.ParseQuery(r.Value); r.F == history.Range && q.Revision > 0 && q.Revision < oldest {
				return history.Output{Value: changes.Compacted}, nil
			}
			return store.Do(r)
		}
		test := harness.Test{PromisedModel: "linearizable", StoreWideRevisions: true, CompactsOnRequest: true, With: extras, Rate: 300}
		got := c.run(t, test, workloads.LastingWatch(), schedule).Checks
		require.Equal(t, keepsCompacting, got.Status == checker.Invalid, got.Reason)
	}
}

func TestBatchesAndRangeReadsMustWorkAgainAfterTheFaults(t *testing.T) {
	const crash = RunTime - 500*time.Millisecond
	for _, f := range extras {
		for _, with := range [][]history.Func{extras, {f}} {
			for _, until := range []time.Duration{RunTime + time.Second, time.Hour} {
				t.Run(fmt.Sprintf("%s of %s fails until %v", f, with, until), func(t *testing.T) {
					t.Parallel()
					s := NewStore(None)
					c := newCluster(s)
					c.serve = func(r Request) (history.Output, error) {
						if r.F == f && r.Node == "n2" && crash < r.At && r.At < until {
							return history.Output{}, errUnreachable
						}
						return s.Do(r)
					}

					got := c.run(t, harness.Test{With: with, Rate: 200}, workloads.LastingWatch(), kill(crash, "n2")).Checks
					if until < time.Hour {
						require.Equal(t, checker.Valid, got.Status, got.Reason)
						return
					}
					require.NotEqual(t, checker.Valid, got.Status)
					require.Contains(t, got.Reason, fmt.Sprintf("No %s through n2 ", f))
				})
			}
		}
	}
}

func TestRequestsThatChangeNothingMustWorkAgainAfterTheFaults(t *testing.T) {
	for f, w := range map[history.Func]workloads.Workload{history.CAS: workloads.Register(), history.Delete: workloads.Delete()} {
		s := NewStore(None)
		c := newCluster(s)
		c.serve = func(r Request) (history.Output, error) {
			out, err := s.Do(r)
			if r.F == f && r.At > RunTime && !hasEffect(r.Input, out) {
				return history.Output{}, errInternal
			}
			return out, err
		}

		got := c.run(t, harness.Test{Rate: 200}, w, kill(time.Second, "n2")).Checks
		require.Equal(t, checker.Invalid, got.Status, "%s: %s", f, got.Reason)
	}
}

func TestTheKeysOfEarlyBatchesMustOutlastTheFaults(t *testing.T) {
	const crash = RunTime - 500*time.Millisecond
	s := NewStore(None)
	c := newCluster(s)
	c.serve = func(r Request) (history.Output, error) {
		// The watches still deliver the changes of these keys, so only a range read can miss them.
		out, err := s.Do(r)
		if q, _ := changes.ParseQuery(r.Value); r.F == history.Range && r.At > crash && strings.HasSuffix(q.Prefix, "b1_") {
			out.Value = history.Changes()
		}
		return out, err
	}

	got := c.run(t, harness.Test{With: extras, Rate: 300}, workloads.LastingWatch(), kill(crash, "n2")).Checks
	require.Equal(t, checker.Invalid, got.Status)
	require.Contains(t, got.Reason, "did not find kb1_")
}

// An election may fail the last few updates of a key. That looks like a key that is full, and so like a store whose
// old keys need not take updates.
func TestAnEarlyOutageDoesNotExcuseOldKeys(t *testing.T) {
	const crash = RunTime - 500*time.Millisecond
	for _, isBroken := range []bool{false, true} {
		s := NewStore(None)
		c := newCluster(s)
		c.serve = func(r Request) (history.Output, error) {
			isElection := r.Key == "k2" && len(s.changes["k2"]) >= 6 && r.At < crash
			isDamaged := r.Key == "k1" && r.At > crash && isBroken
			if (isElection || isDamaged) && !r.ReadOnly() {
				return history.Output{}, errUnreachable
			}
			return s.Do(r)
		}

		got := c.run(t, harness.Test{Rate: 100, OpsPerKey: 50}, workloads.Set(), kill(crash, "n2")).Checks
		require.Equal(t, isBroken, got.Status != checker.Valid, got.Reason)
	}
}
