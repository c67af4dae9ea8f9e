package nemesis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// This file writes and parses the targets that refer to those of earlier steps.

// stepSpecPrefix is the prefix of a Spec that reuses the targets of an earlier step. For example, "step-2"
// selects the nodes that step 2 hit.
const stepSpecPrefix = "step-"

// SameAs returns the Spec for the nodes that the given step targeted. Steps are numbered from 1 in list order.
func SameAs(step int) Spec { return Spec(fmt.Sprint(stepSpecPrefix, step)) }

// butSeparator joins the parts of a Spec such as "follower-but-step-2", which spares the targets of earlier steps.
const butSeparator = "-but-" + stepSpecPrefix

// HalfOfFollowers stands for as many followers as make a majority with one more node. It is valid only with [Spec.But].
const HalfOfFollowers Spec = "half"

// FollowerBut returns the Spec for one follower that the given step did not target.
func FollowerBut(step int) Spec { return Follower.But(step) }

// But restricts s to the nodes that can lead, and that none of the steps targeted, as in "follower-but-step-1-and-4".
// s must be [Follower], half or [All].
func (s Spec) But(steps ...int) Spec {
	numbers := make([]string, len(steps))
	for i, step := range steps {
		numbers[i] = strconv.Itoa(step)
	}
	return s + butSeparator + Spec(strings.Join(numbers, "-and-"))
}

// beforeBut returns the Spec that [Spec.But] has restricted.
func (s Spec) beforeBut() Spec {
	before, _, _ := strings.Cut(string(s), butSeparator)
	return Spec(before)
}

// SparedSteps returns the steps of a Spec from [Spec.But], or nil for any other Spec.
func (s Spec) SparedSteps() []int {
	before, numbers, ok := strings.Cut(string(s), butSeparator)
	if !ok || !slices.Contains([]Spec{Follower, HalfOfFollowers, All}, Spec(before)) {
		return nil
	}

	var steps []int
	for number := range strings.SplitSeq(numbers, "-and-") {
		step, err := strconv.Atoi(number)
		if err != nil || step < 1 {
			return nil
		}
		steps = append(steps, step)
	}
	return steps
}

// ReferencedStep parses a Spec such as "step-2", which means "the nodes that step 2 of the schedule hit", and
// returns the step's number. It returns false for any other Spec.
func (s Spec) ReferencedStep() (int, bool) {
	text, ok := strings.CutPrefix(string(s), stepSpecPrefix)
	step, err := strconv.Atoi(text)
	return step, ok && err == nil && step > 0
}
