package verdict

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/harness/verdict/internal/liveness"
	"senkei/harness/verdict/internal/runcheck"
	"senkei/history"
	"senkei/nemesis"
)

// This file defines the checks that apply to every run, regardless of workload. Many of them check the test
// itself, for example that the faults took effect. To add a check, write a RunProperty and list it in
// standardChecks. The names and the order of the properties appear in result.json.

// RunProperty builds a property from a recorded run. It returns nil if the property does not apply to the run.
type RunProperty func(r Recorded) (checker.Property, error)

// RunProperties returns the standard properties to pass to Judge. Judge checks them in addition to durability
// and the workload's property.
//
// Several of these properties read the run's saved fault schedule, and so must be able to parse every kind of
// fault in it. A caller that implements kinds of its own, beyond those of package nemesis, must pass them as
// "own".
func RunProperties(own ...nemesis.Kind) []RunProperty {
	var all []RunProperty
	for _, c := range standardChecks(own) {
		all = append(all, c.build)
	}
	return all
}

// GeneralProperties returns those of [RunProperties] that suit any system and any runtime. It leaves out the
// checks that assume a store with quorums, and those that a runtime with its own statistics replaces.
func GeneralProperties(own ...nemesis.Kind) []RunProperty {
	var general []RunProperty
	for _, c := range standardChecks(own) {
		if c.kind == generalCheck {
			general = append(general, c.build)
		}
	}
	return general
}

// checkKind says what a standard check assumes about the run.
type checkKind uint8

const (
	generalCheck checkKind = iota // nothing
	quorumCheck                   // the nodes serve by majority, and exchange values only with each other
	watchCheck                    // the runtime neither counts successes nor notices crashes by itself
)

type standardCheck struct {
	kind  checkKind
	build RunProperty
}

// standardChecks lists the run's own checks. The comment above each says when it is unknown; verdict.go has the
// other causes of an unknown run. A check without a comment is only ever valid or invalid, if it has time to finish.
//
// A failure is "in doubt" if the store need not be to blame. Package liveness lists those exemptions.
func standardChecks(own []nemesis.Kind) []standardCheck {
	kinds := append(nemesis.Kinds(), own...)
	return []standardCheck{
		// Unknown if the run never finished, or noted a problem; harnessHealth lists them.
		{generalCheck, harnessHealth},

		// Unknown if a kind of operation never succeeded, a requested kind of fault met no operation, or no two
		// operations on a key overlapped. A run of scenes needs only the kinds that it got to, and a simulation of the
		// profile mixed only some fault. In a written schedule, a fault that others hid from the probes does not count.
		{watchCheck, withClients(withoutWatches(coverage(kinds)))},

		{generalCheck, failuresHadNoEffect},

		// Unknown if no watch delivered a change, an answer is malformed, the search for an explanation gave up, or the
		// store's promise may allow an anomaly.
		{generalCheck, changeLog},

		// Unknown if the user's workload program failed without a failed assertion, a failure may have been missed, or
		// the run ended before its last checks.
		{generalCheck, programChecksHeld},

		{generalCheck, invariants},

		// Unknown if a node's log cannot be read or has a gap, or shows a death or a failed assertion that has two readings.
		{watchCheck, noCrashes(kinds)},

		// Unknown if a node exited on its own or did not come back in time, or its failure to start is in doubt.
		{watchCheck, nodesStayUp},

		// Unknown if the run shows too little to decide an expectation of the schedule, as when its fault was not
		// injected. Also unknown if the expectation failed, but that is in doubt.
		{generalCheck, ifStopped(dropAdvice, withoutWatches(expectations(kinds)))},

		// Unknown if the store owed writes, and accepted none for longer than the time to recover, the faults left a
		// majority for less than a tenth of a long run, or no operation ran while a kind of fault hit some role.
		{quorumCheck, withClients(withoutWatches(availability(kinds)))},

		// Unknown if no operation succeeded after the faults, but for too short a time to blame the store, or that is in
		// doubt.
		{quorumCheck, withClients(withoutWatches(servedAfterHealing))},

		// Unknown if no write succeeded before the final reads, or none did after the faults and that is in doubt.
		{quorumCheck, writesAfterHealing},

		// Unknown if a node, key or kind of operation no longer worked after the faults, but that is inconclusive or in
		// doubt.
		{quorumCheck, evidenceAfterHealing},

		{generalCheck, repliesParsed},

		// Unknown if a node never served reads or updates, although another that does not lead did.
		{watchCheck, withClients(noIdleNode)},

		// Unknown if a value crossed a partition.
		{quorumCheck, withoutWatches(partitionsHeld(kinds))},

		// Unknown if a node answered while it was meant to be down or paused.
		{generalCheck, withoutWatches(haltsHeld(kinds))},

		{watchCheck, unknownOutcomesWarning},
		{generalCheck, confirmedFaults},
		{generalCheck, acceptedMaintenance(kinds)},

		// Unknown if a log cannot be read, or has a forbidden line after a fault that the node need not survive.
		{generalCheck, noForbiddenLines(kinds)},

		// Unknown if no node wrote its file of assertions, or an assertion cannot be read.
		{generalCheck, ifStopped(dropWarning, assertionsHeld)},

		// Unknown if the replicas were not seen to agree in the end, or a fault may explain why they differ or lag.
		{generalCheck, ifStopped(dropWarning, replicasAgree(kinds))},

		{quorumCheck, oneLeaderPerTerm(kinds)},
	}
}

// metadataProperty is a property that ignores the history. Its verdict comes from the run's other files, such
// as test.json and the nodes' logs.
type metadataProperty struct {
	name  string
	check func() checker.Verdict
}

func (p metadataProperty) Name() string { return p.name }

func (p metadataProperty) Scan(iter.Seq2[string, []history.Op], []history.FaultInterval) checker.Verdict {
	v := p.check()
	v.Property = p.name
	return v
}

// unproved returns an Unknown verdict with the given reason.
func unproved(format string, args ...any) checker.Verdict {
	return checker.Verdict{Summary: checker.SummaryUnknown, Reason: fmt.Sprintf(format, args...)}
}

func asProperty(s checker.Scanner) (checker.Property, error) { return checker.Scanned{Scanner: s}, nil }

// asWarning returns a check that is always valid, and whose reason warns the user.
func asWarning(name, warning string) (checker.Property, error) {
	return asProperty(metadataProperty{name, func() checker.Verdict {
		return checker.Verdict{Status: checker.Valid, Reason: warning}
	}})
}

// harnessHealth returns a property that is Valid if the run finished and Outcome.Problems is empty, and Unknown
// if not. A run notes a problem if:
//
//   - It ended early: at an interrupt, at the first violation, or because the disk was full or the runtime broke.
//   - A fault vanished or was not healed, would have crashed more nodes than crash-stop allows, or was aimed at disks
//     that hold none of the store's data.
//   - An unconfirmed fault may have stopped all nodes of a store that keeps nothing on disk.
//   - A node exited, or was stopped, restarted or moved to another network, and no fault did that.
//   - After the faults, the nodes did not all answer and agree on a leader in time, the final reads or the operations
//     after them did not end, a replica seemed stuck, or a simulated node seemed deadlocked.
//   - The client program answered nothing, no answer was understood, or a node served but was never reported ready.
//   - The runtime failed to inspect, start or remove a node, or a log, a trace or the assertions could not be saved.
func harnessHealth(r Recorded) (checker.Property, error) {
	return asProperty(metadataProperty{healthProperty, func() checker.Verdict {
		switch t := r.Test; {
		case t.Ended.IsZero():
			return unproved("the run was cut short, so only its beginning is recorded")
		case t.Interrupted && len(t.Problems) == 1:
			return checker.Verdict{Kind: checker.Interrupted, Summary: checker.SummaryUnknown, Reason: t.Problems[0]}
		case len(t.Problems) > 0 && len(t.Problems) == len(t.DisksUnused):
			return checker.Verdict{
				Kind: checker.InsufficientCoverage, Summary: checker.SummaryUnknown, Reason: summarizeProblems(t),
				Remedy: checker.DataOnDisk,
			}
		case len(t.Problems) > 0:
			return checker.Verdict{
				Kind: record.RunHadProblems, Summary: checker.SummaryUnknown,
				Reason: liveness.WithRestart(t.Recovery, summarizeProblems(t)),
			}
		default:
			return checker.Verdict{Status: checker.Valid}
		}
	}})
}

// coverage checks that the run tested what it was meant to test. For example, each of the workload's kinds of
// operation must have succeeded, and each requested kind of fault must have overlapped an operation. See
// checker.Coverage.
//
// No operation need overlap a momentary fault, such as a clock jump. The availability check counts those after it.
func coverage(kinds nemesis.Table) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		applied, err := r.applied(kinds)
		if err != nil {
			return nil, err
		}
		left := func(f history.Func) bool { return f == history.Follow || slices.Contains(r.Test.Without, f) }
		wasMomentary := func(kind string) bool {
			return slices.ContainsFunc(applied, func(s nemesis.Step) bool {
				return s.Fault.Kind() == kind && s.IsMomentary()
			})
		}
		funcs := slices.DeleteFunc(slices.Clone(r.Workload.Functions), left)
		if r.Test.MaySkipFaults() && len(applied) > 0 {
			return checker.Coverage(funcs, nil), nil
		}
		required := slices.DeleteFunc(slices.Clone(r.Test.Nemesis), wasMomentary)
		return withoutUnseenFaults(r.Test, checker.Coverage(funcs, required)), nil
	}
}

// failuresHadNoEffect checks that no operation recorded as failed had a visible effect.
func failuresHadNoEffect(r Recorded) (checker.Property, error) {
	return checker.NoEffectFrom(checker.InitialOf(r.Workload.Property)), nil
}

// partitionsHeld checks that partitions took effect: no value may pass from one side to the other.
//
// The check needs Test.Direct, which says that each operation contacted only one node. A client that tries
// several nodes could see both sides even though the partition held.
func partitionsHeld(kinds nemesis.Table) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		if !r.Test.Direct || !slices.Contains(r.Test.Nemesis, nemesis.Partition{}.Kind()) {
			return nil, nil
		}
		applied, err := r.applied(kinds)
		if err != nil {
			return nil, err
		}
		return asProperty(runcheck.Crossed{
			Applied: applied, Nodes: r.Test.Nodes, Object: r.Workload.Object, Helpers: r.Test.Helpers,
			InContainers: r.Test.Traits().Containers, Repeated: r.Test.Repeated,
		})
	}
}

// repliesParsed checks that Senkei could parse the store's replies.
//
// It applies only to a store with a YAML description, because the description's parsing rules may have
// mistakes. The replies of Senkei's own node are always parsable.
func repliesParsed(r Recorded) (checker.Property, error) {
	if !r.Test.Described {
		return nil, nil
	}
	return asProperty(runcheck.Understood{})
}

// haltCheck returns the check for whether killing or pausing a node really worked. The node must not have
// answered any request while it was supposed to be down or paused. For a simulated run, the check does nothing.
func (r Recorded) haltCheck(applied nemesis.Schedule) runcheck.Halts {
	if r.Test.Traits().InProcess {
		return runcheck.Halts{}
	}
	return runcheck.Halts{Applied: applied, Nodes: r.Test.Nodes, ClientsPinned: r.Test.Direct}
}

// haltsHeld checks that kill and pause faults took effect: no node may answer a request while it is down or
// paused.
func haltsHeld(kinds nemesis.Table) RunProperty {
	return func(r Recorded) (checker.Property, error) {
		applied, err := r.applied(kinds)
		halts := r.haltCheck(applied)
		if err != nil || len(halts.HaltingFaults()) == 0 {
			return nil, err
		}
		return asProperty(halts)
	}
}

// unknownOutcomesWarning returns a check that warns if many operations had an unknown outcome even before the
// first fault began.
func unknownOutcomesWarning(r Recorded) (checker.Property, error) {
	if r.Test.Traits().InProcess {
		return nil, nil
	}
	return asProperty(unknownOutcomes{OpTimeout: time.Duration(r.Test.OpTimeout)})
}
