package defects

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"senkei/checker/changes"
	"senkei/history"
	"senkei/workloads"
)

// This file turns a seed into the design of a store, and of the run that tests it.

// The times of a generated run. A brief flaw ends at most delayMax+briefMax after its trigger, and a warm-up or a lag
// adds at most as much again as briefMax. So a correct store is well within RecoveryTime.
const (
	MainTime     = 10 * time.Second // of the workload under faults
	RecoveryTime = 20 * time.Second // the store's times.recover
	Timeout      = time.Second      // after which a client gives up on a request

	delayMax = 5 * time.Second
	briefMax = 3 * time.Second
)

// A value is long if it has more than shortBytesMax bytes.
const shortBytesMax, longBytes = 64, 100

// Design describes a generated store and its run.
type Design struct {
	Seed     uint64
	Workload workloads.Workload
	Options  workloads.Options
	Nodes    []history.NodeID
	Faults   []Fault // in order of time; they do not overlap
	Oddities []Oddity
	Flaw     *Flaw // nil if the store has none

	// The store's promises of consistency and for crashes, in the words of a description.
	Consistency, Crash string
	StoreWideRevisions bool
}

// FaultKind is a kind of fault. Its end can trigger a [Flaw].
type FaultKind string

// The kinds of faults.
const (
	Kill        FaultKind = "kill"
	Partition   FaultKind = "partition"
	Maintenance FaultKind = "maintenance"
)

// Fault is one step of a run's schedule.
type Fault struct {
	Kind    FaultKind
	Targets []history.NodeID
	At      time.Duration
	For     time.Duration // 0 for maintenance, and for a fault that lasts until the workload ends

	CutsPower bool // the kill is a power cut
}

// Oddity is a behaviour that is unusual, but correct.
type Oddity string

// The oddities.
const (
	GroupCommit     Oddity = "group commit"            // answers wait for the end of a batch
	SharedRevisions Oddity = "shared revisions"        // the same, and the keys of a batch get one revision
	RevisionGaps    Oddity = "gaps in revisions"       // revisions are huge, and far apart
	SlowWarmUp      Oddity = "slow warm-up"            // a node refuses requests for seconds after each start
	SlowAnswers     Oddity = "slow answers"            // an answer takes up to a third of the time-out
	LostAnswers     Oddity = "lost answers"            // a few requests time out, before or after their effect
	Gateways        Oddity = "gateways"                // the last node has the data, and the others have no disks
	FollowersRefuse Oddity = "followers refuse"        // clients ask every node, but only the leader serves
	FollowersRead   Oddity = "followers only read"     // the same for updates
	ClientsRedirect Oddity = "clients find the leader" // all requests go to the leader
	LeaderMoves     Oddity = "moving leader"           // the leader also changes without a fault
	NoStatus        Oddity = "no status"               // the nodes do not say who leads
	LaggingWatches  Oddity = "lagging watches"         // lasting watches deliver changes seconds late
	OwnedLocks      Oddity = "owned locks"             // only the client that holds a lock can release it
	LaggingReads    Oddity = "lagging reads"           // followers serve old data, which the store's promise allows

	Pages            Oddity = "pages"             // a poll returns at most pageSize entries
	SlowStatus       Oddity = "slow status"       // the status comes to take most of the clients' time-out
	StandIns         Oddity = "stand-ins"         // two nodes serve each key, and a third stands in while one is away
	Spare            Oddity = "a spare"           // one node serves nothing, until it swaps roles with a killed one
	DescribedSpare   Oddity = "a described spare" // the same, and its refusals have the rule not-leader
	ExpiringSessions Oddity = "expiring sessions" // a client that was idle for sessionTime is refused for good
	CreditLimit      Oddity = "a credit limit"    // a transfer is refused if it overdraws an account too far
)

const pageSize = 3

// Has reports whether the store has the oddity.
func (d Design) Has(o Oddity) bool { return slices.Contains(d.Oddities, o) }

// ClientNodes returns the nodes that take requests.
func (d Design) ClientNodes() []history.NodeID {
	if d.Has(Gateways) {
		return d.Nodes[:len(d.Nodes)-1]
	}
	return d.Nodes
}

// Flaw says which requests a store mishandles, how, from when and for how long.
type Flaw struct {
	Operations Operations
	Keys       KeyScope
	Node       history.NodeID // "" for all nodes
	Symptom    Symptom

	Trigger  FaultKind     // the flaw begins after the first fault of this kind has ended
	Delay    time.Duration // between the trigger and the onset
	Duration time.Duration // 0 if the flaw lasts for good
}

// Operations selects requests by their kind. It is one of the constants below, or a [history.Func].
type Operations string

// The groups of operations.
const (
	AllOperations Operations = "requests"
	AllReads      Operations = "read-only requests"
	AllUpdates    Operations = "updates"
	NoOperations  Operations = "a timer" // only for Exit, which then needs no request

	Creations       Operations = "compare-and-sets that create a key"
	DeletingBatches Operations = "batches with a delete"
	PastRanges      Operations = "range reads at a given revision"
	OldWatches      Operations = "watches that resume from before the flaw"
	LaterPages      Operations = "polls beyond the first page"
)

// include reports whether o selects a request. onset is the store's revision when its flaw began.
func (o Operations) include(in history.Input, onset uint64) bool {
	switch o {
	case Creations:
		return in.F == history.CAS && in.Expect == history.Absent
	case DeletingBatches:
		isDelete := func(u changes.Update) bool { return u.Value == history.Absent }
		return in.F == history.Batch && slices.ContainsFunc(changes.ParseBatch(in.Value), isDelete)
	case PastRanges:
		q, _ := changes.ParseQuery(in.Value)
		return in.F == history.Range && q.Revision > 0
	case OldWatches:
		return in.F == history.Follow && in.Value.Cursor().After < onset
	case LaterPages:
		return in.F == history.Poll && integer(in.Value) >= pageSize
	case AllOperations:
		return true
	case AllReads:
		return in.ReadOnly()
	case AllUpdates:
		return !in.ReadOnly()
	default:
		return o == Operations(in.F)
	}
}

// KeyScope selects requests by their keys.
type KeyScope string

// The scopes. A key is old if it was changed before the trigger.
const (
	AllKeys       KeyScope = "all keys"
	OneKey        KeyScope = "one old key"
	OldKeys       KeyScope = "old keys"
	UnwrittenKeys KeyScope = "old keys until they are overwritten"
	LongValues    KeyScope = "long values"
)

// Symptom is the way in which a store mishandles a request.
type Symptom string

// The symptoms. With Empty and Stale, an update is answered from the wrong state too, and is not stored.
const (
	Error     Symptom = "an error"
	LateError Symptom = "an error after the effect"
	Refusal   Symptom = "a refusal"
	Hang      Symptom = "a hang"
	Exit      Symptom = "an exit"
	Empty     Symptom = "an empty answer"
	Stale     Symptom = "a stale answer"   // from the state at the onset
	Garbled   Symptom = "a garbled answer" // an update without a result stores a garbled value

	RepeatedRow Symptom = "a repeated row"           // only for range reads
	ForeignRow  Symptom = "a row outside the prefix" // likewise
)

func (s Symptom) isWrongAnswer() bool {
	return slices.Contains([]Symptom{Empty, Stale, Garbled, RepeatedRow, ForeignRow}, s)
}

// Generate returns the design for a seed.
func Generate(seed uint64) Design {
	rng := rand.New(rand.NewPCG(seed, 0x5e4ce1))
	d := Design{Seed: seed, Workload: drawWorkload(rng), Nodes: []history.NodeID{"n1", "n2", "n3", "n4", "n5"}}
	d.Nodes = d.Nodes[:pick(rng, 1, 3, 3, 3, 3, 3, 3, 3, 3, 5)]
	d.Options = workloads.Options{
		Clients: max(6, 2*len(d.Nodes)), Keys: pick(rng, 1, 2), OpsPerKey: pick(rng, 15, 30, 60), Rate: pick(rng, 30.0, 50.0),
		ValueBytes: pick(rng, 0, 0, 0, longBytes),
	}
	d.Oddities = drawOddities(rng, len(d.Nodes))
	d.Faults = drawFaults(rng, d.Nodes)

	if rng.IntN(4) > 0 {
		d.Flaw = drawFlaw(rng, d)
		if d.Flaw.Keys == LongValues {
			d.Options.ValueBytes = longBytes
		}
	}

	d.drawSpecialties(rand.New(rand.NewPCG(seed, 0x5bec1a1)))
	d.drawDescription(rng)

	// An owned lock rightly refuses for good once its holder has left, which no client can tell from a flaw.
	if d.Flaw == nil && slices.Contains(d.Workload.Functions, history.Acquire) && rng.IntN(2) == 0 {
		d.Oddities = append(d.Oddities, OwnedLocks)
	}
	return d
}

// drawSpecialties adds the oddities and flaws that suit only some workloads or clusters.
func (d *Design) drawSpecialties(rng *rand.Rand) {
	add := func(o Oddity, suits bool, oneIn int) {
		if rng.IntN(oneIn) == 0 && suits {
			d.Oddities = append(d.Oddities, o)
		}
	}
	add(Pages, d.Workload.Object == history.OnLog, 2)
	add(CreditLimit, d.Workload.Object == history.OnBank, 2)
	add(SlowStatus, !d.Has(NoStatus) && !d.Has(ClientsRedirect), 10)
	add(ExpiringSessions, true, 10)

	// Where requests move between the nodes, no client can tell a flaw of one node from the design.
	hasRoles := slices.ContainsFunc([]Oddity{Gateways, FollowersRefuse, FollowersRead, ClientsRedirect}, d.Has)
	canMove := len(d.Nodes) > 1 && !hasRoles && (d.Flaw == nil || d.Flaw.Node == "")
	moves := pick(rng, StandIns, StandIns, Spare, DescribedSpare)
	add(moves, canMove && (moves != StandIns || d.Workload.Object != history.OnStore), 8) // a transaction has no single owner

	// A range read in the middle of a shared revision would miss the rest of it.
	if rng.IntN(4) > 0 && !d.Has(SharedRevisions) {
		d.Options.With = d.Workload.Extras
	}

	if narrow := d.narrowFlaws(rng); d.Flaw != nil && rng.IntN(len(narrow)+3) >= 3 {
		f := pick(rng, narrow...)
		d.Flaw.Operations, d.Flaw.Keys, d.Flaw.Symptom = f.Operations, f.Keys, f.Symptom
	}
}

// narrowFlaws returns the flaws that hit only one form of the design's requests. They have no node and no times.
func (d Design) narrowFlaws(rng *rand.Rand) (flaws []Flaw) {
	failure := pick(rng, Error, Refusal, Hang)
	add := func(suits bool, o Operations, keys KeyScope, symptoms ...Symptom) {
		for _, s := range symptoms {
			if suits {
				flaws = append(flaws, Flaw{Operations: o, Keys: keys, Symptom: s})
			}
		}
	}
	has := func(f history.Func) bool {
		return slices.Contains(d.Workload.Functions, f) || slices.Contains(d.Options.With, f)
	}

	add(has(history.CAS), Creations, AllKeys, failure)
	add(has(history.Follow), OldWatches, AllKeys, failure)
	add(has(history.Batch), DeletingBatches, AllKeys, failure)
	add(has(history.Range), PastRanges, AllKeys, failure)
	add(has(history.Range), Operations(history.Range), AllKeys, Empty, Stale, RepeatedRow, ForeignRow)
	add(has(history.Delete) && d.Has(LaggingReads), Operations(history.Delete), AllKeys, Empty, Stale)
	add(d.Has(Pages), LaterPages, OldKeys, failure, Garbled)
	return flaws
}

// drawDescription draws what the user tells Senkei about the store.
func (d *Design) drawDescription(rng *rand.Rand) {
	d.Consistency, d.StoreWideRevisions = "linearizable", rng.IntN(2) == 0
	if rng.IntN(5) == 0 {
		d.Options.Without = d.Workload.Spares
	}
	for i, f := range d.Faults {
		d.Faults[i].CutsPower = f.Kind == Kill && rng.IntN(3) == 0
	}

	// A weaker promise takes other paths through the harness, but excuses no outage. It may excuse a wrong answer, which
	// the record could not tell, so only stores with right answers make one.
	mayAnswerWrongly := d.Has(LaggingReads) || d.Flaw != nil && d.Flaw.Symptom.isWrongAnswer()
	if mayAnswerWrongly {
		return
	}
	switch rng.IntN(6) {
	case 0:
		d.Consistency = pick(rng, "sequential", "causal", "eventual")
	case 1:
		d.Crash = pick(rng, "keeps-acknowledged", "keeps-nothing")
	}
}

// drawWorkload draws from the registry. A workload with more kinds of operation has more that can break, and is drawn
// more often.
func drawWorkload(rng *rand.Rand) workloads.Workload {
	var weighted []workloads.Workload
	for _, w := range workloads.All() {
		weighted = append(weighted, slices.Repeat([]workloads.Workload{w}, len(w.Functions))...)
	}
	return pick(rng, weighted...)
}

func drawOddities(rng *rand.Rand, nodes int) (drawn []Oddity) {
	// Each row holds oddities that exclude each other.
	rows := [][]Oddity{
		{GroupCommit, SharedRevisions}, {RevisionGaps}, {SlowWarmUp}, {SlowAnswers}, {LostAnswers}, {LaggingWatches},
	}
	if nodes > 1 {
		rows = append(rows, []Oddity{Gateways, FollowersRefuse, FollowersRead, ClientsRedirect, LaggingReads},
			[]Oddity{LeaderMoves}, []Oddity{NoStatus})
	}

	for _, row := range rows {
		if i := rng.IntN(len(row) + 5); i < len(row) {
			drawn = append(drawn, row[i])
		}
	}
	if slices.Contains(drawn, ClientsRedirect) { // clients need the status to find the leader
		drawn = slices.DeleteFunc(drawn, func(o Oddity) bool { return o == NoStatus })
	}
	return drawn
}

// drawFaults returns one or two faults. A quarter of the schedules end with a fault after which the workload does not
// run again, so that only the end of the run can show the flaw.
func drawFaults(rng *rand.Rand, nodes []history.NodeID) (faults []Fault) {
	at := between(rng, 2*time.Second, 4*time.Second)
	for range pick(rng, 1, 1, 2) {
		f := Fault{Kind: pick(rng, Kill, Kill, Partition, Maintenance), Targets: []history.NodeID{pick(rng, nodes...)}, At: at}
		if f.Kind == Partition && len(nodes) == 1 {
			f.Kind = Kill
		}
		if f.Kind == Kill && rng.IntN(2) == 0 {
			f.Targets = nodes
		}
		if f.Kind != Maintenance {
			f.For = between(rng, 500*time.Millisecond, 1500*time.Millisecond)
		}
		faults = append(faults, f)
		at += f.For + between(rng, time.Second, 2*time.Second)
	}

	if rng.IntN(4) == 0 {
		last := &faults[len(faults)-1]
		last.At, last.For = MainTime-time.Second, 0
	}
	return faults
}

func drawFlaw(rng *rand.Rand, d Design) *Flaw {
	trigger := pick(rng, d.Faults...)
	f := &Flaw{
		Operations: pick(rng, AllOperations, AllReads, AllUpdates),
		Keys:       pick(rng, AllKeys, AllKeys, AllKeys, OneKey, OldKeys, UnwrittenKeys, LongValues),
		Symptom:    pick(rng, Error, LateError, Refusal, Hang, Exit, Empty, Stale, Garbled),
		Trigger:    trigger.Kind,
	}
	if rng.IntN(2) == 0 {
		f.Operations = Operations(pick(rng, d.Workload.Functions...))
	}
	if f.Symptom == Exit && rng.IntN(2) == 0 {
		f.Operations, f.Keys = NoOperations, AllKeys
	}
	if rng.IntN(2) == 0 {
		f.Node = pick(rng, trigger.Targets...)
	}

	if rng.IntN(2) == 0 {
		f.Delay = between(rng, time.Second, delayMax)
	}
	if rng.IntN(3) == 0 {
		f.Duration = between(rng, 200*time.Millisecond, briefMax)
	}
	return f
}

func pick[T any](rng *rand.Rand, from ...T) T { return from[rng.IntN(len(from))] }

// between returns a multiple of 100 ms from low to high.
func between(rng *rand.Rand, low, high time.Duration) time.Duration {
	const step = 100 * time.Millisecond
	return low + step*time.Duration(rng.Int64N(int64((high-low)/step)+1))
}

// String describes the design in one line.
func (d Design) String() string {
	parts := []string{strings.TrimSpace(fmt.Sprintf("%s on %v, %s %s", d.Workload.Name, d.Nodes, d.Consistency, d.Crash))}
	for _, o := range d.Oddities {
		parts[0] += ", " + string(o)
	}
	for _, f := range d.Faults {
		parts = append(parts, f.String())
	}
	if d.Flaw != nil {
		parts = append(parts, d.Flaw.String())
	}
	return strings.Join(parts, "; ")
}

// String returns for instance "kill [n1] at 2s for 1s".
func (f Fault) String() string {
	text := fmt.Sprintf("%s %v at %v", f.Kind, f.Targets, f.At)
	if f.CutsPower {
		text += " by a power cut"
	}
	switch {
	case f.For > 0:
		return fmt.Sprintf("%s for %v", text, f.For)
	case f.Kind != Maintenance:
		return text + " until the end"
	default:
		return text
	}
}

// String returns for instance "a hang for read of old keys on n2, from 3s after the kill, for good".
func (f Flaw) String() string {
	node, duration := "all nodes", "good"
	if f.Node != "" {
		node = string(f.Node)
	}
	if f.Duration > 0 {
		duration = f.Duration.String()
	}
	return fmt.Sprintf("%s for %s of %s on %s, from %v after the %s, for %s",
		f.Symptom, f.Operations, f.Keys, node, f.Delay, f.Trigger, duration)
}
