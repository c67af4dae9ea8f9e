package record

import (
	"slices"

	"senkei/harness/cluster/diskloss"
	"senkei/harness/record/signature"
)

// This file decides whether a failure needs a power cut that the journals of ext4 and XFS prevent.
//
// That some cut broke a journal's order is not enough, because the failure may have another cause. So a failure gets the
// fault signature.UnorderedPowerCut only if no ordinary loss could be to blame (see diskloss.Classify), or if an
// experiment shows that it needs the broken order (see OrderTrial).

// OrderTrial is the result of continuing a simulated run from a power cut that broke a journal's order, with and without
// that order.
type OrderTrial struct {
	Cut Duration `json:"cut"` // on the run's clock; 0 if no cut before the first failure was worth a trial
	// Explained lists the run's failures that came back only without the order. Only their symptoms count.
	Explained []signature.Signature `json:"explained,omitempty"`
}

// classifyPowerCuts tells apart the power cuts among the crashes by what they took.
func classifyPowerCuts(crashes []signature.Crash, cuts []diskloss.Cut) {
	for i, crash := range crashes {
		own := slices.DeleteFunc(slices.Clone(cuts), func(c diskloss.Cut) bool {
			return c.At < crash.From || c.At > crash.To || !slices.Contains(crash.Nodes, c.Node)
		})
		if crash.Fault != signature.PowerCut || len(own) == 0 {
			continue
		}

		switch diskloss.Classify(own) {
		case diskloss.Unordered:
			crashes[i].Fault = signature.UnorderedPowerCut
		case diskloss.Minor:
			crashes[i].IsMinor = true
		}
	}
}

// correct returns the failures with the faults that the trial has shown. It withdraws the mark of each failure that the trial
// does not explain. It adds one only to the first failure with a symptom, because a continuation has no further faults.
// o may be nil.
func (o *OrderTrial) correct(all signature.Failures) (corrected signature.Failures) {
	if o == nil {
		return all
	}

	for i, f := range all {
		s := &f.Signature
		switch isExplained := slices.ContainsFunc(o.Explained, s.SameSymptom); {
		case s.Fault == signature.UnorderedPowerCut && !isExplained:
			s.Fault = signature.PowerCut
		case f.Secondary && s.Fault == "": // its line is the same beside any failure
		case s.MayNeedBrokenOrder() && isExplained && !all[:i].HasSymptom(*s):
			s.Fault = signature.UnorderedPowerCut
		}
		corrected = corrected.With(f)
	}
	return corrected
}
