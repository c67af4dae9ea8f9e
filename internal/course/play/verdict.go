package play

import (
	"context"
	"slices"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/history"
)

// Verdict is the checker's result for the history so far.
//
// The page's scripts read it and its refusals as JSON, so they depend on the JSON names.
type Verdict struct {
	Status string `json:"status"`
	Text   string `json:"text"`
	// The remaining fields explain an invalid history. Core is a small set of operations on Key that suffices
	// to prove the violation, and Sentences describes the violation in words.
	Key       string    `json:"key,omitempty"`
	Sentences []string  `json:"sentences,omitempty"`
	Core      []Op      `json:"core,omitempty"`
	Culprit   int       `json:"culprit,omitempty"` // the ID of an operation in Core
	Refused   []Refusal `json:"refused,omitempty"`
}

// Refusal names an operation that cannot come next, and says why. To explain an invalid history, the checker
// builds a legal order from Verdict.Core. Refusals show where it got stuck.
type Refusal struct {
	Op     string `json:"op"`
	Reason string `json:"reason"`
}

// Check checks the history so far against the workload's property. The result is cached until another operation
// completes.
func (p *Player) Check() Verdict {
	h := p.session.History()
	if n := countCompleted(h); n != p.checkedOps {
		p.checkedOps = n
		h.Ops = slices.Clone(h.Ops)
		name := history.NameClients(p.plan.Clients, len(p.plan.Nodes))
		for i := range h.Ops {
			name(&h.Ops[i])
		}
		p.verdict = p.workload.Property.Check(context.Background(), h, checker.Limits{})
	}
	v := Verdict{Status: p.verdict.Status.String(), Text: p.verdict.Reason}
	core := checker.CoreOf(p.verdict.Evidence)
	if core == nil {
		return v
	}
	core = violation.Shown(core)
	v.Key = core.Key
	v.Sentences = core.Sentences
	v.Culprit = core.Culprit.ID
	for _, op := range core.Ops {
		v.Core = append(v.Core, p.convertOp(op))
	}
	for _, r := range core.Refused {
		v.Refused = append(v.Refused, Refusal{r.Op.String(), r.Reason})
	}
	return v
}
