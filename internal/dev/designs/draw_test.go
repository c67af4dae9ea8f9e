//go:build linux && (amd64 || arm64) && !portable

package designs

import (
	"math/rand/v2"
	"slices"
	"time"
)

// drawnDefects are the defects that a seed may draw.
var drawnDefects = slices.Concat(tableDefects, []defect{degradesToReads, casFindsZero, deletesIgnored})

// drawStore returns the store that a seed above 0 stands for.
func drawStore(seed uint64) store {
	rng := rand.New(rand.NewPCG(seed, 0))
	s := store{drawSeed: seed, deletes: deletesWork}

	// Registers have the most defects and habits, so they get half of the seeds.
	s.workload = pick(rng, registers, pick(rng, txnRegister, txnAppend, queue, queue, locks))
	s.defect = drawDefect(rng, s.workload)

	s.design = pick(rng, "forward", "forward", "redirect", "refuse", fixedDesign)
	if s.design != fixedDesign {
		s.election = pick(rng, "300ms", "300ms", "300ms", "2s", "2s", "8s")
	}
	s.nodes = pick(rng, 3, 3, 5)
	s.hasLeader = pick(rng, true, true, false)
	if s.clientsFindLeader() && s.defect.name == followerReads.name {
		s.hasLeader = false // or no client would read from a follower
	}

	if s.workload == registers {
		s.emptyValue = pick(rng, "", "null", "null", "0", `""`, "-1")
	}
	if s.workload == registers && !s.defect.needsDeletes {
		s.deletes = pick(rng, deletesWork, deletesUndescribed, deletesFail, deletesUnclear, deletesTombstone)
	}
	if s.deletes == deletesTombstone && seed%2 == 1 {
		s.deletes = deletesGone
	}

	// A fixed primary cannot keep this promise, so few of its users make it.
	s.promisesMajority = rng.IntN(3) > 0
	if s.design == fixedDesign {
		s.promisesMajority = rng.IntN(5) == 0
	}
	s.recover = drawRecover(rng, s.election)
	s.opTimeout = pick(rng, time.Second, 0, 0, 12*time.Second)
	s.rate = pick(rng, "10", "10", "20", "20", "", "0")

	// These two might rightly keep a run from blaming a broken store.
	if s.breaksPromise() {
		return s
	}
	if rng.IntN(5) == 0 {
		s.exit = pick(rng, "status", "signal")
	}
	if s.design == "forward" && rng.IntN(4) == 0 {
		// At a fixed rate, dropped writes would pile up, and each makes the history harder to check.
		s.dropsWrites, s.rate = true, "0"
		s.opTimeout = pick(rng, 0, 12*time.Second)
	}
	return s
}

// drawDefect returns a defect that can show under the workload, or none. It favours the stores that need all nodes,
// because their right verdict depends on the user's promise.
func drawDefect(rng *rand.Rand, workload string) defect {
	visible := slices.DeleteFunc(slices.Clone(drawnDefects), func(d defect) bool { return !slices.Contains(d.workloads, workload) })
	other := pick(rng, visible...)
	return pick(rng, noDefect, noDefect, pick(rng, allMustAck, degradesToReads), other, other, other)
}

// drawRecover returns a value of times.recover that suffices for the election timeout, or 0 for the default of a minute.
func drawRecover(rng *rand.Rand, election string) time.Duration {
	timeout, _ := time.ParseDuration(election) // 0 for a fixed primary

	// A round of an election lasts up to 1.5 timeouts, and two rounds may fail. Before that, a node may need a second to
	// give up a call, and afterwards, a write must arrive and commit.
	needed := 3*(timeout*3/2) + 3*time.Second

	choices := []time.Duration{6 * time.Second, 10 * time.Second, 20 * time.Second}
	choices = slices.DeleteFunc(choices, func(d time.Duration) bool { return d < needed })
	return pick(rng, append(choices, 0)...)
}

func pick[T any](rng *rand.Rand, choices ...T) T {
	return choices[rng.IntN(len(choices))]
}
