package play

import (
	"context"
	"strings"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/history"
)

// A Promise value says whether a history satisfies one consistency model, such as sequential consistency. On the
// web page, the user types in a history of register operations, and sees one such result per model.
//
// The page's scripts read it as JSON, so they depend on the JSON names.
type Promise struct {
	Model   string `json:"model"`
	Meaning string `json:"meaning"`
	Status  string `json:"status"` // valid, invalid or unknown
	Reason  string `json:"reason,omitempty"`
	Ops     []int  `json:"ops,omitempty"` // the violating operations, numbered in order of invocation
}

// The function Promises checks a history, given as JSON Lines, against each consistency model. It returns one
// verdict per model, strongest model first. The argument linearizable is the checker to use for
// linearizability.
func Promises(text string, linearizable checker.Property) ([]Promise, error) {
	h, err := history.Decode(strings.NewReader(text))
	if err != nil {
		return nil, err
	}
	ctx := context.Background()
	var all []Promise
	for _, v := range consistency.Check(ctx, h, history.Initial{}, linearizable.Check(ctx, h, checker.Limits{}),
		checker.Limits{}).Verdicts {
		p := Promise{Model: v.Model, Meaning: consistency.Meaning(v.Model), Status: v.Status.String(), Reason: v.Reason}
		for _, op := range v.Ops {
			p.Ops = append(p.Ops, op.ID)
		}
		all = append(all, p)
	}
	return all, nil
}
