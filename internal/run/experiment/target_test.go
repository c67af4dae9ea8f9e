package experiment_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"senkei/harness/record/signature"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/experimenttest"
)

var lostWrite = signature.Signature{Property: signature.Durability, Symptom: signature.MissingWrites, Fault: signature.Kill}

func failures(first signature.Signature, more ...signature.Signature) signature.Failures {
	return experimenttest.Fails(first, more...).Result.Failures
}

func panicAfter(place string, fault signature.Fault) signature.Signature {
	return signature.Signature{Property: signature.Node, Symptom: signature.Panic, Place: place, Fault: fault}
}

func TestFailuresResembleTheTargetByDegrees(t *testing.T) {
	target := experiment.NewTarget(failures(panicAfter("apply", signature.PowerCut)), nil)
	for found, want := range map[signature.Signature]experiment.Likeness{
		panicAfter("apply", signature.PowerCut):          experiment.SameOrGraver,
		panicAfter("apply", signature.Kill):              experiment.SameOrGraver,
		panicAfter("apply", signature.UnorderedPowerCut): experiment.SameFailure,
		panicAfter("apply", signature.DiskLoss):          experiment.SameSymptom,
		panicAfter("compact", signature.PowerCut):        experiment.Unlike,
	} {
		f, likeness := target.Match(failures(lostWrite, found))
		assert.Equal(t, want, likeness, found.String())
		assert.Equal(t, want != experiment.Unlike, f.Signature == found, found.String())
	}
}

func TestAKnownFailureAfterAMilderCrashIsAnotherBug(t *testing.T) {
	milder := panicAfter("apply", signature.Kill)
	target := experiment.NewTarget(failures(panicAfter("apply", signature.PowerCut)), signature.Known{milder.String()})

	_, likeness := target.Match(failures(milder))
	assert.Less(t, likeness, experiment.SameFailure)
}

func TestAStaleReadThatStoppedItsRunMayComeBackAsALostWrite(t *testing.T) {
	stale := signature.Signature{Property: signature.Linearizability, Symptom: signature.StaleRead}

	_, likeness := experiment.NewTarget(failures(stale, signature.Unchecked), nil).Match(failures(lostWrite))
	assert.Equal(t, experiment.SameFailure, likeness)

	_, likeness = experiment.NewTarget(failures(stale), nil).Match(failures(lostWrite))
	assert.Equal(t, experiment.Unlike, likeness)
}

func TestTheTargetIsTheFirstFailureThatIsNotKnown(t *testing.T) {
	crash := panicAfter("apply", signature.Kill)
	assert.Equal(t, crash, experiment.NewTarget(failures(lostWrite, crash), signature.Known{lostWrite.String()}).Signature())
}

func TestNothingMatchesARunWithoutAFailure(t *testing.T) {
	_, likeness := experiment.NewTarget(nil, nil).Match(failures(lostWrite))
	assert.Equal(t, experiment.Unlike, likeness)
}
