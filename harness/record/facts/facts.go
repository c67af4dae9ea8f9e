// Package facts states what a failed run recorded about its failure. It names no cause: each sentence is an
// observation. The terminal, both reports and result.json all show one [Facts].
//
// The JSON names are stored in result.json, and must not change (see docs/compatibility.md). Times are in nanoseconds
// on the run's clock.
package facts

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/harness/cluster/diskloss"
	"senkei/history"
	"senkei/internal/base/exchange"
	"senkei/nemesis/scenes"
)

// Facts surrounds the failure that a verdict reports. Its texts are masked, but not escaped.
type Facts struct {
	// Sentences sums up the rest, the most telling first. Names of files and keys stand in backquotes.
	Sentences []string `json:"sentences"`
	// Brief holds the few Sentences for a short verdict.
	Brief []string `json:"brief,omitempty"`
	// Window is nil if the failure has no known moment, as when a store never serves again.
	Window *Window `json:"window,omitempty"`
	// Outage is the time in which such a store stopped serving, or nil. A later fault may have made the outage last.
	Outage *Window `json:"outage,omitempty"`
	// Write is the write that was lost or, for a wrong read, the latest write in the proof that ended before it.
	// Witness is the operation that showed the failure: for a lost write, the first to miss it. Either may be nil.
	Write   *history.Op `json:"write,omitempty"`
	Witness *history.Op `json:"witness,omitempty"`
	// Operations holds the operations that the reports show, in order.
	Operations []Operation `json:"operations,omitempty"`
	Key        string      `json:"key,omitempty"`    // as sent to the store
	Attack     string      `json:"attack,omitempty"` // the scene of the last fault before the failure
	// Faults and PowerCuts hold the latest of those that came before the end of Window.
	Faults        []Fault        `json:"faults,omitempty"`
	EarlierFaults int            `json:"earlier_faults,omitempty"` // the number left out
	PowerCuts     []diskloss.Cut `json:"power_cuts,omitempty"`
	// Lasting lists the kinds of fault whose targets never came back.
	Lasting  []string `json:"lasting,omitempty"`
	Deaths   []Death  `json:"deaths,omitempty"`
	Timeline []string `json:"timeline,omitempty"` // an excerpt of timeline.log
	// Notes says where to look further.
	Notes []string `json:"notes,omitempty"`
}

// Window is the time in which a failure came about. Nothing after To has caused it, but something before From may have.
type Window struct {
	From time.Duration `json:"from"`
	To   time.Duration `json:"to"`
}

// Operation is an operation with its raw requests and replies, if the run kept them.
type Operation struct {
	Op        history.Op    `json:"operation"`
	Role      string        `json:"role,omitempty"` // such as "the lost write"
	Exchanges exchange.List `json:"exchanges,omitempty"`
}

// Fault is a fault, and the scene that it was part of, if any.
type Fault struct {
	Span   history.FaultInterval `json:"fault"`
	Attack string                `json:"attack,omitempty"`
}

// Death quotes the log line with which a node crashed or exited.
type Death struct {
	Node   history.NodeID `json:"node"`
	Line   string         `json:"line"`
	Log    string         `json:"log"` // relative to the run's directory
	Number int            `json:"line_number"`
	At     time.Duration  `json:"time,omitempty"`  // 0 if unknown
	Trace  []string       `json:"trace,omitempty"` // Line and its stack
	// Previous is the line before Line. It often says which file the node was working on.
	Previous string `json:"previous_line,omitempty"`
}

// Play is one play of a scene, which consists of the steps First to Last of the planned schedule.
type Play struct {
	Scene string `json:"scene"` // its name; JSON has its ID
	First int    `json:"first_step"`
	Last  int    `json:"last_step"`
}

// storedPlay is a [Play] whose Scene is an ID.
type storedPlay Play

// MarshalJSON writes the play with the ID of its scene.
func (p Play) MarshalJSON() ([]byte, error) {
	p.Scene = scenes.ID(p.Scene)
	return json.Marshal(storedPlay(p))
}

// UnmarshalJSON reads a play whose scene has its ID or its name.
func (p *Play) UnmarshalJSON(text []byte) error {
	if err := json.Unmarshal(text, (*storedPlay)(p)); err != nil {
		return err
	}
	p.Scene = scenes.Name(p.Scene)
	return nil
}

// Limits on the lists of a [Facts].
const (
	maxOperations = 12
	maxFaults     = 40
	maxPowerCuts  = 30
)

// OfCore returns the facts that the proof of a violation holds by itself: the window and the operations. core may be nil.
func OfCore(core *checker.Core) *Facts {
	f := &Facts{}
	switch {
	case core == nil || len(core.Ops) == 0:
		return f
	case core.Loss != nil:
		f.setLoss(*core.Loss, core.Culprit)
	default:
		f.setProof(core)
	}
	f.sortOperations()
	return f
}

// Include adds to f.Operations those of ops that it lacks, with the given role. The caller limits their number.
func (f *Facts) Include(role string, ops ...history.Op) {
	for _, op := range ops {
		if !f.hasOperation(op) {
			f.Operations = append(f.Operations, Operation{Op: op, Role: role})
		}
	}
	f.sortOperations()
}

func (f *Facts) sortOperations() {
	slices.SortFunc(f.Operations, func(a, b Operation) int { return cmp.Compare(a.Op.Invoke, b.Op.Invoke) })
}

func (f *Facts) hasOperation(op history.Op) bool {
	return slices.ContainsFunc(f.Operations, func(o Operation) bool { return o.Op.ID == op.ID })
}

func (f *Facts) setLoss(l checker.Loss, finalRead history.Op) {
	f.Write = &l.Write
	f.Witness = &l.Missed
	f.Window = &Window{l.Seen.Start, l.Missed.End}
	if l.MayBeStale {
		f.Window.From = l.Write.Start
	}
	f.addOperation(l.Write, "the lost write")
	f.addOperation(l.Seen, "the last to agree with it")
	f.addOperation(l.Missed, "misses it")
	f.addOperation(finalRead, "still misses it")
}

func (f *Facts) setProof(proof *checker.Core) {
	core := violation.Shown(proof)
	culprit := core.Culprit
	f.Witness = &culprit
	f.Window = &Window{culprit.Start, culprit.End}

	f.addOperation(culprit, "shows the violation")
	listed := violation.Listed(core)
	for _, op := range listed {
		f.addOperation(op, "")
	}
	if len(listed) > maxOperations {
		f.Notes = append(f.Notes, fmt.Sprintf("These facts cover %d of the violation's %d operations.",
			len(f.Operations), len(listed)))
	}

	// A cycle of transactions is complete only with the last of them. The picture's late answers do not count, because
	// the proof does without them.
	if !core.Picture.Separate {
		for _, op := range slices.Concat(proof.Ops, proof.Named) {
			if op.Outcome == history.OK {
				f.Window.To = max(f.Window.To, op.End)
			}
		}
	}

	named := core.Named
	if len(named) == 0 {
		named = core.Ops
	}
	for _, op := range named {
		isLatest := f.Write == nil || op.Complete > f.Write.Complete
		if op.ID >= 0 && op.Changed() && op.Complete < culprit.Invoke && isLatest {
			f.Write = &op
			f.Window.From = op.Start
		}
	}
}

func (f *Facts) addOperation(op history.Op, role string) {
	if op.ID >= 0 && !f.hasOperation(op) && len(f.Operations) < maxOperations { // a negative ID stands for the initial state
		f.Operations = append(f.Operations, Operation{Op: op, Role: role})
	}
}

// isInTime reports whether something at the given time came before the failure was complete.
func (f *Facts) isInTime(at time.Duration) bool { return f.Window == nil || at <= f.Window.To }

// Onset returns the time in which things went wrong, or nil if that is not known.
func (f *Facts) Onset() *Window { return cmp.Or(f.Window, f.Outage) }

func tail[T any](all []T, n int) []T { return all[max(0, len(all)-n):] }
