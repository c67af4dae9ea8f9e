package hunt

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/internal/check/signature"
	"senkei/internal/run/runsetup"
)

var (
	passed  = checker.Verdict{Status: checker.Valid}
	starved = checker.Verdict{Kind: checker.ThinEvidence, Reason: "the store hardly served"}
	exited  = checker.Verdict{Reason: "n1 exited on its own"}
)

// nextRun returns the hunt's next run, as if it had played all its attacks and got the verdict v.
func nextRun(h *Hunt, v checker.Verdict) *run {
	r := &run{attacks: h.nextAttacks(), service: &serviceWatch{}, plan: &runsetup.Plan{}}
	r.plan.Test.Time = harness.Duration(time.Minute)
	r.test.Played = names(r.attacks)
	r.result.Checks = v
	for _, a := range r.attacks {
		a.tries++
	}
	return r
}

// endWith plays a run for each verdict, and ends the hunt after a minute.
func endWith(h *Hunt, verdicts ...checker.Verdict) Outcome {
	for _, v := range verdicts {
		h.record(nextRun(h, v))
	}
	h.addGaps(time.Minute)
	return h.conclude()
}

func TestAHuntIsValidOnlyAfterEveryFamily(t *testing.T) {
	h := newHunt()
	h.longestRun = 20 * time.Second
	r := nextRun(h, passed)
	r.test.Played = []string{"hermit", "napper"}
	h.record(r)
	o := endWith(h)
	require.Equal(t, checker.Unknown, o.Status)
	require.Regexp(t, `^played 2 of \d+ attacks .* a kill of all nodes and a power cut, and needs about --budget 3m`, o.Summary)
	require.Equal(t, checker.Valid, endWith(newHunt(), passed).Status)
}

func TestAnImpossibleFamilyIsAWarning(t *testing.T) {
	h := newHunt()
	h.ruleOut((*Attack).needsDisks, "needs root")
	o := endWith(h, passed, passed)
	require.Equal(t, checker.Valid, o.Status)
	require.Equal(t, []string{"Warning: a power cut is impossible here, and was not tested (needs root)."}, o.Warnings)
}

func TestAMissingFamilyGoesAheadOfItsTurn(t *testing.T) {
	h := newHunt()
	h.ruleOut(func(a *Attack) bool { return slices.Contains([]string{"stampede", "napper", "sleeper"}, a.Name) }, "")
	endWith(h, passed)
	require.Equal(t, []string{"lottery"}, names(h.nextAttacks()))
}

func TestARetryMakesUpOnlyForAStarvedRun(t *testing.T) {
	require.Equal(t, checker.Valid, endWith(newHunt(), starved, passed, passed, passed, passed, passed).Status)
	o := endWith(newHunt(), exited, passed, passed, passed, passed, passed)
	require.Equal(t, checker.Unknown, o.Status)
	require.Contains(t, o.Summary, exited.Reason)
	require.NotContains(t, o.Summary, "--budget")
}

func TestAnAttackThatAlwaysStarvesKeepsTheHuntUnknown(t *testing.T) {
	verdicts := append([]checker.Verdict{passed, passed, passed, starved, starved}, slices.Repeat([]checker.Verdict{passed}, 3)...)
	o := endWith(newHunt(), verdicts...)
	require.Equal(t, checker.Unknown, o.Status)
	require.Contains(t, o.Summary, "every try of")
}

func TestAStoppedRunStillShowsAnExit(t *testing.T) {
	h := newHunt()
	r := nextRun(h, exited)
	r.stopped = true
	h.record(r)
	require.Equal(t, checker.Unknown, endWith(h, passed, passed, passed, passed, passed).Status)
}

func TestAStarvedRunWithASignOfAViolationKeepsTheHuntUnknown(t *testing.T) {
	h := newHunt()
	r := nextRun(h, starved)
	r.service.service.violated = true
	h.record(r)
	require.Equal(t, checker.Unknown, endWith(h, passed, passed, passed, passed, passed).Status)
}

func TestAFaultThatCannotBeInjectedIsNotBlamedOnTheBudget(t *testing.T) {
	h := newHunt()
	for range 7 {
		r := nextRun(h, passed)
		if slices.ContainsFunc(r.attacks, partitions.includes) {
			r.result.Checks = starved
			r.result.Missed = []string{"the nodes talk past the link"}
		}
		h.record(r)
	}
	o := endWith(h)
	require.Equal(t, checker.Unknown, o.Status)
	require.Contains(t, o.Summary, "failed to play a partition")
	require.Equal(t, []family{partitions}, h.missingFamilies())
	require.NotContains(t, o.Summary, "--budget")
	require.Contains(t, o.Warnings, "In 3 runs: A fault was not applied: the nodes talk past the link")
}

func TestAHuntGoesOnWithTheAttacksThatAFailedRunDidNotReach(t *testing.T) {
	failure := signature.Failure{Signature: signature.Signature{Property: "durability"}}
	for _, c := range []struct {
		keepGoing bool
		known     signature.Known
		stops     bool
	}{{stops: true}, {keepGoing: true}, {known: signature.Known{failure.Entry()}}} {
		h := newHunt()
		h.KeepGoing = c.keepGoing
		h.tally.Known = c.known
		r := nextRun(h, checker.Verdict{Status: checker.Invalid})
		r.result.Failures = signature.Failures{failure}
		r.test.Played = r.test.Played[:1]
		h.record(r)
		require.Equal(t, c.stops, h.hasFound())
		require.Equal(t, r.attacks[1:], h.nextAttacks())
		require.NotContains(t, h.conclude().Summary, "no violation")
	}
}

func TestAHuntLeadsWithAFailureThatRealDisksAllow(t *testing.T) {
	fail := func(h *Hunt, fault signature.Fault) []*Attack {
		r := nextRun(h, checker.Verdict{Status: checker.Invalid})
		r.result.Failures = signature.Failures{{Signature: signature.Signature{Property: "durability", Fault: fault}}}
		h.record(r)
		return r.attacks
	}

	h := newHunt()
	attacks := fail(h, signature.UnorderedPowerCut)
	require.False(t, h.hasFound())
	require.Equal(t, harness.JournalDisk, h.Setup.Disk)
	require.Equal(t, attacks, h.nextAttacks())
	require.Equal(t, checker.Invalid, h.conclude().Status)

	fail(h, signature.UnorderedPowerCut) // this run was under way
	fail(h, signature.PowerCut)
	require.True(t, h.hasFound())
	require.Equal(t, signature.PowerCut, h.conclude().Groups[0].Signature.Fault)

	h = newHunt()
	h.Setup.Disk = harness.PosixDisk
	fail(h, signature.UnorderedPowerCut)
	require.True(t, h.hasFound())
}
